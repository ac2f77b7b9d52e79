package sqlstore

import (
	"context"
	"crypto/sha256"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Who erases their account and comes back under the same id must not have rid
// themselves of the blocks of others, nor see more of them than before.

// former names an erased user without saying who it was.
func former(public presence.PublicID) []byte {
	sum := sha256.Sum256([]byte(public))
	return sum[:]
}

const barFriends = `INSERT INTO barred (former, user, mode, until, then_mode) SELECT ?2, user, mode, until, then_mode FROM friendship
	WHERE (user, friend) IN (SELECT friend, user FROM friendship WHERE user = ?1) AND (mode <> 0 OR until <> 0)`

// bar keeps what others have decided about u, who is about to be erased.
func bar(ctx context.Context, tx Tx, u store.User) error {
	return execAll(ctx, tx, []any{int64(u.ID), former(u.Public)},
		"INSERT INTO barred (former, user, stranger) SELECT ?2, user, stranger FROM blocked WHERE other = ?1",
		"INSERT INTO barred (former, user, mode, until, then_mode) SELECT ?2, user, mode, until, then_mode FROM kept WHERE friend = ?1",
		barFriends,
	)
}

// needUnbar is need for unbar, which writes the rows of other users. It precedes the insertion
// of the user, because undoing that would waste an id.
func needUnbar(ctx context.Context, tx Tx, public presence.PublicID) error {
	narrow := need(tx, allAccounts)
	if narrow == nil {
		return nil
	}
	var barred bool
	if err := tx.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM barred WHERE former = ?)", former(public)).Scan(&barred); err != nil || !barred {
		return err
	}
	return narrow
}

// unbar makes what bar has kept hold for u, who is new.
func unbar(ctx context.Context, tx Tx, u store.User) error {
	blockers, err := ScanColumn[presence.UserID](ctx, tx,
		"INSERT INTO blocked (user, other, stranger, since) SELECT user, ?1, stranger, CAST(?3 AS BIGINT) FROM barred WHERE former = ?2 AND mode IS NULL RETURNING user",
		int64(u.ID), former(u.Public), int64(LongAgo))
	if err != nil {
		return err
	}
	if blockers != nil {
		logChange(tx, store.Change{Blockers: blockers})
	}
	return execAll(ctx, tx, []any{int64(u.ID), former(u.Public)},
		"INSERT INTO kept SELECT user, ?1, mode, until, then_mode FROM barred WHERE former = ?2 AND mode IS NOT NULL",
		"UPDATE stranger_block SET other = ?1 WHERE former = ?2",
		"UPDATE stay_inviter SET inviter = ?1 WHERE former = ?2",
		"DELETE FROM barred WHERE former = ?2",
	)
}
