package roomactor

import (
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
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

// Is matches the errors of package actors by their text.
func (f Failure) Is(target error) bool { return strings.HasPrefix(f.Text, target.Error()) }

// The requests of a room to the store. ErrTenure refuses a Load or a Save.
type (
	// Load is answered by a Saved. Saves of earlier tenures fail from then on.
	Load struct {
		Room   presence.RoomKey
		Tenure uint64
	}
	// Save stores Saved, unless a Save with a greater Seq has overtaken it.
	Save struct {
		Load
		Seq uint64
		Saved
	}
	// Forget deletes the record of an erasure.
	Forget struct {
		Room presence.RoomKey
		User presence.PublicID
	}
)

// Saved is what the store has of a room's actor.
type Saved struct {
	State []byte
	Wake  presence.Millis // 0 = no deadline; negative = the actor has yet to handle its first RoomBegan
}

// ErrTenure means that the room has a later tenure, or has ended.
var ErrTenure = errors.New("the tenure of the room is over")

// permit is the room's grant, for one life of the actor (D1). It is shared rather than sent,
// because a revocation must not wait in the actor's mailbox.
type permit struct {
	until atomic.Pointer[time.Time] // nil = revoked; zero = unlimited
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
}

// report is a message from the actor to the Driver.
type report struct {
	actors.Msg
	permit  *permit
	seq     uint64 // from 1, without gaps
	ops     []*op
	handled uint64          // the seq of a delivery that ended a round; 0 = none
	busy    presence.Millis // the room must keep running until then
}

// op is a unit of the Driver's work. One of request, deadline and erased is set.
type op struct {
	request  any               // an actors.RoomSave or an actors.RoomSend
	deadline presence.Millis   // was handled
	erased   presence.PublicID // was handled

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
