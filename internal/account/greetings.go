package account

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// searchedPages bounds the search for a stranger in the list of a pool.
const searchedPages = 50

// target is the stranger that a call names.
type target struct {
	store.Encounter
	inPool   func(pool string) bool // whether the user met the stranger there
	shown    *model.Stranger        // nil = the stranger has left the user's list
	greeting *model.Greeting        // set if the call names the sender of this greeting
	listed   *greeting.Greeting     // the user's side of the greeting that the call names, or of that sender's
	isBlock  bool                   // the call names an entry of the user's list of blocked strangers
}

// CallStranger implements ports.Strangers. Its result does not depend on anything that the
// stranger has done, including erasure.
func (s Strangers) CallStranger(ctx context.Context, user presence.UserID, c ports.StrangerCall) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	mine, err := s.Store.Meeting(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	t := &target{Encounter: store.Encounter{User: user, Now: s.millis()}, inPool: func(pool string) bool { return pool == mine.Pool }}
	if c.Greeter != "" {
		err = t.findGreeter(ctx, s.Store, c)
	} else {
		err = s.findStranger(ctx, t, c)
	}
	if err != nil {
		return err
	}
	theirs, err := s.Store.Meeting(ctx, t.Other)
	if err != nil {
		return GatewayError(err)
	}
	defer s.ordered(user, t.Other)()
	var change store.Change
	if c.Op == ports.OpRequest {
		change, err = s.greet(ctx, t, mine, s.delivery(t, mine, theirs), c.Text)
	} else {
		change, err = s.block(ctx, t, theirs, c)
	}
	return s.announce(ctx, &change, err, ports.ErrGreetingLimit)
}

// greet sends a greeting. In answer to the id of a received one, it accepts that.
func (s Strangers) greet(ctx context.Context, t *target, mine model.Meeting, d store.Delivery, text string) (store.Change, error) {
	o := greeting.Opening{Text: text, Outside: !t.inPool(mine.Pool)}
	if !o.Outside {
		o.Own = greeting.Profile{Name: mine.Name, Card: mine.Card}
	}
	// Only what the user was shown is listed. The stored profile would reveal a change or an erasure.
	switch {
	case t.shown != nil:
		o.Seen = greeting.Profile{Name: t.shown.Name, Card: t.shown.Card}
	case t.listed != nil:
		o.Seen = t.listed.Profile
	case t.greeting != nil:
		o.Seen.Name = t.greeting.Name
	}
	switch byGreetingID := greeting.IsID(t.ID); {
	case byGreetingID && t.listed.Sent:
		return store.Change{}, greeting.ErrNoRequest
	case byGreetingID && !s.NoClientFriends:
		change, err := s.Store.AcceptGreeting(ctx, t.Encounter, text)
		if errors.Is(err, store.ErrTooMany) { // the limit of friends, not that of greetings
			err = ports.ErrTooMany
		}
		return change, err
	}
	return s.Store.SendGreeting(ctx, t.Encounter, o, d)
}

// findGreeter resolves the id of a greeting, or a public id. A user can greet the sender of a greeting
// by public id, and can also block or report a friend or the sender of a request.
func (t *target) findGreeter(ctx context.Context, db store.Greetings, c ports.StrangerCall) (err error) {
	t.ID = string(c.Greeter)
	if greeting.IsID(t.ID) {
		other, listed, err := db.FindGreeting(ctx, t.User, t.ID, t.Now)
		if errors.Is(err, greeting.ErrUnknown) { // a request outlasts its greeting
			if sender, failed := db.FindRequest(ctx, t.User, t.ID); !errors.Is(failed, store.ErrNotFound) {
				other, err = sender, failed
			}
		}
		t.Other, t.listed, t.greeting = other, &listed, &model.Greeting{Name: listed.Name}
		return GatewayError(err)
	}
	t.greeting = new(model.Greeting)
	t.Other, *t.greeting, err = db.Greeted(ctx, t.User, c.Greeter)
	unknown := errors.Is(err, store.ErrNotFound)
	if err == nil || unknown && c.Op != ports.OpRequest {
		switch other, listed, failed := db.FindAcquaintance(ctx, t.User, c.Greeter, t.Now); {
		case failed == nil:
			t.Other, t.listed, err = other, &listed, nil
			t.greeting.Name = cmp.Or(t.greeting.Name, listed.Name)
		case !errors.Is(failed, store.ErrNotFound):
			err = failed
		}
	}
	if errors.Is(err, store.ErrNotFound) && c.Op == ports.OpReport {
		err = t.findBlocked(ctx, db)
	}
	if errors.Is(err, store.ErrNotFound) {
		return ports.ErrNoSuchStranger
	}
	return GatewayError(err)
}

// findStranger resolves a stranger id.
func (s Strangers) findStranger(ctx context.Context, t *target, c ports.StrangerCall) error {
	t.ID = c.ID.String()
	other, valid := s.Rules.Resolve(t.User, c.ID, t.Now)
	if age := fence.ChoiceOf(ctx).Age; !valid && c.Op != ports.OpRequest { // a late block counts if its id was valid then
		other, valid = s.Rules.Resolve(t.User, c.ID, t.Now-presence.Millis(age.Milliseconds()))
	}
	if !valid || other == t.User {
		return ports.ErrNoSuchStranger
	}
	t.Other, t.inPool = other, func(pool string) bool { return s.Rules.ShownIn(t.User, c.ID, pool) }
	t.shown = s.shownAs(ctx, t.User, c.ID)
	return nil
}

// shownAs returns the entry with an id in the user's current list, or nil.
func (s Strangers) shownAs(ctx context.Context, user presence.UserID, id model.StrangerID) *model.Stranger {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the call must not fail with the user's actor
	defer cancel()
	l, err := s.Around(ctx, user)
	if err != nil {
		return nil
	}
	for near, more, page := l.Near, l.Pages != nil, 1; ; page++ {
		for i := range near {
			if near[i].ID == id {
				return &near[i]
			}
		}
		if !more || page == searchedPages {
			return nil
		}
		near, more = l.Pages.Page(page)
	}
}

// nameIn returns the alias of m, unless it was chosen for another pool.
func (t *target) nameIn(m model.Meeting) string {
	if t.inPool(m.Pool) {
		return m.Name
	}
	return ""
}

func (s Strangers) delivery(t *target, mine, theirs model.Meeting) store.Delivery {
	// Ids outlast an opt-in, so a user who was removed from a pool still has those of its members.
	senderInPool := mine.Until > t.Now && mine.Pool == theirs.Pool
	switch {
	case theirs.Until <= t.Now || !t.inPool(theirs.Pool):
		return store.DeliverNothing
	case theirs.Pool != "" && !senderInPool:
		return store.DeliverNothing
	case s.NoClientFriends:
		return store.DeliverEvent
	}
	return store.DeliverRequest
}

// block lists the stranger under the alias that the user is being shown, if any. A stored alias
// would reveal a new one, and its absence a change or an erasure.
func (s Strangers) block(ctx context.Context, t *target, theirs model.Meeting, c ports.StrangerCall) (_ store.Change, err error) {
	var alias string
	switch {
	case t.greeting != nil:
		alias = t.greeting.Name
	case t.shown != nil:
		alias = t.shown.Name
	}
	var report *store.StrangerEvent
	if c.Op == ports.OpReport {
		if report, err = s.report(ctx, t, theirs, c); err != nil {
			return store.Change{}, err
		}
	}
	if t.isBlock {
		return store.Change{}, s.Store.ReportBlock(ctx, t.Encounter, *report)
	}
	return s.Store.BlockStranger(ctx, t.Encounter, alias, report)
}

// announce publishes the result of a write. limit replaces store.ErrTooMany.
func (s Strangers) announce(ctx context.Context, change *store.Change, err, limit error) error {
	switch {
	case errors.Is(err, store.ErrTooMany):
		return limit
	case errors.Is(err, greeting.ErrReportLimit): // the block has committed
		return cmp.Or(s.publish(ctx, change), err)
	case err != nil:
		return s.chosen(ctx, err)
	}
	return s.publish(ctx, change)
}

// StrangerBlocks implements ports.Strangers.
func (s Strangers) StrangerBlocks(ctx context.Context, user presence.UserID) ([]ports.StrangerBlock, error) {
	all, err := s.Store.StrangerBlocks(ctx, user)
	blocks := make([]ports.StrangerBlock, len(all))
	for i, b := range all {
		blocks[i] = ports.StrangerBlock(b)
	}
	return blocks, GatewayError(err)
}

// LiftBlock implements ports.Strangers.
func (s Strangers) LiftBlock(ctx context.Context, user presence.UserID, id string) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	change, err := s.Store.LiftBlock(ctx, user, id, s.millis())
	return s.announce(ctx, &change, err, ports.ErrLiftLimit)
}
