package postgres

import (
	"context"
	"database/sql"
	"embed"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// catalogs has the objects that each series of migrations creates. make golden writes them.
//
//go:embed catalog
var catalogs embed.FS

func (s schema) catalogFile() string { return path.Join("catalog", s.versionTable+".json") }

// wantedObjects is the content of catalogs. Its slices are shared.
var wantedObjects = sync.OnceValue(func() map[schema][]catalog.Object {
	all := map[schema][]catalog.Object{}
	for _, s := range [...]schema{storeSchema, historySchema} {
		file, _ := catalogs.ReadFile(s.catalogFile()) // embedded
		all[s] = catalog.Decode(file)
	}
	return all
})

// States of objects, besides those of package catalog.
const (
	disabled = "disabled"
	unbound  = "unbound" // as a migration leaves a function; see bindFunctions
	behind   = "behind its data"
)

// liveObjects lists the objects of the current schema. It reads only the catalog, and locks no
// table. The shape of a sequence is the column whose default it is.
const liveObjects = `WITH tables AS MATERIALIZED (
		SELECT oid, relispartition, CASE relname WHEN 'history' THEN 'old_history' ELSE relname::text END AS name
		FROM pg_class WHERE relnamespace = ` + currentSchema + ` AND relkind IN ('r', 'p'))
	SELECT 'table' AS kind, '' AS parent, name, CASE WHEN relispartition THEN 'partition' ELSE '' END AS shape, '' AS state, oid FROM tables
	UNION ALL SELECT 'column', t.name, attname, format_type(atttypid, atttypmod), '', t.oid
		FROM tables t JOIN pg_attribute ON attrelid = t.oid WHERE attnum > 0 AND NOT attisdropped AND NOT relispartition
	UNION ALL SELECT 'index', t.name, (SELECT relname FROM pg_class WHERE oid = indexrelid), CASE WHEN indisunique THEN 'unique' ELSE '' END,
			CASE WHEN indisvalid THEN '' ELSE 'invalid' END, indexrelid
		FROM tables t JOIN pg_index ON indrelid = t.oid
	UNION ALL SELECT 'foreign key', t.name, conname, confdeltype::text,
			CASE WHEN (SELECT bool_and(tgenabled IN ('O', 'A')) FROM pg_trigger WHERE tgconstraint = c.oid) THEN '' ELSE 'disabled' END, c.oid
		FROM tables t JOIN pg_constraint c ON conrelid = t.oid WHERE contype = 'f'
	UNION ALL SELECT 'sequence', t.name, s.relname, CASE deptype WHEN 'i' THEN attname::text ELSE '' END,
			CASE WHEN seqcache = 1 AND seqincrement = 1 THEN '' ELSE 'behind its data' END, s.oid
		FROM tables t JOIN pg_depend ON refclassid = 'pg_class'::regclass AND refobjid = t.oid AND classid = 'pg_class'::regclass
			JOIN pg_sequence ON seqrelid = objid JOIN pg_class s ON s.oid = objid JOIN pg_attribute ON attrelid = t.oid AND attnum = refobjsubid
	UNION ALL SELECT 'function', '', proname || '(' || oidvectortypes(proargtypes) || ')', encode(sha256(convert_to(prosrc, 'UTF8')), 'hex'), CASE
			WHEN prolang <> (SELECT oid FROM pg_language WHERE lanname = 'plpgsql') THEN ''
			WHEN NOT EXISTS (SELECT FROM unnest(proconfig) c WHERE starts_with(c, 'search_path=')) THEN 'unbound'
			WHEN EXISTS (SELECT FROM unnest(proconfig) c WHERE starts_with(c || ',', format('search_path=%I,', current_schema()))) THEN ''
			ELSE 'bound to another schema' END, oid
		FROM pg_proc WHERE pronamespace = ` + currentSchema + `
	UNION ALL SELECT 'trigger', t.name, tgname, concat_ws(' ', tgtype, (SELECT proname FROM pg_proc WHERE oid = tgfoid)),
			CASE WHEN tgenabled IN ('O', 'A') THEN '' ELSE 'disabled' END, g.oid
		FROM tables t JOIN pg_trigger g ON tgrelid = t.oid WHERE NOT tgisinternal`

// examination is how a database differs from what this program needs.
type examination struct {
	hasStore, hasHistory bool // it has these tables, and this program can use their version
	newer                bool
	sequences            []catalog.Object

	defects   []catalog.Object // a node can repair these
	refusals  []string         // the operator must repair these
	unbound   []catalog.Object
	stale     bool // some triggers do not fire
	underived bool // the counter of that name is set
}

func (e *examination) healthy() bool {
	return len(e.defects)+len(e.refusals)+len(e.unbound) == 0 && !e.underived
}

// examine changes nothing, and its cost does not depend on the amount of data.
func examine(ctx context.Context, conn *sql.Conn) (*examination, error) {
	e := &examination{}
	defects, err := e.compare(ctx, conn)
	if err != nil {
		return nil, err
	}
	readable := true
	for _, o := range defects {
		e.classify(o)
		readable = readable && o.Kind != catalog.Table && o.Kind != catalog.Column && (o.Kind != catalog.Sequence || o.State == behind)
	}
	if !readable {
		e.stale = false // nothing can be written either
		return e, nil
	}
	if e.hasStore {
		err = e.readStore(ctx, conn)
	}
	if err == nil && e.hasHistory {
		err = e.checkPartitions(ctx, conn)
	}
	if err == nil {
		err = e.checkSequences(ctx, conn)
	}
	return e, err
}

// compare reads the versions before and after the objects, since another node may be migrating.
func (e *examination) compare(ctx context.Context, conn *sql.Conn) (defects []catalog.Object, err error) {
	var usable []schema
	for _, s := range [...]schema{storeSchema, historySchema} {
		status, err := s.status(ctx, conn)
		if err != nil {
			return nil, err
		}
		if status.Version >= status.Newest && status.Refusal == nil {
			usable = append(usable, s)
		}
	}
	e.hasStore, e.hasHistory = slices.Contains(usable, storeSchema), slices.Contains(usable, historySchema)
	have, err := sqlstore.ScanRows(ctx, conn, func(o *catalog.Object) []any {
		return []any{&o.Kind, &o.Table, &o.Name, &o.Shape, &o.State}
	}, "SELECT kind, parent, name, shape, state FROM ("+liveObjects+") o")
	if err != nil {
		return nil, err
	}
	for _, s := range usable {
		status, err := s.status(ctx, conn)
		if err != nil {
			return nil, err
		}
		want, newer := slices.Clone(wantedObjects()[s]), status.Version > status.Newest
		defects, e.newer = append(defects, catalog.Compare(want, have, newer)...), e.newer || newer
		e.sequences = append(e.sequences, slices.DeleteFunc(want, func(o catalog.Object) bool { return o.Kind != catalog.Sequence })...)
	}
	return defects, nil
}

// classify decides who repairs a defect. Only the release that knows all derived data may repair a trigger.
func (e *examination) classify(o catalog.Object) {
	if o.State == unbound {
		if !e.newer {
			e.unbound = append(e.unbound, o)
		}
		return
	}
	code := o.Kind == catalog.Function || o.Kind == catalog.Trigger
	e.stale = e.stale || code || o.Kind == catalog.ForeignKey
	var remedy string
	switch {
	case o.State == behind, code && !e.newer:
		e.defects = append(e.defects, o)
		return
	case e.newer:
		remedy = catalog.ByNewer
	case o.State == disabled:
		remedy = "if a restore was interrupted, repeat it; otherwise run ALTER TABLE … ENABLE TRIGGER ALL on both of its tables, as a superuser"
	case o.State == catalog.Changed && o.Kind == catalog.Column:
		remedy = "change its type back to " + o.Shape
	case o.State != catalog.Missing && o.Create != "": // changed, or an invalid index
		remedy = "drop it, and run " + o.Create
	}
	e.refusals = append(e.refusals, catalog.Describe(o, remedy))
}

func (e *examination) readStore(ctx context.Context, conn *sql.Conn) error {
	var replica bool
	err := conn.QueryRowContext(ctx, `SELECT current_setting('session_replication_role') = 'replica',
		EXISTS (SELECT FROM counter WHERE name = 'underived')`).Scan(&replica, &e.underived)
	if replica {
		e.stale = true
		e.refusals = append(e.refusals, "session_replication_role is replica, which turns off triggers and foreign keys: "+
			"remove it from the URL and from the settings of the role, the database and the server")
	}
	if e.underived && e.newer {
		e.refusals = append(e.refusals, staleData+catalog.ByNewer)
	}
	return err
}

const staleData = "data that triggers maintain is out of date: "

// checkPartitions compares history_day with the partitions, whose creation and removal logical replication omits.
func (e *examination) checkPartitions(ctx context.Context, conn *sql.Conn) error {
	return sqlstore.ScanAll(ctx, conn, func(rows *sql.Rows) error {
		var name string
		var day sql.NullInt64
		err := rows.Scan(&name, &day)
		o := catalog.Object{Kind: "partition", Name: name, State: "not listed in history_day"}
		remedy := "its day has expired or is archived, so run DROP TABLE " + name
		if day.Valid {
			o.State = catalog.Missing
			remedy = fmt.Sprintf("copy it from the original database; to give up the fixes of %s, run DELETE FROM history_day WHERE day = %d",
				time.UnixMilli(int64(dayStart(day.Int64))).UTC().Format(time.DateOnly), day.Int64)
		}
		e.refusals = append(e.refusals, catalog.Describe(o, remedy))
		return err
	}, `SELECT name, day FROM (SELECT 'history_pack_' || to_char(date '1970-01-01' + day::integer, 'YYYYMMDD') AS name, day FROM history_day) listed
		FULL JOIN (SELECT relname::text AS name, true AS attached FROM pg_inherits JOIN pg_class ON oid = inhrelid
			WHERE inhparent = 'history_pack'::regclass AND relname ~ '^history_pack_[0-9]{8}$') partitions USING (name)
		WHERE day IS NULL OR attached IS NULL ORDER BY name`)
}

// findings describes everything that is wrong. Binding a function is a routine part of an upgrade.
func (e *examination) findings() []string {
	all := slices.Clone(e.refusals)
	for _, o := range e.defects {
		all = append(all, catalog.Describe(o, catalog.AtStartup))
	}
	if e.underived && !e.newer {
		all = append(all, staleData+catalog.AtStartup)
	}
	return all
}
