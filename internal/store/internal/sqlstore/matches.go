package sqlstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A match is a friendship that follows a greeting. With greeting.Rules.TimedMatches, each user's
// share ends with the opt-in in which that user sent or received the greeting; see matchshares.go.

// matchedEitherWay is the condition that two users are or were a match. It holds for as long as their
// greeting is kept. The arguments are SQL expressions.
func matchedEitherWay(a, b string) string {
	return fmt.Sprintf(`(coalesce((SELECT state FROM greeting WHERE asker = %[1]s AND asked = %[2]s), 0) = 2
		OR coalesce((SELECT state FROM greeting WHERE asker = %[2]s AND asked = %[1]s), 0) = 2)`, a, b)
}

// selectMatches selects the users who are or were matches of a user, who is an SQL expression.
func selectMatches(user string) string {
	return fmt.Sprintf(`SELECT friend FROM match_share WHERE user = %[1]s
		UNION SELECT asked FROM greeting WHERE asker = %[1]s AND state = 2 UNION SELECT asker FROM greeting WHERE asked = %[1]s AND state = 2`, user)
}

// SharedMatches returns the matches with whom a user shares a position, or will after a timed hide.
func (db *DB) SharedMatches(ctx context.Context, user presence.UserID) ([]presence.PublicID, error) {
	const hidesForGood = "f.mode = 2 AND (f.until = 0 OR f.then_mode = 2)"
	return readColumn[presence.PublicID](ctx, db, "SELECT (SELECT public FROM user WHERE id = f.friend) FROM friendship f WHERE f.user = ?1 AND NOT ("+hidesForGood+
		") AND f.friend "+db.among(selectMatches("?1")), int64(user))
}

// match begins a match. It returns the shares of a and b, given those of their last friendship.
// It writes at once, so the operation must not be refused afterwards.
func (p *pair) match(kept [2]model.Share, byOperator bool) (shares [2]model.Share, err error) {
	mine, theirs, err := p.readConversations()
	if err != nil {
		return shares, err
	}
	shares = [2]model.Share{atMostArea(kept[0]), atMostArea(kept[1])}
	if p.tx.db.greetingRules.Load().TimedMatches {
		ends, err := p.readOptInEnds(mine, theirs)
		if err != nil {
			return shares, err
		}
		shares[0] = p.timeShare(p.a.ID, p.b.ID, shares[0], ends[0])
		shares[1] = p.timeShare(p.b.ID, p.a.ID, shares[1], ends[1])
	}
	p.tx.later("UPDATE greeting SET state = 2, expires = "+greatest("expires", "?3")+" WHERE state = 1 AND ("+eitherGreeting+")",
		p.ids(int64(p.now+greetingRetention))...)
	return shares, p.acceptConversations(slices.Concat(mine, theirs), byOperator)
}

// readOptInEnds returns the end of the opt-in from which a's consent to the match comes, and that of b.
// It is 0 if that opt-in is over.
func (p *pair) readOptInEnds(mine, theirs conversations) (ends [2]presence.Millis, err error) {
	// A greeting that answers a request by name makes the match before it has its rows.
	if answersRequestByName := p.greeting != nil && p.wasAsked == knowing; !answersRequestByName {
		return [2]presence.Millis{mine.optInEnd(), theirs.optInEnd()}, nil
	}
	read := Statement{
		"SELECT coalesce((SELECT abs(until) FROM meeting WHERE user = ?1), 0), coalesce((SELECT abs(until) FROM meeting WHERE user = ?2), 0)",
		p.ids(),
		[]any{&ends[0], &ends[1]},
	}
	err = read.run(p.ctx, p.tx)
	return ends, err
}

// optInEnd returns the end of the opt-in of the user's pending greeting, or 0. If there is one in each
// direction, the sent one counts, because the user has done nothing to receive the other.
func (all conversations) optInEnd() presence.Millis {
	if c := cmp.Or(all.pending(true), all.pending(false)); c != nil {
		return c.OptInEnd
	}
	return 0
}

// timeShare returns user's share with a new match, given the kept one and the end of the opt-in.
func (p *pair) timeShare(user, friend presence.UserID, kept model.Share, end presence.Millis) model.Share {
	if end <= p.now || kept.At(p.now) == presence.None {
		return endedMatchShare
	}
	if endsInNone(kept) && kept.Until < end { // the user may have chosen that end
		return kept
	}
	p.tx.later(putMatchShare, int64(user), int64(friend), int64(end))
	return matchShare(end)
}

// acceptConversations marks the pending greetings of the two as accepted, and notifies the senders who have not acted.
func (p *pair) acceptConversations(all conversations, byOperator bool) error {
	lasting := !p.tx.db.greetingRules.Load().TimedMatches
	for _, c := range all {
		if !c.pending() {
			continue
		}
		if c.User = p.a.Public; c.user == p.a.ID {
			c.User = p.b.Public
		}
		acted := c.user == p.a.ID && !byOperator
		// A lasting share begins even after an opt-out, so its user must hear of it.
		if acted || lasting {
			c.muted = false
		}
		p.tx.later("UPDATE conversation SET accepted = 1, listed = 1, partner = other, muted = ? WHERE id = ?", bit(c.muted), c.ID)
		logConversation(p.tx, c.user, c.ID)
		if c.Sent && !acted {
			if err := p.notifyGreeting(c, true); err != nil {
				return err
			}
		}
	}
	return nil
}

// silenceMatches follows the end of user's friendships with others. Former matches among them can then
// not greet the user, as after a decline. With both, the user cannot greet them either.
func (l *loggedTx) silenceMatches(user presence.UserID, others idBatch, now presence.Millis, both bool) {
	directions := []string{"id, ?2"}
	if both {
		directions = append(directions, "?2, id")
	}
	for _, askerAndAsked := range directions {
		l.later(l.db.withIDs()+"INSERT INTO greeting (asker, asked, quiet, expires) SELECT "+askerAndAsked+", ?3, ?3 FROM batch WHERE "+
			matchedEitherWay("batch.id", "?2")+" ON CONFLICT (asker, asked) DO UPDATE SET quiet = ?3, expires = ?3",
			others.json(), int64(user), int64(now+greetingRetention))
	}
}
