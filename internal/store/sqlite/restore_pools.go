package sqlite

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// optInSteps end or shorten the opt-ins of the backup, with the shares that belong to them.
func (r *reapplier) optInSteps() []step {
	// A database of release 0.10 or earlier does not identify opt-ins, so only the pool tells them apart.
	const sameOptIn = "m.opt_in = coalesce(o.opt_in, m.opt_in) AND m.pool = coalesce(o.pool, '')"
	return []step{{
		// The until of an opt-in with a pool is negative.
		"meetings with strangers ended", `SELECT user, until FROM (
				SELECT m.user, abs(m.until) AS was, iif(` + sameOptIn + ` AND abs(o.until) > :now, abs(o.until), 0) AS until
				FROM main.meeting m JOIN same_user u ON u.id = m.user JOIN old_meeting o ON o.user = u.old_id)
			WHERE was > max(until, :now)`,
		func(d difference) error {
			change := model.MeetingChange{Until: presence.Millis(d.int(1))}
			return errorOf(r.db.OptIn(r.ctx, d.user(0), store.OptIn{MeetingChange: change, Now: r.now, Tick: r.now}))
		},
	}, {
		"pools changed", `SELECT p.user, o.pools FROM main.member_pool p JOIN same_user u ON u.id = p.user
			JOIN old_member_pool o ON o.user = u.old_id WHERE p.pools NOT IN ('', o.pools)`,
		func(d difference) error {
			ctx := job.WithClock(r.ctx, func() time.Time { return time.UnixMilli(int64(r.now)) })
			return r.db.SetPools(ctx, d.user(0), model.Pools(d.text(1)))
		},
	}, {
		// The user has replaced the automatic share since, so a renewal must not extend it.
		"", `SELECT m.user, m.friend FROM main.match_share m JOIN same_user a ON a.id = m.user JOIN same_user b ON b.id = m.friend
			JOIN old_friendship f ON (f.user, f.friend) = (a.old_id, b.old_id)
			WHERE NOT EXISTS (SELECT 1 FROM old_match_share WHERE user = a.old_id AND friend = b.old_id)`,
		r.exec("DELETE FROM match_share WHERE user = ? AND friend = ?"),
	}}
}

// poolSteps follow the steps that end opt-ins. A user who has entered a pool since the backup must not
// become public by the next renewal. A database of release 0.6 has only the pools of current opt-ins.
func (r *reapplier) poolSteps() []step {
	return []step{{
		"", `SELECT u.id, coalesce(o.last_pool, o.pool), min(coalesce(o.last_end, -o.until), :now), :now
			FROM old_meeting o JOIN same_user u ON u.old_id = o.user WHERE coalesce(o.last_pool, o.pool) <> '' AND coalesce(o.last_end, -o.until) > 0`,
		r.exec(`INSERT INTO meeting (user, until, name, last_pool, last_end) VALUES (?1, 0, '', ?2, ?3)
			ON CONFLICT (user) DO UPDATE SET last_pool = ?2, last_end = ?3 WHERE abs(until) <= ?4`),
	}}
}
