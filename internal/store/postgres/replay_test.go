package postgres

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

const racers, operationsPerRacer = 6, 60

var allEvents = []store.Webhook{{Name: "all", Near: true, Gone: true, Alerts: 1<<8 - 1}}

// journal is a backend that records each transaction in the table journal, while it holds its
// locks. Its store runs one operation at a time.
type journal struct {
	backend
	operation int
}

const createJournal = `CREATE TABLE journal (id serial, operation integer, seen bigint, xid xid8 DEFAULT pg_current_xact_id());
	ALTER TABLE change_log ADD xid xid8; ALTER TABLE change_log ALTER xid SET DEFAULT pg_current_xact_id()`

// inLogOrder lists the operations by their last transaction; any earlier one has only found more
// owners. A transaction that logs nothing follows the last entry that it could see.
const inLogOrder = `SELECT operation FROM journal LEFT JOIN change_log USING (xid)
	WHERE id IN (SELECT max(id) FROM journal GROUP BY operation) ORDER BY coalesce(number, seen), number IS NULL, id`

func (j *journal) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	return j.backend.Write(ctx, w, func(ctx context.Context, tx sqlstore.Tx) error {
		if err := do(ctx, tx); err != nil {
			return err
		}
		return errOf(tx.ExecContext(ctx, "INSERT INTO journal (operation, seen) SELECT ?, max(number) FROM change_log", j.operation))
	})
}

// raceOperations runs random operations concurrently, and returns them with nil for those that were
// refused. storeFor returns the store for a racer's operation. KITH_SEED sets the choices.
func raceOperations(t *testing.T, storeFor func(racer, operation int) racedStore) []*operation {
	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64))
	all := make([]*operation, racers*operationsPerRacer)
	var running sync.WaitGroup
	for racer := range racers {
		running.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(racer)))
			for i := racer; i < len(all); i += racers {
				db := storeFor(racer, i)
				op, err := randomOperation(t.Context(), db, random, i)
				if !assert.NoError(t, err) {
					return
				}
				if op.result, err = op.run(db, nil); err == nil {
					all[i] = op
				} else if !slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) }) {
					t.Errorf("%s: %v", op.name, err)
				}
			}
		})
	}
	running.Wait()
	return all
}

var refusals = []error{store.ErrNotFound, store.ErrSelf, store.ErrBlocked, store.ErrTaken, store.ErrForbidden, store.ErrNoSeat}

// requireRisingRevisions returns the log after a position.
func requireRisingRevisions(t *testing.T, db *DB, after store.LogPosition) (all []store.LogEntry) {
	for more := true; more; after = all[len(all)-1].LogPosition {
		page, rest, err := db.Changes(t.Context(), after)
		require.NoError(t, err)
		all, more = append(all, page...), rest
		require.NotEmpty(t, all)
	}
	var highest uint64
	for _, e := range all {
		earlier := highest
		for _, c := range e.Changes {
			var rev uint64
			switch {
			case c.Pair != nil:
				rev = c.Pair.Outcome.A.Rev
			case c.Share != nil:
				rev = c.Share.Rev
			case c.Room != nil:
				rev = c.Room.Rev
			case c.Withdrawal != nil:
				rev = c.Withdrawal.Rev
			case c.Erasure != nil:
				rev = c.Erasure.Erased.Rev
			}
			require.True(t, rev == 0 || rev > earlier, "entry %d has revision %d, after %d", e.Number, rev, earlier)
			highest = max(highest, rev)
		}
	}
	require.NotZero(t, highest)
	return all
}

func TestG1_RacedOperationsEqualTheirReplay(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	handles := [...]*DB{open(t, address, Options{}), open(t, address, Options{})}
	pgtest.CheckOwners(t, address)
	pgtest.Exec(t, address, createJournal)
	var journals [racers]journal
	var stores [racers]*sqlstore.DB
	for i := range racers {
		journals[i] = journal{backend{handles[i%len(handles)]}, -1}
		stores[i] = sqlstore.New(&journals[i], dialect)
		require.NoError(t, stores[i].Subscribe(ctx, allEvents, now))
	}
	db := handles[0]
	start := must(db.LastChange(ctx))
	operations := raceOperations(t, func(racer, operation int) racedStore {
		journals[racer].operation = operation
		return stores[racer]
	})
	requireRisingRevisions(t, db, start)

	file := filepath.Join(t.TempDir(), "kith.db")
	serial, raw := must(sqlite.Open(ctx, file, sqlite.Options{Synchronous: "NORMAL"})), must(sql.Open("sqlite", file+"?_busy_timeout=30000"))
	defer func() { require.NoError(t, errors.Join(raw.Close(), serial.Close())) }()
	require.NoError(t, serial.Subscribe(ctx, allEvents, now))
	ids, replayed := &replayIDs{}, map[string]int{}
	for _, number := range textRows(t, db.pool, inLogOrder) {
		if i := must(strconv.Atoi(number)); i >= 0 && operations[i] != nil {
			op := operations[i]
			result, err := op.run(serial, ids)
			require.NoError(t, err, "operation %d, %s", i, op.name)
			require.Equal(t, result, op.result, "operation %d, %s", i, op.name)
			replayed[op.name]++
		}
	}
	require.Greater(t, len(replayed), 15, "most kinds of operations succeed: %v", replayed)
	for _, query := range comparedState {
		assert.ElementsMatch(t, textRows(t, raw, query), textRows(t, db.pool, query), query)
	}
}

// Here the racers share handles, so their operations form groups, whose order the log does not show.
func TestG2_RacedGroupsDoNotDeadlock(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	handles := [...]*DB{openChecked(t, address), open(t, address, Options{Timeout: time.Minute})}
	for _, db := range handles {
		require.NoError(t, db.Subscribe(ctx, allEvents, now))
	}
	start := must(handles[0].LastChange(ctx))
	raceOperations(t, func(racer, _ int) racedStore { return handles[racer%len(handles)] })
	requireRisingRevisions(t, handles[0], start)
	_, waiting, err := handles[0].Waiting(ctx, 0, 1)
	require.NoError(t, err)
	require.Equal(t, number(t, address, "SELECT count(*) FROM event"), waiting)
}

func textRows(t *testing.T, db sqlstore.Queryer, query string) (all []string) {
	require.NoError(t, sqlstore.ScanAll(t.Context(), db, func(rows *sql.Rows) error {
		all = append(all, "")
		return rows.Scan(&all[len(all)-1])
	}, query), query)
	return all
}

func userName(id string) string { return `(SELECT public FROM "user" WHERE id = t.` + id + ")" }

func stateQuery(from, columns string) string {
	return "SELECT concat_ws(' ', " + columns + ") FROM " + from
}

// comparedState omits revisions and ids, which differ. It also omits the notifications of
// arrivals, whose subscribers are read before the transaction.
var comparedState = func() []string {
	user, room := userName(`"user"`)+", ", "(SELECT public FROM room WHERE id = t.room), "
	return []string{
		stateQuery(`"user" t`, "public, mode, name"),
		stateQuery("friendship t", user+userName("friend")+", mode, their_mode"),
		stateQuery("request t", userName("asker")+", "+userName("asked")),
		stateQuery("blocked t", user+userName("other")+", stranger"),
		stateQuery("kept t", user+userName("friend")+", mode"),
		stateQuery("barred t", user+"mode"),
		stateQuery("alert_choice t", user+userName("friend")+", near, places, is_near"),
		stateQuery("geofence t", user+"id, side, ts"),
		stateQuery("place_offer t", user+userName("sender")+", place"),
		stateQuery("crossing t", user+"arrived, ts, length(viewers) - length(replace(viewers, ',', ''))"),
		stateQuery("arrival t", user+"arrived, ts"),
		stateQuery("sos t", user+"since"),
		stateQuery("room t", "public, "+userName("owner")),
		stateQuery("stay t", room+user+"hidden, here"),
		stateQuery("kicked t", room+"1"),
		stateQuery("room_position t", room+user+userName("viewer")+", taken, fix"),
		stateQuery("told t", user+userName("friend")+", n, near"),
		stateQuery("push_subscription t", user+"id"),
		stateQuery("push_message t WHERE sos = 1", "subscription, body"),
		stateQuery("event t JOIN webhook w ON w.id = t.webhook WHERE w.name NOT LIKE '%/notifications'",
			"w.name, user_name, friend_name, t.near, body, CASE user_name WHEN '' THEN "+userName("friend")+" END"),
	}
}()
