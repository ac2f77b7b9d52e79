package push

import (
	"context"
	"database/sql"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

// fixture is a Service on SQLite, with a clock that only the test moves. All alerts are about bob.
type fixture struct {
	*Service
	t        *testing.T
	db       *flakyStore
	sql      *sql.DB
	remote   *pushtest.Service
	ann, bob presence.UserID
	clock    atomic.Int64
	log      strings.Builder // read only after Close
}

// flakyStore fails FinishPush a number of times, and then defers all outcomes a number of times.
type flakyStore struct {
	*sqlite.DB
	failures, deferrals atomic.Int32
}

func (f *flakyStore) FinishPush(ctx context.Context, by store.PushSender, outcomes map[string]store.PushOutcome) ([]string, error) {
	switch {
	case f.failures.Add(-1) >= 0:
		return nil, store.ErrUnavailable
	case f.deferrals.Add(-1) >= 0:
		return slices.Collect(maps.Keys(outcomes)), nil
	}
	return f.DB.FinishPush(ctx, by, outcomes)
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	file, key := sqlitetest.File(t), NewKey()
	db, err := sqlite.Open(t.Context(), file, sqlite.Options{Synchronous: "NORMAL"})
	require.NoError(t, err)
	f := &fixture{t: t, db: &flakyStore{DB: db}, remote: pushtest.Start(t, PublicKey(key))}
	f.sql, err = sql.Open("sqlite", "file:"+file+"?_pragma=busy_timeout(30000)")
	require.NoError(t, err)
	f.clock.Store(1_760_000_000_000)
	f.Service = Start(f.db, Config{
		PrivateKey: key, Contact: "mailto:ops@example.com", Private: true,
		Now: func() time.Time { return time.UnixMilli(f.clock.Load()) },
		Log: slog.New(slog.NewTextHandler(&f.log, nil)),
	})
	t.Cleanup(func() {
		f.Close()
		require.NoError(t, f.sql.Close())
		require.NoError(t, db.Close())
		require.NotRegexp(t, `/[A-Z2-7]{26}|http:|bob`, f.log.String(), "P7")
	})
	f.bob = f.user("bob")
	f.ann = f.friend("ann")
	return f
}

// restart replaces the Service, as a restart does.
func (f *fixture) restart(change func(*Config)) {
	f.Close()
	cfg := f.cfg
	change(&cfg)
	f.Service = Start(f.db, cfg)
}

func (f *fixture) user(name presence.PublicID) presence.UserID {
	u, _, err := f.db.Ensure(f.t.Context(), name, f.now())
	require.NoError(f.t, err)
	return u.ID
}

func (f *fixture) friend(name presence.PublicID) presence.UserID {
	id := f.user(name)
	_, err := f.db.Do(f.t.Context(), store.Befriend, id, f.bob, f.now())
	require.NoError(f.t, err)
	return id
}

// browser subscribes a new browser, whose endpoint gives these answers first.
func (f *fixture) browser(at *pushtest.Service, user presence.UserID, answers ...pushtest.Answer) *pushtest.Browser {
	b := at.NewBrowser()
	b.Answer(answers...)
	_, err := f.Subscribe(f.t.Context(), user, b.Subscription)
	require.NoError(f.t, err)
	return b
}

// enqueue writes the rows that the store writes for an alert.
func (f *fixture) enqueue(to presence.UserID, a model.Alert) {
	a.User = "bob"
	body, err := json.Marshal(map[string]any{"Kind": a.Kind, "User": a.User, "On": a.On, "TS": a.TS, "Place": a.Place, "Name": a.Name})
	require.NoError(f.t, err)
	_, err = f.sql.ExecContext(f.t.Context(), "INSERT INTO push_message (subscription, about, body, at, sos) SELECT id, ?, ?, ?, ? FROM push_subscription WHERE user = ?",
		int64(f.bob), string(body), f.clock.Load(), a.Kind == model.SOSAlert, int64(to))
	require.NoError(f.t, err)
	f.wake()
}

// wake signals a change that has bypassed the store.
func (f *fixture) wake() { job.Commits(f.db).Notify() }

func near(ts presence.Millis) model.Alert { return model.Alert{Kind: model.NearAlert, TS: ts} }

func sos(ts presence.Millis) model.Alert {
	return model.Alert{Kind: model.SOSAlert, On: true, TS: ts}
}

// receives expects messages with these times next.
func (f *fixture) receives(b *pushtest.Browser, times ...presence.Millis) {
	f.t.Helper()
	for _, want := range times {
		var p notify.NotificationPayload
		require.NoError(f.t, json.Unmarshal([]byte(b.Next().Payload), &p))
		require.Equal(f.t, want, p.TS)
	}
}

func (f *fixture) advance(d time.Duration) {
	f.clock.Add(d.Milliseconds())
	f.wake()
}

func (f *fixture) counted(r result) int {
	return int(testutil.ToFloat64(f.results.WithLabelValues(string(r))))
}

// await waits until n outcomes with a result have been stored.
func (f *fixture) await(r result, n int) {
	f.t.Helper()
	require.Eventually(f.t, func() bool { return f.counted(r) == n }, time.Minute, 5*time.Millisecond, "%d %s", n, r)
}

func (f *fixture) number(query string) (n int64) {
	require.NoError(f.t, f.sql.QueryRowContext(f.t.Context(), query).Scan(&n))
	return n
}

// nextRetry returns the time until the only postponed message is due.
func (f *fixture) nextRetry() time.Duration {
	return time.Duration(f.number("SELECT max(due) FROM push_message")-f.clock.Load()) * time.Millisecond
}
