package routing

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// departure is what a node remembers for a while of a user who has left it. Router.mu guards it.
type departure struct {
	to      Home
	at      time.Time
	log     int64 // the actor had all changes up to this position
	current bool  // see Changes.position
	parked  *protocol.Checkpoint
}

// noteMoved records a user's new home. It must precede the message that ends the session.
func (r *Router) noteMoved(user presence.UserID, to Home) {
	log, current := r.Changes.position()
	r.mu.Lock()
	defer r.mu.Unlock()
	if d := r.departureLocked(user); d != nil { // the session may have ended since
		if to.Session != d.to.Session { // the user has had another session in between
			d.parked = nil
		}
		d.to, r.moved[0][user] = to, d
		return
	}
	r.moved[0][user] = &departure{to: to, at: time.Now(), log: log, current: current}
}

func (r *Router) departureLocked(user presence.UserID) *departure {
	if d := r.moved[0][user]; d != nil {
		return d
	}
	return r.moved[1][user]
}

func (r *Router) departure(user presence.UserID) (_ departure, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if d := r.departureLocked(user); d != nil {
		return *d, true
	}
	return departure{}, false
}

// Departed reports whether the user has just left this node, so that an actor that starts
// without a claim must end at once (H4).
func (d *Directory) Departed(user presence.UserID) (left bool) {
	if r := d.router.Load(); r != nil {
		_, left = r.departure(user)
	}
	return left
}

// JustLeft reports whether a call that was routed to this node may have missed the user's actor.
func (r *Router) JustLeft(user presence.UserID) bool {
	left, found := r.departure(user)
	return found && time.Since(left.at) < time.Second
}

// Park keeps the checkpoint of a session that has noticed the new home's claim by itself, as
// when it writes its entry between that claim and the handover.
func (d *Directory) Park(p protocol.Park) {
	r := d.router.Load()
	r.mu.Lock()
	defer r.mu.Unlock()
	if left := r.departureLocked(p.User); left != nil {
		left.parked = p.Checkpoint
	} else { // the new home is unknown, but a late report must not start another session here
		r.moved[0][p.User] = &departure{at: time.Now()}
	}
}
