package sqlite

import (
	"context"
	"database/sql"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
)

func (s *site) execute(statements string) {
	s.t.Helper()
	s.ok(s.change(s.ctx, func(ctx context.Context, tx *sql.Tx) error { return errorOf(tx.ExecContext(ctx, statements)) }))
}

// newAlertSite returns a site with a row in each table of alerts, and the places home and work.
func newAlertSite(t *testing.T) *site {
	s := newSite(t, "ann", "bob")
	s.do(store.Befriend, "ann", "bob")
	s.ok(s.AddPushSubscription(s.ctx, store.PushSubscription{ID: "a", User: s.id("ann")}, s.clock))
	s.execute(`INSERT INTO push_message (subscription, about, body, at) VALUES ('a', 2, '{}', 1);
		INSERT INTO sos (user, since, fix, cell, viewers) VALUES (2, 1, '', '', ',1,');
		INSERT INTO crossing (user, place, arrived, rev, ts, viewers) VALUES (2, 'home', 1, 1, 1, ',1,');
		INSERT INTO crossing_cursor (user, device, rev) VALUES (1, 'phone', 1);
		INSERT INTO geofence (user, id, name, lat, lng, radius, created, rev, side, ts, shares)
			VALUES (2, 'home', '', 0, 0, 50, 1, 1, 1, 1, 0), (2, 'work', '', 0, 0, 50, 1, 1, 2, 1, 0)`)
	return s
}

func (s *site) alertRows() string {
	return s.list(`SELECT 'subscription' FROM push_subscription UNION ALL SELECT 'message' FROM push_message UNION ALL SELECT 'sos' FROM sos
		UNION ALL SELECT 'crossing' FROM crossing UNION ALL SELECT 'cursor' FROM crossing_cursor UNION ALL SELECT id || ' ' || side FROM geofence`)
}

func TestRestore_BringsBackNoAlertOrDeletedPlace(t *testing.T) {
	t.Parallel()
	s := newAlertSite(t)
	backup := s.backup()
	s.execute("DELETE FROM geofence WHERE id = 'work'")
	require.Equal(t, []Restriction{{"places deleted", 1}}, s.restore(backup).Applied)
	require.Equal(t, "home 0, subscription", s.alertRows())
}

func TestRestore_ClearsAlertsWithoutADatabaseToCompare(t *testing.T) {
	t.Parallel()
	s := newAlertSite(t)
	backup := s.backup()
	s.ok(s.Close())
	s.ok(os.Remove(s.file))
	s.ok(Restore(s.ctx, backup, s.file, RestoreOptions{Aside: s.file + ".aside", Now: time.Now()}))
	s.reopen()
	require.Equal(t, "home 0, work 0", s.alertRows())
}

func TestRestore_KeepsPlacesIfTheReplacedDatabasePredatesThem(t *testing.T) {
	t.Parallel()
	s := newAlertSite(t)
	backup := s.backup()
	s.do(store.Befriend, "ann", "cy") // or the replaced database would be ignored as older
	s.ok(s.Close())
	pool, err := sql.Open("sqlite", fileURL(s.file, nil))
	s.ok(err)
	const beforePlaces = 19
	s.ok(downgrade(s.ctx, pool, beforePlaces))
	s.ok(pool.Close())
	require.NotEmpty(t, s.restore(backup).Sources)
	require.Equal(t, "home 0, work 0", s.alertRows())
}
