package postgres

import (
	"database/sql"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// The rows are derived from SQLite's schema, so this test includes every future table and column.
// All numbers are 1 and all texts are equal, which satisfies the foreign keys.
func TestLoadKeepsEmptyValuesOfEveryTable(t *testing.T) {
	t.Parallel()
	for name, omitted := range map[string]string{"null": `NOT "notnull" AND NOT pk`, "empty": "false"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, file, address := t.Context(), filepath.Join(t.TempDir(), "kith.db"), pgtest.URL(t)
			from, raw := must(sqlite.Open(ctx, file, sqlite.Options{})), must(sql.Open("sqlite", file+"?_busy_timeout=30000"))
			defer from.Close()
			defer raw.Close()
			nulls := map[string]string{} // by table, a query that counts its rows and NULLs
			for _, table := range sqlstore.TablesIn(sqlstore.InBoth) {
				if table.Local {
					continue
				}
				var columns, values, count string
				require.NoError(t, raw.QueryRow(`SELECT group_concat('"' || name || '"'),
					group_concat(CASE WHEN `+omitted+` THEN 'NULL' WHEN type = 'BLOB' THEN 'x''''' WHEN type = 'TEXT' THEN '''''' ELSE '1' END),
					group_concat('count(*) - count("' || name || '")', ' + ') FROM pragma_table_info(?)`, table.Name).Scan(&columns, &values, &count))
				_, err := raw.Exec(fmt.Sprintf("REPLACE INTO %q (%s) VALUES (%s)", table.Name, columns, values))
				require.NoError(t, err, table.Name)
				nulls[table.Name] = fmt.Sprintf("SELECT 1000 * count(*) + %s FROM %q", count, table.Name)
			}
			db := open(t, address, patient)
			loaded, err := db.Load(ctx, from, noProgress)
			require.NoError(t, err)
			require.Equal(t, Loaded{Users: 1, Rooms: 1}, loaded)
			for table, query := range nulls {
				var want, got int
				require.NoError(t, raw.QueryRow(query).Scan(&want))
				require.NoError(t, db.pool.QueryRow(query).Scan(&got))
				require.GreaterOrEqual(t, want, 1000, table)
				if table != "counter" { // background work adds counters
					require.Equal(t, want, got, table)
				}
			}
		})
	}
}
