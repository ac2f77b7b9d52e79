package postgres

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/internal/work/task"
)

// dump runs pg_dump.
func dump(t *testing.T, address string, options ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), filepath.Join(pgtest.Tools(t), "pg_dump"), append(options, "--dbname", address)...)
	cmd.Stderr = &stderr
	script, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("pg_dump: %w: %s", err, &stderr)
	}
	return script, nil
}

// restore replaces the content of a database with a dump.
func restore(t *testing.T, address string, script []byte, options ...string) {
	pgtest.Exec(t, address, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
	cmd := exec.CommandContext(t.Context(), filepath.Join(pgtest.Tools(t), "psql"), append(options, "-Xq", "-v", "ON_ERROR_STOP=1", "-f", "-", "--dbname", address)...)
	cmd.Stdin = bytes.NewReader(script)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// requireRestores checks that a dump has at least the first n fixes of each walker.
func (w *walkers) requireRestores(scratch string, script []byte, n int) {
	w.t.Helper()
	restore(w.t, scratch, script)
	db := must(Open(w.t.Context(), scratch, patient))
	defer func() { require.NoError(w.t, db.Close()) }()
	for _, user := range w.users {
		rows := readAll(w.t, db, user)
		require.GreaterOrEqual(w.t, len(rows), n)
		for i := range n {
			require.Equal(w.t, walk(i), rows[i].Fix)
		}
	}
}

// connect returns a session that has run some statements.
func connect(t *testing.T, address, statements string) *pgx.Conn {
	conn := must(pgx.Connect(t.Context(), address))
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	must(conn.Exec(t.Context(), statements))
	return conn
}

// exportSnapshot returns an option that puts pg_dump where it has taken its snapshot now, but locks the tables later.
func exportSnapshot(t *testing.T, address string) string {
	var id string
	require.NoError(t, connect(t, address, snapshot).QueryRow(t.Context(), "SELECT pg_export_snapshot()").Scan(&id))
	return "--snapshot=" + id
}

// KITH_DUMPS sets the number of dumps, and KITH_SEED their moments.
func TestG9_DumpsAroundPacking(t *testing.T) {
	t.Parallel()
	seed, dumps := must(strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64)), must(strconv.Atoi(cmp.Or(os.Getenv("KITH_DUMPS"), "2")))
	ctx, address, scratch, r := t.Context(), pgtest.Database(t, "template0"), pgtest.Database(t, "template0"), rand.New(rand.NewPCG(seed, 0))
	w := newWalkers(t, open(t, address, patient), 2)
	w.db.history.now = func() time.Time { return time.UnixMilli(int64(walk(w.next).TS)) } // packing creates partitions
	w.add(20)
	early := exportSnapshot(t, address)
	start := time.Now()
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	window := 2*time.Since(start) + 30*time.Millisecond
	w.requireRestores(scratch, must(dump(t, address, early)), w.next)

	for i := range dumps {
		t.Logf("seed %d, dump %d", seed, i)
		w.add(1 + r.IntN(10))
		delays := [...]time.Duration{time.Duration(r.Float64() * float64(window)), time.Duration(r.Float64() * float64(window))}
		var packing sync.WaitGroup
		packing.Go(func() {
			task.Pause(ctx, delays[0])
			assert.NoError(t, w.db.PackHistory(ctx, true, silent))
		})
		task.Pause(ctx, delays[1])
		script, err := dump(t, address)
		packing.Wait()
		require.NoError(t, err)
		w.requireRestores(scratch, script, w.next)
	}
}

func TestG9_DumpFailsIfItsTablesWereEmptied(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Database(t, "template0")
	w := newWalkers(t, withArchive(unconverted(t, address), s3test.New(t), time.Minute), 2)
	w.db.history.now = func() time.Time { return time.UnixMilli(int64(walk(0).TS)) }
	w.addWith(w.db.appendOld, 10)
	converting := exportSnapshot(t, address)
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	assert.Error(t, errOf(dump(t, address, converting)), "old_history was truncated")

	packed := exportSnapshot(t, address)
	running := connect(t, address, "SET application_name = pg_dump")
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	assert.Error(t, w.db.history.dropDays(short, math.MaxInt32, false), "it waits for a dump that has no locks yet")
	require.NoError(t, running.Close(ctx))

	require.NoError(t, compact(ctx, w.db))
	w.add(1)
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	assert.Error(t, errOf(dump(t, address, packed)), "a partition was dropped, and its day has a late fix")
}

func TestEveryTableHasAReplicaIdentity(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Database(t, "template0")
	pgtest.Exec(t, address, "CREATE SCHEMA own; CREATE PUBLICATION everything FOR ALL TABLES")
	o := Options{History: HistoryOptions{URL: address + "&search_path=own"}}
	w := newWalkers(t, withArchive(open(t, address, o), s3test.New(t), time.Minute), 2)
	requireIdentities := func() {
		var tables []string
		require.NoError(t, connect(t, address, "").QueryRow(ctx, `SELECT ARRAY(SELECT oid::regclass::text FROM pg_class c
			WHERE relkind IN ('r', 'p') AND relnamespace::regnamespace::text IN ('public', 'own') AND relreplident <> 'f'
				AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisreplident OR indisprimary AND relreplident = 'd')))`).Scan(&tables))
		require.Empty(t, tables)
	}
	w.add(200)
	require.NoError(t, w.db.PackHistory(ctx, true, silent))
	require.Positive(t, w.count("history_day"))
	requireIdentities()

	// A node of an earlier release creates partitions without one.
	pgtest.Exec(t, address, "ALTER TABLE own."+dayTable(dayOf(walk(199).TS))+" REPLICA IDENTITY DEFAULT")
	open(t, address, o)
	requireIdentities()
	require.NoError(t, errOf(w.db.Erase(ctx, w.users[0])))
	require.NoError(t, w.db.EraseHistory(ctx, w.users[0]))
	require.NoError(t, compact(ctx, w.db))
	w.requireFixes(w.users[1], 0)
}
