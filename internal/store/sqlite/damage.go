package sqlite

import (
	"context"
	"errors"
	"fmt"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/kith-nearby/kith/internal/store"
)

// Damaged history must not take users and friendships down with it. A block of fixes
// that fails its checksum is deleted by the next merge, prune or erase that reaches it;
// until then a damaged pack fails the queries that read it.
// If SQLite cannot read the history tables at all, history is disabled.

// ErrDamaged means that SQLite found the file corrupt.
var ErrDamaged = errors.New("the database is damaged: stop the node, keep a copy of its files, and use kith restore " +
	"or sqlite3's .recover; if you copied a backup into place, delete the old -wal and -shm files and copy it again")

// skipDamaged logs that a row of a history table is unreadable, at most once a minute.
func (db *DB) skipDamaged(table string, id int64) {
	db.damageLog.Do(func() {
		db.o.Logger.Error("store: skipping a damaged block of history; check the disk, and restore a backup if you need its fixes",
			"table", table, "id", id)
	})
}

// openHistory loads history, or disables it if its tables are corrupt.
func (db *DB) openHistory(ctx context.Context) error {
	err := db.loadHistory(ctx)
	if primary(err) != sqlite3.SQLITE_CORRUPT {
		return err
	}
	db.history.disabled = fmt.Errorf("%w: history is disabled: %w", store.ErrUnavailable, ErrDamaged)
	db.o.Logger.Error("store: history is disabled; users and friendships are still served", "err", mapped(ctx, err))
	return nil
}
