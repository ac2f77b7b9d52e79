package sqlstore

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"math"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// logPage is how many entries Changes returns. The largest, from ReplaceFriends, has about 2 MB.
const logPage = 128

// changeDecoder accepts the text that the store was given, and lists as long as it wrote them.
var changeDecoder, _ = cbor.DecOptions{UTF8: cbor.UTF8DecodeInvalid, MaxArrayElements: math.MaxInt32}.DecMode()

// logChange adds a change to the log entry of tx. Only transactions of change and logged have one.
func logChange(tx Tx, c store.Change) {
	if l := loggedOf(tx); l != nil {
		l.changes = append(l.changes, c)
	}
}

// logged runs do in a transaction of its own, under Owners or a stronger lock.
func (db *DB) logged(ctx context.Context, w Write, do func(context.Context, *loggedTx) error) error {
	caller, m := ctx, member{do: do}
	m.requireCredential(caller)
	return db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		if err := fenced(caller); err != nil {
			return err
		}
		l := db.newLogged(tx, w)
		if err := m.do(ctx, l); err != nil {
			return err
		}
		return l.finish(ctx)
	})
}

// queueEntry appends what the transaction has recorded to the log.
func (l *loggedTx) queueEntry() error {
	if len(l.changes) == 0 {
		return nil
	}
	var erased presence.UserID
	for i := range l.changes {
		if e := l.changes[i].Erasure; e != nil {
			erased = e.User.ID
		}
	}
	body, err := cbor.Marshal(l.changes)
	if err == nil {
		l.later("INSERT INTO change_log (body, erased) VALUES (?, nullif(?, 0))", body, int64(erased))
	}
	return err
}

// fenced refuses a stale command. Its caller holds the locks of the command.
func fenced(ctx context.Context) error {
	if fence.Check(ctx) != nil {
		return errStale
	}
	return nil
}

// LastChange implements store.ChangeLog.
func (db *DB) LastChange(ctx context.Context) (p store.LogPosition, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return tx.QueryRowContext(ctx, "SELECT number, at FROM change_log ORDER BY number DESC LIMIT 1").Scan(&p.Number, &p.At)
	})
	return p, err
}

// Changes implements store.ChangeLog. It reads the entry at after too, to verify that the
// log still continues from there. The subqueries hide the arguments from PostgreSQL's planner,
// which would otherwise prefer a new plan for every poll to the cached one.
func (db *DB) Changes(ctx context.Context, after store.LogPosition) (entries []store.LogEntry, more bool, err error) {
	err = db.backend.Poll(ctx, func(ctx context.Context, tx Tx) error {
		err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
			e, err := scanEntry(rows)
			entries = append(entries, e)
			return err
		}, `SELECT number, at, CASE WHEN number > ?1 THEN body END, coalesce(revoked, '')
			FROM change_log WHERE number >= (SELECT ?1) ORDER BY number LIMIT (SELECT ?2)`, after.Number, logPage+1)
		if err != nil || len(entries) > 0 && entries[0].LogPosition == after {
			return err
		}
		var oldest int64
		if err := tx.QueryRowContext(ctx, "SELECT min(number) FROM change_log").Scan(&oldest); err != nil {
			return err
		}
		if oldest > after.Number {
			return store.ErrLogGap
		}
		return store.ErrLogDiverged
	})
	if err != nil {
		return nil, false, err
	}
	return entries[1:], len(entries) > logPage, nil
}

func scanEntry(rows *sql.Rows) (e store.LogEntry, err error) {
	var body []byte
	var revoked string
	if err := rows.Scan(&e.Number, &e.At, &body, &revoked); err != nil {
		return e, err
	}
	if len(body) > 0 && changeDecoder.Unmarshal(body, &e.Changes) != nil {
		return e, store.ErrLogGap
	}
	if hash, err := hex.DecodeString(revoked); err == nil && len(hash) == len(store.Secret{}) {
		e.Changes = append(e.Changes, store.Change{Revoked: (*store.Secret)(hash)})
	}
	return e, nil
}

// TrimChanges implements store.ChangeLog.
func (db *DB) TrimChanges(ctx context.Context, age time.Duration) error {
	if err := TrimLog(ctx, db, age); err != nil {
		return err
	}
	return errors.Join(db.trimTables(ctx), db.trimLookouts(ctx))
}

// TrimLog is TrimChanges for the log alone: it leaves the expired rows of other tables.
func TrimLog(ctx context.Context, db *DB, age time.Duration) error {
	_, err := db.trim(ctx, `number < coalesce((SELECT number FROM change_log WHERE at > `+db.dialect.NowMillis+` - ?1
		ORDER BY number LIMIT 1), ?2)`, age.Milliseconds(), int64(math.MaxInt64))
	return err
}

// TrimErasure trims the log up to the erasure of a user, and reports whether it removed anything.
func TrimErasure(ctx context.Context, db *DB, id presence.UserID) (bool, error) {
	return db.trim(ctx, "erased = ?1", int64(id))
}

// trim empties the newest entry that where selects, and deletes those before it. The empty
// entry stays as the position of readers that have seen it.
func (db *DB) trim(ctx context.Context, where string, args ...any) (trimmed bool, err error) {
	last, err := readValue[int64](ctx, db, `SELECT coalesce((SELECT CASE WHEN body IS NULL AND revoked IS NULL THEN 0 ELSE number END
			FROM change_log WHERE `+where+" ORDER BY number DESC LIMIT 1), 0)", args...)
	if err != nil || last == 0 {
		return false, err
	}
	w := Write{Lock: OneRow, Background: true, Unsynced: true}
	const older = "change_log WHERE number < ?3"
	if err := db.inBatches(ctx, w, older, "number", "DELETE FROM "+older, last); err != nil {
		return false, err
	}
	err = db.backend.Write(ctx, w, execOnly(
		"UPDATE change_log SET body = NULL, revoked = NULL, erased = NULL WHERE number = ?", last))
	return err == nil, err
}
