package life

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
)

const (
	maxRequests    = 10_000
	defaultTimeout = 5 * time.Second
	firstPause     = 2 * time.Millisecond
	lastPause      = 250 * time.Millisecond
)

// NextPause returns the wait before the next attempt of a request, given the previous wait or 0.
func NextPause(previous time.Duration) time.Duration {
	return min(max(2*previous, firstPause), lastPause)
}

// Attempt is a pending actors.Request. As a Signal, it brings the outcome of one attempt.
type Attempt struct {
	actors.Msg
	To      actors.Target
	Message actors.Message
	Missed  bool       // the previous attempt found no actor
	Ask     actors.Ask // for the runtime's use

	result   actors.Result
	answer   any   // these two are written by Answer,
	err      error // on any goroutine
	life     *Life
	timer    timer // the deadline, or the end of the pause
	deadline int64
	pause    time.Duration
	sent     bool // the runtime owes an answer
	answered bool
}

// Answered reports whether the request has ended with the signal of an answer.
func (a *Attempt) Answered() bool { return a.answered }

// Answer records the outcome of an attempt, and returns the address to which it must be signalled.
func (a *Attempt) Answer(answer any, err error) actors.Address {
	a.answer, a.err = Outcome(answer, err)
	return a.life.self
}

// request begins r. original is r as the Core passed it, which saves an allocation.
func (l *Life) request(now time.Time, original any, r actors.Request) {
	a := &Attempt{To: r.To, Message: r.Message, life: l, result: actors.Result{Request: original}}
	if a.result.Err = l.check(r); a.result.Err != nil {
		l.runtime.Signal(l.self, &result{life: l, result: &a.result})
		return
	}
	l.requests++
	a.timer.owner, a.deadline = a, micros(now.Add(cmp.Or(r.Timeout, defaultTimeout)))
	l.attempt(a)
}

func (l *Life) check(r actors.Request) error {
	switch {
	case r.Timeout < 0:
		return errors.New("the timeout of a request must not be negative")
	case l.requests >= maxRequests:
		return fmt.Errorf("%w: an actor can have at most %d requests pending; wait for their results", ErrBusy, maxRequests)
	}
	return CheckRequest(r.To, r.Message)
}

// CheckRequest returns why m cannot be sent to any actor as a request, or nil.
func CheckRequest(to actors.Target, m actors.Message) error {
	if m == nil {
		return errors.New("the message of a request is nil")
	}
	switch to := to.(type) {
	case actors.Address:
		return nil
	case actors.Name:
		return checkKey(to.Key)
	}
	return fmt.Errorf("the target of a request must be an actors.Address or an actors.Name, not %T", to)
}

func (l *Life) attempt(a *Attempt) {
	a.sent = true
	l.set(&a.timer, a.deadline)
	l.runtime.Ask(a)
}

func (a *Attempt) receive(l *Life, now time.Time) {
	if a.life != l || !a.sent { // it is late
		return
	}
	a.sent = false
	_, named := a.To.(actors.Name)
	switch {
	case a.err == ErrFound:
		a.Missed = false
		l.attempt(a)
	case a.err == ErrNoActor && named:
		a.Missed, a.pause = true, NextPause(a.pause)
		l.set(&a.timer, min(micros(now.Add(a.pause)), a.deadline))
	default:
		a.answered = true
		l.cancel(&a.timer)
		l.finish(a, a.answer, a.err)
	}
}

func (a *Attempt) expire(l *Life, now time.Time) {
	if now.UnixMicro() < a.deadline {
		l.attempt(a)
		return
	}
	l.withdraw(a)
	l.finish(a, nil, ErrTimeout)
}

func (l *Life) withdraw(a *Attempt) {
	if a.sent {
		a.sent = false
		l.runtime.Withdraw(a)
	}
}

func (l *Life) finish(a *Attempt, value any, err error) {
	l.requests--
	a.result.Value, a.result.Err = value, err
	l.step(&a.result)
}

// result brings the Result of a request that was refused.
type result struct {
	actors.Msg
	life   *Life
	result *actors.Result
}

func (r *result) receive(l *Life, _ time.Time) {
	if r.life == l {
		l.step(r.result)
	}
}

// Mark prepares the Step of an actor that has left a request unanswered, so that
// actors.Returns.Reply can tell the message of this Step from one that the Core has kept.
func Mark(m actors.Message, out *actors.Outbox) actors.Message {
	if out.Marked = uint64(out.Asker); out.Marked == 0 {
		return m
	}
	return scratch.WithMark(m, out.Marked)
}
