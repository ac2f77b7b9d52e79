package routing

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// offerCall asks a home whether a user may follow a socket.
const offerCall peer.Call[offerRequest, protocol.Mobility] = "offer"

// A user who is busy at the old home is waited for. After that the socket is proxied.
const (
	offerAttempts = 20
	offerPause    = 100 * time.Millisecond
)

type offerRequest struct {
	User   presence.UserID
	Device model.DeviceID
}

type handOverRequest struct {
	User    presence.UserID
	Session model.Session // of the new home
	To      model.Instance
	Device  model.DeviceID // "" = no socket takes the user along
}

// transfer is a checkpoint between two nodes.
type transfer struct {
	protocol.Checkpoint
	Log   int64                        // the position in the change log that Carried reflects
	Nodes map[mesh.Node]model.Instance // what the old home's node numbers mean

	Packed []byte `cbor:",omitempty"` // further friends of Carried; see pack
}

// follows reports whether the user of a new socket is to leave the live node home (H2).
func (r *Router) follows(ctx context.Context, q ports.RouteQuery, home *cluster.Member) bool {
	if q.Device == "" || q.Forwarded || r.yielding() {
		return false
	}
	for range offerAttempts {
		answer, err := offerCall.Ask(ctx, r.Peers, home.Node, offerRequest{q.User, q.Device})
		if err != nil || answer != protocol.MoveLater {
			return err == nil && answer == protocol.MoveNow
		}
		if !task.Pause(ctx, offerPause) {
			break
		}
	}
	return false
}

func (r *Router) answerOffer(ctx context.Context, q offerRequest) (protocol.Mobility, error) {
	if r.yielding() {
		return protocol.MoveNow, nil
	}
	r.mu.Lock()
	claiming := r.claiming[q.User] != nil
	r.mu.Unlock()
	answer, err := r.Host.Ask(ctx, protocol.User(q.User), func(ask actors.Ask) actors.Message {
		return &protocol.Offer{Ask: ask, Device: q.Device}
	})
	if errors.Is(err, host.ErrNoActor) || errors.Is(err, host.ErrStopped) {
		if claiming { // its actor is about to start
			return protocol.MoveLater, nil
		}
		return protocol.MoveNow, nil
	}
	mobility, _ := answer.(protocol.Mobility)
	return mobility, err
}

// handOver ends a user's session, and returns nil if there is none. The caller flushes the cache.
func (r *Router) handOver(ctx context.Context, q handOverRequest) (*transfer, error) {
	r.noteMoved(q.User, Home{q.To, q.Session})
	owed := r.Directory.owesResync(q.User)
	answer, err := r.Host.Ask(ctx, protocol.User(q.User), func(ask actors.Ask) actors.Message {
		return &protocol.HandOver{Ask: ask, Session: q.Session, Device: q.Device}
	})
	if next, _ := r.Member(q.To); next != nil {
		r.arrivals[next.Node].Add(1)
		r.passAlerts(ctx, next.Node, q.User) // before the new session reads the user's places, or adds alerts
	}
	left, _ := r.departure(q.User)
	c, _ := answer.(*protocol.Checkpoint)
	if errors.Is(err, host.ErrNoActor) || errors.Is(err, host.ErrStopped) {
		c, err = left.parked, nil
	}
	if c == nil {
		return nil, err
	}
	r.released.Add(1)
	r.notePhone(q.User, c, Home{q.To, q.Session})
	t, view := transfer{Checkpoint: *c, Log: left.log}, r.Members.View()
	if !left.current || owed {
		t.Carried = nil
	}
	if t.Carried != nil {
		t.Nodes = map[mesh.Node]model.Instance{}
		for i := range t.Carried.Friends {
			if m := view.Find(t.Carried.Friends[i].Node); m != nil {
				t.Nodes[m.Node] = m.Instance
			}
		}
	}
	return &t, nil
}

// fetch returns the state of the session that held describes, from its home if that
// still answers. It returns nil if the user was offline.
func (r *Router) fetch(ctx context.Context, q ports.RouteQuery, held *model.Entry, next model.Session) *transfer {
	reason, resumable := afterDeath, r.resumable(held)
	if old, _ := r.Member(held.Node); old != nil {
		if reason = withSocket; old.Draining || q.Device == "" {
			reason = byDrain
		}
		within, cancel := context.WithTimeout(context.WithoutCancel(ctx), takeTimeout)
		defer cancel()
		t, err := r.askHandOver(within, old, handOverRequest{q.User, next, r.Cache.Node(), q.Device})
		if t != nil {
			r.metrics.moves.WithLabelValues(reason).Inc()
			return t
		}
		if err != nil && held.Located { // the user is online, however long ago the last report was
			held.Until, resumable = max(held.Until, presence.Millis(r.cfg.Now().Add(r.cfg.Grace).UnixMilli())), true
		}
		// The old session may still run, and would notice only at its next cache write.
		r.Host.Send(actors.Address{Kind: protocol.UserKind, Node: old.Node, ID: uint64(q.User)}, &protocol.Superseded{Session: next})
	}
	if !resumable {
		return nil
	}
	r.metrics.moves.WithLabelValues(reason).Inc()
	return &transfer{Checkpoint: *r.reconstruct(ctx, q.User, held)}
}

// begin starts a user's actor after this node's claim. t may be nil.
func (r *Router) begin(q ports.RouteQuery, session model.Session, t *transfer) {
	r.mu.Lock()
	delete(r.moved[0], q.User)
	delete(r.moved[1], q.User)
	r.mu.Unlock()
	to, claimed := protocol.User(q.User), &protocol.Claimed{User: q.Public, Session: session, Socket: q.Device != ""}
	if t != nil {
		claimed.Resume = &t.Checkpoint
		r.notePhone(q.User, &t.Checkpoint, Home{r.Cache.Node(), session})
	}
	if t == nil || t.Carried == nil {
		r.Host.Start(to, claimed)
		return
	}
	view := r.Members.View()
	for i := range t.Carried.Friends {
		f := &t.Carried.Friends[i]
		m := view.Process(t.Nodes[f.Node])
		if f.Node = 0; m != nil { // otherwise the greeting gets no answer, and the friend is looked up
			f.Node = m.Node
		}
	}
	r.Changes.unlessMissed(q.User, t.Log, func(missed bool) {
		if missed {
			t.Carried = nil
		}
		r.Host.Start(to, claimed)
	})
	if lost := r.Directory.recentLoss(); lost != nil { // the user may have left before hearing of it
		r.Host.Send(to, lost)
	}
}
