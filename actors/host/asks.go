package host

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/actors"
)

// Errors of Ask and Admit.
var (
	ErrNoActor = errors.New("no such actor on this node")
	ErrStopped = errors.New("the actor stopped before it answered")
	ErrBusy    = errors.New("the node is overloaded")
	ErrClosed  = errors.New("the host is closed")
	// ErrNoConnection means that the actor's node died, or that the link lost messages. The
	// actor may have received the question.
	ErrNoConnection = errors.New("no connection to the actor's node")
)

// asks holds the questions that wait for an answer: this node's, and those that other nodes
// have put to its actors.
type asks struct {
	limit   int
	respond func(*question, reply) // called without the lock
	spare   sync.Pool              // questions whose reply was received

	mu     sync.Mutex
	closed bool
	last   actors.Ask // starts at random, so that the numbers of different nodes do not meet
	open   map[actors.Ask]*question
	at     map[actors.Address][]actors.Ask // those that their actor has in hand
}

type question struct {
	ask   actors.Ask
	reply chan reply  // room for one; nil if another node asks
	asker actors.Node // that node
	at    actors.Address
	taken bool // at knows of it
}

type reply struct {
	answer any
	err    error
}

func newAsks(limit int, respond func(*question, reply)) *asks {
	return &asks{
		limit: limit, respond: respond, last: actors.Ask(rand.Uint64() >> 1),
		open: map[actors.Ask]*question{}, at: map[actors.Address][]actors.Ask{},
	}
}

func (a *asks) newQuestion(to actors.Address) *question {
	q, ok := a.spare.Get().(*question)
	if !ok {
		q = &question{reply: make(chan reply, 1)}
	}
	q.at, q.taken = to, false
	return q
}

func (a *asks) pending() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.open)
}

// add opens q, and numbers it unless another node has.
func (a *asks) add(q *question) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.closed:
		return ErrClosed
	case len(a.open) >= a.limit:
		return ErrBusy
	case q.reply != nil:
		a.last++
		q.ask = a.last
	case a.open[q.ask] != nil:
		return ErrBusy
	}
	a.open[q.ask] = q
	return nil
}

// handed notes that the actor has the question: if it stops, nobody answers.
func (a *asks) handed(ask actors.Ask) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if q := a.open[ask]; q != nil {
		q.taken = true
		a.at[q.at] = append(a.at[q.at], ask)
	}
}

// settle answers a question, unless nobody waits any more.
func (a *asks) settle(ask actors.Ask, r reply) {
	if q := a.withdraw(ask); q != nil {
		a.respond(q, r)
	}
}

// withdraw removes a question and returns it, or nil if it is not open.
func (a *asks) withdraw(ask actors.Ask) *question {
	a.mu.Lock()
	defer a.mu.Unlock()
	q := a.open[ask]
	delete(a.open, ask)
	if q == nil || !q.taken {
		return q
	}
	rest := a.at[q.at]
	for i, other := range rest {
		if other == ask {
			rest[i] = rest[len(rest)-1]
			rest = rest[:len(rest)-1]
			break
		}
	}
	if len(rest) == 0 {
		delete(a.at, q.at)
	} else {
		a.at[q.at] = rest
	}
	return q
}

// stopped fails what the actor had in hand.
func (a *asks) stopped(who actors.Address) {
	a.mu.Lock()
	held := slices.Clone(a.at[who])
	a.mu.Unlock()
	for _, ask := range held {
		a.settle(ask, reply{err: ErrStopped})
	}
}

// fail ends the selected questions with err.
func (a *asks) fail(err error, selected func(*question) bool) {
	a.mu.Lock()
	var failed []actors.Ask
	for ask, q := range a.open {
		if selected(q) {
			failed = append(failed, ask)
		}
	}
	a.mu.Unlock()
	for _, ask := range failed {
		a.settle(ask, reply{err: err})
	}
}

// close fails all.
func (a *asks) close() {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	a.fail(ErrClosed, func(*question) bool { return true })
}
