package roomactor

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	lifecycle "github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Wake makes a room run its actor. As a question, it is answered by whether the actor runs.
// It crosses nodes, and is sent only by nodes that have the room's kind.
type Wake struct {
	actors.Msg
	Room   presence.RoomID
	Erased presence.PublicID // a user whose erasure the actor must handle; "" = none
}

// Failure replaces the answer to a question. It crosses nodes. The zero value means that the
// actor has not seen the question.
type Failure struct{ Text string }

func (f Failure) Error() string { return f.Text }

// Is matches an error by its text, also one that was wrapped at either end.
func (f Failure) Is(target error) bool { return lifecycle.RemoteError(f.Text).Is(target) }

// Unseen lets life.Outcome recognize the zero value.
func (f Failure) Unseen() bool { return f.Text == "" }

// The requests of a room to the store. ErrTenure refuses a Load, a Save or a Command.
type (
	// Load is answered by a Loaded. Saves of earlier tenures fail from then on.
	Load struct {
		Room   model.RoomKey
		Tenure uint64
	}
	// Save stores Saved, unless a Save with a greater Seq has overtaken it.
	Save struct {
		Load
		Seq uint64
		Saved
		SameState bool // State need not be written
	}
	// Command kicks a user, or with Kick "" closes the room. The errors actors.ErrNoPeer and
	// actors.ErrRoomRequest are final.
	Command struct {
		Load
		ID   presence.RoomID
		Kick presence.PublicID
	}
	// Forget deletes the record of an erasure.
	Forget struct {
		Room model.RoomKey
		User presence.PublicID
	}
)

// Saved is what the store has of a room's actor.
type Saved struct {
	State []byte
	Wake  presence.Millis // 0 = no deadline; negative = the actor has yet to handle its first RoomBegan

	Handled uint64 // the last kept message that State includes
	Acted   uint64 // the last one whose Step saved nothing, and whose other effects were carried out
}

// Loaded answers a Load.
type Loaded struct {
	Saved
	Pruned uint64 // the last message of a peer that has made way for later ones
	// Unnumbered means that release 0.6 ran the actor last. Handled then covers all earlier tenures.
	Unnumbered bool
}

// ErrKickOwner refuses a Command.
var ErrKickOwner = invalid("the owner cannot be kicked")

// ErrTenure means that the room has a later tenure, or has ended.
var ErrTenure = errors.New("the tenure of the room is over")

// permit is the room's grant, for one life of the actor (D1). It is shared rather than sent,
// because a revocation must not wait in the actor's mailbox.
type permit struct {
	until atomic.Pointer[time.Time] // nil = revoked; zero = unlimited

	vitals    *Vitals
	begun     atomic.Uint64            // the seq of the last delivery whose Step has begun
	current   atomic.Pointer[delivery] // of the latest Step; nil = its message was not from the room
	explained atomic.Bool              // the actor has reported its panic
}

func (p *permit) valid(now time.Time) bool {
	until := p.until.Load()
	return until != nil && (until.IsZero() || !registry.Reached(now, *until))
}

// delivery is a message from the Driver to the actor.
type delivery struct {
	actors.Msg
	permit  *permit
	seq     uint64         // from 1, without gaps
	message actors.Message // for the Core; nil = none
	last    bool           // of its round; asks for a report
	then    *op            // follows the requests of this Step (D3)
	done    *op            // the request that message answers
	n       uint64         // with Keep: the last message that the Core has after this Step
	muted   bool           // the effects of this Step were carried out in an earlier life (D6)
}

// kept reports whether d carries a message that may be replayed.
func (d *delivery) kept() bool { return d.n != 0 && fromPeer(d.message) }

// report is a message from the actor to the Driver.
type report struct {
	actors.Msg
	permit  *permit
	seq     uint64 // from 1, without gaps
	ops     []*op
	handled uint64          // the seq of a delivery that ended a round; 0 = none
	busy    presence.Millis // the room must keep running until then
}

// op is a unit of the Driver's work. One of request, deadline, erased and acted is set.
type op struct {
	request  any               // of the Core
	deadline presence.Millis   // was handled
	erased   presence.PublicID // was handled
	acted    uint64            // see Saved

	again   bool                  // the deadline or the erasure stays pending
	handled uint64                // of a save; see Saved
	send    *actors.RoomSendAbout // of either kind of send

	cost    int             // toward maxPending
	replies []actors.Effect // that wait for it
}

func millis(t time.Time) presence.Millis { return presence.Millis(t.UnixMilli()) }

// deadline rounds up, so that a deadline is never early.
func deadline(t time.Time) presence.Millis {
	if t.IsZero() {
		return 0
	}
	return max(1, millis(t.Add(time.Millisecond-1)))
}
