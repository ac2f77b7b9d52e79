package postgres

import (
	"context"
	"math/rand/v2"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/storetest"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

func pooledURL(t *testing.T) string { return pgtest.Pooled(t, pgtest.Role(t)) }

func TestPoolerContract(t *testing.T) {
	t.Parallel()
	direct := pgtest.Role(t)
	reopen := reopener(t, pgtest.Pooled(t, direct), Options{}, direct)
	storetest.Run(t, func(t *testing.T) store.Database {
		db := withArchive(reopen(t), s3test.New(t), time.Minute)
		return &tiered{DB: db, t: t, move: moveAtRandom, r: rand.New(rand.NewPCG(3, 4))}
	})
}

func TestPoolerDatabaseContract(t *testing.T) {
	t.Parallel()
	storetest.RunDatabase(t, open(t, pooledURL(t), Options{}))
}

func TestG7_PoolerKeepsNoSessionState(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pooledURL(t)
	db := open(t, address, Options{})
	from, _ := source(t)
	must(db.Load(ctx, from, noProgress))
	var calls sync.WaitGroup
	for i := range 8 {
		calls.Go(func() {
			assert.NoError(t, db.Append(ctx, fixes(1, i, 1)))
			assert.NoError(t, errOf(db.SetAll(ctx, 1, presence.Area, 0, nil)))
			assert.NoError(t, errOf(db.Query(ctx, store.HistoryQuery{User: 1})))
			assert.NoError(t, errOf(db.Friends(ctx, 1)))
		})
	}
	calls.Wait()
	require.True(t, must(Inspect(ctx, address)).Pooled)
	require.NoError(t, db.Close())

	for range 10 { // each open transaction occupies another server connection
		conn := must(pgx.Connect(ctx, address))
		defer func() { _ = conn.Close(context.Background()) }()
		must(conn.Exec(ctx, "BEGIN"))
		var state string
		require.NoError(t, conn.QueryRow(ctx, `SELECT concat_ws(' ',
			(SELECT string_agg(name, ' ') FROM pg_settings WHERE source = 'session' AND setting <> reset_val),
			(SELECT string_agg(name, ' ') FROM pg_prepared_statements),
			(SELECT string_agg(mode, ' ') FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()))`,
			pgx.QueryExecModeSimpleProtocol).Scan(&state))
		require.Empty(t, state)
	}
}

func TestDirectConnectionsKeepSessionState(t *testing.T) {
	t.Parallel()
	db := open(t, pgtest.URL(t)+"&pool_max_conns=1", Options{})
	newUser(t, db, "ann")
	var kept bool
	require.NoError(t, db.pool.QueryRow(`SELECT current_setting('enable_seqscan') = 'off'
		AND EXISTS (SELECT FROM pg_prepared_statements WHERE statement LIKE 'INSERT INTO "user"%')`).Scan(&kept))
	require.True(t, kept)
}

func TestG3_FrozenHolderIsEvictedThroughAPooler(t *testing.T) {
	t.Parallel()
	address := pooledURL(t)
	r := newRelay(t, address)
	frozen, db := open(t, r.url, patient), open(t, address, Options{Timeout: time.Minute})
	ann := newUser(t, db, "ann")
	r.locked(func() { r.trigger = "Freeze" })
	go func() { _, _ = frozen.SetCard(t.Context(), ann, model.CardChange{Name: new("Freeze")}) }()
	eventually(t, func() bool { return connections(db, frozen, "backend_xid IS NOT NULL") == 1 })
	require.Empty(t, must(db.SetAll(t.Context(), ann, presence.None, 0, nil)).Card.Name)
}

func TestLoadSeesANodeBehindAPooler(t *testing.T) {
	t.Parallel()
	address := pooledURL(t)
	db, node := open(t, address, Options{}), open(t, address, Options{})
	require.True(t, must(node.Lease(t.Context(), "deployment", "node", time.Hour)))
	from, _ := source(t)
	require.ErrorIs(t, errOf(db.Load(t.Context(), from, noProgress)), ErrInUse)
}

func TestPoolerErrorsSayWhatToDo(t *testing.T) {
	t.Parallel()
	address := pooledURL(t)
	stranger := must(url.Parse(address))
	stranger.User = url.User("no_such_role")
	requirePermanent(t, stranger.String(), "check the user and password")
	requirePermanent(t, address+"&search_path=other", "ALTER ROLE")
	requirePermanent(t, address+"&work_mem=1MB", "work_mem (SQLSTATE 42704); remove")
}
