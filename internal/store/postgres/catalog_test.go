package postgres

import (
	"database/sql"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/pressly/goose/v3/database"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

var rewriteCatalog = flag.Bool("rewrite", false, "write the files in catalog anew")

// definedObjects adds to liveObjects the statement that creates each, and puts them in that order.
const definedObjects = `SELECT kind, parent, name, shape, replace(coalesce(CASE kind
		WHEN 'index' THEN coalesce((SELECT format('ALTER TABLE %I ADD CONSTRAINT %I %s', parent, conname, pg_get_constraintdef(oid))
			FROM pg_constraint WHERE conindid = o.oid AND contype IN ('p', 'u')), replace(pg_get_indexdef(oid), ' ON ONLY ', ' ON '))
		WHEN 'foreign key' THEN format('ALTER TABLE %I ADD CONSTRAINT %I %s', parent, name, pg_get_constraintdef(oid))
		WHEN 'sequence' THEN (SELECT CASE deptype WHEN 'a' THEN format('CREATE SEQUENCE %I OWNED BY %I.%I', name, parent, attname)
			ELSE format('ALTER TABLE %I ALTER %I ADD GENERATED %s AS IDENTITY', parent, attname, CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END) END
			FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid WHERE objid = o.oid AND classid = 'pg_class'::regclass)
		WHEN 'function' THEN rtrim(pg_get_functiondef(oid), E'\n')
		WHEN 'trigger' THEN replace(pg_get_triggerdef(oid), 'CREATE TRIGGER', 'CREATE OR REPLACE TRIGGER') END, ''), current_schema() || '.', '')
	FROM (` + liveObjects + `) o
	ORDER BY kind = 'trigger', kind = 'function', CASE kind WHEN 'table' THEN name ELSE parent END COLLATE "C", kind <> 'table', kind, name COLLATE "C"`

// Open would undo a migration that redefines a function, so this test runs the files itself.
func TestCatalogIsCurrent(t *testing.T) {
	t.Parallel()
	for _, s := range []schema{storeSchema, historySchema} {
		ctx, address := t.Context(), pgtest.Empty(t)
		pool := must(sql.Open("pgx", address))
		require.NoError(t, must(database.NewStore(database.DialectPostgres, s.versionTable)).CreateVersionTable(ctx, pool))
		require.NoError(t, pool.Close())
		conn := connect(t, address, "")
		for _, file := range must(fs.Glob(migrations, s.files)) {
			_, err := conn.Exec(ctx, string(must(migrations.ReadFile(file))))
			require.NoError(t, err, file)
		}
		var o catalog.Object
		var lines []string
		must(pgx.ForEachRow(must(conn.Query(ctx, definedObjects)), []any{&o.Kind, &o.Table, &o.Name, &o.Shape, &o.Create}, func() error {
			lines = append(lines, string(must(json.Marshal(o))))
			return nil
		}))
		text := "[\n" + strings.Join(lines, ",\n") + "\n]\n"
		if *rewriteCatalog {
			require.NoError(t, os.WriteFile(s.catalogFile(), []byte(text), 0o644))
		}
		// Versions of PostgreSQL print the statements differently.
		withoutStatements := func(file []byte) []catalog.Object {
			all := catalog.Decode(file)
			for i := range all {
				all[i].Create = ""
			}
			return all
		}
		require.Equal(t, withoutStatements([]byte(text)), withoutStatements(must(os.ReadFile(s.catalogFile()))), "run make golden")
	}
}

// damaged is a store that no node uses, and a session in it.
type damaged struct {
	t       *testing.T
	address string
	conn    *pgx.Conn
}

func newDamaged(t *testing.T, address string) *damaged {
	require.NoError(t, must(Open(t.Context(), address, patient)).Close())
	d := &damaged{t, address, connect(t, address, `INSERT INTO "user" (public, created) VALUES ('ann', 1); INSERT INTO webhook (name, resync_at) VALUES ('all', 0)`)}
	d.work()
	return d
}

func (d *damaged) exec(statements string) {
	d.t.Helper()
	require.NoError(d.t, errOf(d.conn.Exec(d.t.Context(), statements)), statements)
}

func (d *damaged) list(query string) []string {
	d.t.Helper()
	all, err := pgx.CollectRows(must(d.conn.Query(d.t.Context(), query)), pgx.RowTo[string])
	require.NoError(d.t, err, query)
	return all
}

func (d *damaged) open() error {
	db, err := Open(d.t.Context(), d.address, patient)
	if err != nil {
		return err
	}
	return db.Close()
}

func (d *damaged) defects() string {
	return strings.Join(must(Inspect(d.t.Context(), d.address)).Defects, "\n")
}

// work writes all friend lists, and then changes every table that has a trigger.
func (d *damaged) work() {
	d.t.Helper()
	d.exec(strings.ReplaceAll(rewriteLists, "$1", `ARRAY(SELECT id FROM "user")`))
	d.exec(`DO $$ DECLARE n bigint; BEGIN
		INSERT INTO "user" (public, created) VALUES (gen_random_uuid(), 1) RETURNING id INTO n;
		INSERT INTO friendship ("user", friend, rev) VALUES (1, n, n), (n, 1, n);
		UPDATE friendship SET rev = n WHERE n - 1 IN ("user", friend) AND n > 2;
		DELETE FROM friendship WHERE n - 2 IN ("user", friend) AND n > 3;
		INSERT INTO sos ("user", since, fix, cell, viewers) VALUES (n, 1, '', '', '{}');
		INSERT INTO event (webhook, "user", friend, user_name, friend_name, message, n, near, distance, at)
			SELECT 1, 1, n, '', '', '', i, 0, 0, 0 FROM generate_series(1, 2) i;
		DELETE FROM event WHERE id = (SELECT min(id) FROM event);
		INSERT INTO device_key SELECT n || d, n, d, 1, 1, 1 FROM unnest('{a,b}'::text[]) d;
		INSERT INTO push_subscription SELECT n || d, n, d, '', '', '', 1, '' FROM unnest('{a,b}'::text[]) d;
		INSERT INTO push_message (subscription, about, body, at) SELECT n || d, 1, '', 1 FROM unnest('{a,a,b}'::text[]) d;
		DELETE FROM push_message WHERE id = (SELECT min(id) FROM push_message WHERE subscription = n || 'a');
		DELETE FROM device_key WHERE hash = n || 'b';
	END $$`)
}

func (d *damaged) requireDerived(after string) {
	d.t.Helper()
	require.Equal(d.t, []string{"0 0 0 0"}, d.list(`SELECT concat_ws(' ', (`+fmt.Sprintf(wrongLists, "friend_entries(u.id)")+`),
		(SELECT waiting - (SELECT count(*) FROM event) FROM webhook),
		(SELECT count(*) FROM push_subscription WHERE id NOT IN (SELECT hash FROM device_key)),
		(SELECT count(*) FROM push_queue FULL JOIN (SELECT min(id) AS head FROM push_message GROUP BY subscription, sos) want USING (head)
			WHERE subscription IS NULL OR want IS NULL))`), after)
}

// requireRepair checks that Inspect reports the damage without repairing it, and that Open repairs it.
func (d *damaged) requireRepair(damage string) {
	d.t.Helper()
	require.Contains(d.t, d.defects(), catalog.AtStartup, damage)
	require.NotEmpty(d.t, d.defects(), damage)
	require.NoError(d.t, d.open(), damage)
	require.Empty(d.t, d.defects(), damage)
}

// requireRefusal also follows the remedy, if that is a statement.
func (d *damaged) requireRefusal(damage string) {
	d.t.Helper()
	d.exec(damage)
	err := d.open()
	require.Error(d.t, err, damage)
	defects := must(Inspect(d.t.Context(), d.address)).Defects
	require.ErrorContains(d.t, err, defects[0])
	if _, remedy, found := strings.Cut(defects[0], "otherwise run "); found && !strings.Contains(remedy, "…") {
		d.exec(remedy)
		require.NoError(d.t, d.open(), remedy)
	}
}

const ownTriggers = " FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid WHERE NOT tgisinternal AND relnamespace = " + currentSchema

func TestO3_EveryTriggerIsRepairedWithItsData(t *testing.T) {
	t.Parallel()
	d := newDamaged(t, pgtest.URL(t))
	d.work()
	for _, form := range []string{"DROP TRIGGER %I ON %I", "ALTER TABLE %2$I DISABLE TRIGGER %1$I"} {
		all := d.list("SELECT format('" + form + "', tgname, relname)" + ownTriggers)
		require.NotEmpty(t, all)
		for _, damage := range all {
			d.exec(damage)
			d.work()
			d.requireRepair(damage)
			d.requireDerived(damage)
		}
	}
	d.work()
	d.requireDerived("all repairs")
}

func TestO3_EveryFunctionIsRepaired(t *testing.T) {
	t.Parallel()
	d := newDamaged(t, pgtest.URL(t))
	const functions = " FROM pg_proc WHERE pronamespace = " + currentSchema + " ORDER BY proname"
	want := d.list("SELECT pg_get_functiondef(oid)" + functions)
	require.NotEmpty(t, want)
	for _, damage := range append(d.list("SELECT format('DROP FUNCTION %s CASCADE', oid::regprocedure)"+functions),
		"CREATE OR REPLACE FUNCTION note_friendships() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
		"ALTER TABLE friendship ENABLE REPLICA TRIGGER friendship_deleted") {
		d.exec(damage)
		d.requireRepair(damage)
		require.Equal(t, want, d.list("SELECT pg_get_functiondef(oid)"+functions), damage)
	}
	d.exec(strings.Join(d.list("SELECT format('ALTER FUNCTION %s RESET search_path', oid::regprocedure)"+functions), ";"))
	require.NoError(t, d.open())
	require.Equal(t, want, d.list("SELECT pg_get_functiondef(oid)"+functions))
}

// The operator's remedy restores the triggers, but not what they have missed.
func TestO3_DerivedDataIsRebuiltAfterARefusal(t *testing.T) {
	t.Parallel()
	d := newDamaged(t, pgtest.URL(t))
	d.exec("SET session_replication_role = replica")
	d.work()
	d.exec("RESET session_replication_role")
	requirePermanent(t, d.address+"&session_replication_role=replica", "session_replication_role is replica")
	d.requireRepair("session_replication_role")
	d.requireDerived("session_replication_role")

	d.exec("ALTER TABLE friendship DISABLE TRIGGER ALL")
	d.work()
	d.requireRefusal("ALTER TABLE push_subscription DISABLE TRIGGER ALL")
	d.exec("ALTER TABLE friendship ENABLE TRIGGER ALL; ALTER TABLE push_subscription ENABLE TRIGGER ALL")
	d.requireRepair("ENABLE TRIGGER")
	d.requireDerived("ENABLE TRIGGER")
}

func TestO3_OtherDamageIsRefusedWithItsRemedy(t *testing.T) {
	t.Parallel()
	d := newDamaged(t, pgtest.URL(t))
	d.requireRefusal("DROP INDEX kept_friend")
	d.requireRefusal("DROP INDEX history_fresh_user_idx")
	d.requireRefusal("ALTER TABLE kept DROP CONSTRAINT kept_pkey")
	d.requireRefusal("ALTER TABLE friend_list DROP CONSTRAINT friend_list_user_fkey")
	for damage, undo := range map[string]string{
		"ALTER TABLE kept RENAME TO gone":                                                    "ALTER TABLE gone RENAME TO kept",
		"ALTER TABLE history_upload RENAME since TO gone":                                    "ALTER TABLE history_upload RENAME gone TO since",
		"ALTER TABLE tracker ALTER ts TYPE integer":                                          "ALTER TABLE tracker ALTER ts TYPE bigint",
		"ALTER TABLE history_fresh DETACH PARTITION history_fresh_2":                         "ALTER TABLE history_fresh ATTACH PARTITION history_fresh_2 FOR VALUES IN (2)",
		"INSERT INTO history_day VALUES (20000)":                                             "DELETE FROM history_day",
		"CREATE TABLE history_pack_20241004 PARTITION OF history_pack FOR VALUES IN (20000)": "DROP TABLE history_pack_20241004",
	} {
		d.requireRefusal(damage)
		d.exec(undo)
	}
	d.exec(`CREATE TABLE notes (id serial, "user" bigint); ALTER TABLE kept ADD note text; CREATE INDEX ON kept (note);
		CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER audit AFTER INSERT ON kept EXECUTE FUNCTION audit(); ALTER TABLE kept DISABLE TRIGGER audit`)
	require.Empty(t, d.defects(), "the operator's own objects")
	require.NoError(t, d.open())
}

func TestO4_EverySequenceIsRaisedOrRefused(t *testing.T) {
	t.Parallel()
	d := newDamaged(t, pgtest.URL(t))
	d.exec(`INSERT INTO request (asker, asked) VALUES (1, 2);
		INSERT INTO room (public, name, owner, open, capacity, created, until, rev) VALUES ('', '', 1, 0, 0, 0, 0, 0);
		INSERT INTO invite (room, secret, role, until) VALUES (1, '', 0, 0); INSERT INTO guest (room, public, name, token) VALUES (1, '', '', '');
		INSERT INTO push_message (subscription, about, body, at) VALUES ('2a', 1, '', 1);
		INSERT INTO history_bucket (bucket, day, packed) VALUES (0, 1, nextval('history_revision'));
		INSERT INTO durable_actor (kind, key, tenure, wake, listed, state) VALUES ('city', 'oslo', nextval('durable_tenure'), 0, 0, '');
		INSERT INTO event_count (webhook, n) VALUES (1, 0); INSERT INTO history_erased SELECT nextval('user_id_seq')`)
	sequences := d.list("SELECT relname FROM pg_class WHERE relkind = 'S' AND relname NOT IN ('rev_reserved', 'rev_pages') AND relnamespace = " + currentSchema + " ORDER BY relname = 'change_log_number_seq' DESC")
	require.Contains(t, sequences, "history_revision")
	for _, name := range sequences {
		issued := d.list("SELECT last_value::text FROM " + name + " WHERE is_called")
		require.NotEmpty(t, issued, "this test must use %s", name)
		requireRaised := func() {
			require.Equal(t, []string{"true"}, d.list("SELECT ("+lastIssued(name)+" >= "+issued[0]+")::text"), name)
		}
		d.exec("ALTER SEQUENCE " + name + " RESTART")
		d.requireRepair(name)
		requireRaised()
		d.requireRefusal(d.list(`SELECT CASE deptype WHEN 'i' THEN format('ALTER TABLE %s ALTER %I DROP IDENTITY', refobjid::regclass, attname)
			ELSE 'DROP SEQUENCE ` + name + `' END FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
			WHERE classid = 'pg_class'::regclass AND objid = '` + name + `'::regclass`)[0])
		requireRaised()
	}
	d.exec("ALTER SEQUENCE change_log_number_seq CACHE 20")
	d.requireRepair("numbers that are not in commit order")
}

// The database was moved under one release, and is first opened by the next.
func TestO4_AMigrationCanBeRecordedAfterAMove(t *testing.T) {
	t.Parallel()
	address := pgtest.Empty(t)
	createSchema(t, address, 13)
	pgtest.Exec(t, address, "ALTER SEQUENCE kith_version_id_seq RESTART")
	open(t, address, patient)
}

func TestO5_DeletionHidesArchivedFixesAfterAMove(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	for name, o := range map[string]Options{"one server": patient, "two": {Timeout: patient.Timeout, History: HistoryOptions{URL: pgtest.Empty(t)}}} {
		address, bucket := pgtest.URL(t), s3test.New(t)
		w := newWalkers(t, withArchive(open(t, address, o), bucket, o.Timeout), 1)
		w.add(10)
		require.NoError(t, compact(ctx, w.db))
		must(w.db.history.pool.Exec("ALTER SEQUENCE history_revision RESTART"))
		require.NoError(t, w.db.Close())
		w.db = withArchive(open(t, address, o), bucket, o.Timeout)
		require.NoError(t, w.db.DeleteHistory(ctx, w.users[0], 0, contractTime))
		require.Empty(t, readAll(t, w.db, w.users[0]), name)
	}
}

func TestO6_FunctionsAreBoundToTheirSchema(t *testing.T) {
	t.Parallel()
	address, copied := pgtest.Database(t, "template0"), pgtest.Database(t, "template0")
	pgtest.Exec(t, address, `CREATE SCHEMA "Own"`)
	other, d := newDamaged(t, address), newDamaged(t, address+"&search_path="+url.QueryEscape(`"Own"`))
	d.work()
	d.exec("DELETE FROM sos; DELETE FROM push_message;" + strings.ReplaceAll(rewriteLists, "$1", `ARRAY(SELECT id FROM "user")`))

	tables, rows := must(dump(t, address, `--schema="Own"`, "--schema-only")), must(dump(t, address, `--schema="Own"`, "--data-only"))
	restore(t, copied, slices.Concat(tables, rows))
	restored := &damaged{t, strings.Replace(d.address, address, copied, 1), connect(t, copied, `SET search_path = "Own"`)}
	require.NoError(t, restored.open())
	restored.requireDerived("a restore of the data alone")

	other.exec(`DELETE FROM "Own".friendship`)
	d.requireDerived("a deletion from another schema")

	other.exec(`ALTER SCHEMA "Own" RENAME TO renamed`)
	d.address = address + "&search_path=renamed"
	d.exec("SET search_path = renamed")
	d.requireRepair("ALTER SCHEMA")
	d.work()
	d.requireDerived("ALTER SCHEMA")
}

func TestARoleThatOwnsNothingStillOpens(t *testing.T) {
	t.Parallel()
	address, limited := pgtest.Empty(t), pgtest.Role(t)
	d := newDamaged(t, address)
	schema, role := d.list("SELECT current_schema()::text")[0], must(url.Parse(limited)).User.Username()
	d.exec(fmt.Sprintf(`GRANT USAGE ON SCHEMA %s TO %s; GRANT ALL ON ALL TABLES IN SCHEMA %[1]s TO %[2]s;
		GRANT USAGE ON history_revision TO %[2]s; ALTER FUNCTION note_sos RESET search_path`, schema, role))
	defer d.exec("DROP SCHEMA " + schema + " CASCADE; CREATE SCHEMA " + schema) // or the role cannot be dropped
	d.address = limited + "&search_path=" + schema
	require.NoError(t, d.open())
}

// A running node must also forget what it has read from stale lists.
func TestRepairBesideADumpAndARunningNode(t *testing.T) {
	t.Parallel()
	ctx, direct := t.Context(), pgtest.Role(t)
	d := newDamaged(t, direct)
	d.address = pgtest.Pooled(t, direct)
	running := open(t, direct, patient)
	position := must(running.LastChange(ctx))
	d.exec("DROP TRIGGER friendship_deleted ON friendship; ALTER SEQUENCE user_id_seq RESTART; ALTER FUNCTION note_sos RESET search_path")
	connect(t, direct, snapshot+"; LOCK "+d.list("SELECT string_agg(oid::regclass::text, ',') FROM pg_class WHERE relkind = 'r' AND relnamespace = " + currentSchema)[0]+
		" IN ACCESS SHARE MODE; TABLE user_id_seq")
	must(running.Do(ctx, store.Block, 1, 2, now))
	d.requireRepair("behind a pooler")
	require.Empty(t, must(running.Friends(ctx, 2)).Friends)
	require.Equal(t, presence.UserID(3), newUser(t, running, "cyd"))
	_, _, err := running.Changes(ctx, position)
	require.ErrorIs(t, err, store.ErrLogGap)
}

// Only the newer release knows its functions, and the data that they maintain.
func TestANewerSchemaIsNotChangedBack(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Empty(t)
	require.NoError(t, must(Open(future(ctx, storeSchema, migration.Current), address, patient)).Close())
	const body = "BEGIN RETURN NULL; END"
	d := &damaged{t, address, connect(t, address, "DROP INDEX lookout_day; CREATE OR REPLACE FUNCTION note_sos() RETURNS trigger LANGUAGE plpgsql AS '"+body+"'")}
	d.exec("ALTER SEQUENCE change_log_number_seq RESTART")
	d.requireRepair("a sequence")
	require.Equal(t, []string{body}, d.list("SELECT prosrc FROM pg_proc WHERE oid = 'note_sos'::regproc"))
	d.exec("ALTER TABLE sos DISABLE TRIGGER sos_inserted")
	require.ErrorContains(t, d.open(), catalog.ByNewer)
}
