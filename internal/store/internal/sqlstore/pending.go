package sqlstore

import (
	"context"
	"encoding/json"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	// stillPending is false after a restore, and if it began before the last recorded crossing.
	stillPending = "pending > ts AND side <> 0"
	// pendingBatch users share a turn. With a single writer, they hold up account changes.
	pendingBatch, singleWriterBatch = 128, 16
)

// pendingWitnesses returns the stored form of the friends who were in range: a JSON array, or ""
// if the distance does not matter.
func pendingWitnesses(o *model.Observation) string {
	if o.Everywhere || o.Due == 0 {
		return ""
	}
	text, _ := json.Marshal(o.InRange) // numbers cannot fail
	return string(text)
}

// ConfirmCrossings implements store.PendingCrossings. As in a user's actor, an arrival also
// confirms pending departures, and only the smallest place of each kind causes a notification.
func (db *DB) ConfirmCrossings(ctx context.Context, due presence.Millis, rules store.AlertRules) (int, error) {
	type row struct {
		model.Observation
		valid     bool
		witnesses string
	}
	limit := singleWriterBatch
	if db.dialect.Owners {
		limit = pendingBatch
	}
	rows, err := lookUp(ctx, db, func(r *row) []any {
		return []any{&r.User, &r.Place, &r.Rev, &r.On, &r.TS, &r.AsOf, &r.Due, &r.valid, &r.witnesses}
	}, `SELECT user, id, rev, side = 1, pending, `+storedShares+`, due, `+stillPending+`, witnesses FROM geofence
		WHERE due <> 0 AND (due <= ?1 OR side = 2) AND user IN (SELECT user FROM geofence WHERE due <> 0 AND due <= ?1 ORDER BY due LIMIT ?2)
		ORDER BY user, side DESC, radius DESC, id`, int64(due), limit)
	if err != nil {
		return 0, err
	}
	arrives := map[presence.UserID]bool{}
	for _, r := range rows {
		arrives[r.User] = arrives[r.User] || r.valid && r.On
	}
	var all []*model.Observation
	var outdated bool
	for i := range rows {
		r := &rows[i]
		if outdated = outdated || !r.valid; !r.valid || r.Due > due && !arrives[r.User] {
			continue
		}
		r.Kind, r.Everywhere = model.PlaceAlert, r.witnesses == ""
		r.Shares, r.AsOf = model.ShareRev(r.AsOf), max(r.AsOf, 1)
		_ = json.Unmarshal([]byte(r.witnesses), &r.InRange) // if it is damaged, nobody was in range
		if n := len(all); n > 0 && all[n-1].User == r.User && all[n-1].On == r.On {
			all[n-1].Covered = true
		}
		all = append(all, &r.Observation)
	}
	if len(all) > 0 {
		err = db.Observe(ctx, all, rules)
	}
	if outdated && err == nil {
		err = db.backend.Write(ctx, Write{Lock: Rows}, func(ctx context.Context, tx Tx) error {
			const over = " WHERE due <> 0 AND NOT (" + stillPending + ")"
			_, err := tx.ExecContext(ctx, "UPDATE geofence SET pending = 0, due = 0, witnesses = ''"+over+db.skippingLocked("geofence"+over))
			return err
		})
	}
	return len(all), err
}
