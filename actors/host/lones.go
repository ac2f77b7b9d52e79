package host

import (
	"sync"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// lones are the actors outside the shards, by address.
type lones struct {
	h       *Host
	running sync.WaitGroup
}

const lonesStripes = 64

type loneStripe struct {
	mu   sync.RWMutex
	all  map[uint64]*lone
	last uint32   // incarnation
	_    [28]byte // a cache line for each stripe
}

func (l *lones) stripe(a actors.Address) *loneStripe {
	return &l.h.kinds[a.Kind].stripes[mix(a.ID)%lonesStripes]
}

func (l *lones) find(a actors.Address) *lone {
	if a.Node != 0 || l.h.kinds[a.Kind] == nil {
		return nil
	}
	s := l.stripe(a)
	s.mu.RLock()
	o := s.all[a.ID]
	s.mu.RUnlock()
	return o
}

// findOrAdd returns the actor, made if there is none; nil once the host closes.
// A new one can be posted to at once, and runs after spawnLone.
func (l *lones) findOrAdd(a actors.Address, worker uint32) (o *lone, added bool) {
	s := l.stripe(a)
	s.mu.Lock()
	defer s.mu.Unlock()
	if o := s.all[a.ID]; o != nil {
		return o, false
	}
	if o = l.addLocked(s, a); o != nil {
		o.box.by = worker
	}
	return o, o != nil
}

func (l *lones) addLocked(s *loneStripe, a actors.Address) *lone {
	// Close finishes an application's queued work, which may start actors.
	if l.h.quitting.Load() || l.h.traits[a.Kind].EndsAtClose && l.h.closing.Load() {
		return nil
	}
	if s.last++; s.last == 0 {
		s.last = 1
	}
	k := l.h.kinds[a.Kind]
	o := &lone{Origin: port.Origin{Address: a, Incarnation: s.last}}
	if o.box.bounds = &k.bounds; k.traits.Registered {
		o.box.process = new(process)
	} else {
		o.box.owner, o.box.running = o, true
	}
	if s.all == nil {
		s.all = map[uint64]*lone{}
	}
	s.all[a.ID] = o
	l.running.Add(1)
	k.running.Add(1)
	return o
}

// replace takes o out. From the first starting message on, what is left in its
// mailbox passes to a new actor, in order, before anybody else can reach that.
func (l *lones) replace(o *lone, revive bool) (next *lone, dropped []delivery, left int) {
	s := l.stripe(o.Address)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, o.ID)
	k := l.h.kinds[o.Kind]
	k.running.Add(-1)
	all := o.box.finish()
	if left = len(all); o.seat != nil {
		all = append(o.seat.held, all...)
	}
	revive = revive && !k.supervisor.refuses(o.ID)
	for i, d := range all {
		if c, ok := d.msg.(*control); !ok || !c.start || !revive {
			continue
		}
		if next = l.addLocked(s, o.Address); next == nil {
			break
		}
		for _, d := range all[i:] {
			next.box.post(d, true)
		}
		return next, all[:i], left
	}
	return nil, all, left
}

// lones lists the dedicated actors of the kind, which may be nil.
func (k *kind) lones() (all []*lone) {
	for i := 0; k != nil && i < len(k.stripes); i++ {
		s := &k.stripes[i]
		s.mu.RLock()
		for _, o := range s.all {
			all = append(all, o)
		}
		s.mu.RUnlock()
	}
	return all
}

// quit asks all to end when they have done what is queued.
func (l *lones) quit() {
	for _, k := range l.h.registered {
		for _, o := range k.lones() {
			o.box.post(delivery{msg: &control{do: func() { o.done = true }}}, true)
		}
	}
}
