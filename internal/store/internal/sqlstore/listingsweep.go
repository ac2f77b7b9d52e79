package sqlstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The sweep finds its rows by the indexes listing_review and meeting_end, so it reads nothing while
// nothing is due. In its statements, ?1 is the start of the previous tick and ?2 is the time.
const (
	// hasDetails is the condition of the index meeting_end.
	hasDetails = "(linger <> 0 OR chosen <> 0 OR looked <> 0)"
	// endedMeetings had ended before the previous tick.
	endedMeetings = hasDetails + " AND abs(until) <= ?1 AND looked <= ?1"

	// A listing is first reviewed when the tick after its own has ended. Those of online users are
	// replaced before that.
	selectDueListings = "SELECT user FROM listing WHERE coalesce(review, since) < ?1 UNION ALL SELECT user FROM meeting WHERE " +
		hasDetails + " AND abs(until) <= ?2 AND (SELECT 1 FROM listing l WHERE l.user = meeting.user LIMIT 1) IS NOT NULL"

	clearMeetings = `UPDATE meeting SET name = CASE WHEN pool = '' THEN name ELSE '' END, until = 0,
		card = '', pool = '', linger = 0, chosen = 0, was_name = '', was_card = '', was_pool = '', looked = 0, looked_pool = ''
		WHERE ` + endedMeetings
)

var (
	// deleteListings deletes those of an opt-in that has ended, and those that no tick from the previous one on shows.
	deleteListings = fmt.Sprintf(`DELETE FROM listing WHERE (
		(SELECT 1 FROM meeting m WHERE m.user = listing.user AND abs(m.until) > ?2
			AND (listing.since >= ?1 OR m.linger <> 0 AND listing.cell <> 0 AND listing.heard + %d > ?1)) IS NULL
		OR since < (SELECT max(since) FROM listing later WHERE later.user = listing.user AND later.since <= ?1))`, model.ListingLifetime)

	// reviewListings sets the pool and the next review: at the next tick while one of them may still
	// change, and otherwise when the listing expires.
	reviewListings = fmt.Sprintf(`UPDATE listing SET (pool, review) = (
		SELECT %[1]s, CASE WHEN listing.since >= ?1 OR %[1]s IS NULL THEN ?1 ELSE listing.heard + %[2]d END
		FROM meeting WHERE meeting.user = listing.user) WHERE coalesce(review, since) + 0 < ?1`, poolFrom("?1"), model.ListingLifetime)
)

// SweepListings implements store.Listings.
func (db *DB) SweepListings(ctx context.Context, previousTick, now presence.Millis) error {
	if err := db.sweep(ctx, previousTick, now, selectDueListings, deleteListings, reviewListings); err != nil {
		return err
	}
	return db.sweep(ctx, previousTick, now, "SELECT user FROM meeting WHERE "+endedMeetings, keepProfiles+endedMeetings, clearMeetings)
}

const sweepBatch = 64 // users per transaction

// sweep runs statements that end in a condition, for the users that a search returns, in batches.
// The search takes no lock.
func (db *DB) sweep(ctx context.Context, previousTick, now presence.Millis, search string, statements ...string) error {
	times := []any{int64(previousTick), int64(now)}
	users, err := readColumn[presence.UserID](ctx, db, search, times...)
	if err != nil {
		return err
	}
	slices.Sort(users)
	inBatch := " AND user IN (?3" + strings.Repeat(", ?", sweepBatch-1) + ")"
	for batch := range slices.Chunk(slices.Compact(users), sweepBatch) {
		args := slices.Clone(times)
		for i := range sweepBatch { // a short batch repeats users, so that the statements stay the same
			args = append(args, int64(batch[i%len(batch)]))
		}
		if err := db.backend.Write(ctx, Write{Lock: Owners, Owners: ofUsers(batch...).owners, Background: true}, func(ctx context.Context, tx Tx) error {
			for _, statement := range statements {
				if _, err := tx.ExecContext(ctx, statement+inBatch, args...); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}
