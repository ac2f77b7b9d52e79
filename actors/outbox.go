package actors

import (
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/actor/scratch"
)

// Outbox collects the effects of one Step. The host reuses it, so a Core must not keep it.
type Outbox struct {
	Effects []Effect

	// The host sets these before each Step. A test that calls Step sets those that its Core uses.
	Self   Address // of this actor
	Asker  Ask     // for Reply, if the message came from Host.Ask or a Request; otherwise 0
	LastID uint64  // Spawn uses the next one

	scratch.Space // for the host, and the actors that are built into a node
}

// Reset empties the outbox, and releases what its effects pointed to.
func (o *Outbox) Reset() {
	// While the collector marks, clearing a struct runs a write barrier for each of its pointers.
	for i := range o.Effects {
		switch e := &o.Effects[i]; {
		case e.Kind == Send:
			e.To, e.Message, e.Tracked, e.Ask = Address{}, nil, false, 0
		case e.Kind == Reply, e.Kind > Stop: // the effects of a port.Server have only these fields too
			e.Kind, e.Ask, e.Value = 0, 0, nil
		default:
			if p, ok := e.Value.(*pack); ok {
				o.free(p)
			}
			*e = Effect{}
		}
	}
	o.Effects, o.InUse, o.Packs, o.Marked = o.Effects[:0], false, false, 0
}

// next appends an empty effect. The frequent effects are filled in place, which saves a copy.
func (o *Outbox) next() *Effect {
	n := len(o.Effects)
	if n < cap(o.Effects) {
		o.Effects = o.Effects[:n+1] // Reset has cleared it
	} else {
		o.Effects = append(o.Effects, Effect{})
	}
	return &o.Effects[n]
}

// Send appends a message to an actor.
func (o *Outbox) Send(to Address, m Message) {
	if o.packs(to) {
		o.pack(to, m, false)
		return
	}
	e := o.next()
	e.Kind, e.To, e.Message = Send, to, m
}

// Start appends a message to an actor, which is started if there is none.
func (o *Outbox) Start(to Address, m Message) {
	if o.packs(to) {
		o.pack(to, m, true)
		return
	}
	o.post(to, m, true)
}

func (o *Outbox) post(to Address, m Message, start bool) {
	e := o.next()
	if e.To, e.Message = to, m; start {
		e.Kind = Start
	}
}

// Spawn starts an actor with a fresh id, and returns its address. A host draws these ids
// from random ranges above 1<<63, so they differ across nodes and restarts too.
func (o *Outbox) Spawn(kind Kind, first Message) Address {
	o.LastID++
	child := Address{Kind: kind, ID: o.LastID}
	o.Start(child, first)
	return child
}

// Timer asks for a Tick at at.
func (o *Outbox) Timer(at time.Time) {
	o.Effects = append(o.Effects, Effect{Kind: Timer, At: at})
}

// Call appends a request for I/O. Like a message, a request is immutable once sent.
func (o *Outbox) Call(request any) {
	o.Effects = append(o.Effects, Effect{Kind: Call, Value: request})
}

// Reply answers a question.
func (o *Outbox) Reply(ask Ask, answer any) {
	e := o.next()
	e.Kind, e.Ask, e.Value = Reply, ask, answer
}

// Stop ends the Core.
func (o *Outbox) Stop() { o.Effects = append(o.Effects, Effect{Kind: Stop}) }

// String lists the effects, one per line.
func (o *Outbox) String() string {
	var b strings.Builder
	for i := range o.Effects {
		b.WriteString(o.Effects[i].String())
		b.WriteByte('\n')
	}
	return b.String()
}
