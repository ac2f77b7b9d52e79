package account

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxEarlier is how many earlier profiles a report has.
const maxEarlier = 10

// findBlocked resolves a public id that the user has blocked, or the id of an entry in the list of blocked strangers.
func (t *target) findBlocked(ctx context.Context, db store.Acquaintances) (err error) {
	if t.Other, err = db.FindBlocked(ctx, t.User, presence.PublicID(t.ID)); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	t.Other, t.greeting.Name, err = db.FindBlock(ctx, t.User, t.ID)
	t.isBlock = err == nil
	return err
}

// profile is a stranger's alias and card.
type profile struct{ name, card string }

// MarshalJSON returns the form that a webhook gets.
func (p profile) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Name string          `json:"name"`
		Card json.RawMessage `json:"card,omitempty"`
	}{p.name, []byte(p.card)})
}

// report describes the stranger as the user last saw them. An offender may have changed the card
// while the user was still looking, so it adds the earlier profiles, newest first.
func (s Strangers) report(ctx context.Context, t *target, theirs model.Meeting, c ports.StrangerCall) (*store.StrangerEvent, error) {
	seen, err := s.profilesSeen(ctx, t, c.ID)
	last := profile{name: t.nameIn(theirs)}
	if t.shown != nil {
		last = profile{t.shown.Name, t.shown.Card}
		seen = seen[max(slices.Index(seen, last), 0):] // the list may be of the previous tick
	} else if len(seen) > 0 {
		last = seen[0]
	} else if t.inPool(theirs.Pool) {
		last.card = theirs.Card
	}
	if t.listed != nil && t.listed.Card != "" {
		last = profile{t.listed.Name, t.listed.Card}
	}
	e := &store.StrangerEvent{Kind: store.ReportEvents, Reason: c.Text, Name: last.name, Card: last.card}
	if t.greeting != nil {
		e.Name, e.Text = t.greeting.Name, t.greeting.Text
	}
	var earlier []profile
	for _, p := range seen {
		if p != last && p != (profile{}) && len(earlier) < maxEarlier && !slices.Contains(earlier, p) {
			earlier = append(earlier, p)
		}
	}
	if earlier != nil {
		text, _ := json.Marshal(earlier) // cannot fail: a stored card is valid JSON
		e.Earlier = string(text)
	}
	return e, err
}

// profilesSeen returns the stranger's profiles that the user can have been shown, newest first.
func (s Strangers) profilesSeen(ctx context.Context, t *target, id model.StrangerID) (seen []profile, err error) {
	all, looked, blocked, err := s.Store.StrangerProfiles(ctx, t.Encounter)
	last, ended := s.lastSight(ctx, t, looked, blocked), presence.Millis(0)
	for _, m := range all {
		if ended >= last || ended != 0 && t.greeting == nil && t.shown == nil && !s.inUse(t.User, id, ended+s.Rules.Tick) {
			break
		}
		if tick := s.Rules.ThisTick(m.Until); tick > ended { // otherwise it was replaced before a tick showed it
			if ended = tick; t.inPool(m.Pool) {
				seen = append(seen, profile{m.Name, m.Card})
			}
		}
	}
	slices.Reverse(seen)
	return seen, err
}

// inUse reports whether lists still had an id at a tick, which decides how long the id is valid.
func (s Strangers) inUse(viewer presence.UserID, id model.StrangerID, tick presence.Millis) bool {
	_, valid := s.Rules.Resolve(viewer, id, tick+s.Rules.Tick+presence.Millis(model.StrangerIDLife.Milliseconds()))
	return valid
}

// lastSight returns the latest tick at which the user can have been shown the stranger.
func (s Strangers) lastSight(ctx context.Context, t *target, looked, blocked presence.Millis) presence.Millis {
	last := t.Now
	switch {
	case t.shown != nil:
		return s.Rules.ThisTick(last)
	case blocked != 0:
		last = blocked
	case t.greeting == nil && s.hasList(ctx, t.User): // and the stranger is not in it
		last -= s.Rules.Tick
	}
	if looked != 0 {
		last = min(last, looked)
	}
	return s.Rules.ThisTick(last)
}

func (s Strangers) hasList(ctx context.Context, user presence.UserID) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a report must not fail with the user's actor
	defer cancel()
	state, _, err := s.Inspect(ctx, user, false)
	return err == nil && state.Strangers != nil && state.Strangers.On && state.Strangers.Status == model.StrangersOK
}
