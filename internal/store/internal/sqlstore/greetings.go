package sqlstore

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	dayMillis         = presence.Millis(24 * time.Hour / time.Millisecond)
	greetingRetention = presence.Millis(store.GreetingRetention / time.Millisecond)
)

// handleOf returns the stored form of an id by which a user knows a stranger.
func handleOf(id string) string {
	sum := sha256.Sum256([]byte(id))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// strangerChoice is a choice about one id. It is not ordered with choices about the person,
// because a refusal would reveal the owner of the id.
func strangerChoice(caller context.Context, user presence.UserID, handle string, protective bool) choice {
	return choice{caller: caller, user: user, topic: strangerTopic, room: presence.RoomID(handle), protective: protective}
}

func pairOf(e store.Encounter) *pair {
	return &pair{now: e.Now, a: store.UserRef{ID: e.User}, b: store.UserRef{ID: e.Other}}
}

// spend counts a greeting, or a lifted block if greeted is "", against a's daily limit.
func (p *pair) spend(greeted string) {
	p.tx.later("INSERT INTO stranger_quota (user, greeted, expires) VALUES (?, ?, ?)", int64(p.a.ID), greeted, int64(p.now+dayMillis))
}

// selectGreetable returns how many ids ?1 has greeted within a day, whether ?4 is among them,
// and whether ?2 takes no greetings from ?1 at the time ?3.
var selectGreetable = `SELECT count(*), count(CASE WHEN greeted = ?4 THEN 1 END) > 0,
	NOT EXISTS (SELECT 1 FROM user WHERE id = ?2 AND suspended = 0 AND ` + modeAt + ` <> ?5)
	OR EXISTS (SELECT 1 FROM kept WHERE user = ?2 AND friend = ?1 AND ` + modeAt + ` = ?5)
	OR EXISTS (SELECT 1 FROM greeting WHERE asker = ?1 AND asked = ?2 AND quiet > ?3)
	OR ` + shunnedEitherWay + ` FROM stranger_quota WHERE user = ?1 AND greeted <> '' AND expires > ?3`

// Conditions on the users ?1 and ?2.
const (
	shunnedEitherWay = "EXISTS (SELECT 1 FROM stranger_block WHERE user = ?1 AND other = ?2) OR EXISTS (SELECT 1 FROM stranger_block WHERE user = ?2 AND other = ?1)"
	eitherGreeting   = "asker = ?1 AND asked = ?2 OR asker = ?2 AND asked = ?1"
)

// greetedEitherWay is the condition that a greeting has reached one of two users from the other, and
// that no friendship has followed it yet. The arguments are SQL expressions.
func greetedEitherWay(a, b string) string {
	return fmt.Sprintf(`(coalesce((SELECT state FROM greeting WHERE asker = %[1]s AND asked = %[2]s), 0) = 1
		OR coalesce((SELECT state FROM greeting WHERE asker = %[2]s AND asked = %[1]s), 0) = 1)`, a, b)
}

// modeAt is model.Share.At for the time ?3.
const modeAt = "CASE WHEN until <> 0 AND until <= ?3 THEN then_mode ELSE mode END"

// SendGreeting implements store.Greetings. It lists the greeting for the sender, delivered or not.
func (db *DB) SendGreeting(ctx context.Context, e store.Encounter, o greeting.Opening, d store.Delivery) (change store.Change, err error) {
	var used int
	var counted, closed bool
	p, handle := pairOf(e), handleOf(e.ID)
	o.Text = CleanText(o.Text)
	p.greeting = &model.Greeting{Name: CleanText(o.Own.Name), Text: o.Text}
	c := strangerChoice(ctx, e.User, handle, false)
	m := p.member(db, store.Greet, new(store.Outcome))
	m.reads = append(m.reads, Statement{selectGreetable, p.ids(int64(e.Now), handle, presence.None), []any{&used, &counted, &closed}})
	p.published = db.hasQueue(friendshipQueue) || db.hasQueue(strangerQueue)
	request := m.do
	m.do = func(ctx context.Context, tx *loggedTx) error {
		if p.ctx, p.tx = ctx, tx; p.a.Public == "" {
			return store.ErrNotFound
		}
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		if !counted {
			if used >= store.GreetingsPerDay {
				return store.ErrTooMany
			}
			p.spend(handle)
		}
		if closed || p.friends || p.asked+p.blocks+p.blocked != 0 {
			return p.greet(o, handle, store.DeliverNothing, request)
		}
		return p.greet(o, handle, d, request)
	}
	err = db.submit(c.context(), m)
	return p.change, err
}

// greet sends a's greeting. request makes the friend request, or accepts that of b.
func (p *pair) greet(o greeting.Opening, handle string, d store.Delivery, request func(context.Context, *loggedTx) error) error {
	mine, theirs, err := p.readConversations()
	if err != nil {
		return err
	}
	received := mine.pending(false)
	answers := received != nil && d == store.DeliverRequest && p.wasAsked != 0
	if answers && o.Text != "" && len(received.Messages) >= greeting.MaxMessages {
		return greeting.ErrFull
	}
	// A new request has the id of the greeting that b has from a already, or else of this one.
	delivered := p.newReceived(o)
	p.greetingIDs.OfA = presence.PublicID(delivered.ID)
	if earlier := mine.pending(true); earlier != nil {
		p.greetingIDs.OfA = presence.PublicID(earlier.twin)
	}
	quiet := p.now + dayMillis
	if d == store.DeliverRequest {
		if err := request(p.ctx, p.tx); errors.Is(err, store.ErrTooMany) {
			d = store.DeliverNothing // the refusal would reveal that the greeting was welcome
		} else if err != nil {
			return err
		}
		quiet = 0
	}
	if d == store.DeliverNothing {
		return p.listGreeting(mine, o, handle, nil)
	}
	p.keepGreeting(quiet)
	if p.published {
		p.publishStranger(&store.StrangerEvent{Kind: store.GreetingEvents, Text: o.Text})
	}
	switch {
	case answers && o.Text == "":
		return nil
	case answers:
		p.addMessage(received, theirs.withID(received.twin), o.Text, "")
		return nil
	case mine.pending(true) != nil: // answers to two greetings would reveal that their recipient is the same
		return p.listGreeting(mine, o, handle, nil)
	}
	return p.listGreeting(mine, o, handle, delivered)
}

// listGreeting puts a greeting on a's list, unless one to the same id is there. received is b's side, or nil.
func (p *pair) listGreeting(mine conversations, o greeting.Opening, handle string, received *conversation) error {
	// Greeting and withdrawing in turn must not fill the table.
	p.tx.later("DELETE FROM conversation WHERE user = ? AND other = ? AND handle = ? AND listed = 0 AND partner IS NULL", p.ids(handle)...)
	// An accepted greeting cannot begin again, but its id is no secret any more.
	sent := mine.find(func(c *conversation) bool {
		return c.handle == handle && c.listed && (received == nil || !c.Accepted())
	})
	if sent == nil {
		sent = p.newSent(o)
		sent.handle = handle
		p.insertConversation(sent)
	}
	if received == nil {
		return nil
	}
	received.twin = sent.ID
	p.tx.later("UPDATE conversation SET twin = ? WHERE id = ?", received.ID, sent.ID)
	if p.friends { // b had asked by name
		received.User = p.a.Public
		p.tx.later("UPDATE conversation SET accepted = 1, partner = other WHERE id = ?", sent.ID)
	}
	p.insertConversation(received)
	return p.notifyGreeting(received, false)
}

// keepGreeting stores a's greeting. Further ones are dropped until the time quiet.
func (p *pair) keepGreeting(quiet presence.Millis) {
	p.tx.later(`INSERT INTO greeting (asker, asked, state, name, text, quiet, expires) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
		ON CONFLICT (asker, asked) DO UPDATE SET state = ?3, name = ?4, text = ?5, quiet = ?6, expires = ?7`,
		p.ids(1+bit(p.friends), p.greeting.Name, p.greeting.Text, int64(quiet), int64(p.now+greetingRetention))...)
}

// silence drops the greetings from one of the two to the other for a time. greeted says that one has been delivered.
func (p *pair) silence(from, to store.UserRef, greeted bool) {
	p.tx.later(`INSERT INTO greeting (asker, asked, state, quiet, expires) VALUES (?1, ?2, ?3, ?4, ?4)
		ON CONFLICT (asker, asked) DO UPDATE SET quiet = ?4, expires = ?4`, int64(from.ID), int64(to.ID), bit(greeted), int64(p.now+greetingRetention))
}

// decline deletes b's request with its greeting, and stops b's greetings for a time.
func (p *pair) decline() error {
	greeted := p.wasAsked >= blindly
	p.silence(p.b, p.a, greeted)
	p.unask(&p.wasAsked, p.b, p.a)
	if !greeted { // after a greeting, a missing offer would reveal who the stranger was
		p.refuseIntroductions()
		return nil
	}
	return p.closeConversations(isReceived)
}

// closeAttributed precedes a block of b's public id. It closes the greetings that a knows to be b's.
// The end of any other would confirm a guess.
func (p *pair) closeAttributed() error {
	asked := p.wasAsked >= blindly
	if !asked && !p.friends {
		return nil
	}
	return p.closeConversations(func(c *conversation) bool { return c.Accepted() || asked && !c.Sent })
}

// Greeted implements store.Greetings.
func (db *DB) Greeted(ctx context.Context, id presence.UserID, from presence.PublicID) (presence.UserID, model.Greeting, error) {
	type received struct {
		from presence.UserID
		model.Greeting
	}
	r, err := lookUpOne(ctx, db, func(r *received) []any { return []any{&r.from, &r.Name, &r.Text} },
		`SELECT u.id, coalesce(g.name, ''), coalesce(g.text, '') FROM user u LEFT JOIN greeting g ON g.asker = u.id AND g.asked = ?1
		WHERE u.public = ?2 AND (g.state <> 0 OR EXISTS (SELECT 1 FROM stranger_block WHERE user = ?1 AND id = ?3))`,
		int64(id), string(from), handleOf(string(from)))
	return r.from, r.Greeting, err
}
