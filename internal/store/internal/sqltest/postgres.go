package sqltest

import (
	"database/sql"
	"encoding/json/v2"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// postgresPlanners seeds the schema at address. Its planners make generic plans, which a connection may keep,
// and which do not depend on the arguments of a test. Only behind a pooler are sequential scans enabled.
func postgresPlanners(t *testing.T, address string) []planner {
	c := database{t, Connect(t, "pgx", address)}
	c.sql.SetMaxOpenConns(1) // the settings belong to the connection
	c.exec("SET session_replication_role = replica; SET plan_cache_mode = force_generic_plan; SET jit = off")
	c.exec("CREATE TABLE history_pack_rest PARTITION OF history_pack DEFAULT; CREATE TABLE history_fresh_rest PARTITION OF history_fresh DEFAULT")
	for _, statement := range c.list(`SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) FROM pg_constraint
		WHERE contype = 'c' AND coninhcount = 0 AND connamespace = current_schema()::regnamespace`) {
		c.exec(statement)
	}
	for _, table := range growingTables(sqlstore.InBoth, sqlstore.InPostgres, sqlstore.InHistory) {
		c.seed(table, c.list(`SELECT attname || ' ' || atttypid::regtype FROM pg_attribute
			WHERE attrelid = quote_ident($1)::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''`, table), "OVERRIDING SYSTEM VALUE")
	}
	const ownRelations = "relnamespace = current_schema()::regnamespace"
	for _, statement := range c.list(`SELECT format('ALTER TABLE %I SET (autovacuum_enabled = off); ANALYZE %1$I', relname)
		FROM pg_class WHERE relkind = 'r' AND ` + ownRelations) {
		c.exec(statement)
	}
	c.exec(fmt.Sprintf("UPDATE pg_class SET reltuples = reltuples * %d WHERE reltuples >= %d AND %s", scale, seededRows/10, ownRelations))

	indexes := map[string]string{}
	require.NoError(t, sqlstore.ScanMap(t.Context(), c.sql, indexes, `SELECT relname, coalesce(pg_partition_root(indrelid), indrelid::regclass)::text ||
		(SELECT string_agg(';' || pg_get_indexdef(oid, k, false), '' ORDER BY k) FROM generate_series(1, indnkeyatts) k)
		FROM pg_index JOIN pg_class ON oid = indexrelid WHERE `+ownRelations))
	with := func(setting string) planner {
		return planner{setting, func(statement string) []read {
			c.exec("SET " + setting)
			return genericPlan(t, c.sql, statement).reads(indexes)
		}}
	}
	return []planner{with("enable_seqscan = off"), with("enable_seqscan = on")}
}

// planNode is a node of EXPLAIN's output.
type planNode struct {
	Type      string `json:"Node Type"`
	Table     string `json:"Relation Name"`
	Index     string `json:"Index Name"`
	Condition string `json:"Index Cond"`
	Plans     []planNode
}

func genericPlan(t *testing.T, db *sql.DB, statement string) planNode {
	_, err := db.ExecContext(t.Context(), "PREPARE explained AS "+statement)
	require.NoError(t, err, statement)
	var nulls string
	require.NoError(t, db.QueryRowContext(t.Context(), `SELECT coalesce('(' || string_agg('NULL', ', ') || ')', '')
		FROM pg_prepared_statements, unnest(parameter_types) WHERE name = 'explained'`).Scan(&nulls))
	var text []byte
	require.NoError(t, db.QueryRowContext(t.Context(), "EXPLAIN (FORMAT JSON) EXECUTE explained"+nulls).Scan(&text), statement)
	_, err = db.ExecContext(t.Context(), "DEALLOCATE explained")
	require.NoError(t, err)
	var plans [1]struct{ Plan planNode }
	require.NoError(t, json.Unmarshal(text, &plans))
	return plans[0].Plan
}

// partition matches what the name of a partition adds to that of its table.
var partition = regexp.MustCompile(`_(rest|other|\d+)$`)

// reads takes the table and the columns of each index, separated by semicolons.
func (n planNode) reads(indexes map[string]string) (all []read) {
	if n.Type == "Seq Scan" {
		all = append(all, read{table: partition.ReplaceAllString(n.Table, ""), step: "Seq Scan on " + n.Table})
	}
	if n.Index != "" {
		names := strings.Split(indexes[n.Index], ";")
		r := read{table: strings.Trim(names[0], `"`), step: n.Type + " using " + n.Index + " " + n.Condition}
		for _, column := range names[1:] {
			hasOneValue := strings.Contains(n.Condition, "("+column+" = ") || strings.Contains(n.Condition, "("+column+" IS NULL)")
			if !hasOneValue {
				break
			}
			r.keys = append(r.keys, strings.Trim(column, `"`))
		}
		all = append(all, r)
	}
	for _, child := range n.Plans {
		all = append(all, child.reads(indexes)...)
	}
	return all
}
