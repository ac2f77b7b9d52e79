package sqlstore

import (
	"cmp"
	"strings"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// In a room, a user's restrictions of an inviter also apply to the peers who have entered through
// that inviter. See docs/design/privacy.md#invites-to-rooms.

// restrictionSource describes a table, t, in which users restrict inviters, who are rows i of stay_inviter.
type restrictionSource struct {
	table, giver, share, where string
}

const (
	noneShare = "2, 0, 0"
	// isOwnLift omits the end of a block by the other user, which was not this user's restriction.
	isOwnLift = IsLift + " AND key <> 'passive'"
)

var (
	// Friendships are indexed only by user, so each direction of a search reads its own row of the pair.
	friendsOfGiver   = restrictionSource{"friendship", "t.user", "t.mode, t.until, t.then_mode", "t.friend = i.inviter AND (t.mode <> 0 OR t.until <> 0)"}
	friendsOfInviter = restrictionSource{"friendship", "t.friend", "t.their_mode AS mode, t.their_until AS until, t.their_then AS then_mode", "t.user = i.inviter AND (t.their_mode <> 0 OR t.their_until <> 0)"}

	formerFriends  = restrictionSource{"kept", "t.user", "t.mode, t.until, t.then_mode", "t.friend = i.inviter"}
	blockedUsers   = restrictionSource{"blocked", "t.user", noneShare, "t.other = i.inviter"}
	erasedInviters = restrictionSource{"barred", "t.user", "coalesce(t.mode, 2), t.until, t.then_mode", "t.former = i.former"}

	// Ended restrictions apply to live positions by their time, and to stored ones by their revision.
	endedForLive = restrictionSource{"choice", "t.user", liftShare, "t.other = i.inviter AND " + isOwnLift}
	endedForKept = restrictionSource{"room_position", "t.user", noneShare, `t.room = i.room + 0 AND t.viewer <> 0 AND t.viewer = i.inviter
		AND t.rev > (SELECT rev FROM room_position WHERE user = t.user AND room = t.room AND viewer = 0)`}
)

// inherited builds the queries for the curbs that peers inherit from their inviters. Their columns
// are giver, taker, mode, until and then_mode.
type inherited struct {
	db     *DB
	room   string // a parameter
	ended  restrictionSource
	friend string // the condition under which a friendship, f, exempts c.taker
}

func (db *DB) inheritedLive() inherited { return inherited{db, "?1", endedForLive, "true"} }

// inheritedKept does not let a new friendship reveal a position that was stored before it.
func (db *DB) inheritedKept() inherited {
	return inherited{db, "?2", endedForKept, "coalesce(f.began, f.rev) <= (SELECT rev FROM room_position WHERE user = c.giver AND room = ?2 AND viewer = 0)"}
}

// from selects the curbs of some givers. Here and in toward, users completes a condition, as in "= ?2".
func (q inherited) from(users string) string {
	return q.query(friendsOfGiver, func(s restrictionSource) string {
		return s.table + " t" + q.db.lookedUp("stay_inviter", "i", s.where) + " WHERE " + s.giver + " " + users
	})
}

// toward selects the curbs of some viewers.
func (q inherited) toward(users string) string {
	return q.query(friendsOfInviter, func(s restrictionSource) string {
		return "stay_inviter i" + q.db.lookedUp(s.table, "t", s.where) + " WHERE i.peer " + users
	})
}

// query omits the giver's friends, and the peers whose chain reaches the inviter only through the
// giver's own invite. The subqueries are scalar for the reason given at belongs.
func (q inherited) query(friends restrictionSource, join func(restrictionSource) string) string {
	var branches []string
	for _, s := range []restrictionSource{friends, formerFriends, blockedUsers, erasedInviters, q.ended} {
		branches = append(branches, "SELECT "+s.giver+" AS giver, i.peer AS taker, i.depth, "+s.share+" FROM "+join(s)+" AND i.room + 0 = "+q.room)
	}
	return "SELECT giver, taker, mode, until, then_mode FROM (" + strings.Join(branches, " UNION ALL ") + `) c WHERE giver <> taker
		AND (SELECT 1 FROM stay WHERE room = ` + q.room + ` AND user = c.giver) IS NOT NULL
		AND (SELECT 1 FROM stay WHERE room = ` + q.room + ` AND user = c.taker) IS NOT NULL
		AND (SELECT count(*) FROM stay_inviter WHERE peer = c.taker AND room + 0 = ` + q.room + ` AND depth < c.depth AND inviter + 0 = c.giver) = 0
		AND (SELECT 1 FROM friendship f WHERE f.user = c.taker AND f.friend = c.giver AND ` + q.friend + `) IS NULL`
}

// selectInheritedCurbs continues selectCurbs.
func (db *DB) selectInheritedCurbs() string {
	return " UNION ALL " + db.inheritedLive().from("= ?2") + " UNION ALL " + db.inheritedLive().toward("= ?2")
}

// invitedInRoomOfPair is a column of selectPair: one of the two has inviters in a room of ?1.
const invitedInRoomOfPair = `(SELECT count(*) FROM stay s WHERE s.user = ?1
	AND (SELECT count(*) FROM stay_inviter WHERE peer IN (?1, ?2) AND room + 0 = s.room) > 0) > 0`

// sharesByPair groups curbs by their giver and taker.
func sharesByPair(curbs []model.Curb) map[[2]presence.UserID][]model.Share {
	all := map[[2]presence.UserID][]model.Share{}
	for _, c := range curbs {
		pair := [2]presence.UserID{c.From, c.To}
		all[pair] = append(all[pair], c.Share)
	}
	return all
}

// inherit applies the shares that a viewer inherits to the stored position, after all other curbs.
// It uses the position's own time: the user's actor knows nothing of restrictions of erased users,
// so it may store a position from their time after their end.
func (m *memberRow) inherit(viewer presence.UserID, shares []model.Share, now presence.Millis) {
	for _, share := range shares {
		m.Curbs[viewer] = visibility.Tightest(m.Curbs[viewer], m.allowed(share, now))
	}
	limit := func(p *presence.Position) {
		if p != nil {
			m.Curbs[viewer] = visibility.Tightest(m.Curbs[viewer], visibility.Pair{Limits: shares}.ModeOf(min(p.TS, now), now))
		}
	}
	limit(cmp.Or(m.Exact, m.Area))
	if m.Curbs[viewer] == presence.Area { // the area can be older than the exact position
		limit(m.Area)
	}
}
