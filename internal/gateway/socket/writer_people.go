package socket

import (
	"context"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const (
	// mostMet is how many people a connection remembers to have shown. Beyond it the
	// client is told again who they are.
	mostMet = 8192
	// cardsWithin bounds one reading of the names that a frame waits for.
	cardsWithin = time.Second
	// cardsAgain is how long nobody asks for names after they could not be read.
	cardsAgain = 10 * time.Second
)

var metSeed = maphash.MakeSeed()

// meet has the client told who user is before the next frame, if it was not told yet.
// Only frames that show somebody for the first time come here.
func (o *output) meet(p *pending, user presence.PublicID) {
	hash := maphash.String(metSeed, string(user))
	i, found := slices.BinarySearch(o.met, hash)
	if found {
		return
	}
	if len(o.met) >= mostMet {
		o.met, i = nil, 0
	}
	o.met = slices.Insert(o.met, i, hash)
	p.unmet = append(p.unmet, unmet{user: user})
}

// unmet is somebody of whom the client is to be told who they are.
type unmet struct {
	user  presence.PublicID
	again bool            // for they were shown otherwise, so it is told also that they have no name
	card  *presence.Card  // nil = it has to be read
	came  *model.RoomNews // the join that shows them, whose receivers share one reading; may be nil
}

// meetAgain has the client told of a new name or colour. The caller holds c.mu.
func (c *Conn) meetAgain(user presence.PublicID) {
	p := c.out.waiting()
	c.out.meet(p, user)
	i := slices.IndexFunc(p.unmet, func(u unmet) bool { return u.user == user })
	if i < 0 {
		i, p.unmet = len(p.unmet), append(p.unmet, unmet{user: user})
	}
	p.unmet[i] = unmet{user: user, again: true}
	c.wake()
}

// introduce appends a `people` frame. It reads the names after they were taken from what
// waits, so a change that it misses is told by a notice that follows.
func (c *Conn) introduce(f *batch, all []unmet) {
	hub := c.sockets.hub
	if !hub.named() {
		c.leaveNameless(all)
		return
	}
	people, err := c.readCards(all)
	if err != nil {
		hub.cardsFrom.Store(int64(hub.clock() + cardsAgain))
		c.leaveNameless(all)
		return
	}
	for _, u := range all {
		if u.again && !slices.ContainsFunc(people, func(p model.Person) bool { return p.User == u.user }) {
			people = append(people, model.Person{User: u.user})
		}
	}
	if len(people) == 0 {
		return
	}
	f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendPeople(b, people) })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out.framesOut++
	c.noteSent("people", noNote)
}

// readCards returns those of all who have a name or a colour.
func (c *Conn) readCards(all []unmet) ([]model.Person, error) {
	var users []presence.PublicID
	var known []model.Person
	began := c.sockets.hub.clock()
	for _, u := range all {
		// Shared readings run one after another, so a slow store gets one statement for the rest.
		if inTime := c.sockets.hub.clock()-began < cardsWithin; u.came != nil && inTime {
			read := sync.OnceValues(func() (presence.Card, error) { return c.sharedCard(u.user) })
			card, err := u.came.SharePeerCard(read)()
			if err != nil {
				return nil, err
			}
			u.card = &card
		}
		if u.card == nil {
			users = append(users, u.user)
		} else if *u.card != (presence.Card{}) {
			known = append(known, model.Person{User: u.user, Card: *u.card})
		}
	}
	if len(users) == 0 {
		return known, nil
	}
	people, err := c.cardsFor(c.user, users)
	return append(people, known...), err
}

// sharedCard reads a card for no particular viewer, so that it does not come from one viewer's cache.
func (c *Conn) sharedCard(user presence.PublicID) (presence.Card, error) {
	people, err := c.cardsFor(0, []presence.PublicID{user})
	if len(people) == 0 {
		return presence.Card{}, err
	}
	return people[0].Card, err
}

func (c *Conn) cardsFor(viewer presence.UserID, users []presence.PublicID) ([]model.Person, error) {
	ctx, cancel := context.WithTimeout(c.sockets.hub.ctx, cardsWithin)
	defer cancel()
	return c.sockets.ports.Accounts.CardsFor(ctx, viewer, users)
}

// named reports whether names can be read, as far as the hub knows.
func (h *Hub) named() bool { return h.clock() >= time.Duration(h.cardsFrom.Load()) }

// leaveNameless has the client told who these are with what is written after a while.
func (c *Conn) leaveNameless(all []unmet) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.out.nameless) >= mostMet { // the next full view brings them
		c.out.nameless, c.out.met = nil, nil
		return
	}
	for _, u := range all {
		u.came = nil // its reading may have failed
		c.out.nameless = append(c.out.nameless, u)
	}
}
