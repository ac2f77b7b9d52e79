package sqlite

import (
	"context"
	"database/sql"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// catalogFile has the objects that the migrations create. make golden writes it.
//
//go:embed catalog.json
var catalogFile []byte

var wantedObjects = sync.OnceValue(func() []catalog.Object { return catalog.Decode(catalogFile) })

// liveObjects lists the objects in the order of their creation, and each table before its columns.
// Only a table's definition can create the index of a constraint.
const liveObjects = `SELECT kind, parent, name, shape, statement FROM (
		SELECT rowid AS n, type AS kind, iif(type IN ('table', 'view'), '', tbl_name) AS parent, name,
			iif(type IN ('trigger', 'view'), sql, '') AS shape, iif(type = 'table', '', coalesce(sql, '')) AS statement, -1 AS position
		FROM sqlite_schema WHERE tbl_name NOT LIKE 'sqlite\_%' ESCAPE '\'
		UNION ALL SELECT t.rowid, 'column', t.name, c.name, c.type, '', c.cid FROM sqlite_schema t, pragma_table_info(t.name) c
		WHERE t.type = 'table' AND t.name NOT LIKE 'sqlite\_%' ESCAPE '\' AND t.sql NOT LIKE 'CREATE VIRTUAL%'
	) ORDER BY n, position`

func readObjects(ctx context.Context, q sqlstore.Queryer) (all []catalog.Object, err error) {
	return sqlstore.ScanRows(ctx, q, func(o *catalog.Object) []any {
		return []any{&o.Kind, &o.Table, &o.Name, &o.Shape, &o.Create}
	}, liveObjects)
}

// examine returns the defects that Open repairs, and those that it refuses. It judges only
// a version that this program can use.
func examine(ctx context.Context, q *sql.DB) (defects []catalog.Object, refusals []string, err error) {
	status, err := schemaStatus(ctx, q)
	if err != nil || status.Version < status.Newest || status.Refusal != nil {
		return nil, nil, err
	}
	have, err := readObjects(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	newer := status.Version > status.Newest
	for _, o := range catalog.Compare(wantedObjects(), have, newer) {
		switch {
		case newer:
			refusals = append(refusals, catalog.Describe(o, catalog.ByNewer))
		case o.Create == "":
			refusals = append(refusals, catalog.Describe(o, "restore a backup with kith restore"))
		default:
			defects = append(defects, o)
		}
	}
	return defects, refusals, nil
}

// checkSchema creates missing indexes, views and triggers, or says why the database cannot be used.
// It also turns on foreign keys, by which an erasure reaches the tables of a newer release. Migrations
// run without them, so that they can replace a table.
func (db *DB) checkSchema(ctx context.Context) error {
	defects, refusals, err := examine(ctx, db.read)
	if err := errors.Join(err, catalog.Refusal(refusals)); err != nil {
		return err
	}
	if len(defects) > 0 {
		if err := db.change(ctx, func(ctx context.Context, tx *sql.Tx) error { return repair(ctx, tx, defects) }); err != nil {
			return fmt.Errorf("repair the schema: %w", err)
		}
	}
	for _, o := range defects {
		db.o.Logger.Warn("store: repaired the database", "object", o.String(), "was", o.State)
	}
	_, err = db.conn.ExecContext(ctx, "PRAGMA foreign_keys = ON")
	return err
}

func repair(ctx context.Context, tx *sql.Tx, defects []catalog.Object) error {
	var script []string
	for _, o := range defects {
		script = append(script, "DROP "+o.Kind+" IF EXISTS "+o.Name, o.Create)
	}
	if slices.ContainsFunc(defects, func(o catalog.Object) bool { return o.Kind == catalog.Trigger }) {
		for _, t := range sqlstore.TablesIn(sqlstore.InBoth, sqlstore.InSQLite) {
			if t.Derive != "" {
				script = append(script, t.Derive)
			}
		}
	}
	for _, statement := range script {
		if _, err := tx.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// Defects says how the tables, indexes and triggers of a database differ from what Open needs, each with
// its remedy. It changes nothing, and a node may be using the database.
func Defects(ctx context.Context, path string) ([]string, error) {
	if _, err := os.Stat(path); err != nil {
		return nil, err
	}
	pool, err := openReadOnly(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = pool.Close() }()
	defects, all, err := examine(ctx, pool)
	for _, o := range defects {
		all = append(all, catalog.Describe(o, catalog.AtStartup))
	}
	return all, opening(path, err)
}
