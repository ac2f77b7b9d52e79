package sqlstore

import (
	"context"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// maxDeletedFixes is how many digests are kept per user. It covers a full report of two devices,
// whose newest fixes have a second digest.
const maxDeletedFixes = 2020

// NoteDeletedFixes adds the digests of deleted fixes, which have no spaces, to those of a user.
// The first ones are kept longest. newest is the latest time of those fixes.
func (db *DB) NoteDeletedFixes(ctx context.Context, user presence.UserID, digests []string, newest presence.Millis) error {
	return db.backend.Write(ctx, Write{Lock: Activity, Owners: ofUsers(user).owners}, func(ctx context.Context, tx Tx) error {
		stored, err := ScanColumn[string](ctx, tx, "SELECT digests FROM deleted_fixes WHERE user = ?", int64(user))
		if err != nil {
			return err
		}
		seen := map[string]bool{}
		all := slices.DeleteFunc(slices.Concat(digests, strings.Fields(strings.Join(stored, " "))), func(digest string) bool {
			repeated := seen[digest]
			seen[digest] = true
			return repeated
		})
		_, err = tx.ExecContext(ctx, `INSERT INTO deleted_fixes (user, newest, digests) SELECT id, ?2, ?3 FROM user WHERE id = ?1
			ON CONFLICT (user) DO UPDATE SET digests = excluded.digests, newest = `+greatest("deleted_fixes.newest", "excluded.newest"),
			int64(user), int64(newest), strings.Join(all[:min(len(all), maxDeletedFixes)], " "))
		return err
	})
}

// DeletedFixes returns the digests of some users. It omits a user whose deleted fixes are all from before the given time.
func (db *DB) DeletedFixes(ctx context.Context, since map[presence.UserID]presence.Millis) (map[presence.UserID][]string, error) {
	var users batch
	for user, ts := range since {
		users.add(int64(user), int64(ts))
	}
	found := map[presence.UserID][]string{}
	err := db.readBatch(ctx, Query{
		db.withBatch("id", "since") + `SELECT id, coalesce((SELECT d.digests FROM deleted_fixes d WHERE d.user = batch.id), '') FROM batch
			WHERE (SELECT d.newest FROM deleted_fixes d WHERE d.user = batch.id) >= since`,
		[]any{users.json()},
		func(row Row) error {
			var user presence.UserID
			var digests string
			err := row.Scan(&user, &digests)
			found[user] = strings.Fields(digests)
			return err
		},
	})
	return found, err
}
