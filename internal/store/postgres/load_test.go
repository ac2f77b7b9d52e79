package postgres

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

const now presence.Millis = 1_760_000_000_000

// must panics on an error in a test's setup.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newUser(t *testing.T, db store.Users, public string) presence.UserID {
	t.Helper()
	u, _, err := db.Ensure(t.Context(), presence.PublicID(public), now)
	require.NoError(t, err)
	return u.ID
}

func fixes(user presence.UserID, first, n int) []*model.Batch {
	b := &model.Batch{User: user, Device: "téléphone"}
	for i := first; i < first+n; i++ {
		ts := now + presence.Millis(i)
		b.Fixes = append(b.Fixes, model.Fix{
			At: geo.Point{Lat: 481234567, Lng: int32(i)}, Seq: uint64(i), TS: ts, Sent: ts * presence.Millis(i%3),
			Accuracy: 1, Altitude: 2, Speed: 3, Heading: 4, Battery: 0.5, Mock: i%2 == 0,
		})
	}
	return []*model.Batch{b}
}

var hooks = []store.Webhook{{Name: "all", Near: true, Gone: true}}

// source returns an SQLite store with the friends 1 and 2, an erased user 3, and raw access to it.
func source(t *testing.T) (*sqlite.DB, *sql.DB) {
	ctx, file := t.Context(), filepath.Join(t.TempDir(), "kith.db")
	db, raw := must(sqlite.Open(ctx, file, sqlite.Options{RecentRows: 50})), must(sql.Open("sqlite", file+"?_busy_timeout=30000"))
	t.Cleanup(func() { require.NoError(t, errors.Join(raw.Close(), db.Close())) })
	ann, bob, cyd := newUser(t, db, "ann"), newUser(t, db, "bob"), newUser(t, db, "cyd")
	must(db.Do(ctx, store.Befriend, ann, bob, now))
	must(db.SetShare(ctx, ann, bob, presence.Area, now+5, nil))
	must(db.Do(ctx, store.Block, ann, cyd, now))
	for i := range 7 {
		require.NoError(t, db.Append(ctx, append(fixes(ann, 20*i, 20), fixes(cyd, i, 1)...)))
	}
	require.NoError(t, db.Subscribe(ctx, hooks, now))
	must(db.Publish(ctx, []*model.Transition{{User: ann, Friend: bob, Near: true, Distance: 7, At: now}}, 10))
	require.NoError(t, db.AddAppKey(ctx, ann, "pixel", store.Secret{1}, now))
	require.NoError(t, db.AddSignIn(ctx, ann, store.Secret{2}, now+1))
	must(db.Suspend(ctx, bob))
	_, _, revokeErr := db.RevokeAll(ctx, bob, now, nil)
	require.NoError(t, revokeErr)
	must(db.Erase(ctx, cyd))
	return db, raw
}

func noProgress(string, int) {}

func TestLoadKeepsEverything(t *testing.T) {
	ctx, db := t.Context(), open(t, pgtest.URL(t), Options{})
	from, raw := source(t)
	must(raw.Exec("UPDATE user SET public = 'guest~old', name = 'a' || char(0) || 'b' WHERE id = 2"))
	require.NoError(t, db.Subscribe(ctx, hooks, now)) // as a node that was started once does
	want := Loaded{Users: 2, Friendships: 1, Fixes: 140}
	require.Equal(t, want, must(db.Load(ctx, from, noProgress)))
	want.Already = true
	require.Equal(t, want, must(db.Load(ctx, from, noProgress)))

	require.Equal(t, must(from.Friends(ctx, 1)), must(db.Friends(ctx, 1)))
	require.Equal(t, must(from.DeviceKey(ctx, store.Secret{1})), must(db.DeviceKey(ctx, store.Secret{1})))
	require.Equal(t, must(from.SignIn(ctx, store.Secret{2}, now)), must(db.SignIn(ctx, store.Secret{2}, now)))
	q := store.HistoryQuery{User: 1, Limit: 1000}
	require.Equal(t, must(from.Query(ctx, q)), must(db.Query(ctx, q)))
	require.EqualValues(t, 2, newUser(t, db, "guest~old"))
	require.Equal(t, "a\uFFFDb", must(db.UserByID(ctx, 2)).Card.Name)
	require.Equal(t, model.Access{Suspended: true, NotBefore: now, Lockouts: 2}, must(db.UserByID(ctx, 2)).Access)
	events, waiting, err := db.Waiting(ctx, 0, 10)
	require.NoError(t, err)
	require.Len(t, events, 1)
	require.Equal(t, 1, waiting)
	require.EqualValues(t, 4, newUser(t, db, "cyd"), "S1")
	_, err = db.Do(ctx, store.Request, 4, 1, now)
	require.ErrorIs(t, err, store.ErrNotFound, "the block outlives the erasure")

	_, err = db.Load(ctx, from, noProgress)
	require.ErrorIs(t, err, ErrNotEmpty)
	require.EqualValues(t, 4, must(db.User(ctx, "cyd")).ID)
}

func TestFailedLoadCanBeRepeated(t *testing.T) {
	address := pgtest.URL(t)
	db, node := open(t, address, Options{}), open(t, address, Options{})
	from, _ := source(t)
	_, err := db.Load(t.Context(), from, noProgress)
	require.ErrorIs(t, err, ErrInUse)
	require.NoError(t, node.Close())

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = db.Load(ctx, from, func(step string, _ int) {
		if step == "copying friendship" {
			cancel()
		}
	})
	require.ErrorIs(t, err, context.Canceled)

	pgtest.Exec(t, address, `CREATE FUNCTION shift() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.lat = NEW.lat + 1; RETURN NEW; END';
		CREATE TRIGGER shift BEFORE INSERT ON old_history FOR EACH ROW WHEN (NEW.seq = 7) EXECUTE FUNCTION shift()`)
	_, err = db.Load(t.Context(), from, noProgress)
	require.ErrorContains(t, err, "table old_history differs")
	pgtest.Exec(t, address, "DROP TRIGGER shift ON old_history")

	require.Equal(t, Loaded{Users: 2, Friendships: 1, Fixes: 140}, must(db.Load(t.Context(), from, noProgress)))
}

// A table or column that is added to only one schema, or not to loadedTables, would be lost in a move.
func TestLoadCoversEveryColumn(t *testing.T) {
	db := open(t, pgtest.URL(t), Options{})
	_, raw := source(t)
	var from, to string
	require.NoError(t, raw.QueryRow(`SELECT group_concat(t.name || '.' || c.name, ' ') FROM sqlite_schema t, pragma_table_info(t.name) c
		WHERE t.type = 'table' AND t.name NOT IN ('log', 'run', 'pack', 'mark', 'displaced', 'deleted_range', 'closed_report', 'lease', 'erasing', 'change_log', 'push_queue', 'sqlite_sequence', 'goose_db_version')`).Scan(&from))
	require.NoError(t, db.pool.QueryRow(`SELECT string_agg(table_name || '.' || column_name, ' ') FROM information_schema.columns
		WHERE table_schema = current_schema() AND table_name = ANY ($1) AND table_name <> 'old_history'`, loadedTables).Scan(&to))
	require.ElementsMatch(t, strings.Fields(from), strings.Fields(to))
}
