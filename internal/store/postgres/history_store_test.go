package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/work/task"
)

func apart(own string) Options { return Options{History: HistoryOptions{URL: own}} }

func copyOf(t *testing.T, address string) string {
	return pgtest.Database(t, strings.TrimPrefix(must(url.Parse(address)).Path, "/"))
}

func TestO10_CopyOfTheStoreIsRefused(t *testing.T) {
	t.Parallel()
	ctx, address, own := t.Context(), pgtest.Database(t, "template0"), pgtest.Empty(t)
	w := newWalkers(t, open(t, address, apart(own)), 2)
	w.add(10)
	require.NoError(t, w.db.Close())
	staging := copyOf(t, address)
	pgtest.Exec(t, staging, fmt.Sprintf("INSERT INTO erasing VALUES (%d)", w.users[0]))

	err := errOf(Open(ctx, staging, apart(own)))
	require.ErrorContains(t, err, "belongs to another store")
	require.ErrorContains(t, err, "kith history adopt")
	require.ErrorContains(t, InspectHistory(ctx, staging, own), "belongs to another store")
	require.NoError(t, InspectHistory(ctx, address, own))
	w.db = open(t, address, apart(own))
	w.requireAll()
	must(w.db.Prune(ctx, walk(0).TS, 1))
	require.ErrorContains(t, InspectHistory(ctx, staging, own), "belongs to another store", "retention leaves the record")
}

// ageStore makes the record of the owner old, as if no node had run for a while.
func ageStore(t *testing.T, own string) {
	pgtest.Exec(t, own, `UPDATE history_displaced SET device = jsonb_set(device::jsonb, '{renewed}', '1')::text WHERE "user" = 0`)
}

func TestG12_AdoptionBarsThePreviousStore(t *testing.T) {
	t.Parallel()
	ctx, address, own := t.Context(), pgtest.Database(t, "template0"), pgtest.Empty(t)
	w := newWalkers(t, open(t, address, apart(own)), 1)
	w.add(10)
	require.NoError(t, w.db.Close())
	moved := copyOf(t, address)
	old := open(t, address, apart(own))
	require.Empty(t, must(AdoptHistory(ctx, address, own)))

	require.NoError(t, withHistory(ctx, moved, own, func(h *history) error {
		o := must(h.readTenure(ctx))
		o.record.Renewed = o.now
		ageStore(t, own)
		require.NoError(t, old.history.renewStore(ctx))
		require.ErrorContains(t, h.awaitSilence(ctx, o), "stop its nodes first")
		return nil
	}))

	func() {
		old.history.renewing.Lock() // the node is cut off
		defer old.history.renewing.Unlock()
		ageStore(t, own)
		require.Contains(t, must(AdoptHistory(ctx, moved, own)), must(url.Parse(address)).Path)
	}()
	require.ErrorContains(t, old.history.renewStore(ctx), "belongs to another store")
	for _, err := range []error{
		old.Append(ctx, fixes(w.users[0], 0, 1)),
		errOf(old.Query(ctx, store.HistoryQuery{User: w.users[0], To: math.MaxInt64, Limit: 10})),
		old.DeleteHistory(ctx, w.users[0], 0, math.MaxInt64),
		errOf(old.Prune(ctx, math.MaxInt64, 1)),
	} {
		require.ErrorIs(t, err, store.ErrUnavailable)
		require.ErrorContains(t, err, "belongs to another store")
	}
	w.db = open(t, moved, apart(own))
	w.requireAll()
}

func TestG12_UpgradeRecordsTheOriginal(t *testing.T) {
	t.Parallel()
	ctx, address, own := t.Context(), pgtest.Database(t, "template0"), pgtest.Empty(t)
	require.NoError(t, must(Open(ctx, address, apart(own))).Close())
	early := copyOf(t, address)
	w := newWalkers(t, open(t, address, apart(own)), 1)
	w.add(10)
	require.NoError(t, w.db.Close())
	staging := copyOf(t, address)
	pgtest.Exec(t, own, "DELETE FROM "+storeRow)
	require.ErrorContains(t, errOf(Open(ctx, early, apart(own))), "records no owner")

	node := connect(t, own, "") // of release 0.5
	stop := task.Start(ctx, task.Every(time.Millisecond, func(context.Context) { _, _ = node.Exec(ctx, "SELECT nextval('history_revision')") }))
	_, err := AdoptHistory(ctx, staging, own)
	stop()
	require.ErrorContains(t, err, "nodes are storing fixes")
	must(AdoptHistory(ctx, address, own))
	w.db = open(t, address, apart(own))
	w.requireAll()
	require.ErrorContains(t, InspectHistory(ctx, staging, own), "belongs to another store")

	require.NoError(t, w.db.Close())
	ageStore(t, own)
	must(AdoptHistory(ctx, early, own))
	require.Equal(t, int(w.users[0]), number(t, early, `SELECT pg_sequence_last_value(pg_get_serial_sequence('"user"', 'id'))`),
		"a restored store skips the ids that history has seen")
}

// The role may not call pg_control_system, which the test revokes on its own server.
func TestG12_PhysicalCopyAndFailover(t *testing.T) {
	t.Parallel()
	ctx, own, dir := t.Context(), pgtest.Empty(t), servers.Dir(t)
	started := func(p *servers.Process, address string, err error) (*servers.Process, string) {
		require.NoError(t, err)
		t.Cleanup(p.KillAll)
		return p, address
	}
	limited := func(address string) string {
		u := must(url.Parse(address))
		u.User = url.UserPassword("limited", "limited")
		return u.String()
	}
	primary, first := started(servers.Postgres(ctx, filepath.Join(dir, "primary"), servers.Options{}))
	pgtest.Exec(t, first, `CREATE ROLE limited LOGIN PASSWORD 'limited'; CREATE SCHEMA AUTHORIZATION limited;
		REVOKE EXECUTE ON FUNCTION pg_control_system FROM PUBLIC`)
	o := Options{Timeout: time.Hour, History: HistoryOptions{URL: own}}
	w := newWalkers(t, open(t, limited(first), o), 1)
	w.add(10)
	require.NoError(t, w.db.Close())
	_, second := started(servers.Standby(ctx, filepath.Join(dir, "standby"), first, servers.Options{}))
	require.NoError(t, servers.Promote(ctx, second))
	pgtest.Exec(t, first, "ALTER SYSTEM RESET synchronous_standby_names")
	pgtest.Exec(t, first, "SELECT pg_reload_conf()")
	require.ErrorContains(t, errOf(Open(ctx, limited(second), o)), "at another address")

	// The second server lacks the next renewal, like an asynchronous standby.
	both := hostList(limited(second), limited(first))
	readOnly := func(value string) {
		pgtest.Exec(t, second, "ALTER ROLE limited SET default_transaction_read_only = "+value)
	}
	readOnly("on")
	w.db = open(t, both, o) // it renews the record, because its first address is new
	primary.KillAll()
	readOnly("off")
	eventually(t, func() bool { return w.db.history.renewStore(ctx) == nil })
	w.add(10)
	w.db = open(t, both, o)
	w.requireAll()
}

func TestG12_Rules(t *testing.T) {
	t.Parallel()
	const renewed, second = 1_000_000, 1000
	record := storeRecord{System: "1", OIDs: "2/3", Started: "first", Server: "a", Addresses: []string{"a/kith", "b/kith"}, Renewed: renewed}
	for name, c := range map[string]struct {
		system, oids, started, server, address, followed string // "" = as recorded
		lost, age                                        int64
		want                                             string
	}{
		"unchanged":                      {},
		"through another pooler":         {address: "c/kith"},
		"leases deleted":                 {lost: renewed},
		"dump":                           {oids: "2/4", followed: "first", want: "another store"},
		"pg_upgrade":                     {system: "9", started: "next", want: "another store"},
		"restart":                        {started: "next"},
		"failover under a node":          {started: "next", server: "b", followed: "first", lost: 600 * second},
		"failover, too early to tell":    {started: "next", server: "b", age: 10 * second, want: "try again in 20s"},
		"failover without nodes":         {started: "next", server: "b", address: "b/kith", lost: 20 * second, age: 30 * second},
		"copy at another address":        {started: "next", address: "c/kith", age: 600 * second, want: "another address"},
		"recent clone":                   {started: "next", lost: 10 * second, want: "try again"},
		"old clone or restore":           {started: "next", lost: 61 * second, age: 600 * second, want: "later state"},
		"clone of a running machine":     {followed: "first", lost: second, want: "later state"},
		"replaced while a node ran here": {started: "old", followed: "old", lost: 61 * second, want: "later state"},
	} {
		o := tenure{record: &record, now: renewed + c.age, self: storeRecord{
			System: cmp.Or(c.system, "1"), OIDs: cmp.Or(c.oids, "2/3"), Started: cmp.Or(c.started, "first"), Server: cmp.Or(c.server, "a"),
			Addresses: []string{cmp.Or(c.address, "a/kith")}, Renewed: renewed - c.lost,
		}}
		if err := o.check(c.followed); c.want == "" {
			assert.NoError(t, err, name)
			o.self.System = ""
			assert.NoError(t, o.check(c.followed), "%s, without pg_control_system", name)
		} else {
			assert.ErrorContains(t, err, c.want, name)
			assert.Equal(t, strings.HasPrefix(c.want, "try again"), errors.Is(err, store.ErrUnavailable), name)
		}
	}
}
