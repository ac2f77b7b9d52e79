package postgres

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// The server returns at the same address with its files of an earlier time, which looks like a failover.
func TestIDsAreNotReusedAfterARestoreInPlace(t *testing.T) {
	t.Parallel()
	ctx, own, dir := t.Context(), pgtest.Empty(t), filepath.Join(servers.Dir(t), "store")
	server, address, err := servers.Postgres(ctx, dir, servers.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { server.KillAll() })
	o := Options{Timeout: patient.Timeout, History: HistoryOptions{URL: own}, idsWithin: patient.Timeout}
	first, second := open(t, address, o), open(t, address, o)
	create := func(db *DB, name presence.PublicID) (u store.User) {
		eventually(t, func() bool { // the connections to the previous server fail
			u, _, err = db.Ensure(ctx, name, now)
			return err == nil
		})
		return u
	}
	create(first, "ann")
	data, backup := filepath.Join(dir, "data"), filepath.Join(dir, "backup")
	server.Stop()
	require.NoError(t, exec.Command("cp", "-a", data, backup).Run())
	server = must(server.Restart(ctx))

	bob, cyd := create(first, "bob"), create(first, "cyd")
	require.NoError(t, first.Append(ctx, fixes(bob.ID, 0, 1)))
	server.Stop()
	require.NoError(t, os.RemoveAll(data))
	require.NoError(t, os.Rename(backup, data))
	server = must(server.Restart(ctx))

	dan := create(second, "dan")
	require.NoError(t, first.Append(ctx, fixes(cyd.ID, 0, 1)), "a fix that was still queued")
	require.Empty(t, readAll(t, second, dan.ID))
	require.Greater(t, dan.ID, cyd.ID)
}

func TestImportsAndSingleServersSkipLostIDs(t *testing.T) {
	t.Parallel()
	for name, history := range map[string]string{"one server": "", "two": pgtest.Empty(t)} {
		ctx, address := t.Context(), pgtest.URL(t)
		db := open(t, address, Options{Timeout: patient.Timeout, History: HistoryOptions{URL: history}})
		lose := func() {
			pgtest.Exec(t, address, `DELETE FROM friendship; DELETE FROM "user"; ALTER SEQUENCE user_id_seq RESTART`)
		}
		newUser(t, db, "ann")
		lose()
		stats, err := db.ImportFriends(ctx, func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "bob", B: "cyd"}, nil) }, now, nil)
		require.NoError(t, err)
		require.Equal(t, store.ImportStats{Pairs: 1, Users: 2, Friends: 1}, stats, name)
		require.Greater(t, number(t, address, `SELECT min(id) FROM "user"`), 1, name)
		last := number(t, address, `SELECT max(id) FROM "user"`)
		lose()
		require.Greater(t, int(newUser(t, db, "dan")), last, name)
	}
}

func TestUsersAreCreatedWithoutHistoryUnlessTheStoreHasRestarted(t *testing.T) {
	t.Parallel()
	db := open(t, pgtest.URL(t), Options{Timeout: patient.Timeout, History: HistoryOptions{URL: pgtest.Empty(t)}})
	for i := range 3 {
		require.EqualValues(t, i+1, newUser(t, db, fmt.Sprint("user-", i)), "no id is skipped")
	}
	db.history.renewing.Lock()
	defer db.history.renewing.Unlock()
	require.NoError(t, db.history.server.Close())
	newUser(t, db, "ann")
	db.history.ids.compared.Store(new("an earlier start"))
	_, _, err := db.Ensure(t.Context(), "bob", now)
	require.ErrorIs(t, err, errIDsUnknown)
}

// Behind a pooler, nothing shows that the original's nodes use the history.
func TestHistoryWithoutARecordedOwnerMustBeAdopted(t *testing.T) {
	t.Parallel()
	ctx, address, direct := t.Context(), pgtest.Database(t, "template0"), pgtest.Role(t)
	own := pgtest.Pooled(t, direct)
	w := newWalkers(t, open(t, address, apart(own)), 1)
	w.add(10)
	require.NoError(t, w.db.Close())
	pgtest.Exec(t, direct, "DELETE FROM "+storeRow) // release 0.5 records no owner
	staging := copyOf(t, address)
	pgtest.Exec(t, staging, fmt.Sprintf("INSERT INTO erasing VALUES (%d)", w.users[0]))

	for _, database := range []string{staging, address} {
		require.ErrorContains(t, InspectHistory(ctx, database, own), "kith history adopt")
		require.ErrorContains(t, errOf(Open(ctx, database, apart(own))), "kith history adopt")
	}
	must(AdoptHistory(ctx, address, own))
	w.db = open(t, address, apart(own))
	w.requireAll()
	require.ErrorContains(t, InspectHistory(ctx, staging, own), "belongs to another store")
}
