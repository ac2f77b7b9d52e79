package host

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// attempt is a question whose asker is an actor of this node. Its parts share one allocation.
type attempt struct {
	question
	request *life.Attempt
	answer  control
	replied bool // by a Reply, so the receiver has finished with its control
}

// newAttempt reuses the actor's previous attempt if both of its controls have been delivered.
func (x *extension) newAttempt(request *life.Attempt) *attempt {
	a := x.attempt
	// The order matters: replied may be read only after the answer has arrived.
	if delivered := a != nil && a.request.Answered() && a.replied; !delivered {
		a = new(attempt)
	}
	*a, x.attempt = attempt{request: request}, a
	return a
}

// answered returns the delivery that takes the outcome to the asker.
func (a *attempt) answered(r reply) transit.Delivery {
	a.answer = control{Message: a.request, system: true}
	return transit.Delivery{To: a.request.Answer(r.answer, r.err), Message: &a.answer}
}

// Ask implements life.Transport.
func (x *extension) Ask(request *life.Attempt) {
	h, a := x.h, x.newAttempt(request)
	if request.Ask = 0; h.muted.Load() {
		h.lose(x.address, request.Message, afterStop)
		return
	}
	to, m, err := x.receiver(a)
	if err == nil && m == nil { // the directory will answer
		return
	}
	if a.at, a.attempt = to, a; err == nil {
		err = h.asks.add(&a.question)
	}
	if err != nil {
		d := a.answered(reply{err: err})
		x.sender.send(d.To, d.Message, false)
		return
	}
	request.Ask = a.ask
	if to.Node != 0 {
		x.sender.send(to, questionOf(a.ask, m), false)
		return
	}
	a.control = asking(a.ask, m)
	x.sender.send(to, &a.control, a.control.start)
}

// receiver returns where an attempt goes, and with which message. If a Directory must look for
// the receiver first, the message is nil.
func (x *extension) receiver(a *attempt) (to actors.Address, m actors.Message, err error) {
	h, m := x.h, a.request.Message
	name, named := a.request.To.(actors.Name)
	if !named {
		to = a.request.To.(actors.Address)
		to = x.place(h.place(to), to)
		return to, m, h.checkReceiver(to, false)
	}
	switch placer := h.placers[name.Kind]; {
	case isDurable(placer):
		to, m = h.place(life.AddressOf(name)), &life.Keyed{Key: name.Key, Message: m}
	case isDirectory(placer):
		var found bool
		if to, found = placer.(life.Directory).Find(name); !found || a.request.Missed {
			h.look(placer.(life.Directory), name, a)
			return to, nil, nil
		}
	default:
		return to, nil, fmt.Errorf("kind %s has no names; use an Address, or a kind with the scope Durable or Room", h.kindName(name.Kind))
	}
	return to, m, h.checkReceiver(to, true)
}

func isDurable(p port.Placer) bool {
	d, ok := p.(life.Durable)
	return ok && d.Durable()
}

func isDirectory(p port.Placer) bool {
	_, ok := p.(life.Directory)
	return ok
}

func (h *Host) look(in life.Directory, name actors.Name, a *attempt) {
	in.Look(name, func(err error) {
		if err == nil {
			err = life.ErrFound
		}
		h.sendSignals(a.answered(reply{err: err}))
	})
}

// checkReceiver returns why a request cannot be sent to an address, or nil.
func (h *Host) checkReceiver(to actors.Address, named bool) error {
	switch {
	case h.traits[to.Kind].Private:
		return fmt.Errorf("a request cannot be sent to the built-in kind %s", h.kindName(to.Kind))
	case h.kinds[to.Kind].broadcasts(to.ID), to.Node != 0 && h.ports.Remote == nil:
		return ErrNoActor
	case to.Node == 0 || !h.monitors.unreachable(to.Node):
		return nil
	case named: // it will have another owner
		return ErrNoActor
	}
	return ErrNoConnection
}

// Withdraw implements life.Transport.
func (x *extension) Withdraw(request *life.Attempt) {
	if q := x.h.asks.withdraw(request.Ask); q != nil && q.at.Node != 0 {
		x.sender.send(q.at, &transit.Question{Ask: request.Ask}, false)
	}
}

// asking returns the control that puts a question to a local actor. A question by name starts it.
func asking(ask actors.Ask, m actors.Message) control {
	_, named := m.(*life.Keyed)
	return control{Message: m, ask: ask, start: named}
}

// questionOf returns the message that puts a question to an actor on another node.
func questionOf(ask actors.Ask, m actors.Message) *transit.Question {
	if k, ok := m.(*life.Keyed); ok {
		return &transit.Question{Ask: ask, Key: k.Key, Message: k.Message}
	}
	return &transit.Question{Ask: ask, Message: m}
}

// reply applies a Reply. If an actor has asked, the caller must send the returned delivery.
func (h *Host) reply(out *actors.Outbox, e *actors.Effect) (_ transit.Delivery, ok bool) {
	if e.Ask == out.Asker {
		out.Asker = 0 // answered within its Step, so asks.handed need not record it
	}
	r := reply{answer: e.Value}
	if refusal, refused := e.Value.(life.Refusal); refused {
		r = reply{err: refusal.Err}
	}
	switch q := h.asks.withdraw(e.Ask); {
	case e.Ask == 0:
		h.warnOfLateReply(out.Self)
	case q == nil:
		if !h.traits[out.Self.Kind].Fleeting && h.asks.foreign(e.Ask) {
			h.lose(out.Self, e.Value, noQuestion)
		}
	case q.attempt != nil:
		q.attempt.replied = true
		return q.attempt.answered(r), true
	default:
		h.respond(q, r)
	}
	return transit.Delivery{}, false
}

// warnOfLateReply follows a Reply without an asker. That is normal for a request that was only sent,
// but probably a mistake while a caller waits. The wrappers of durable and room actors keep all questions.
func (h *Host) warnOfLateReply(who actors.Address) {
	wrapped := isDurable(h.placers[who.Kind]) || isDirectory(h.placers[who.Kind])
	if wrapped || h.traits[who.Kind].Private || !h.asks.inHand(who) {
		return
	}
	if skipped, speak := h.faults.lines.Allow(subject{"reply", who.Kind}, h.clock.now()); speak {
		h.log.Warn("a reply reached nobody, while a caller waits; to answer in a later Step, keep out.Asker for out.Reply", "actor", h.name(who), "more", skipped)
	}
}
