package host

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/mesh"
)

// Errors of Ask, Post and Admit, and of actors.Undelivered and actors.Request.
var (
	ErrNoActor = life.ErrNoActor
	ErrStopped = life.ErrStopped
	ErrBusy    = life.ErrBusy
	ErrClosed  = errors.New("the host is closed")
	// ErrTimeout ends an actors.Request. The actor may have received it.
	ErrTimeout = life.ErrTimeout
	// ErrNoConnection means that the actor's node died, or that the link lost messages. The
	// actor may have received the question.
	ErrNoConnection = errors.New("no connection to the actor's node")
	// ErrMessageType and ErrTooLarge mean that a message, or the answer to it, cannot cross nodes.
	ErrMessageType = errors.New("a node cannot encode or decode the value; register its type on both nodes")
	ErrTooLarge    = errors.New("a value between nodes exceeds 16 MiB; send it in parts")
)

// asks holds the questions that wait for an answer: this node's, and those that other nodes
// have put to its actors.
type asks struct {
	cfg     *Config
	traits  *[256]port.Traits
	kinds   *[256]*kind
	respond func(*question, reply) // called without the lock
	spare   sync.Pool              // questions whose reply was received

	mu     sync.Mutex
	closed bool
	first  actors.Ask
	last   actors.Ask // starts at random, so that the numbers of different nodes do not meet
	open   map[actors.Ask]*question
	at     map[actors.Address][]*question // those that their actor has in hand
	counts [256]int                       // of open, by kind
	shared int                            // replaces counts for the kinds with the trait SharedAsks
	// crowds counts the open questions to each actor of an application's kind, but only while the
	// kind has so many that one actor could reach its bound. Otherwise it is nil, and costs nothing.
	crowds [256]map[actors.Address]int
}

// fullActors is how many actors of a kind must reach Config.AppAsks before the others are refused too.
const fullActors = 16

type question struct {
	ask     actors.Ask
	reply   chan reply // room for one; nil if an actor or another node asks
	attempt *attempt   // of that actor
	asker   mesh.Node  // that node
	at      actors.Address
	control control // takes it to a local actor
	place   int     // in asks.at, plus one; 0 = the actor does not have it
}

type reply struct {
	answer any
	err    error
}

func newAsks(h *Host) *asks {
	first := actors.Ask(rand.Uint64() >> 1)
	return &asks{
		cfg: &h.cfg, traits: &h.traits, kinds: &h.kinds, respond: h.respond, first: first, last: first,
		open: map[actors.Ask]*question{}, at: map[actors.Address][]*question{},
	}
}

func (a *asks) newQuestion(to actors.Address) *question {
	q, ok := a.spare.Get().(*question)
	if !ok {
		q = &question{reply: make(chan reply, 1)}
	}
	q.at, q.place = to, 0
	return q
}

// share returns the count that questions to a kind add to, and the bound beyond which admitsMore
// decides.
func (a *asks) share(kind actors.Kind) (count *int, limit int) {
	if a.traits[kind].SharedAsks {
		return &a.shared, a.cfg.Asks
	}
	return &a.counts[kind], a.actorLimit()
}

func (a *asks) actorLimit() int { return cmp.Or(a.cfg.AppAsks, a.cfg.Asks) }

// betweenActors reports whether q is a message that H25 forbids to refuse. Its asker has a bound of its own.
func (a *asks) betweenActors(q *question) bool {
	k := a.kinds[q.at.Kind]
	return q.attempt != nil && q.at.Node == 0 && k != nil && k.lossless
}

// admitsMore reports whether an actor may have another question although its kind has used its share.
func (a *asks) admitsMore(actor actors.Address) bool {
	kind := actor.Kind
	if a.traits[kind].SharedAsks || a.counts[kind] >= fullActors*a.actorLimit() {
		return false
	}
	if a.crowds[kind] == nil {
		a.crowds[kind] = map[actors.Address]int{}
		for _, q := range a.open {
			if q.at.Kind == kind {
				a.crowds[kind][q.at]++
			}
		}
	}
	return a.crowds[kind][actor] < a.actorLimit()
}

// leaveCrowd follows the end of a question. The counts are kept until half of the bound, so that
// they are not rebuilt for each question.
func (a *asks) leaveCrowd(actor actors.Address) {
	crowd := a.crowds[actor.Kind]
	if crowd[actor]--; crowd[actor] == 0 {
		delete(crowd, actor)
	}
	if a.counts[actor.Kind] <= a.actorLimit()/2 {
		a.crowds[actor.Kind] = nil
	}
}

func (a *asks) pendingShared() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shared
}

// add opens q, and numbers it unless another node has.
func (a *asks) add(q *question) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	count, limit := a.share(q.at.Kind)
	switch {
	case a.closed:
		return ErrClosed
	case *count >= limit && !a.betweenActors(q) && !a.admitsMore(q.at):
		return ErrBusy
	case q.reply != nil || q.attempt != nil:
		a.last++
		q.ask = a.last
	case a.open[q.ask] != nil:
		return ErrBusy
	}
	a.open[q.ask] = q
	*count++
	if crowd := a.crowds[q.at.Kind]; crowd != nil {
		crowd[q.at]++
	}
	return nil
}

// foreign reports whether another node has numbered a question.
func (a *asks) foreign(ask actors.Ask) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return ask != 0 && (ask <= a.first || ask > a.last)
}

// handed notes that the actor has the question: if it stops, nobody answers.
func (a *asks) handed(ask actors.Ask) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if q := a.open[ask]; q != nil && q.place == 0 {
		a.at[q.at] = append(a.at[q.at], q)
		q.place = len(a.at[q.at])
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
	if q == nil {
		return nil
	}
	delete(a.open, ask)
	count, _ := a.share(q.at.Kind)
	if *count--; a.crowds[q.at.Kind] != nil {
		a.leaveCrowd(q.at)
	}
	a.release(q)
	return q
}

func (a *asks) inHand(who actors.Address) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.at[who]) > 0
}

// returned undoes handed.
func (a *asks) returned(ask actors.Ask) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if q := a.open[ask]; q != nil {
		a.release(q)
	}
}

// release takes q from those that its actor has in hand.
func (a *asks) release(q *question) {
	if q.place == 0 {
		return
	}
	rest := a.at[q.at]
	last := rest[len(rest)-1]
	rest[q.place-1], last.place = last, q.place
	rest[len(rest)-1], rest = nil, rest[:len(rest)-1]
	if len(rest) == 0 {
		delete(a.at, q.at)
	} else {
		a.at[q.at] = rest
	}
	q.place = 0
}

// stopped fails what the actor had in hand.
func (a *asks) stopped(who actors.Address) {
	a.mu.Lock()
	var held []actors.Ask
	for _, q := range a.at[who] {
		held = append(held, q.ask)
	}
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
