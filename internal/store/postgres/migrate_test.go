package postgres

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/pressly/goose/v3"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// createSchema creates the tables of an earlier release, without those of history.
func createSchema(t *testing.T, address string, version int64) {
	p := must(goose.NewProvider(goose.DialectPostgres, must(sql.Open("pgx", address)), must(fs.Sub(migrations, "migrations")), goose.WithTableName("kith_version")))
	must(p.UpTo(t.Context(), version))
	require.NoError(t, p.Close())
}

// openInBackground returns the result of opening and closing a store as a node does.
func openInBackground(ctx context.Context, address string, log *slog.Logger) <-chan error {
	result := make(chan error, 1)
	go func() {
		db, err := Open(ctx, address, Options{Logger: log, Wait: true, Timeout: time.Minute})
		if err == nil {
			err = db.Close()
		}
		result <- err
	}()
	return result
}

// future returns a context in which a schema has one more migration.
func future(ctx context.Context, s schema, oldest migration.Release) context.Context {
	return migration.WithFuture(ctx, s.name, migration.File{Name: "future", SQL: fmt.Sprintf("-- Oldest release: %v\nCREATE TABLE %s_future (id bigint PRIMARY KEY)", oldest, s.name)})
}

// A node refuses a newer schema that lacks one of its own objects.
func TestMigrationsKeepTheObjectsOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	address := pgtest.Empty(t)
	objectsAt := func(version int) []catalog.Object {
		createSchema(t, address, int64(version))
		rows := must(connect(t, address, "").Query(t.Context(), definedObjects))
		return must(pgx.CollectRows(rows, func(row pgx.CollectableRow) (o catalog.Object, err error) {
			err = row.Scan(&o.Kind, &o.Table, &o.Name, &o.Shape, &o.Create)
			return o, err
		}))
	}
	previous := objectsAt(previousVersion)
	require.NotEmpty(t, previous)
	require.Empty(t, catalog.Compare(previous, objectsAt(len(storeSchema.series(t.Context()).Files)), true))
}

func TestFirstSchemaIsMigrated(t *testing.T) {
	ctx, address := t.Context(), pgtest.Empty(t)
	createSchema(t, address, 1)
	pgtest.Exec(t, address, `INSERT INTO "user" (public, created) VALUES ('ann', 1)`)

	db := open(t, address, Options{})
	ann := must(db.User(ctx, "ann")).ID
	require.NoError(t, db.AddAppKey(ctx, ann, "pixel", store.Secret{1}, now))
	require.NoError(t, db.RevokeKey(ctx, ann, "pixel"))
	require.Len(t, must(db.RevokedKeys(ctx, []store.Secret{{1}})), 1)
}

// Earlier releases read the version table with goose.
func TestGooseAcceptsTheVersionTable(t *testing.T) {
	address := pgtest.Empty(t)
	open(t, address, Options{})
	p := must(goose.NewProvider(goose.DialectPostgres, must(sql.Open("pgx", address)), must(fs.Sub(migrations, "migrations")), goose.WithTableName("kith_version")))
	defer func() { _ = p.Close() }()
	have, newest, err := p.GetVersions(t.Context())
	require.NoError(t, err)
	require.Equal(t, newest, have)
	require.Empty(t, must(p.Up(t.Context())))
}

func TestMigrationsDeclareTheirOldestRelease(t *testing.T) {
	require.NoError(t, storeSchema.series(t.Context()).Validate())
	require.NoError(t, historySchema.series(t.Context()).Validate())
}

func TestIndexesOnEarlierTablesAreDeferred(t *testing.T) {
	var names []string
	for _, s := range []schema{storeSchema, historySchema} {
		files := s.series(t.Context()).Files
		indexes := deferredIndexes(files)
		for _, x := range indexes {
			names = append(names, x.name)
		}
		first := s.undeclared
		if s == storeSchema {
			first = previousVersion // earlier migrations run only while all nodes are stopped
		}
		for _, f := range files[first:] {
			for _, m := range regexp.MustCompile(`(?is)CREATE\s+INDEX\s.*?\bON\s+"?(\w+)`).FindAllStringSubmatch(withoutIndexes(f.SQL, indexes), -1) {
				require.True(t, createsTable(f, m[1]), "%s: begin a line with CREATE INDEX name ON %s", f.Name, m[1])
			}
		}
	}
	require.Subset(t, names, []string{"told_home", "user_lower", "push_message_age", "user_restricted"})
	require.NotContains(t, names, "push_message_due")
}

// A node waits for the migration lock inside a transaction, while another node creates the tables.
func TestVersionIsCurrentAfterAWaitInATransaction(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Empty(t)
	db := must(sql.Open("pgx", address))
	defer db.Close()
	tx := must(db.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelReadCommitted}))
	defer func() { _ = tx.Rollback() }()
	for range 10 { // until the server has cached the plan and all catalog entries
		require.Equal(t, -1, must(storeSchema.version(ctx, tx)))
	}
	pgtest.Exec(t, address, "CREATE TABLE kith_version AS SELECT 1 AS version_id")
	require.Equal(t, 1, must(storeSchema.version(ctx, tx)))
}

func TestO1_MigrationReleasesItsLocksBesideADump(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Database(t, "template0")
	createSchema(t, address, 10)
	finishDump := pgtest.HoldDump(t, address)
	log, logged := fileLog(t)
	opened := openInBackground(ctx, pgtest.Pooled(t, address), log)
	eventually(t, func() bool { return len(opened) > 0 || strings.Contains(logged(), `application \"pg_dump\"`) })
	require.Empty(t, opened)
	require.Zero(t, number(t, address, `SELECT count(*) FROM pg_locks WHERE (locktype = 'advisory' OR mode = 'AccessExclusiveLock' AND locktype = 'relation')
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`))

	eventually(t, func() bool { // a command gives up; a busy machine can miss its timeout, or the blocker
		return strings.Contains(errOf(Open(ctx, address, Options{Timeout: 300 * time.Millisecond})).Error(), `needs a lock that application "pg_dump"`)
	})
	finishDump()
	require.NoError(t, <-opened)
	require.Empty(t, must(Inspect(ctx, address)).Store.Pending)
}

func TestLargeIndexIsBuiltBesideWritersAndAfterAnInterruption(t *testing.T) {
	t.Parallel()
	address := pgtest.Database(t, "template0")
	createSchema(t, address, 12)
	pgtest.Exec(t, address, `INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, 15000) n`)
	reader := connect(t, address, snapshot+"; SELECT 1") // a concurrent build waits for it at its end
	const building = " FROM pg_stat_progress_create_index WHERE datname = current_database()"
	const valid = "SELECT indisvalid::integer FROM pg_index WHERE indexrelid = 'user_restricted'::regclass"

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	opened := openInBackground(ctx, address, nil)
	eventually(t, func() bool {
		return len(opened) > 0 || number(t, address, "SELECT count(*)"+building+" AND phase = 'waiting for old snapshots'") > 0
	})
	require.Empty(t, opened)
	pgtest.Exec(t, address, fmt.Sprintf(`SELECT pg_advisory_xact_lock(%s::integer, %d); UPDATE "user" SET mode = 2 WHERE id = 1`, currentSchema, accountsKey))
	interrupt()
	require.Error(t, <-opened)
	eventually(t, func() bool { return number(t, address, "SELECT count(pg_terminate_backend(pid))"+building) == 0 })
	require.Zero(t, number(t, address, valid))

	must(reader.Exec(t.Context(), "COMMIT"))
	pooled := pgtest.Pooled(t, address)
	first, second := openInBackground(t.Context(), address, nil), openInBackground(t.Context(), pooled, nil)
	require.NoError(t, errors.Join(<-first, <-second))
	require.Equal(t, 1, number(t, address, valid))
}

func TestNewerSchemaOpensIfItPermitsThisRelease(t *testing.T) {
	t.Parallel()
	for _, s := range []schema{storeSchema, historySchema} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			ctx, address, o := t.Context(), pgtest.Empty(t), Options{History: HistoryOptions{URL: pgtest.Empty(t)}}
			at := map[schema]string{storeSchema: address, historySchema: o.History.URL}[s]
			require.NoError(t, must(Open(future(ctx, s, migration.Current), address, o)).Close())
			db := open(t, address, o)
			require.NoError(t, db.Append(ctx, fixes(newUser(t, db, "ann"), 0, 1)))

			pgtest.Exec(t, at, "COMMENT ON TABLE "+s.versionTable+" IS NULL") // as after pg_dump --no-comments
			require.ErrorContains(t, errOf(Open(ctx, address, o)), "use that version")
			require.NoError(t, must(Open(future(ctx, s, 901), address, o)).Close())
			require.ErrorContains(t, errOf(Open(ctx, address, o)), "use Kith 9.1 or later, or restore a backup")
		})
	}
}

func TestG14_RefusalLeavesBothSchemasAsTheyAre(t *testing.T) {
	t.Parallel()
	ctx, address, history, foreign := t.Context(), pgtest.Empty(t), pgtest.Empty(t), pgtest.Empty(t)
	at := func(url string) Options { return Options{History: HistoryOptions{URL: url}} }
	require.NoError(t, must(Open(ctx, address, at(history))).Close())
	require.NoError(t, must(Open(ctx, foreign, Options{})).Close())
	refused := func(o Options, reason string) {
		t.Helper()
		require.ErrorContains(t, errOf(Open(future(ctx, storeSchema, migration.Current), address, o)), reason)
		facts := must(Inspect(ctx, address))
		require.Equal(t, facts.NewestSchema, facts.Schema)
	}
	refused(at(foreign), "history of another store")
	refused(at(pgtest.Empty(t)), "in another database")
	refused(Options{}, "in another database")
	refused(at(pgtest.Role(t, "NOLOGIN")), "check the user and password")
	ctx = migration.WithAdmission(ctx, func(context.Context) error { return errors.New("not admitted") })
	refused(at(history), "not admitted")
	ctx = t.Context()
	require.NoError(t, must(Open(future(ctx, historySchema, 901), address, at(history))).Close())
	refused(at(history), "use Kith 9.1")
}

func TestO11_UpgradeNeedsNoRightToTheServersIdentity(t *testing.T) {
	t.Parallel()
	role := must(url.Parse(pgtest.Role(t)))
	admin := pgtest.Database(t, "template0")
	role.Path = must(url.Parse(admin)).Path
	address := role.String()
	pgtest.Exec(t, admin, "REVOKE EXECUTE ON FUNCTION pg_control_system() FROM PUBLIC; CREATE SCHEMA AUTHORIZATION "+role.User.Username())
	createSchema(t, address, 10)
	pgtest.Exec(t, address, historySchema.series(t.Context()).Files[0].SQL+`; INSERT INTO history_state (store) SELECT store FROM store_history;
		CREATE TABLE history_version (LIKE kith_version INCLUDING ALL); INSERT INTO history_version (version_id, is_applied) VALUES (0, true), (1, true)`)

	db := open(t, address, Options{})
	require.NoError(t, db.Append(t.Context(), fixes(newUser(t, db, "ann"), 0, 1)))
}
