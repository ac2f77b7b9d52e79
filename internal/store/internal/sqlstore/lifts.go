package sqlstore

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The latest end of each kind of restriction is a row of the table choice, with the subject
// "lift VIEWER ROOM". Release 0.6 therefore erases, moves and trims these rows too.

// IsLift selects those rows.
const IsLift = "subject > 'lift ' AND subject < 'lift!'"

// liftShare is such a row as a timed share that has ended.
const liftShare = "CASE key WHEN 'area' THEN 1 ELSE 2 END, made / 1000, 0"

// selectLiftCurbs continues selectCurbs.
var selectLiftCurbs = `
	UNION ALL SELECT user, other, ` + liftShare + ` FROM choice WHERE user = ?2 AND ` + IsLift + ` AND ` + belongs("choice.other", "?1") + `
	UNION ALL SELECT user, other, ` + liftShare + ` FROM choice WHERE other = ?2 AND ` + IsLift + ` AND ` + belongs("choice.user", "?1")

// selectUnblockers continues the query of Apart: a block that is lifted lasts until the next tick.
const selectUnblockers = "UNION SELECT user FROM choice WHERE other = ?1 AND " + IsLift + " AND key = 'block' AND made / 1000 >= ?2"

// lift stores and logs the end of a restriction. It must precede the log's entry for the wider
// choice, so that the user's actor learns of it first.
func lift(tx Tx, user presence.UserID, l model.Lift) {
	logged, ok := tx.(*loggedTx)
	if !ok || l.At <= 0 {
		return
	}
	logChange(tx, store.Change{Lifted: &store.Lifted{User: user, Lift: l}})
	if user.Guest() {
		return
	}
	key := l.Mode.String()
	switch {
	case l.Block:
		key = "block"
	case l.Passive:
		key = "passive"
	}
	logged.later(`INSERT INTO choice (user, subject, key, protective, late, made, other) VALUES (?, ?, ?, 0, 0, ?, nullif(CAST(? AS BIGINT), 0))
		ON CONFLICT (user, subject, key, protective) DO UPDATE SET made = `+greatest("choice.made", "excluded.made"),
		int64(user), fmt.Sprintf("lift %d %d", l.Viewer, l.Room), key, int64(l.At)*1000, int64(l.Viewer))
}

// readLifts includes the timed shares with former friends, whose end nothing records.
func readLifts(user presence.UserID, all *[]model.Lift) Query {
	return Query{`SELECT subject, key, coalesce(other, 0), ` + liftShare + ` FROM choice WHERE user = ?1 AND ` + IsLift + `
		UNION ALL SELECT '', '', friend, mode, until, 0 FROM kept WHERE user = ?1 AND until <> 0 AND mode > then_mode`, []any{int64(user)}, func(row Row) error {
		var subject, key string
		var l model.Lift
		err := row.Scan(&subject, &key, &l.Viewer, &l.Mode, &l.At, new(int))
		if err == nil && l.Viewer == 0 {
			_, err = fmt.Sscanf(subject, "lift 0 %d", &l.Room)
		}
		l.Block, l.Passive = key == "block", key == "passive"
		*all = append(*all, l)
		return err
	}}
}

// choiceTime is when the node read the user's command, or 0 for other callers.
func choiceTime(ctx context.Context) presence.Millis {
	return max(0, presence.Millis(fence.ChoiceOf(ctx).Read.UnixMilli()))
}

// ends notes the restrictions that are over when is replaces was.
func (is *newShare) ends(was model.Share, now presence.Millis) {
	if was.Mode > was.At(now) {
		is.ended = append(is.ended, model.Lift{Mode: was.Mode, At: was.Until})
	}
	if was.At(now) > is.At(now) {
		is.ended = append(is.ended, model.Lift{Mode: was.At(now), At: now})
	}
}

// record stores the ends of restrictions toward a friend, or toward everyone (0).
func (is *newShare) record(tx Tx, user, friend presence.UserID) {
	for _, l := range is.ended {
		l.Viewer = friend
		lift(tx, user, l)
	}
}

// liftBlocks follows an operation on the pair. before is what hidden returned before it.
func (p *pair) liftBlocks(before [2]bool) {
	is := p.hidden()
	// The end of a block by name counts even if that of a stranger remains, or it would reveal who the stranger is.
	if before[0] && !is[0] || before[1] && !is[1] {
		lift(p.tx, p.a.ID, model.Lift{Viewer: p.b.ID, Mode: presence.None, At: p.now, Block: true})
		// A user who lingers has no actor to withdraw the cell.
		p.tx.later("DELETE FROM listing WHERE user = ?", int64(p.a.ID))
	}
	if before[1] && !is[1] {
		lift(p.tx, p.b.ID, model.Lift{Viewer: p.a.ID, Mode: presence.None, At: p.now, Passive: true})
	}
}

// liftPosition follows the end of a stay, or of its time without a position.
func (r *roomTx) liftPosition(was *model.Stay, now presence.Millis) {
	if was.Hidden {
		lift(r.tx, was.User, model.Lift{Room: was.Room, Mode: presence.None, At: now})
	}
}

// RestrictionEnds returns when the last restriction of each friend toward the viewer has ended.
// It omits friends who have none on record, and those who do not share `exact` now.
func (db *DB) RestrictionEnds(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) (map[presence.PublicID]presence.Millis, error) {
	type row struct {
		friend   presence.PublicID
		lifted   presence.Millis
		all, one model.Share
	}
	rows, err := lookUp(ctx, db, func(r *row) []any {
		return []any{&r.friend, &r.lifted, &r.all.Mode, &r.all.Until, &r.all.Then, &r.one.Mode, &r.one.Until, &r.one.Then}
	}, `SELECT u.public, coalesce((SELECT max(c.made) / 1000 FROM choice c WHERE c.user = u.id AND c.subject IN ('lift 0 0', ?3)), 0),
			u.mode, u.until, u.then_mode, t.mode, t.until, t.then_mode
		FROM user u CROSS JOIN friendship t WHERE t.user = u.id AND t.friend = ?2 AND u.public `+db.among("SELECT value ->> 0 FROM "+db.dialect.JSONArray),
		publicIDs(friends), int64(viewer), fmt.Sprintf("lift %d 0", viewer))
	ends := map[presence.PublicID]presence.Millis{}
	for _, r := range rows {
		end := r.lifted
		for _, share := range []model.Share{r.all, r.one} {
			if expired := share.Mode > share.At(now); expired { // a job records that end later
				end = max(end, share.Until)
			}
		}
		if end != 0 && sharing(r.all, r.one).Mode(now) == presence.Exact {
			ends[r.friend] = end
		}
	}
	return ends, err
}

// LastRestrictionEnd returns when the user last ended any restriction, or 0. It includes the timed
// shares whose end no job has recorded yet.
func (db *DB) LastRestrictionEnd(ctx context.Context, user presence.UserID, now presence.Millis) (end presence.Millis, err error) {
	const expired = "until <> 0 AND until <= ?2 AND mode > then_mode"
	err = db.readBatch(ctx, Query{`SELECT made / 1000 FROM choice WHERE user = ?1 AND ` + IsLift + `
		UNION ALL SELECT until FROM user WHERE id = ?1 AND ` + expired + `
		UNION ALL SELECT until FROM friendship WHERE user = ?1 AND ` + expired, []any{int64(user), int64(now)}, func(row Row) error {
		var at presence.Millis
		err := row.Scan(&at)
		end = max(end, at)
		return err
	}})
	return end, err
}
