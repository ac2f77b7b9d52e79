package trackers

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/presence"
)

// Cluster stores the home of each tracker's user, so that the nodes can share the trackers
// of a node that has gone.
type Cluster struct {
	Others *membership.Others
	Views  *views.Views
	Router func() *routing.Router

	moves   *backlog.Writer[trackerhome.Move] // each user's last move
	recalls chan presence.UserID              // users of this node whose trackers are to be replayed
}

// Join makes t restore only this node's share. It must precede the first use of t.
func (t *Trackers) Join(c Cluster) {
	c.moves = backlog.New(backlog.Config[trackerhome.Move]{
		Name: "trackers", Limit: maxTracked, Batch: trackedBatch, Pause: time.Second,
		Key: func(m trackerhome.Move) any { return m.User },
		Write: func(ctx context.Context, moves []trackerhome.Move) error {
			if err := t.Queue.Flush(ctx); err != nil { // a user's first report creates the row
				return err
			}
			return t.store.MoveTrackers(ctx, moves)
		},
	})
	c.moves.Dropped = t.Queue.Dropped
	c.recalls = make(chan presence.UserID, maxRecalls)
	recallCall.Handle(c.Others.Peers, func(_ context.Context, q recallRequest) (struct{}, error) {
		c.queueRecalls(q.Users)
		return struct{}{}, nil
	})
	t.homes = c
}

// homeOf names a member in the store. Boot is random, and changes whenever a process registers.
// A process that registers again may have stopped its actors, so it counts as another home.
func homeOf(m *cluster.Member) store.Home {
	if m.Boot == "" {
		return 0
	}
	return store.Home(xxhash.Sum64String(string(m.Boot)) | 1)
}

// moveTo returns the row of a move. ok is false if gossip has not shown the new home.
func moveTo(view *cluster.View, user presence.UserID, to routing.Home) (_ trackerhome.Move, ok bool) {
	m := view.Process(to.Instance)
	if m == nil {
		return trackerhome.Move{}, false
	}
	return trackerhome.Move{User: user, Home: homeOf(m), Session: to.Session}, true
}

func (c Cluster) moved(user presence.UserID, to routing.Home) {
	if move, ok := moveTo(c.Others.View(), user, to); ok {
		c.moves.Add(move)
	}
}

func (c Cluster) flush(ctx context.Context) error { return c.moves.Flush(ctx) }

// stampWithin keeps overloaded actors from delaying the reports.
const stampWithin = time.Second

// stamp gives a user who has left meanwhile, or whose actor does not answer, the session 0.
// That replaces no stored home.
func (c Cluster) stamp(ctx context.Context, all []store.Tracker) []store.Tracker {
	ctx, cancel := context.WithTimeout(ctx, stampWithin)
	defer cancel()
	all, self := slices.Clone(all), homeOf(&c.Others.View().Self)
	_ = spread.Do(len(all), views.Askers, func(i int) error {
		all[i].Home = self
		all[i].Session, _ = c.Views.Here(ctx, all[i].User)
		return nil
	})
	return all
}

// claim makes this node the home of a tracker's user, unless another node is.
func (c Cluster) claim(ctx context.Context, t *Trackers, id presence.UserID) (bool, error) {
	u, err := t.store.UserByID(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return c.Router().Claim(ctx, id, u.Public)
}
