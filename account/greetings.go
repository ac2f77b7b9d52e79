package account

import (
	"context"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// target is the stranger whom a call names.
type target struct {
	store.Encounter
	inPool   func(pool string) bool // whether the user met the stranger there
	alias    *string                // as the user is shown it; nil = the stranger has left the list
	greeting string                 // the text that the user has received
}

// Greet implements ports.Strangers.
func (s Strangers) Greet(ctx context.Context, user presence.UserID, op ports.FriendOp, id presence.StrangerID) error {
	return s.CallStranger(ctx, user, ports.StrangerCall{Op: op, ID: id})
}

// CallStranger implements ports.Greetings. Its result does not depend on anything that the
// stranger has done, including erasure.
func (s Strangers) CallStranger(ctx context.Context, user presence.UserID, c ports.StrangerCall) error {
	db, ok := s.Store.(store.Greetings)
	if !ok {
		return ports.ErrNoStrangers
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	mine, err := s.Store.Meeting(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	t := &target{Encounter: store.Encounter{User: user, Now: s.millis()}, inPool: func(pool string) bool { return pool == mine.Pool }}
	if c.Greeter != "" {
		err = t.findGreeter(ctx, db, c.Greeter)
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
		change, err = db.Greet(ctx, t.Encounter, presence.Greeting{Name: t.nameIn(mine), Text: c.Text}, s.delivery(t, theirs))
	} else {
		change, err = t.block(ctx, db, theirs, c)
	}
	return s.announce(ctx, &change, err, ports.ErrGreetingLimit)
}

func (t *target) findGreeter(ctx context.Context, db store.Greetings, greeter presence.PublicID) error {
	other, g, err := db.Greeted(ctx, t.User, greeter)
	if errors.Is(err, store.ErrNotFound) {
		return ports.ErrNoSuchStranger
	}
	t.Other, t.ID, t.alias, t.greeting = other, string(greeter), &g.Name, g.Text
	return GatewayError(err)
}

// findStranger resolves a stranger id. An id of release 0.5 is found only in the current list.
func (s Strangers) findStranger(ctx context.Context, t *target, c ports.StrangerCall) error {
	t.ID = c.ID.String()
	other, valid := s.Rules.Resolve(t.User, c.ID, t.Now)
	if valid {
		t.Other, t.inPool = other, func(pool string) bool { return s.Rules.ShownIn(t.User, c.ID, pool) }
	} else if age := fence.ChoiceOf(ctx).Age; age > 0 && c.Op != ports.OpRequest {
		// A late block counts if its id was valid then, but does not show today's alias.
		if t.Other, valid = s.Rules.Resolve(t.User, c.ID, t.Now-presence.Millis(age.Milliseconds())); valid {
			t.alias = new("")
		}
	}
	l, err := s.Around(ctx, t.User)
	if err == nil {
		tick := s.Rules.TickAt(t.Now)
		if i := slices.IndexFunc(l.Near, func(n presence.Stranger) bool {
			return n.ID == c.ID || !valid && s.Rules.HashedID(t.User, n.User, tick) == c.ID
		}); i >= 0 {
			t.Other, t.alias, valid = l.Near[i].User, &l.Near[i].Name, true
		}
	}
	switch {
	case valid && t.Other != t.User:
		return nil
	case err != nil:
		return err
	}
	return ports.ErrNoSuchStranger
}

// nameIn returns the alias of m, unless it was chosen for another pool.
func (t *target) nameIn(m presence.Meeting) string {
	if t.inPool(m.Pool) {
		return m.Name
	}
	return ""
}

func (s Strangers) delivery(t *target, theirs presence.Meeting) store.Delivery {
	switch {
	case theirs.Until <= t.Now || !t.inPool(theirs.Pool):
		return store.DeliverNothing
	case s.NoClientFriends:
		return store.DeliverEvent
	}
	return store.DeliverRequest
}

func (t *target) block(ctx context.Context, db store.Greetings, theirs presence.Meeting, c ports.StrangerCall) (store.Change, error) {
	alias := t.nameIn(theirs)
	if t.alias != nil {
		alias = *t.alias
	}
	var report *store.StrangerEvent
	if c.Op == ports.OpReport {
		report = &store.StrangerEvent{Kind: store.ReportEvents, Reason: c.Text, Text: t.greeting, Name: alias, Card: theirs.Card}
	}
	return db.BlockStranger(ctx, t.Encounter, alias, report)
}

// announce publishes the result of a write. limit replaces store.ErrTooMany.
func (s Strangers) announce(ctx context.Context, change *store.Change, err, limit error) error {
	switch {
	case errors.Is(err, store.ErrTooMany):
		return limit
	case err != nil:
		return s.chosen(ctx, err)
	}
	return s.publish(ctx, change)
}

// StrangerBlocks implements ports.Greetings.
func (s Strangers) StrangerBlocks(ctx context.Context, user presence.UserID) ([]ports.StrangerBlock, error) {
	db, ok := s.Store.(store.Greetings)
	if !ok {
		return nil, ports.ErrNoStrangers
	}
	all, err := db.StrangerBlocks(ctx, user)
	blocks := make([]ports.StrangerBlock, len(all))
	for i, b := range all {
		blocks[i] = ports.StrangerBlock(b)
	}
	return blocks, GatewayError(err)
}

// LiftBlock implements ports.Greetings.
func (s Strangers) LiftBlock(ctx context.Context, user presence.UserID, id string) error {
	db, ok := s.Store.(store.Greetings)
	if !ok {
		return ports.ErrNoStrangers
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	change, err := db.LiftBlock(ctx, user, id, s.millis())
	return s.announce(ctx, &change, err, ports.ErrLiftLimit)
}
