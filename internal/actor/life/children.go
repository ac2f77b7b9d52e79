package life

import (
	"container/list"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
)

const maxChildren = 10_000

// Supervision describes the kinds of children, and records their failures.
type Supervision interface {
	// ChildKind returns the name and the policy of a kind, or why it cannot be a child.
	ChildKind(kind actors.Kind) (name string, p *Policy, err error)
	Restarted(child actors.Address)
	// Exceeded says that a child is over its restart limit. Its parent crashes next.
	Exceeded(child actors.Address)
	// Killing adds to the number of killed children of a kind that have not exited. While it is
	// above 0, the runtime calls ObeyKill before each delivery to a child of that kind.
	Killing(kind actors.Kind, more int32)
}

// Strategy is host.Strategy.
type Strategy uint8

// The strategies, in the order of package host.
const (
	OneForOne Strategy = iota
	OneForAll
	RestForOne
)

// family holds the children of a Life.
type family struct {
	strategy Strategy
	spawned  int
	byAge    list.List // of *child, the oldest first
	byID     map[uint64]*child

	// regrouping is set from a failure that affects other children until they start again.
	regrouping bool
	from       int           // the number of the oldest child that is affected
	backoff    time.Duration // between the last exit and that start
	restart    timer
}

type child struct {
	address  actors.Address
	number   int // in order of spawning
	first    actors.Message
	kindName string
	policy   *Policy
	failures Failures
	restart  timer
	element  *list.Element

	birth    *Birth // of the current life; nil = it is not running
	stopping bool   // that life has been told to stop
	dropped  bool   // by StopChild
}

// Birth starts a life of a child.
type Birth struct {
	actors.Msg
	Parent actors.Address
	First  actors.Message

	parent *Life
	child  *child
	killed atomic.Bool // it overtakes the child's mailbox
}

// Adopt makes this Life a child. The runtime then delivers b.First.
func (l *Life) Adopt(b *Birth) { l.birth = b }

// receive handles a Birth at an address where a Start has created an actor during the backoff.
func (b *Birth) receive(l *Life, _ time.Time) {
	l.Adopt(b)
	l.step(b.First)
}

// ObeyKill ends the Core if its parent has killed it, and reports whether it has just done so.
func (l *Life) ObeyKill() bool {
	if l.coreEnded || l.exited || !l.killed() {
		return false
	}
	l.End(actors.Stopped)
	return true
}

func (l *Life) killed() bool { return l.birth != nil && l.birth.killed.Load() }

// Failed returns the signal for the parent if the child could not start.
func (b *Birth) Failed(why actors.ExitReason) Signal { return &exit{birth: b, why: why} }

// Parent returns the address of the actor's parent, if it has one.
func (l *Life) Parent() (_ actors.Address, ok bool) {
	if l.birth == nil {
		return actors.Address{}, false
	}
	return l.birth.Parent, true
}

// Farewell returns the signal for the parent of a child that has exited.
func (l *Life) Farewell() Signal { return &exit{birth: l.birth, why: l.why} }

func (l *Life) spawnChild(address actors.Address, first actors.Message) error {
	f := &l.family
	name, policy, err := l.runtime.ChildKind(address.Kind)
	switch {
	case err != nil:
		return err
	case first == nil:
		return errors.New("the first message of a child is nil")
	case len(f.byID) >= maxChildren:
		return fmt.Errorf("an actor can have at most %d children; stop some, or add a level to the tree", maxChildren)
	case l.ending:
		return nil
	case f.byID == nil:
		f.byID = map[uint64]*child{}
	}
	f.spawned++
	c := &child{address: address, number: f.spawned, first: first, kindName: name, policy: policy}
	c.restart.owner, c.element, f.byID[address.ID] = c, f.byAge.PushBack(c), c
	if !f.regrouping {
		l.start(c)
	}
	return nil
}

func (l *Life) start(c *child) {
	c.birth, c.stopping = &Birth{Parent: l.self, First: c.first, parent: l, child: c}, false
	l.runtime.Signal(c.address, c.birth)
}

func (l *Life) stopChild(address actors.Address, kill bool) {
	c := l.family.byID[address.ID]
	switch {
	case c == nil || c.address != address:
	case c.birth == nil:
		l.forget(c)
	default:
		c.dropped = true
		l.tellToStop(c, kill)
	}
}

func (l *Life) forget(c *child) {
	l.cancel(&c.restart)
	l.family.byAge.Remove(c.element)
	delete(l.family.byID, c.address.ID)
}

// stop tells one life of a child to stop.
type stop struct {
	actors.Msg
	birth *Birth
}

func (s *stop) receive(l *Life, _ time.Time) {
	switch {
	case l.birth != s.birth || l.ObeyKill():
	case l.ending: // it may have been killed since
		l.advance()
	default:
		l.Stop()
	}
}

func (l *Life) tellToStop(c *child, kill bool) {
	// A child that is already stopping may be waiting for its own children, so it is told again.
	kills := kill && !c.birth.killed.Load()
	if kills {
		l.runtime.Killing(c.address.Kind, 1)
		c.birth.killed.Store(true)
	}
	if kills || !c.stopping {
		c.stopping = true
		l.runtime.Signal(c.address, &stop{birth: c.birth})
	}
}

// stopYoungest stops the youngest running child with a number of at least from, and reports whether there is one.
func (l *Life) stopYoungest(from int) bool {
	for e := l.family.byAge.Back(); e != nil && e.Value.(*child).number >= from; e = e.Prev() {
		if c := e.Value.(*child); c.birth != nil {
			l.tellToStop(c, l.killed())
			return true
		}
	}
	return false
}

// exit says that a life of a child has ended.
type exit struct {
	actors.Msg
	birth *Birth
	why   actors.ExitReason
}

func (e *exit) receive(l *Life, now time.Time) {
	c := e.birth.child
	if e.birth.parent != l || c.birth != e.birth {
		return
	}
	if c.birth = nil; e.birth.killed.Load() {
		l.runtime.Killing(c.address.Kind, -1)
	}
	f := &l.family
	exceeded := l.supervise(now, c, e.why)
	l.step(&actors.Down{Actor: c.address, Reason: e.why, KindName: c.kindName})
	switch {
	case exceeded:
		l.runtime.Exceeded(c.address)
		l.End(actors.Panicked)
	case l.ending:
		l.advance()
	case f.affects(c) && !l.stopYoungest(f.from):
		l.restartAfter(now, &f.restart, f.backoff)
	}
}

// supervise decides what follows the exit of a child, and reports whether it has exceeded its limit.
func (l *Life) supervise(now time.Time, c *child, why actors.ExitReason) (exceeded bool) {
	f := &l.family
	switch {
	case l.ending || c.dropped:
		l.forget(c)
		return false
	case c.stopping && c.policy.AfterPanic: // a sibling has failed, and it is not temporary
		return false
	case c.stopping || !c.policy.Restarts(why):
		l.forget(c)
		return false
	}
	backoff, exceeded := c.failures.Add(now, c.policy)
	switch {
	case exceeded:
		l.forget(c)
	case f.strategy == OneForAll:
		l.regroup(0, backoff)
	case f.strategy == RestForOne:
		l.regroup(c.number, backoff)
	default:
		l.restartAfter(now, &c.restart, backoff)
	}
	return exceeded
}

// regroup begins to restart the children from that number on, or extends a restart to them.
func (l *Life) regroup(from int, backoff time.Duration) {
	f := &l.family
	if f.regrouping {
		from = min(from, f.from)
		l.cancel(&f.restart) // more children have to stop first
	}
	f.regrouping, f.from, f.backoff, f.restart.owner = true, from, max(f.backoff, backoff), f
}

func (f *family) affects(c *child) bool { return f.regrouping && c.number >= f.from }

func (l *Life) restartAfter(now time.Time, t *timer, backoff time.Duration) {
	if backoff == 0 {
		t.owner.expire(l, now)
	} else {
		l.set(t, micros(now.Add(backoff)))
	}
}

// expire restarts one child.
func (c *child) expire(l *Life, _ time.Time) {
	if !l.ending {
		l.runtime.Restarted(c.address)
		l.start(c)
	}
}

// expire restarts the affected children, the oldest first.
func (f *family) expire(l *Life, now time.Time) {
	for e := f.byAge.Front(); e != nil; e = e.Next() {
		if c := e.Value.(*child); f.affects(c) {
			c.expire(l, now)
		}
	}
	f.regrouping, f.backoff = false, 0
}
