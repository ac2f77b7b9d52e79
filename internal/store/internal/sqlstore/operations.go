package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// pair is two users and what stands between them, within a transaction. a is
// the one who acts. Operations queue their writes, and update the fields to match.
type pair struct {
	ctx          context.Context
	tx           *loggedTx
	now          presence.Millis
	a, b         store.UserRef // Public is "" if there is no such user
	friends      bool
	mine, theirs model.Share // of friends: how a shares with b, and b with a
	asked        way         // a asked b
	wasAsked     way         // b asked a
	blocks       way         // a blocks b
	blocked      way         // b blocks a
	suspended    bool        // b is, so b's request is withheld
	invited      bool        // see invitedInRoomOfPair

	open, related int // a's open requests to known users; a's friends and requests. Read for Request and Greet.
	prospect      *prospect
	known         acquaintance      // read for Request, Block, Shun and Unblock
	greeting      *model.Greeting   // of Greet
	greetingIDs   store.GreetingIDs // of the requests between the two
	via           store.UserRef     // has introduced b to a; read for Request
	restores      bool              // a Befriend may undo a user's removal
	published     bool              // webhooks of this process want its events
	change        store.Change      // what was logged
	refusal       error             // for the caller, after the commit
}

// prospect is what a new friendship depends on.
type prospect struct {
	friends [2]int         // of a and of b; see friendLoad
	kept    [2]model.Share // a's and b's, from their last friendship
	greeted bool           // one has received a greeting from the other, perhaps without a request
	removed bool           // one of them has ended their last friendship
}

// way is something that one user has done about another: not, knowing whom, or not
// knowing it.
type way int

const (
	knowing way = 1 + iota
	blindly
	knownSince // not knowing it at first
)

const selectPair = `SELECT
	coalesce((SELECT public FROM user WHERE id = ?1), ''), coalesce((SELECT public FROM user WHERE id = ?2), ''),
	f.user IS NOT NULL, coalesce(f.mode, 0), coalesce(f.until, 0), coalesce(f.then_mode, 0),
	coalesce(f.their_mode, 0), coalesce(f.their_until, 0), coalesce(f.their_then, 0),
	coalesce((SELECT 1 + stranger FROM request WHERE asker = ?1 AND asked = ?2), 0),
	coalesce((SELECT 1 + stranger FROM request WHERE asker = ?2 AND asked = ?1), 0),
	coalesce((SELECT 1 + stranger FROM blocked WHERE user = ?1 AND other = ?2), 0),
	coalesce((SELECT 1 + stranger FROM blocked WHERE user = ?2 AND other = ?1), 0),
	coalesce((SELECT suspended FROM user WHERE id = ?2), 0) <> 0, ` + invitedInRoomOfPair + `
	FROM (SELECT 1) one LEFT JOIN friendship f ON f.user = ?1 AND f.friend = ?2`

func (db *DB) selectLimits() string {
	return "SELECT count(CASE WHEN stranger <> 1 THEN 1 END), " + db.friendLoad("?1", "count(*)") + " FROM request WHERE asker = ?1"
}

// selectProspect counts b's friends only if b has asked or ?3 is set. Otherwise the time of
// a refusal would tell a user who blocks a from one who does not exist (S5).
func (db *DB) selectProspect() string {
	return "SELECT " + db.friendLoad("?1", "0") + `,
	CASE WHEN ?3 = 1 OR EXISTS (SELECT 1 FROM request WHERE asker = ?2 AND asked = ?1) THEN ` + db.friendLoad("?2", "0") + ` ELSE 0 END,
	coalesce(k.mode, 0), coalesce(k.until, 0), coalesce(k.then_mode, 0), coalesce(t.mode, 0), coalesce(t.until, 0), coalesce(t.then_mode, 0),
	` + greetedEitherWay("?1", "?2") + ", " + removedEitherWay("?1", "?2") + `
	FROM (SELECT 1) one LEFT JOIN kept k ON k.user = ?1 AND k.friend = ?2 LEFT JOIN kept t ON t.user = ?2 AND t.friend = ?1`
}

// relations is how b stands to a and a to b, as each of them may know it.
func (p *pair) relations() (b, a model.Relation) {
	return relation(p.friends, p.asked, p.wasAsked, p.blocks), relation(p.friends, p.wasAsked, p.asked, p.blocked)
}

func relation(friends bool, asked, wasAsked, blocks way) model.Relation {
	switch {
	case friends:
		return model.Friends
	case asked == knowing, asked == knownSince:
		return model.Asked
	case wasAsked != 0:
		return model.Asking
	case blocks == knowing:
		return model.Blocked
	}
	return model.Unrelated
}

// read fills in what stands between p.a and p.b.
func (p *pair) read() Statement {
	return Statement{selectPair, p.ids(), []any{
		&p.a.Public, &p.b.Public, &p.friends, &p.mine.Mode, &p.mine.Until, &p.mine.Then, &p.theirs.Mode, &p.theirs.Until, &p.theirs.Then,
		&p.asked, &p.wasAsked, &p.blocks, &p.blocked, &p.suspended, &p.invited,
	}}
}

func (p *pair) readProspect(db *DB, unasked bool) Statement {
	p.prospect = new(prospect)
	n, a, b := &p.prospect.friends, &p.prospect.kept[0], &p.prospect.kept[1]
	return Statement{db.selectProspect(), p.ids(unasked), []any{&n[0], &n[1], &a.Mode, &a.Until, &a.Then, &b.Mode, &b.Until, &b.Then, &p.prospect.greeted, &p.prospect.removed}}
}

func (p *pair) ids(more ...any) []any { return append([]any{int64(p.a.ID), int64(p.b.ID)}, more...) }

// Do implements store.Friendships.
func (db *DB) Do(ctx context.Context, op store.Op, a, b presence.UserID, now presence.Millis) (out store.Outcome, err error) {
	if a == b {
		return store.Outcome{}, store.ErrSelf
	}
	p := &pair{now: now, a: store.UserRef{ID: a}, b: store.UserRef{ID: b}, restores: ending.Restores(ctx)}
	m := p.member(db, op, &out)
	p.published = !op.ByOperator() && db.hasQueue(friendshipQueue)
	if err := db.submit(p.choose(ctx, op, m), m); err != nil || p.refusal != nil {
		return store.Outcome{}, cmp.Or(err, p.refusal)
	}
	if !p.exists(op) { // an Unblock, which was carried out
		return store.Outcome{}, store.ErrNotFound
	}
	return out, nil
}

// opTopics lists what each operation of a user decides.
var opTopics = map[store.Op][]topic{
	store.Remove: {friendTopic}, store.Block: {blockTopic}, store.Shun: {blockTopic}, store.Unblock: {blockTopic},
	store.Request: {friendTopic, blockTopic}, store.Greet: {friendTopic, blockTopic}, store.Accept: {friendTopic, blockTopic},
}

// choose makes m a choice of a, and returns the context to submit it with. An operation on a b who
// blocks a is not recorded: the time of that write would tell b from a user who does not exist (S5).
func (p *pair) choose(caller context.Context, op store.Op, m *member) context.Context {
	if op.ByOperator() {
		return caller
	}
	first := choice{caller: caller, user: p.a.ID, other: p.b.ID, protective: op == store.Remove || op == store.Block || op == store.Shun}
	do := m.do
	m.do = func(ctx context.Context, tx *loggedTx) error {
		choices := slices.Repeat([]choice{first}, len(opTopics[op]))
		for i, t := range opTopics[op] {
			choices[i].topic = t
			switch err := choices[i].admit(ctx, tx); {
			case errors.Is(err, fence.ErrReplaced) && first.protective && p.friends:
				f := model.Friendship{Friend: p.b.ID, Public: p.b.Public, Mine: p.mine, Theirs: p.theirs}
				lift(tx, p.a.ID, model.Lift{Viewer: p.b.ID, Mode: presence.None, At: p.now})
				tx.putShare(p.a.ID, &f, newShare{Share: p.mine, interrupted: true})
				p.refusal = err
				return nil
			case err != nil:
				return err
			}
		}
		err := do(ctx, tx)
		for i := 0; i < len(choices) && err == nil && p.exists(op); i++ {
			choices[i].record(tx)
		}
		return err
	}
	return first.context()
}

// member returns op as a part of a group. It reads the same rows for a user who does not
// exist as for one who blocks a (S5).
func (p *pair) member(db *DB, op store.Op, out *store.Outcome) *member {
	m := &member{scope: ofUsers(p.a.ID, p.b.ID), reads: []Statement{p.read()}}
	var introduced bool // requests depend on the friendship that op ends
	var inSOS bool      // one of the two has an SOS
	switch op {
	case store.Remove, store.Separate, store.Block, store.Shun:
		m.reads = append(m.reads, Statement{
			"SELECT EXISTS (SELECT 1" + introducedRequests("= ?1") + "), EXISTS (SELECT 1 FROM sos s WHERE s.user IN (?1, ?2)) FROM friendship WHERE user = ?1 AND friend = ?2",
			p.ids(),
			[]any{&introduced, &inSOS},
		})
	case store.Request, store.Greet:
		m.reads = append(m.reads, Statement{db.selectLimits(), []any{int64(p.a.ID)}, []any{&p.open, &p.related}})
	case store.Accept, store.Befriend:
		m.reads = append(m.reads, p.readProspect(db, op == store.Befriend))
	}
	var subscribed bool
	if op == store.Request {
		m.reads = append(m.reads, p.readIntroducer(), Statement{"SELECT EXISTS (SELECT 1 FROM push_subscription WHERE user = ?)", []any{int64(p.b.ID)}, []any{&subscribed}})
	}
	if op == store.Request || op == store.Block || op == store.Shun || op == store.Unblock {
		m.reads = append(m.reads, p.readAcquaintance())
	}
	m.do = func(ctx context.Context, tx *loggedTx) (err error) {
		p.ctx, p.tx = ctx, tx
		if introduced {
			if err := tx.withdrawIntroduced(ctx, p.a.ID, idBatch{p.b.ID}); err != nil {
				return err
			}
		}
		queued, hidden, unrelated := len(tx.pending), p.hidden(), !p.friends && p.asked == 0
		if *out, err = p.apply(op); err == nil && (out.Became || len(tx.pending) > queued) {
			p.liftBlocks(hidden)
			p.log(op, *out)
			if p.published {
				p.publish(out)
			}
			err = p.withdraw(hidden, out)
		}
		if err == nil && out.Ended && inSOS {
			err = tx.forgetSOSViewers(ctx, p.a.ID, idBatch{p.b.ID})
		}
		if err == nil && op == store.Remove && unrelated {
			p.recordRemovalInGap()
		}
		if err == nil && op == store.Request && out.Requested && (subscribed || db.hasQueue(notificationQueue)) {
			return p.notifyRequest()
		}
		return err
	}
	return m
}

func (p *pair) log(op store.Op, out store.Outcome) {
	p.change.Pair = &store.PairChange{Op: op, A: p.a, B: p.b, Outcome: out, Greeting: p.greeting, Via: p.via.Public, GreetingIDs: p.greetingIDs}
	if p.known.greeted {
		p.change.Pair.Greeter = &model.Greeting{Name: p.known.alias}
	}
	logChange(p.tx, p.change)
}

func (p *pair) apply(op store.Op) (out store.Outcome, err error) {
	switch {
	case p.a.Public == "", p.b.Public == "":
		return out, store.ErrNotFound
	case op == store.Unblock: // also if b blocks a: else two who block each other could never end it
	case !p.exists(op):
		return out, store.ErrNotFound
	case op == store.Befriend && p.blocks+p.blocked != 0:
		return out, store.ErrBlocked
	}
	if err := p.readRequestIDs(); err != nil {
		return out, err
	}
	was, backWas := p.relations()
	if out, err = p.do(op); err != nil {
		return out, err
	}
	is, backIs := p.relations()
	if is != was {
		out.Was, out.Is = was, is
	}
	if backIs != backWas {
		out.BackWas, out.BackIs = backWas, backIs
	}
	return out, nil
}

// exists reports whether there is a b for what a does. For somebody blocked there is none
// (S5), but they may block b too, as a stranger.
func (p *pair) exists(op store.Op) bool {
	return p.blocked == 0 || op == store.Befriend || op == store.Shun
}

func (p *pair) do(op store.Op) (out store.Outcome, err error) {
	switch op {
	case store.Request:
		return p.request(knowing)
	case store.Greet:
		return p.request(blindly)
	case store.Accept:
		if p.friends || p.wasAsked != 0 && !p.suspended {
			return p.befriend(p.asked, op)
		}
		return out, store.ErrNotFound
	case store.Decline:
		if p.wasAsked == 0 {
			return out, store.ErrNotFound
		}
		return out, p.decline()
	case store.Remove, store.Separate:
		if p.friends {
			// A backend does not say which of the two has asked for it.
			p.tx.silenceMatches(p.a.ID, idBatch{p.b.ID}, p.now, op == store.Separate)
			return p.end(op), nil
		}
		p.unask(&p.asked, p.a, p.b)
	case store.Block:
		p.setNamed(true)
		if err := p.closeAttributed(); err != nil {
			return out, err
		}
		return p.block(knowing), nil
	case store.Shun:
		p.setNamed(true)
		return p.block(blindly), nil
	case store.Unblock:
		p.unblockNamed()
	case store.Befriend:
		return p.befriend(p.asked, op)
	default:
		return out, fmt.Errorf("store: no such operation: %d", op)
	}
	return out, nil
}

// request asks b. Who asks someone they block has changed their mind, so the
// block goes: otherwise b would be asked by somebody who does not exist for b.
func (p *pair) request(as way) (store.Outcome, error) {
	// Greetings of strangers do not count, since they cannot be withdrawn. The check comes
	// first, so that its result does not reveal whether b is a stranger whom a has greeted.
	if as == knowing && !p.friends && p.wasAsked == 0 && (p.asked == 0 || p.asked == blindly) && p.open >= store.MaxOpenRequests {
		return store.Outcome{}, store.ErrTooMany
	}
	switch {
	case p.wasAsked != 0 && p.suspended:
		return store.Outcome{}, store.ErrNotFound
	case p.wasAsked != 0:
		return p.befriend(max(p.asked, as), store.Request)
	case p.asked == blindly && as == knowing: // a has come to know who it is, and may not know that it is the same
		p.asked = knownSince
		p.tx.later("UPDATE request SET stranger = ?3 WHERE asker = ?1 AND asked = ?2", p.ids(knownSince-1)...)
		return store.Outcome{}, nil
	case p.friends || p.asked != 0:
		return store.Outcome{}, nil
	case p.related >= store.MaxFriends: // what a user has asked for counts, so that requests have a bound as well
		return store.Outcome{}, store.ErrTooMany
	}
	p.unblock(&p.blocks, p.a, p.b)
	p.asked = as
	p.tx.later("INSERT INTO request (asker, asked, stranger, via) VALUES (?, ?, ?, ?)", p.ids(as-1, int64(p.via.ID))...)
	if p.via.ID != 0 {
		p.tx.later("DELETE FROM introduction WHERE user = ? AND other = ?", p.ids()...)
	}
	return store.Outcome{Requested: true}, nil
}

// befriend makes the two friends, who share as they did when they last were (S7).
// Neither may block the other. asked is how a has asked, or asks now.
func (p *pair) befriend(asked way, op store.Op) (store.Outcome, error) {
	if p.friends {
		return store.Outcome{}, nil
	}
	if p.prospect == nil { // two requests have crossed
		if err := p.readProspect(p.tx.db, true).run(p.ctx, p.tx); err != nil {
			return store.Outcome{}, err
		}
	}
	if needsRestore := p.prospect.removed && op.ByOperator(); needsRestore && !p.restores {
		return store.Outcome{}, store.ErrRemoved
	}
	if slices.Max(p.prospect.friends[:]) >= store.MaxFriends {
		return store.Outcome{}, store.ErrTooMany
	}
	if p.prospect.removed {
		p.tx.forgetRemovals(edge{p.a.ID, p.b.ID})
	}
	mine, theirs := p.prospect.kept[0], p.prospect.kept[1]
	if mine != (model.Share{}) || theirs != (model.Share{}) {
		p.tx.later("DELETE FROM kept WHERE user = ?1 AND friend = ?2 OR user = ?2 AND friend = ?1", p.ids()...)
	}
	metAsStrangers := p.prospect.greeted || max(asked, p.wasAsked) >= blindly
	if metAsStrangers {
		shares, err := p.match(p.prospect.kept, op.ByOperator())
		if err != nil {
			return store.Outcome{}, err
		}
		mine, theirs = shares[0], shares[1]
	}
	p.unask(&p.asked, p.a, p.b)
	p.unask(&p.wasAsked, p.b, p.a)
	p.unblock(&p.blocks, p.a, p.b)
	p.unblock(&p.blocked, p.b, p.a)
	p.friends = true
	rev := p.tx.nextRev()
	out := store.Outcome{
		Became: true,
		Match:  metAsStrangers,
		A:      model.Friendship{Friend: p.b.ID, Public: p.b.Public, Mine: mine, Theirs: theirs, Rev: rev},
		B:      model.Friendship{Friend: p.a.ID, Public: p.a.Public, Mine: theirs, Theirs: mine, Rev: rev},
	}
	p.tx.putFriendship(p.a.ID, &out.A, p.now)
	return out, nil
}

// atMostArea is how users share who met as strangers.
func atMostArea(s model.Share) model.Share {
	tight := model.Share{Mode: model.Tighter(s.Mode, presence.Area), Until: s.Until}
	if s.Until != 0 {
		tight.Then = model.Tighter(s.Then, presence.Area)
	}
	return tight
}

// endedWith is an ended friendship with u.
func endedWith(u store.UserRef, rev uint64) model.Friendship {
	none := model.Share{Mode: presence.None}
	return model.Friendship{Friend: u.ID, Public: u.Public, Mine: none, Theirs: none, Rev: rev}
}

// end ends the friendship, and keeps how the two shared (S7). What the Outcome
// shows of it shares nothing.
func (p *pair) end(op store.Op) store.Outcome {
	p.tx.keep(p.a.ID, p.b.ID, p.mine)
	p.tx.keep(p.b.ID, p.a.ID, p.theirs)
	p.friends = false
	for _, t := range unfriended {
		p.tx.later("DELETE FROM "+t.name+" WHERE "+t.a+" = ?1 AND "+t.b+" = ?2 OR "+t.a+" = ?2 AND "+t.b+" = ?1", p.ids()...)
	}
	if !op.ByOperator() {
		p.recordRemoval()
	}
	p.tx.endNotificationsBetween(p.a.ID, idBatch{p.b.ID})
	rev := p.tx.nextRev()
	return store.Outcome{Ended: true, A: endedWith(p.b, rev), B: endedWith(p.a, rev)}
}

func (p *pair) block(as way) (out store.Outcome) {
	switch {
	case p.blocks == blindly && as == knowing:
		p.blocks = knowing
		p.tx.later("UPDATE blocked SET stranger = 0 WHERE user = ? AND other = ?", p.ids()...)
		return out
	case p.blocks != 0:
		return out
	}
	since := p.now
	if p.friends {
		out, since = p.end(store.Block), 0 // b must not meet as a stranger who was a friend a moment ago
	}
	p.unask(&p.asked, p.a, p.b)
	p.unask(&p.wasAsked, p.b, p.a)
	if p.blocked != 0 { // to b it looks as if a were erased, so no list of b's has a; a block of b's holds
		p.blocked = blindly
		p.tx.later("UPDATE blocked SET stranger = 1 WHERE user = ?2 AND other = ?1", p.ids()...)
	}
	p.blocks = as
	p.tx.later("INSERT INTO blocked (user, other, stranger, since) VALUES (?, ?, ?, ?)", p.ids(as-1, int64(since))...)
	return out
}

// unask deletes the request that the field describes, if there is one.
func (p *pair) unask(field *way, asker, asked store.UserRef) {
	if *field != 0 {
		*field = 0
		p.tx.later("DELETE FROM request WHERE asker = ? AND asked = ?", int64(asker.ID), int64(asked.ID))
	}
}

// unblock deletes the block that the field describes, if there is one.
func (p *pair) unblock(field *way, user, other store.UserRef) {
	if *field != 0 {
		*field = 0
		p.tx.later("DELETE FROM blocked WHERE user = ? AND other = ?", int64(user.ID), int64(other.ID))
	}
}
