package life

import (
	"container/list"
	"errors"
	"fmt"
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
}

// family holds the children of a Life.
type family struct {
	oneForAll bool
	byAge     list.List // of *child, the oldest first
	byID      map[uint64]*child

	// regrouping is set from a failure under oneForAll until the children start again.
	regrouping bool
	backoff    time.Duration // between the last exit and that start
	restart    timer
}

type child struct {
	address  actors.Address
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
}

// Adopt makes this Life a child. The runtime then delivers b.First.
func (l *Life) Adopt(b *Birth) { l.birth = b }

// receive handles a Birth at an address where a Start has created an actor during the backoff.
func (b *Birth) receive(l *Life, _ time.Time) {
	l.Adopt(b)
	l.step(b.First)
}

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
	c := &child{address: address, first: first, kindName: name, policy: policy}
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

func (l *Life) stopChild(address actors.Address) {
	c := l.family.byID[address.ID]
	switch {
	case c == nil || c.address != address:
	case c.birth == nil:
		l.forget(c)
	default:
		c.dropped = true
		l.tellToStop(c)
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
	if l.birth == s.birth {
		l.Stop()
	}
}

func (l *Life) tellToStop(c *child) {
	if !c.stopping {
		c.stopping = true
		l.runtime.Signal(c.address, &stop{birth: c.birth})
	}
}

// stopYoungest stops the youngest running child, and reports whether there is one.
func (l *Life) stopYoungest() bool {
	for e := l.family.byAge.Back(); e != nil; e = e.Prev() {
		if c := e.Value.(*child); c.birth != nil {
			l.tellToStop(c)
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
	c.birth = nil
	exceeded := l.supervise(now, c, e.why)
	l.step(&actors.Down{Actor: c.address, Reason: e.why, KindName: c.kindName})
	switch {
	case exceeded:
		l.runtime.Exceeded(c.address)
		l.End(actors.Panicked)
	case l.ending:
		l.advance()
	case l.family.regrouping && !l.stopYoungest():
		l.restartAfter(now, &l.family.restart, l.family.backoff)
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
	case f.oneForAll:
		f.regrouping, f.backoff, f.restart.owner = true, max(f.backoff, backoff), f
	default:
		l.restartAfter(now, &c.restart, backoff)
	}
	return exceeded
}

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

// expire restarts all children, the oldest first.
func (f *family) expire(l *Life, now time.Time) {
	f.regrouping, f.backoff = false, 0
	for e := f.byAge.Front(); e != nil; e = e.Next() {
		e.Value.(*child).expire(l, now)
	}
}
