//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/presence"
)

// node makes the calls to the store that a real node makes for a client, in packages account,
// internal/node/alerts and internal/node/loader. Those have timers that cannot be slowed down.
type node struct {
	w     *workload
	db    *postgres.DB
	fence *fence.Fence

	alerts    *backlog.Writer[*model.Observation]
	positions *backlog.Writer[*model.KeptPosition]
	sightings *backlog.Writer[store.Sighting]
}

type call = func(*node, context.Context, presence.UserID) error

func public(u presence.UserID) presence.PublicID { return presence.PublicID(fmt.Sprintf("u%d", u)) }

// keyed returns the context of a choice that a socket has just read.
func keyed(ctx context.Context, f *fence.Fence, now time.Time) context.Context {
	ctx = credential.With(ctx, &credential.Credential{User: 1, Ended: func(bool) {}})
	return fence.WithChoice(f.Command(ctx, 0, func() bool { return false }), fence.Choice{Key: "phone#1", Read: now})
}

func (n *node) rules() store.AlertRules {
	return store.AlertRules{Now: n.w.now(), Mutual: true, Push: true, MaxWaiting: 1_000_000, KeepArrivals: true}
}

// readLog is the read with which a node applies a change before it answers. It begins at the
// audit's position, which spares this process from decoding the log once for each node.
func (n *node) readLog(ctx context.Context, err error) error {
	if err == nil {
		_, _, _ = n.db.Changes(ctx, *n.w.audit.position.Load()) // the write is acknowledged either way
	}
	return err
}

// pair returns an operation of a user on the one with the next id.
func pair(op store.Op) call {
	return func(n *node, ctx context.Context, u presence.UserID) error {
		ctx = keyed(ctx, n.fence, n.w.clock())
		_, err1 := n.db.User(ctx, public(u+1))
		_, err2 := n.db.UserByID(ctx, u)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		out, err := n.db.Do(ctx, op, u, u+1, n.w.now())
		if out.Became {
			n.alerts.Add(&model.Observation{Kind: model.SOSAlert, User: u, Friend: u + 1})
			n.alerts.Add(&model.Observation{Kind: model.SOSAlert, User: u + 1, Friend: u})
		}
		return n.readLog(ctx, err)
	}
}

// changeShare surrounds a change of a share with the calls that go with it.
func (n *node) changeShare(ctx context.Context, u presence.UserID, change func() error) error {
	err := n.db.Seen(ctx, []store.Sighting{{User: u, At: n.w.now()}})
	if err == nil {
		err = change()
	}
	if err == nil {
		n.alerts.Add(&model.Observation{Kind: model.SOSAlert, User: u})
	}
	return n.readLog(ctx, err)
}

func (n *node) shareArea(ctx context.Context, u presence.UserID) error {
	ctx = keyed(ctx, n.fence, n.w.clock())
	if _, err := n.db.User(ctx, public(u+1)); err != nil {
		return err
	}
	return n.changeShare(ctx, u, func() error {
		_, err := n.db.SetShare(ctx, u, u+1, presence.Area, 0, nil)
		return err
	})
}

func shareWithAll(mode presence.Mode) call {
	return func(n *node, ctx context.Context, u presence.UserID) error {
		ctx = keyed(ctx, n.fence, n.w.clock())
		return n.changeShare(ctx, u, func() (err error) {
			if mode != presence.None {
				err = n.db.Unhide(ctx, u, n.w.now())
			}
			if err == nil {
				_, err = n.db.SetAll(ctx, u, mode, 0, nil)
			}
			return err
		})
	}
}

func (n *node) putPlace(ctx context.Context, u presence.UserID) error {
	_, _, err := n.db.PutGeofence(ctx, u, model.Geofence{ID: "work", Name: "Work", Radius: 100}, &model.Fence{}, n.w.now())
	return n.readLog(ctx, err)
}

func (n *node) chooseAlerts(ctx context.Context, u presence.UserID) error {
	return n.readLog(ctx, n.db.Choose(ctx, u, model.AlertChoice{Friend: public(u + 1), Near: true, Places: true}))
}

func (n *node) renameBusyUser(ctx context.Context, u presence.UserID) error {
	_, err := n.db.SetCard(ctx, presence.UserID(n.w.busy.Load()), model.CardChange{Name: new(string(public(u)))})
	if errors.Is(err, store.ErrNotFound) { // the other call was an erasure
		return nil
	}
	return n.readLog(ctx, err)
}

func (n *node) fix() *presence.Position { return &presence.Position{TS: n.w.now(), Accuracy: 10} }

func sos(on bool) call {
	return func(n *node, ctx context.Context, u presence.UserID) error {
		_, err := n.db.SetSOS(keyed(ctx, n.fence, n.w.clock()), &model.Observation{Kind: model.SOSAlert, User: u, On: on, Fix: n.fix()}, n.rules())
		return n.readLog(ctx, err)
	}
}

func (n *node) moveSOS(u presence.UserID) {
	n.alerts.Add(&model.Observation{Kind: model.SOSAlert, User: u, Fix: n.fix()})
}

func (n *node) arrive(u presence.UserID) {
	n.alerts.Add(&model.Observation{
		Kind: model.PlaceAlert, User: u, Place: "home", Rev: 1, On: true, TS: n.w.now(), InRange: []presence.UserID{u + 1, u + 2, u + 3, u + 4},
	})
}

// visit also writes the queued positions of the room's node, as a kept room does when somebody enters.
func (n *node) visit(ctx context.Context, u presence.UserID) error {
	before := n.w.audit.counter.Load()
	stays, err := n.db.Resume(ctx, u, n.w.now())
	if err != nil {
		return err
	}
	for _, s := range stays {
		n.w.audit.returned(s.Visit, before)
	}
	if _, err := n.db.Reseat(ctx, u, 0, n.w.now()); err != nil {
		return err
	}
	n.move(u)
	return n.w.anyNode().positions.Flush(ctx)
}

func (n *node) endVisit(ctx context.Context, u presence.UserID) error {
	return n.db.Absent(ctx, model.RoomKey(u), map[presence.UserID]uint64{u: 1})
}

func (n *node) serveRoom(ctx context.Context, u presence.UserID) error {
	_, _, err := n.db.ServeRoom(ctx, model.RoomKey(u), n.w.now())
	return err
}

func (n *node) move(u presence.UserID) {
	n.positions.Add(&model.KeptPosition{Room: model.RoomKey(u), User: u, Rev: 1, Taken: n.w.now(), Exact: n.fix()})
}

func (n *node) logOut(u presence.UserID) { n.sightings.Add(store.Sighting{User: u, At: n.w.now()}) }

// erase leaves the history to the store's own job.
func (n *node) erase(ctx context.Context, u presence.UserID) error {
	_, err := n.db.EraseSelf(ctx, u, n.w.now())
	return n.readLog(ctx, err)
}

func (n *node) signUp(ctx context.Context, u presence.UserID) error {
	_, _, err := n.db.Ensure(ctx, presence.PublicID(fmt.Sprintf("new%d", u)), n.w.now())
	return n.readLog(ctx, err)
}

// trim keeps the log for much less than a node does, or it would find nothing to delete.
func (n *node) trim(ctx context.Context, _ presence.UserID) error {
	return n.db.TrimChanges(ctx, 20*time.Second)
}
