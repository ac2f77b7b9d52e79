package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A profile is the alias and card that a pool is shown. Former ones are kept for as long as
// the ids of strangers last, so that a report can have the profile that the reporter saw.

const (
	noPool      = "\n" // of the time between two opt-ins; no pool can have this name
	maxProfiles = 1000 // read for one report; two days have 576 default ticks

	// keepProfiles keeps the profiles of the rows of meeting that a further condition selects.
	keepProfiles = `INSERT INTO former_profile (user, last, name, card, pool) SELECT user, abs(until), name, card, pool FROM meeting
		WHERE until <> 0 AND NOT EXISTS (SELECT 1 FROM former_profile p WHERE p.user = meeting.user AND p.last = abs(meeting.until)) AND `
)

func sameProfile(a, b model.Meeting) bool {
	return a.Name == b.Name && a.Card == b.Card && a.Pool == b.Pool
}

// keepProfile stores the profile that next replaces. The first row of a tick is the one that was shown.
func keepProfile(ctx context.Context, tx Tx, id presence.UserID, before *meetingRow, next model.Meeting, tick presence.Millis) error {
	var former []model.Meeting
	switch shown := before.at(tick); {
	case before.Until <= tick:
		if before.Until != 0 {
			former = append(former, before.Meeting)
		}
		if next.Until != 0 {
			former = append(former, model.Meeting{Until: tick, Pool: noPool})
		}
	case next.Until == 0 || !sameProfile(shown, next):
		shown.Until = tick
		former = append(former, shown)
	}
	for _, m := range former {
		if _, err := tx.ExecContext(ctx, "INSERT INTO former_profile (user, last, name, card, pool) VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
			int64(id), int64(m.Until), m.Name, m.Card, m.Pool); err != nil {
			return err
		}
	}
	return nil
}

// StrangerProfiles returns the recent aliases, cards and pools of e.Other, oldest first. Each was in
// effect from the end of the previous one to its Until. looked is when e.User last looked at strangers,
// and blocked is when e.User blocked e.ID, which may be the id of the block itself. Either may be 0.
func (db *DB) StrangerProfiles(ctx context.Context, e store.Encounter) (all []model.Meeting, looked, blocked presence.Millis, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		all = nil
		if err := readAll(ctx, tx, collect(&all, func(m *model.Meeting) []any { return []any{&m.Until, &m.Name, &m.Card, &m.Pool} },
			"SELECT last, name, card, pool FROM former_profile WHERE user = ? ORDER BY last DESC LIMIT ?", int64(e.Other), maxProfiles)); err != nil {
			return err
		}
		slices.Reverse(all)
		m, err := readMeeting(ctx, tx, e.Other)
		if err != nil {
			return err
		}
		if m.Until != 0 {
			all = append(all, m.Meeting)
		}
		return tx.QueryRowContext(ctx, `SELECT coalesce((SELECT looked FROM meeting WHERE user = ?1 AND looked <> 0),
				(SELECT max(last) FROM former_profile WHERE user = ?1 AND pool <> ?2), 0),
			coalesce((SELECT min(created) FROM stranger_block WHERE user = ?1 AND id IN (?3, ?4)), 0)`, int64(e.User), noPool, handleOf(e.ID), e.ID).Scan(&looked, &blocked)
	})
	return all, looked, blocked, err
}
