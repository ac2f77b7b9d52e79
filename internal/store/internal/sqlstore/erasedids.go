package sqlstore

import (
	"context"
	"database/sql"
	"encoding/hex"

	"github.com/kith-nearby/kith/presence"
)

// The table erased_id keeps lists from creating an erased user again, and that user's tokens from
// opening a later account with the same id (S11).

// RecordErasedID stores the hash ?1 with the earliest iat ?2 of later tokens.
var RecordErasedID = "INSERT INTO erased_id (former, not_before) VALUES (?1, ?2) ON CONFLICT (former) DO UPDATE SET not_before = " +
	greatest("erased_id.not_before", "excluded.not_before")

// stateOfID reports whether a user has an id. erasedBefore is the whole second that followed the id's
// last erasure, or 0. A first login reads both, so they share a query.
func stateOfID(ctx context.Context, tx Tx, public presence.PublicID) (exists bool, erasedBefore presence.Millis, err error) {
	const query = "SELECT EXISTS (SELECT 1 FROM user WHERE public = ?1), coalesce((SELECT not_before FROM erased_id WHERE former = ?2), 0)"
	err = tx.QueryRowContext(ctx, query, string(public), former(public)).Scan(&exists, &erasedBefore)
	return exists, erasedBefore, err
}

// erasedAmong returns those of ids that have been erased, with one query.
func (db *DB) erasedAmong(ctx context.Context, tx Tx, ids []presence.PublicID) (erased []presence.PublicID, err error) {
	var hashes batch
	for i, public := range ids {
		hashes.add(i, hex.EncodeToString(former(public)))
	}
	hash := "unhex(hash)"
	if db.dialect.Arrays {
		hash = "decode(hash, 'hex')"
	}
	err = ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var i int
		err := rows.Scan(&i)
		erased = append(erased, ids[i])
		return err
	}, db.withBatch("i", "hash TEXT")+"SELECT i FROM batch WHERE (SELECT 1 FROM erased_id WHERE former = "+hash+") = 1", hashes.json())
	return erased, err
}
