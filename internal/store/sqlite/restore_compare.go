package sqlite

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// comparedColumns lists what a restore reads from the replaced database.
var comparedColumns = func() map[string]string {
	all := map[string]string{}
	for _, t := range sqlstore.Tables {
		if t.Compared != "" {
			all[t.Name] = t.Compared
		}
	}
	return all
}()

var firstGuest = strconv.FormatInt(int64(presence.FirstGuest), 10)

func oldColumns(ctx context.Context, conn *sql.Conn, table string) (columns []string, err error) {
	return sqlstore.ScanColumn[string](ctx, conn, "SELECT name FROM pragma_table_info(?, 'old')", table)
}

// checkTables verifies the compared tables of old. Damage elsewhere, as in history, does not matter.
func checkTables(ctx context.Context, conn *sql.Conn) error {
	for table := range comparedColumns {
		columns, err := oldColumns(ctx, conn, table)
		verdict := "ok"
		if err == nil && len(columns) > 0 {
			err = conn.QueryRowContext(ctx, "PRAGMA old.integrity_check("+table+")").Scan(&verdict)
		}
		if err != nil {
			return err
		}
		if verdict != "ok" {
			return fmt.Errorf("its table %s is damaged", table)
		}
	}
	return nil
}

// createViews presents each compared table of old as old_TABLE, for any schema version:
// a missing table is empty, and a missing column is NULL.
func createViews(ctx context.Context, conn *sql.Conn) error {
	for table, list := range comparedColumns {
		have, err := oldColumns(ctx, conn, table)
		if err != nil {
			return err
		}
		columns, from := strings.Fields(list), "FROM old."+table
		for i, column := range columns {
			if !slices.Contains(have, column) {
				columns[i] = "NULL AS " + column
			}
		}
		if len(have) == 0 {
			from = "WHERE 0"
		}
		if _, err := conn.ExecContext(ctx, "CREATE TEMP VIEW old_"+table+" AS SELECT "+strings.Join(columns, ", ")+" "+from); err != nil {
			return err
		}
	}
	// Users are matched by public id, as tokens are. Their row ids may differ.
	_, err := conn.ExecContext(ctx, `
		CREATE TEMP VIEW same_user AS SELECT u.id, o.id AS old_id FROM main.user u JOIN old_user o USING (public);
		CREATE TEMP VIEW old_removal AS SELECT user, other FROM (SELECT user, other FROM old_unfriending
				UNION SELECT user, other FROM old_choice WHERE `+sqlstore.IsRemoval+` AND NOT EXISTS (SELECT 1 FROM pragma_table_info('unfriending', 'old'))) r
			WHERE NOT EXISTS (SELECT 1 FROM old_friendship f WHERE f.user = r.user AND f.friend = r.other);
		CREATE TEMP VIEW same_room AS SELECT r.id, o.id AS old_id, r.public, r.until, r.rev FROM main.room r JOIN old_room o USING (public, created);
		CREATE TEMP VIEW same_stay AS SELECT s.*, r.public, r.until, r.old_id AS old_room, coalesce(
				(SELECT old_id FROM same_user WHERE id = s.user),
				(SELECT o.id - g.id + s.user FROM main.guest g JOIN old_guest o USING (public) WHERE g.id = s.user - `+firstGuest+`)) AS old_user
			FROM main.stay s JOIN same_room r ON r.id = s.room`)
	return err
}
