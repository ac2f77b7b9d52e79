package postgres

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// phase is the state of the table that has one row per fix. Release 0.3 stores history there, and so does Load.
type phase int16

const (
	unswitched phase = iota // it is named history; Open ends this phase
	converting              // it is named old_history, and is being copied into packs
	converted               // it is empty
)

// switchTables ends the phase unswitched. The view makes an old node fail, instead of
// answering from a part of history or finding another store's table in its search_path.
const (
	switchTables = "ALTER TABLE history RENAME TO old_history;" + createNotice + "; UPDATE store_history SET phase = 1"
	createNotice = "CREATE VIEW history AS SELECT 'History is stored in the tables history_*. Upgrade this node.'::text AS notice"
)

// switchOldTable ends the phase unswitched, in the transaction of a migration.
func switchOldTable(ctx context.Context, conn *sql.Conn) error {
	var p phase
	err := conn.QueryRowContext(ctx, "SELECT phase FROM store_history").Scan(&p)
	if err == nil && p == unswitched {
		_, err = conn.ExecContext(ctx, switchTables)
	}
	return err
}

// readPhase also reports whether a user exists.
func (h *history) readPhase(ctx context.Context, user presence.UserID) (p phase, exists bool, err error) {
	err = h.main.read(ctx, h.main.pool, func(ctx context.Context, s sqlstore.Tx) error {
		return s.QueryRowContext(ctx, "SELECT phase, EXISTS (SELECT FROM user WHERE id = ?) FROM store_history", user).Scan(&p, &exists)
	})
	if err == nil {
		h.phase.Store(int32(p))
	}
	return p, exists, err
}
