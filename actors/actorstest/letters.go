package actorstest

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// letter is a message with what a host would carry beside it.
type letter struct {
	actors.Msg
	message actors.Message
	start   bool
	ask     actors.Ask
	monitor *monitor            // set in the Step that sent this starting message
	notice  *actors.Undelivered // for a tracked message,
	from    actors.Address      // and its sender
	life    int
}

// letterOf returns the message of a Send or a Start as it travels.
func (w *World) letterOf(from actors.Address, e *actors.Effect) actors.Message {
	starts := e.Kind == actors.Start
	if !e.Tracked && w.kinds[e.To.Kind] == nil {
		if starts {
			return &starting{e.Message}
		}
		return e.Message
	}
	l := &letter{message: e.Message, start: starts, from: from, life: w.life[from]}
	if e.Tracked {
		l.notice = &actors.Undelivered{To: e.To, Ref: uint64(e.Ask)}
	}
	if starts {
		w.started[e.To] = l
	}
	return l
}

func (w *World) deliverLetter(to actors.Address, l *letter) {
	if s := w.seats[to]; s != nil && w.frozen[to] == nil {
		s.ObeyKill()
	}
	s := w.seats[to]
	signal, signals := l.message.(life.Signal)
	_, restarts := l.message.(*life.Restart)
	switch {
	case w.cores[to] == nil && l.start && w.kinds[to.Kind] == nil:
		w.Start(to, l.message)
	case w.cores[to] == nil && l.start && w.isHome(to):
		w.spawn(to, l)
	case w.cores[to] == nil && l.ask != 0 && w.coolsDown(to):
		w.refuse(to, l, host.ErrCrashLoop)
	case w.cores[to] == nil || restarts:
		w.refuse(to, l, host.ErrNoActor)
	case w.frozen[to] != nil:
		w.frozen[to].messages = append(w.frozen[to].messages, l)
	case signals && !(l.start && s != nil && s.retired):
		w.seat(to).Receive(w.local(to), signal)
	case s == nil || !s.retired:
		w.hand(to, l, l.message)
	default:
		s.hold(l)
	}
}

// hand runs the Step for a letter.
func (w *World) hand(to actors.Address, l *letter, m actors.Message) {
	if l.ask != 0 {
		w.asking = l.ask
	}
	if q := w.questions[l.ask]; q != nil {
		q.handed = true
	}
	w.step(to, m)
}

// refuse tells the asker or the tracking sender of a letter that it has reached no actor.
func (w *World) refuse(to actors.Address, l *letter, err error) {
	w.respond(l.ask, nil, err)
	if l.notice != nil {
		w.post(l.from, l.life, &actors.Undelivered{To: l.notice.To, Ref: l.notice.Ref, Err: err}, w.delay())
	}
}

// question is an attempt whose answer has not arrived.
type question struct {
	attempt          *life.Attempt
	from, at         actors.Address
	handed, answered bool
}

// response carries the outcome of a question.
type response struct {
	actors.Msg
	ask    actors.Ask
	answer any
	err    error
}

func (s *seat) Ask(a *life.Attempt) {
	w := s.w
	w.sent++
	a.Ask = actors.Ask(w.sent)
	q, l := &question{attempt: a, from: s.address}, &letter{message: a.Message, ask: a.Ask}
	w.questions[a.Ask] = q
	switch to := a.To.(type) {
	case actors.Address:
		q.at = w.route(s.address, to)
	case actors.Name:
		if k := w.kinds[to.Kind]; k == nil || !k.durable {
			q.at = s.address
			w.respond(a.Ask, nil, fmt.Errorf("kind %d has no names; give it to World.Add as durable", to.Kind))
			return
		}
		q.at, l.message, l.start = w.anyHome(life.AddressOf(to)), &life.Keyed{Key: to.Key, Message: a.Message}, true
	}
	w.carry(s.address, q.at, l)
}

func (s *seat) Withdraw(a *life.Attempt) { delete(s.w.questions, a.Ask) }

// respond sends the outcome of a question, and reports whether an actor has asked it.
func (w *World) respond(ask actors.Ask, answer any, err error) bool {
	q := w.questions[ask]
	if q == nil || q.answered {
		return q != nil
	}
	if refusal, ok := answer.(life.Refusal); ok {
		answer, err = nil, refusal.Err
	}
	q.answered = true
	w.carry(q.at, q.from, &response{ask: ask, answer: answer, err: err})
	return true
}

func (w *World) onResponse(r *response) {
	if q := w.questions[r.ask]; q != nil {
		delete(w.questions, r.ask)
		w.deliverLetter(q.attempt.Answer(r.answer, r.err), &letter{message: q.attempt})
	}
}

// failQuestions ends the questions that an actor has taken and not answered.
func (w *World) failQuestions(of actors.Address) {
	for _, ask := range slices.Sorted(maps.Keys(w.questions)) {
		if q := w.questions[ask]; q.at == of && q.handed {
			w.respond(ask, nil, host.ErrStopped)
		}
	}
}

// Request is node.Node.Request with a timeout of 5 s. Time passes until it is answered.
func (w *World) Request(to actors.Target, m actors.Message) (any, error) {
	c := w.request(to, m)
	for c.result == nil && w.next(w.Now.AddDate(1, 0, 0)) {
	}
	if c.result == nil {
		panic("actorstest: Request needs a kind from World.Add")
	}
	return c.result.Value, c.result.Err
}

// client is an actor that makes one request from outside.
type client struct {
	request actors.Request
	result  *actors.Result
}

func (w *World) request(to actors.Target, m actors.Message) *client {
	w.lastID++
	c, address := &client{request: actors.Request{To: to, Message: m}}, actors.Address{ID: w.lastID}
	w.cores[address] = c
	w.step(address, &actors.Begin{})
	return c
}

func (c *client) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		out.Call(c.request)
	case *actors.Result:
		c.result = m
		out.Stop()
	}
}
