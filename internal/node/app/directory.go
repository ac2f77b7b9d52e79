package app

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	// trustFor is how long requests go to a known address before the room is asked to confirm it.
	// A request to a node that has died cannot be repeated, but that question can.
	trustFor = time.Second

	maxKnownRooms = 65_536
	maxLookers    = 16_384          // requests of actors that wait for the lookup of one room
	maxLooking    = 16 * maxLookers // and of all rooms
	maxLookups    = 1024            // rooms that they wait for, each with a goroutine
	lookupTimeout = 5 * time.Second
)

var errOtherKind = errors.New("the room has another kind than its name says")

// directory remembers where the actors of rooms run (A9). It is the Placer of the room kinds,
// through which the host resolves a Name.
type directory struct {
	rooms *Rooms

	mu      sync.Mutex
	known   map[presence.RoomID]sighting
	lookups map[presence.RoomID][]looker // who waits for the next round of a running lookup
	looking int
	running sync.WaitGroup
}

type sighting struct {
	actor actors.Address
	at    time.Time
}

type looker struct {
	kind actors.Kind
	done func(error)
}

// Owner implements port.Placer. A room starts its actor on its own node.
func (*directory) Owner(uint64) mesh.Node { return 0 }

// Find implements life.Directory.
func (d *directory) Find(n actors.Name) (actors.Address, bool) {
	actor, ok := d.recent(presence.RoomID(n.Key))
	return actor, ok && actor.Kind == n.Kind
}

func (d *directory) recent(id presence.RoomID) (actors.Address, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s, ok := d.known[id]
	return s.actor, ok && time.Since(s.at) < trustFor
}

func (d *directory) forget(id presence.RoomID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.known, id)
}

func (d *directory) remember(id presence.RoomID, actor actors.Address) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.known == nil {
		d.known = map[presence.RoomID]sighting{}
	}
	if _, known := d.known[id]; !known && len(d.known) >= maxKnownRooms {
		for victim := range d.known { // any one
			delete(d.known, victim)
			break
		}
	}
	d.known[id] = sighting{actor, time.Now()}
}

// locate makes one attempt to find a room's running actor. It reads the database and Redis only if
// the last known address is wrong.
func (d *directory) locate(ctx context.Context, id presence.RoomID) (actors.Address, error) {
	actor, _ := d.recent(id)
	err := host.ErrNoActor
	if actor.Kind != actors.NoKind {
		err = d.rooms.reconfirm(ctx, id, actor)
	}
	if err != nil {
		d.forget(id)
		actor, err = d.rooms.inquire(ctx, id, store.Operator)
	}
	if err == nil {
		d.remember(id, actor)
	}
	return actor, err
}

// Look implements life.Directory. The requests to one room share a lookup.
func (d *directory) Look(n actors.Name, done func(error)) {
	id := presence.RoomID(n.Key)
	d.mu.Lock()
	waiting, running := d.lookups[id]
	tooManyRequests := len(waiting) >= maxLookers || d.looking >= maxLooking
	tooManyRooms := !running && len(d.lookups) >= maxLookups
	if tooManyRequests || tooManyRooms {
		d.mu.Unlock()
		done(fmt.Errorf("%w: too many requests are waiting for their rooms to be found", host.ErrBusy))
		return
	}
	defer d.mu.Unlock()
	if d.lookups == nil {
		d.lookups = map[presence.RoomID][]looker{}
	}
	d.looking++
	if d.lookups[id] = append(waiting, looker{n.Kind, done}); !running {
		d.running.Go(func() { d.serve(id) })
	}
}

// serve looks for a room while anyone waits. Each gets the outcome of a round that began after
// its request, so a room that was just created is found.
func (d *directory) serve(id presence.RoomID) {
	for lookers := d.nextRound(id); len(lookers) > 0; lookers = d.nextRound(id) {
		ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
		actor, err := d.locate(ctx, id)
		cancel()
		for _, l := range lookers {
			l.done(lookupError(l.kind, actor, err))
		}
	}
}

func (d *directory) nextRound(id presence.RoomID) []looker {
	d.mu.Lock()
	defer d.mu.Unlock()
	lookers := d.lookups[id]
	d.looking -= len(lookers)
	if d.lookups[id] = nil; len(lookers) == 0 {
		delete(d.lookups, id)
	}
	return lookers
}

func lookupError(wanted actors.Kind, found actors.Address, err error) error {
	switch {
	case err == nil && found.Kind != wanted:
		return errOtherKind
	case errors.Is(err, store.ErrNotFound):
		return actors.ErrNoRoom
	case err == nil || final(err):
		return err
	}
	return host.ErrNoActor
}

// reconfirm is confirm within the bounds of an inquiry.
func (r *Rooms) reconfirm(ctx context.Context, id presence.RoomID, actor actors.Address) error {
	select {
	case r.inquiries <- struct{}{}:
		defer func() { <-r.inquiries }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeout)
	defer cancel()
	return r.confirm(ctx, id, actor)
}

// AwaitLookups waits for the lookups of a host that has closed.
func (r *Rooms) AwaitLookups() { r.directory.running.Wait() }
