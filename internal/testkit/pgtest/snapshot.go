package pgtest

import (
	"net/url"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// restoreScript returns the statements that give the current schema its present rows and
// sequence values again, and drop the tables that have been created since.
const restoreScript = `
CREATE FUNCTION pg_temp.restore(name regclass, kind "char") RETURNS text LANGUAGE plpgsql AS $$
DECLARE script text;
BEGIN
	EXECUTE format(CASE kind
		WHEN 'S' THEN $q$SELECT format('SELECT setval(%%L, %%s, %%L);', %1$L, last_value, is_called) FROM %1$s t$q$
		ELSE $q$SELECT 'DELETE FROM %1$s;' || coalesce('INSERT INTO %1$s OVERRIDING SYSTEM VALUE
			SELECT (unnest(' || quote_literal(array_agg(t)) || '::%1$s[])).*;', '') FROM %1$s t$q$ END, name) INTO script;
	RETURN script;
END $$;
SELECT format($q$SET search_path = %1$I; SET session_replication_role = replica;
	DO $$ DECLARE name regclass; BEGIN
		FOR name IN SELECT oid FROM pg_class WHERE relnamespace = %1$L::regnamespace AND relkind = 'r' AND oid <> ALL (%2$L)
		LOOP EXECUTE 'DROP TABLE ' || name; END LOOP;
	END $$;$q$, current_schema(), array_agg(oid)) || string_agg(pg_temp.restore(oid, relkind), '')
FROM pg_class WHERE relnamespace = current_schema()::regnamespace AND relkind IN ('r', 'S')`

// Snapshot records the contents of the schema that address, a result of URL, Empty or Role, selects.
// The returned function restores them, which is cheaper than a new store.
func Snapshot(t testing.TB, address string) (restore func(testing.TB)) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), address)
	require.NoError(t, err)
	defer func() { _ = conn.Close(t.Context()) }()
	results, err := conn.PgConn().Exec(t.Context(), restoreScript).ReadAll()
	require.NoError(t, err)
	script := string(results[1].Rows[0][0])
	// The script needs a superuser.
	admin, err := url.Parse(servers.Shared(t, servers.PostgresVariable))
	require.NoError(t, err)
	admin.Path = "/" + conn.Config().Database
	return func(t testing.TB) { Exec(t, admin.String(), script) }
}
