package trackers

import (
	"context"
	"sync"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/presence"
)

// recallCall has the receiver replay the trackers of some of its users. If Redis failed together
// with their former home, a socket may have begun a session that knows nothing of the tracker,
// and that would end with the socket.
const recallCall peer.Call[recallRequest, struct{}] = "recall-trackers"

type recallRequest struct{ Users []presence.UserID }

// maxRecalls bounds the queue of a node.
const maxRecalls = 1 << 14

// requestRecalls asks each home to replay the trackers of its users. It does not repeat a call that
// fails: the tracker then counts again from its next report.
func (c Cluster) requestRecalls(ctx context.Context, homes map[presence.UserID]routing.Home) {
	view, byNode := c.Others.View(), map[mesh.Node][]presence.UserID{}
	for user, home := range homes {
		if m := view.Process(home.Instance); m == &view.Self {
			c.queueRecalls([]presence.UserID{user})
		} else if m != nil {
			byNode[m.Node] = append(byNode[m.Node], user)
		}
	}
	var calls sync.WaitGroup
	for node, users := range byNode {
		calls.Go(func() { _, _ = recallCall.Ask(ctx, c.Others.Peers, node, recallRequest{users}) })
	}
	calls.Wait()
}

// queueRecalls drops the users who do not fit.
func (c Cluster) queueRecalls(users []presence.UserID) {
	for _, user := range users {
		select {
		case c.recalls <- user:
		default:
			return
		}
	}
}

// runRecalls works off the queue until ctx ends. It takes one user at a time, because logins need the database more.
func (c Cluster) runRecalls(ctx context.Context, t *Trackers) {
	for {
		select {
		case user := <-c.recalls:
			if err := c.recall(ctx, t, user); err != nil {
				t.log.Debug("an HTTP-only phone has not been restored", "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (c Cluster) recall(ctx context.Context, t *Trackers, user presence.UserID) error {
	// Only a sweep may give a user a home, since it first checks that no unreachable node has one.
	if session, err := c.Views.Here(ctx, user); err != nil || session == 0 {
		return err
	}
	last, err := t.previous(ctx, user)
	if err != nil || t.isStale(last) {
		return err
	}
	return t.restoreOne(ctx, &last)
}
