package sqltest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
)

// sqlitePlanners returns the planner of a database without statistics, which Kith never collects,
// and that of one which an operator has analyzed.
func sqlitePlanners(t *testing.T, plainFile, seededFile string) []planner {
	plain := database{t, Connect(t, "sqlite", plainFile)}
	analyzed := database{t, Connect(t, "sqlite", seededFile+"?_pragma=ignore_check_constraints(1)&_pragma=synchronous(0)")}
	for _, table := range growingTables(sqlstore.InBoth, sqlstore.InSQLite) {
		analyzed.seed(table, analyzed.list("SELECT name || ' ' || lower(type) FROM pragma_table_info(?)", table), "")
	}
	analyzed.exec("ANALYZE; UPDATE sqlite_stat1 SET stat = " + scaledStat + " WHERE CAST(stat AS INTEGER) >= " + fmt.Sprint(seededRows/10) + "; ANALYZE sqlite_schema")
	return []planner{plain.sqlitePlanner("without statistics"), analyzed.sqlitePlanner("with statistics")}
}

// scaledStat multiplies the first number of a row of sqlite_stat1, which is the size of the table or index.
var scaledStat = fmt.Sprintf("(CAST(stat AS INTEGER) * %d) || substr(stat, length(CAST(stat AS INTEGER)) + 1)", scale)

var (
	sqliteRead  = regexp.MustCompile(`^(SCAN|SEARCH|BLOOM FILTER ON) (?:main\.)?(\w+)(?:.*? \((.*)\))?`)
	sqliteAlias = regexp.MustCompile(`(?:FROM|JOIN|UPDATE|INTO|,)\s+"?(\w+)"? (?:AS )?([a-z]\w*)`)
)

func (c database) sqlitePlanner(name string) planner {
	definitions := strings.Join(c.list("SELECT sql FROM sqlite_schema WHERE type IN ('view', 'trigger')"), ";")
	conn, err := c.sql.Conn(c.t.Context())
	require.NoError(c.t, err)
	c.t.Cleanup(func() { require.NoError(c.t, conn.Close()) })
	return planner{name, func(statement string) (reads []read) {
		steps := sqlmeter.Explain(c.t, conn, statement)
		for _, step := range steps {
			m := sqliteRead.FindStringSubmatch(step)
			if m == nil {
				continue
			}
			verb, alias, terms := m[1], m[2], m[3]
			tables := tablesNamed(alias, statement)
			isSubquery := slices.Contains(steps, "MATERIALIZE "+alias) || slices.Contains(steps, "CO-ROUTINE "+alias)
			if tables == nil && !isSubquery {
				tables = tablesNamed(alias, definitions)
			}
			var keys []string
			// An automatic index and a Bloom filter are built from the whole table.
			if verb == "SEARCH" && !strings.Contains(step, "AUTOMATIC") {
				keys = sqliteKeys(strings.Replace(terms, "<expr>", expressions[alias], 1))
			}
			for _, table := range append(tables, alias) {
				reads = append(reads, read{table, keys, step})
			}
		}
		return reads
	}}
}

// expressions has the selective expression that an index of a table begins with. A plan does not show it.
var expressions = map[string]string{"user": "lower(public)"}

// tablesNamed returns all that an alias stands for in some SQL. A plan shows only the alias.
func tablesNamed(alias, text string) (tables []string) {
	for _, m := range sqliteAlias.FindAllStringSubmatch(text, -1) {
		if m[2] == alias {
			tables = append(tables, m[1])
		}
	}
	return tables
}

// sqliteKeys returns the leading columns of "a=? AND b=? AND c>?" that have one value.
func sqliteKeys(terms string) (keys []string) {
	for term := range strings.SplitSeq(terms, " AND ") {
		column, equal := strings.CutSuffix(term, "=?")
		if !equal {
			break
		}
		keys = append(keys, column)
	}
	return keys
}
