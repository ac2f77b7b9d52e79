package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"sync"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
)

// ownNames lists, as SQL rows, each version table with the names of the objects in its series.
var ownNames = sync.OnceValue(func() string {
	var rows []string
	for _, s := range [...]schema{storeSchema, historySchema} {
		var names []string
		if s == storeSchema {
			names = append(names, "history") // the catalog knows it as old_history
		}
		for _, o := range wantedObjects()[s] {
			if o.Kind == catalog.Table || o.Kind == catalog.Sequence || o.Kind == catalog.Function {
				name, _, _ := strings.Cut(o.Name, "(")
				names = append(names, name)
			}
		}
		rows = append(rows, fmt.Sprintf("('%s', '%s')", s.versionTable, strings.Join(names, " ")))
	}
	return strings.Join(rows, ", ")
})

// withObjects begins a query with three tables:
//
//   - listed has the tables, views, sequences and functions of a schema;
//   - objects adds whether each is Kith's own, and whether it meets the condition isNew;
//   - heir is the role that should own them: that of the first tables, or else that of the schema.
func withObjects(schemaOID, isNew string) string {
	return `WITH namespace AS (SELECT oid, nspname, nspowner, CASE nspname WHEN 'public' THEN '' ELSE quote_ident(nspname) || '.' END AS prefix
		FROM pg_namespace WHERE oid = ` + schemaOID + `),
	listed AS MATERIALIZED (
		SELECT c.oid, CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END AS kind, relname::text AS name, prefix || quote_ident(relname) AS identifier,
			relowner AS owner, coalesce(relacl, acldefault((CASE relkind WHEN 'S' THEN 's' ELSE 'r' END)::"char", relowner)) AS acl,
			(SELECT inhparent FROM pg_inherits WHERE inhrelid = c.oid LIMIT 1) AS parent, relispartition AND relname ~ '^history_pack_[0-9]{8}$' AS daily,
			CASE relkind WHEN 'v' THEN 'view' WHEN 'S' THEN (SELECT CASE deptype WHEN 'i' THEN 'identity' ELSE 'linked' END FROM pg_depend
				WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('a', 'i') LIMIT 1) END AS variant
		FROM namespace n JOIN pg_class c ON relnamespace = n.oid WHERE relkind IN ('r', 'p', 'v', 'S')
		UNION ALL SELECT p.oid, 'FUNCTION', proname::text, format('%s%I(%s)', prefix, proname, oidvectortypes(proargtypes)),
			proowner, coalesce(proacl, acldefault('f', proowner)), NULL, false, CASE prorettype WHEN 'trigger'::regtype THEN 'trigger' END
		FROM namespace n JOIN pg_proc p ON pronamespace = n.oid WHERE prokind = 'f'),
	objects AS MATERIALIZED (SELECT *, ` + isNew + ` AS new, daily OR name IN (SELECT string_to_table(names, ' ')
		FROM (VALUES ` + ownNames() + `) series (versions, names) WHERE versions IN (SELECT name FROM listed)) AS own FROM listed),
	heir (role) AS MATERIALIZED (SELECT coalesce(
		(SELECT owner FROM objects WHERE own AND NOT new AND kind = 'TABLE' AND name IN ('user', 'history_state') ORDER BY name DESC LIMIT 1),
		(SELECT CASE nspowner WHEN 'pg_database_owner'::regrole THEN (SELECT datdba FROM pg_database WHERE datname = current_database())
			ELSE nspowner END FROM namespace)))`
}

// isStray selects Kith's objects that the heir cannot act on as their owner. Release 0.6 left
// them behind when an administrator ran its commands.
const isStray = "own AND NOT pg_has_role(heir.role, owner, 'USAGE')"

// inheritAccess returns a statement that gives the heir the objects that meet isNew or also, as
// far as the current role may (G15). They get the grants that all older objects of their kind have
// in common, so a grant on a few tables is never extended. A partition also gets those of its table.
func inheritAccess(isNew, also string) string {
	return `DO $$ DECLARE command text; BEGIN FOR command IN ` + withObjects(currentSchema, isNew) + `,
	targets AS MATERIALIZED (SELECT objects.* FROM objects, heir WHERE pg_has_role(owner, 'USAGE') AND (new OR ` + also + `)),
	older AS (SELECT oid, kind, acl, count(*) OVER (PARTITION BY kind) AS total FROM objects WHERE own AND parent IS NULL
		AND variant IS DISTINCT FROM 'view' AND name !~ '^(kith|history)_version' AND oid NOT IN (SELECT oid FROM targets)),
	common AS MATERIALIZED (SELECT kind, grantee, privilege_type FROM older, aclexplode(acl)
		GROUP BY kind, grantee, privilege_type, total HAVING count(DISTINCT oid) = total),
	grants (oid, grantee, privilege) AS (
		SELECT oid, grantee, privilege_type FROM targets JOIN common USING (kind)
		UNION SELECT oid, grantee, CASE WHEN t.name IN ('rev_reserved', 'rev_pages') THEN 'USAGE, UPDATE' WHEN t.kind = 'SEQUENCE' THEN 'USAGE' ELSE 'EXECUTE' END FROM targets t, common c
			WHERE t.kind <> 'TABLE' AND privilege_type = 'INSERT'
		UNION SELECT t.oid, grantee, privilege_type FROM targets t JOIN objects p ON p.oid = t.parent, aclexplode(p.acl)
			WHERE p.oid NOT IN (SELECT oid FROM targets))
	SELECT text FROM (
		SELECT 1, format('ALTER %s %s OWNER TO %s', kind, identifier, heir.role::regrole) FROM targets, heir
			WHERE owner <> heir.role AND pg_has_role(heir.role, 'USAGE') AND (kind <> 'SEQUENCE' OR variant IS NULL)
		UNION ALL SELECT 2, format('GRANT %s ON %s %s TO %s', string_agg(privilege, ', '), kind, identifier,
				CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
			FROM grants JOIN targets USING (oid) WHERE grantee <> owner GROUP BY kind, identifier, grantee) commands (step, text) ORDER BY step
	LOOP
		BEGIN
			EXECUTE command;
		EXCEPTION WHEN insufficient_privilege THEN -- a node reports what it lacks in the end
		END;
	END LOOP; END $$`
}

// inheriting runs do, and then inheritAccess for the objects that it has created and for strays.
func inheriting(ctx context.Context, conn *sql.Conn, do func(context.Context, *sql.Conn) error) error {
	var before string
	if err := conn.QueryRowContext(ctx, `SELECT ARRAY(SELECT oid FROM pg_class WHERE relnamespace = `+currentSchema+`
		UNION ALL SELECT oid FROM pg_proc WHERE pronamespace = `+currentSchema+`)::text`).Scan(&before); err != nil {
		return err
	}
	if err := do(ctx, conn); err != nil {
		return err
	}
	_, err := conn.ExecContext(ctx, inheritAccess("oid <> ALL ('"+before+"'::oid[]) AND pg_get_userbyid(owner) = current_user", isStray))
	return err
}
