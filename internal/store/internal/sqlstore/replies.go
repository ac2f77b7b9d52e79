package sqlstore

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// SetGreetingRules replaces the rules. At first they are the zero value.
func (db *DB) SetGreetingRules(r greeting.Rules) { db.greetingRules.Store(&r) }

// pairOfGreeting returns the two users of one of a user's greetings.
func (db *DB) pairOfGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) (*pair, error) {
	other, _, err := db.FindGreeting(ctx, user, id, now)
	return pairOf(store.Encounter{User: user, Other: other, Now: now}), err
}

// readListed returns a greeting on a's list, and its other side or nil.
func (p *pair) readListed(id string) (own, twin *conversation, err error) {
	mine, theirs, err := p.readConversations()
	if err != nil {
		return nil, nil, err
	}
	if own = mine.withID(id); own == nil || !own.listed {
		return nil, nil, greeting.ErrUnknown
	}
	return own, theirs.withID(own.twin), nil
}

// Reply adds a message to a greeting, unless one with the same key is there. The result does not
// say whether it was delivered. Errors: those of package greeting.
func (db *DB) Reply(ctx context.Context, user presence.UserID, id, text, key string, now presence.Millis) error {
	p, err := db.pairOfGreeting(ctx, user, id, now)
	if err != nil {
		return err
	}
	var shunned bool
	reads := []Statement{p.read(), {"SELECT " + shunnedEitherWay, p.ids(), []any{&shunned}}}
	return db.submit(ctx, &member{scope: ofUsers(p.a.ID, p.b.ID), reads: reads, do: func(ctx context.Context, tx *loggedTx) error {
		p.ctx, p.tx = ctx, tx
		return p.reply(id, CleanText(text), CleanText(key), shunned)
	}})
}

func (p *pair) reply(id, text, key string, shunned bool) error {
	own, twin, err := p.readListed(id)
	switch {
	case err != nil:
		return err
	case key != "" && slices.ContainsFunc(own.Messages, func(m greeting.Message) bool { return m.Key == key }):
		return nil
	case own.withheld && !own.Sent: // it is not on the list
		return greeting.ErrUnknown
	case !own.answered && !own.Accepted():
		return greeting.ErrUnanswered
	case len(own.Messages) >= greeting.MaxMessages:
		return greeting.ErrFull
	}
	blocked := shunned || p.blocks+p.blocked != 0
	unfriended := own.Accepted() && !p.friends
	if twin == nil || blocked || unfriended {
		p.addMessage(own, nil, text, key)
		return nil
	}
	p.addMessage(own, twin, text, key)
	// While the two write, a friendship still follows a greeting; see greetedEitherWay.
	p.tx.later("UPDATE greeting SET expires = "+greatest("expires", "?3")+" WHERE "+eitherGreeting, p.ids(int64(p.now+greetingRetention))...)
	if p.tx.db.hasQueue(replyQueue) {
		p.publishStranger(&store.StrangerEvent{Kind: store.GreetingEvents, Reply: true, Text: text})
	}
	return p.notifyGreeting(twin, false)
}

// AcceptGreeting accepts the friend request of a received greeting, and delivers text unless it is empty.
func (db *DB) AcceptGreeting(ctx context.Context, e store.Encounter, text string) (store.Change, error) {
	p := pairOf(e)
	m := p.member(db, store.Accept, new(store.Outcome))
	p.published = db.hasQueue(friendshipQueue) || db.hasQueue(strangerQueue)
	accept := m.do
	m.do = func(ctx context.Context, tx *loggedTx) error {
		p.ctx, p.tx = ctx, tx
		own, twin, err := p.readListed(e.ID)
		switch {
		case err != nil:
			return err
		case own.Accepted():
			return nil
		case own.Sent || twin == nil || p.wasAsked == 0 || p.suspended:
			return greeting.ErrNoRequest
		case text != "" && len(own.Messages) >= greeting.MaxMessages:
			return greeting.ErrFull
		}
		if err := accept(ctx, tx); err != nil || text == "" {
			return err
		}
		if p.addMessage(own, twin, CleanText(text), ""); p.published {
			p.publishStranger(&store.StrangerEvent{Kind: store.GreetingEvents, Text: text})
		}
		return nil
	}
	err := db.submit(p.choose(ctx, store.Accept, m), m)
	return p.change, err
}

// CloseGreeting takes a greeting off a user's list. Unless it was accepted, that withdraws or declines it.
func (db *DB) CloseGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) error {
	p, err := db.pairOfGreeting(ctx, user, id, now)
	if err != nil {
		return err
	}
	return db.submit(ctx, &member{scope: ofUsers(p.a.ID, p.b.ID), reads: []Statement{p.read()}, do: func(ctx context.Context, tx *loggedTx) error {
		p.ctx, p.tx = ctx, tx
		mine, _, err := p.readConversations()
		if c := mine.withID(id); err == nil && c != nil && c.listed {
			return p.dismiss(c)
		}
		return err
	}})
}

// dismiss closes one of a's rows. Only the greeting that was delivered takes the request with it.
func (p *pair) dismiss(c *conversation) error {
	p.closeConversation(c)
	if c.Accepted() || p.b.Public == "" {
		return nil
	}
	op, hasRequest := store.Decline, p.wasAsked >= blindly
	if c.Sent {
		// A request that a has since repeated by name stays. Its end would identify the greeting's recipient.
		op, hasRequest = store.Remove, p.asked == blindly
		p.silence(p.a, p.b, false)
	} else {
		p.silence(p.b, p.a, true)
	}
	if !hasRequest || !c.pending() {
		return nil
	}
	out, err := p.apply(op)
	if err == nil {
		p.log(op, out)
	}
	return err
}

// notifyGreeting notifies the user of a row of a message from the other user, or of the acceptance.
func (p *pair) notifyGreeting(c *conversation, accepted bool) error {
	if c.muted {
		return nil
	}
	a := &model.Alert{Kind: notify.GreetingAlert, User: presence.PublicID(c.ID), On: accepted, TS: p.now, Place: model.PlaceID(c.ID), Name: c.Name}
	if c.Accepted() {
		a.User = c.User
	}
	return alerting(scope{}, store.AlertRules{Now: p.now, Push: true}, nil, nil, func(tx *alertTx) error {
		return tx.notify(a, c.other, []presence.UserID{c.user})
	}).do(p.ctx, p.tx)
}
