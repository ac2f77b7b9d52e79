package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/store"
)

// counsel implements host.Counsel over the store.
type counsel struct{ node *Node }

// Consult does what a room wishes.
func (c counsel) Consult(ctx context.Context, key presence.RoomKey, w *actors.RoomWish) *actors.Consulted {
	answer, now := &actors.Consulted{Wish: w}, presence.Millis(c.node.now().UnixMilli())
	switch w.What {
	case actors.ServeRoom:
		var room presence.Room
		room, answer.Tenure, answer.Err = c.node.store.ServeRoom(ctx, key, now)
		answer.Room = &room
	case actors.ReadCurbs:
		c.admit(ctx, key, now, answer)
	case actors.ReadRoster:
		var r store.Roster
		r, answer.Err = c.node.store.Roster(ctx, key, now)
		answer.Room, answer.Tenure, answer.Present = &r.Room, r.Tenure, r.Present
	case actors.NoteAbsent:
		answer.Err = c.node.store.Absent(ctx, key, w.Visits)
	}
	if errors.Is(answer.Err, store.ErrNotFound) {
		return &actors.Consulted{Wish: w, Gone: true}
	}
	return answer
}

// admit checks a peer against the store, since a kick can overtake a Join, and reads the
// peer's curbs.
func (c counsel) admit(ctx context.Context, key presence.RoomKey, now presence.Millis, a *actors.Consulted) {
	// Curbs omit people who have left. The roster is read later, so it omits them too.
	if a.Curbs, a.Err = c.node.store.Curbs(ctx, key, a.Wish.User); a.Err != nil {
		return
	}
	roster, err := c.node.store.Roster(ctx, key, now)
	if a.Present, a.Err = roster.Present, err; err != nil || roster.Present[a.Wish.User] == a.Wish.Visit {
		return
	}
	a.Stay, a.Err = c.node.store.Admit(ctx, key, a.Wish.User, now)
	if a.Outsider, a.Full = errors.Is(a.Err, store.ErrForbidden), errors.Is(a.Err, store.ErrNoSeat); a.Outsider || a.Full {
		a.Err = nil
	}
}

func (n *Node) resumeStays(ctx context.Context, r actors.ResumeStays) ([]presence.Stay, error) {
	stays, err := n.store.Resume(ctx, r.User, presence.Millis(n.now().UnixMilli()))
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return stays, err
}

// record puts a batch into history, but that of a guest: it is acknowledged, and nothing
// of it is kept.
func (n *Node) record(b *presence.Batch) {
	if b.User.Guest() {
		n.hub.Durable(b)
		return
	}
	n.writer.Record(b)
}

// roomSilence is how long a room keeps a peer whose actor has stopped reporting.
func (n *Node) roomSilence() time.Duration {
	return actors.RoomCheck + actors.RoomPatience + n.cfg.Presence.OfflineGrace
}

func (n *Node) roomFactory() host.Factory {
	c := room.Default()
	c.Listed, c.Shared, c.Silence = n.clustered(), n.others != nil, n.roomSilence()
	c.Absence = 2 * n.cfg.Presence.OfflineGrace // all clients of a dead node reconnect at once
	return func(id uint64, _ time.Time) actors.Core { return room.New(&c, presence.RoomKey(id)) }
}

func (n *Node) newLedger(c *registry.Config) *ledger.State {
	if n.others == nil {
		return ledger.New(c)
	}
	return ledger.NewShared(c, func(owner presence.Instance) (presence.Node, bool) {
		if m := n.others.members.View().Of(owner); m != nil {
			return m.Node, m.Node != 0 && m.Here()
		}
		return 0, false
	})
}

// openRooms starts the room service and its background jobs.
func (n *Node) openRooms(ctx context.Context) (_ func(context.Context) error, err error) {
	var before uint64 // visits up to this one belong to this node's previous run
	if n.others == nil {
		if before, err = n.store.LastVisit(ctx); err != nil {
			return nil, err
		}
	}
	n.rooms = &account.Rooms{Accounts: n.accounts, Ask: n.host.Ask, Page: n.PublicURL}
	stop := n.common.lead("rooms", func(ctx context.Context) {
		var sweeping sync.WaitGroup
		if n.others != nil {
			sweeping.Go(func() { (&roomSweep{node: n}).run(ctx, 2*n.roomSilence()) })
		}
		n.rooms.Keep(ctx, before, n.log)
		sweeping.Wait()
	})
	return func(context.Context) error {
		stop()
		return nil
	}, nil
}
