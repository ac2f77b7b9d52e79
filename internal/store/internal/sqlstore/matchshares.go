package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// The share with a match is an ordinary timed one. Two kinds belong to their user's opt-in: they end
// with it, and leave no last known position.
//
//   - The automatic share with which the match begins. It has a row in match_share, and follows renewals.
//   - With greeting.Rules.TimedMatches, a share that the user has set, if it ends in None no later
//     than the opt-in. A renewal can only shorten it.

// matchShare is the automatic share of a user who has opted in until a time.
func matchShare(until presence.Millis) model.Share {
	return model.Share{Mode: presence.Area, Until: until, Then: presence.None}
}

// endedMatchShare offers the area if its user shares again.
var endedMatchShare = model.Share{Mode: presence.None, Then: presence.Area}

func endsInNone(s model.Share) bool { return s.Until != 0 && s.Then == presence.None }

const putMatchShare = `INSERT INTO match_share (user, friend, until, opt_in) VALUES (?1, ?2, ?3, (SELECT opt_in FROM meeting WHERE user = ?1))
	ON CONFLICT (user, friend) DO UPDATE SET until = ?3, opt_in = excluded.opt_in`

// unusedMatchShare keeps a row until its share has been ended.
const unusedMatchShare = ` AND NOT EXISTS (SELECT 1 FROM friendship f
	WHERE f.user = match_share.user AND f.friend = match_share.friend AND f.until = match_share.until)`

// timedShare is a share with a match that ends in None.
type timedShare struct {
	model.Share
	friend   presence.UserID
	former   bool            // the friendship has ended, and the next one begins with this share
	followed presence.Millis // of its row of match_share; 0 = it has none
	orphaned bool            // that row names an earlier opt-in, which release 0.10 has replaced
}

func (s *timedShare) automatic() bool { return s.Share == matchShare(s.followed) }

// belongsTo reports whether the share belongs to its user's opt-in, which ends at a time.
func (s *timedShare) belongsTo(optInEnd presence.Millis, timedMatches bool) bool {
	return s.automatic() || timedMatches && s.Until <= optInEnd
}

func (l *loggedTx) readTimedShares(ctx context.Context, user presence.UserID) ([]timedShare, error) {
	matches := l.db.among(selectMatches("?1"))
	from := func(table, former string) string {
		return "SELECT s.friend, s.mode, s.until, s.then_mode, " + former + `, coalesce(m.until, 0),
			coalesce(m.opt_in <> (SELECT opt_in FROM meeting WHERE user = ?1), false)
			FROM ` + table + ` s LEFT JOIN match_share m ON m.user = ?1 AND m.friend = s.friend
			WHERE s.user = ?1 AND s.until + 0 <> 0 AND s.then_mode = 2 AND s.friend ` + matches
	}
	return ScanRows(ctx, l, func(s *timedShare) []any {
		return []any{&s.friend, &s.Mode, &s.Until, &s.Then, &s.former, &s.followed, &s.orphaned}
	}, from("friendship", "false")+" UNION ALL "+from("kept", "true"), int64(user))
}

// afterOptIn returns what becomes of a share of an opt-in that is renewed until a time, or ends for 0.
func (s *timedShare) afterOptIn(until, now presence.Millis) model.Share {
	switch {
	case until == 0, s.automatic() && s.orphaned:
		return endedMatchShare
	case s.Until <= now: // it has run out, and a renewal must not revive it
		return s.Share
	case s.automatic() && !s.former:
		return matchShare(until)
	}
	return model.Share{Mode: s.Mode, Until: min(s.Until, until), Then: presence.None}
}

// followOptIn changes the shares of user's opt-in, whose end moves from was to until. For 0 it ends them.
func (l *loggedTx) followOptIn(ctx context.Context, user presence.UserID, was, until, now presence.Millis) error {
	all, err := l.readTimedShares(ctx, user)
	if err != nil {
		return err
	}
	var changed []timedShare
	var others []presence.UserID
	for _, s := range all {
		if s.belongsTo(was, l.db.greetingRules.Load().TimedMatches) && s.afterOptIn(until, now) != s.Share {
			changed, others = append(changed, s), append(others, s.friend)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	if err := need(l, ofUsers(others...)); err != nil {
		return err
	}
	l.loadRev()
	if err := l.flush(ctx); err != nil {
		return err
	}
	for _, s := range changed {
		if err := l.replaceTimedShare(ctx, user, &s, s.afterOptIn(until, now)); err != nil {
			return err
		}
	}
	l.queueRows()
	l.storeRev()
	return nil
}

func (l *loggedTx) replaceTimedShare(ctx context.Context, user presence.UserID, was *timedShare, is model.Share) error {
	if is == endedMatchShare {
		l.later(deleteMatchShare, int64(user), int64(was.friend))
	} else if was.automatic() {
		l.later(putMatchShare, int64(user), int64(was.friend), int64(is.Until))
	}
	if was.former {
		l.keep(user, was.friend, is)
		return nil
	}
	f, err := oneFriendship(ctx, l, user, was.friend)
	if err != nil {
		return err
	}
	if l.putShare(user, &f, newShare{Share: is}); is == endedMatchShare {
		l.withdrawLastKnown(user, &f)
	}
	return withdrawal{user: user, viewer: f.Friend, rev: f.Rev}.apply(ctx, l)
}

const deleteMatchShare = "DELETE FROM match_share WHERE user = ? AND friend = ?"

// leaveMatch follows the replacement of user's share was with a friend. The new share is not automatic.
// If it is none, and was belonged to the opt-in, the friend also loses the last known position.
func (l *loggedTx) leaveMatch(ctx context.Context, user presence.UserID, f *model.Friendship, was model.Share, expired bool) error {
	if !endsInNone(was) {
		return nil
	}
	s := timedShare{Share: was}
	var matched bool
	var optInEnd presence.Millis
	read := Statement{
		`SELECT coalesce((SELECT until FROM match_share WHERE user = ?1 AND friend = ?2), 0),
			coalesce((SELECT abs(until) FROM meeting WHERE user = ?1), 0), ` + matchedEitherWay("?1", "?2"),
		[]any{int64(user), int64(f.Friend)},
		[]any{&s.followed, &optInEnd, &matched},
	}
	if err := read.run(ctx, l); err != nil {
		return err
	}
	if s.followed != 0 {
		l.later(deleteMatchShare, int64(user), int64(f.Friend))
	}
	if expired { // the opt-in may have been swept by now, so every share that runs out counts
		optInEnd = was.Until
	}
	if f.Mine.Mode == presence.None && s.belongsTo(optInEnd, matched && l.db.greetingRules.Load().TimedMatches) {
		l.withdrawLastKnown(user, f)
	}
	return nil
}

// withdrawLastKnown hides from a friend all positions that user has shared before f.Rev. For that
// purpose the friendship begins anew, so a position that the user's actor has yet to store is covered too.
func (l *loggedTx) withdrawLastKnown(user presence.UserID, f *model.Friendship) {
	l.later("UPDATE friendship SET began = ? WHERE user = ? AND friend = ?", int64(f.Rev), int64(f.Friend), int64(user))
	logChange(l, store.Change{MatchEnded: &store.MatchEnd{User: user, Friend: f.Friend}})
}
