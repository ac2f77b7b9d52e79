package sqlite

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Fixes and reports that only the backup has may have been lost, which is why backups are
// restored. So deletions are recorded, and only recorded ones are reapplied.

// maxDeletedRanges is how many deletions of history are remembered for each user.
const maxDeletedRanges = 1000

// deletedRange is a row of the table deleted_range.
type deletedRange struct {
	user     presence.UserID
	device   *model.DeviceID // nil = all
	from, to presence.Millis
}

// record stores a finished deletion, in place of the earlier ones that it covers.
func (d *deletedRange) record(ctx context.Context, tx *sql.Tx, made int64) error {
	args := []any{int64(d.user), (*string)(d.device), int64(d.from), int64(d.to), made}
	if _, err := tx.ExecContext(ctx, `DELETE FROM deleted_range
		WHERE user = ?1 AND (?2 IS NULL OR device = ?2) AND from_ts >= ?3 AND to_ts <= ?4 AND made <= ?5`, args...); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, "INSERT INTO deleted_range (user, device, from_ts, to_ts, made) SELECT id, ?2, ?3, ?4, ?5 FROM user WHERE id = ?1", args...); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, `DELETE FROM deleted_range WHERE user = ?1
		AND made <= (SELECT made FROM deleted_range WHERE user = ?1 ORDER BY made DESC LIMIT 1 OFFSET ?2)`, int64(d.user), maxDeletedRanges)
	return err
}

// deletionSteps delete from the backup what has been deleted on purpose since.
func (r *reapplier) deletionSteps() []step {
	return []step{{
		// If the backup has the record, its fixes in that range were stored after the deletion.
		"deletions of history", `SELECT u.id, o.device, o.from_ts, o.to_ts, o.made FROM old_deleted_range o JOIN same_user u ON u.old_id = o.user
			WHERE NOT EXISTS (SELECT 1 FROM main.deleted_range m WHERE m.user = u.id AND m.made >= o.made
				AND (m.device IS NULL OR m.device = o.device) AND m.from_ts <= o.from_ts AND m.to_ts >= o.to_ts) ORDER BY o.made`,
		r.deleteHistory,
	}, {
		// Without these, a device that resends its last fix would store it again.
		"", "SELECT u.id, o.newest, o.digests FROM old_deleted_fixes o JOIN same_user u ON u.old_id = o.user",
		func(d difference) error {
			return r.db.NoteDeletedFixes(r.ctx, d.user(0), strings.Fields(d.text(2)), presence.Millis(d.int(1)))
		},
	}, {
		"reports closed", fmt.Sprintf("SELECT id FROM main.report JOIN old_closed_report USING (created, id) WHERE created > :now - %d", greeting.ReportRetention.Milliseconds()),
		r.exec("DELETE FROM report WHERE id = ?"),
	}, {
		// A later backup may yet be restored over this one.
		"", "SELECT created, id FROM old_closed_report EXCEPT SELECT created, id FROM main.closed_report",
		r.exec("INSERT INTO closed_report (created, id) VALUES (?, ?)"),
	}}
}

// deleteHistory applies (user, device, from, to, made). The record keeps its time, so that it
// does not pass for a new deletion in the next restore.
func (r *reapplier) deleteHistory(d difference) error {
	deleted := deletedRange{user: d.user(0), from: presence.Millis(d.int(2)), to: presence.Millis(d.int(3))}
	if d[1] != nil {
		deleted.device = new(model.DeviceID(d.text(1)))
	}
	progress := deletion{db: r.db, deletedRange: deleted}
	if err := r.db.deleteRows(r.ctx, &progress); err != nil {
		return err
	}
	err := r.db.change(r.ctx, func(ctx context.Context, tx *sql.Tx) error { return deleted.record(ctx, tx, d.int(4)) })
	if err == nil && !progress.found {
		return errUnchanged
	}
	return err
}
