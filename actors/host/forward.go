package host

import (
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

const (
	maxHops = 4
	// forwardAfter is how long a node waits for its own view to change before it passes on a
	// message that was forwarded to it. Gossip normally needs much less.
	forwardAfter = 2 * time.Second
	detourFor    = 30 * time.Second // on one node
	detourPoll   = 20 * time.Millisecond
)

// detours holds the starting messages that wait for the nodes to agree on an owner, at most
// Config.Mailbox of each kind.
type detours struct {
	mu      sync.Mutex
	waiting []detour
	timer   *time.Timer // runs while any wait
	closed  bool
}

type detour struct {
	id      uint64
	tracked *transit.Tracked
	owner   mesh.Node // when it began to wait
	since   time.Time
}

func (k *kind) refuses(id uint64) bool { return k != nil && k.mover != nil && k.mover.Refuses(id) }

// forward takes a starting message that this node refuses. The first node passes it on at once.
// Later ones wait, since their view may be the older one.
func (h *Host) forward(k *kind, id uint64, m actors.Message) {
	t, ok := m.(*transit.Tracked)
	if !ok {
		t = &transit.Tracked{Message: m}
	}
	d := detour{id, t, k.mover.Owner(id), time.Now()}
	if t.Hops == 0 && d.owner != 0 {
		h.passOn(k, d, d.owner)
		return
	}
	w := &k.detours
	w.mu.Lock()
	closed, full := w.closed, len(w.waiting) >= h.cfg.Mailbox
	if !closed && !full {
		if w.waiting = append(w.waiting, d); w.timer == nil {
			w.timer = time.AfterFunc(detourPoll, func() { h.retryDetours(k, false) })
		}
	}
	w.mu.Unlock()
	if closed {
		h.passOn(k, d, d.owner)
	} else if full {
		h.fail(k.address(id), &control{Message: t}, boxFull)
	}
}

// retryDetours sends the messages whose wait is over, or all if the host closes.
func (h *Host) retryDetours(k *kind, closing bool) {
	var due []detour
	w := &k.detours
	w.mu.Lock()
	all := w.waiting
	w.waiting, w.closed = all[:0], w.closed || closing
	for _, d := range all {
		owner, waited := k.mover.Owner(d.id), time.Since(d.since)
		if w.closed || !k.refuses(d.id) || waited > detourFor || owner != 0 && (owner != d.owner || waited > forwardAfter) {
			due = append(due, d)
		} else {
			w.waiting = append(w.waiting, d)
		}
	}
	if clear(all[len(w.waiting):]); len(w.waiting) > 0 {
		w.timer.Reset(detourPoll)
	} else if w.timer != nil {
		w.timer.Stop()
		w.timer, w.waiting = nil, nil
	}
	w.mu.Unlock()
	for _, d := range due {
		if k.refuses(d.id) {
			h.passOn(k, d, k.mover.Owner(d.id))
		} else {
			h.send(k.address(d.id), delivery{d.id, starting(d.tracked, true)}, true)
		}
	}
}

func (h *Host) passOn(k *kind, d detour, owner mesh.Node) {
	next := *d.tracked
	if owner == 0 || next.Hops >= maxHops {
		h.fail(k.address(d.id), &control{Message: d.tracked}, noFactory)
		return
	}
	if next.Hops++; next.From.Node != 0 { // the address of a third node means nothing to the owner
		next.From, next.Incarnation = actors.Address{}, 0
	}
	to := actors.Address{Kind: k.Kind, Node: owner, ID: d.id}
	if m, told := next.Message.(*life.Keyed); told {
		_ = h.tellAway(to, m, next.Hops) // the link counts and logs a failure
		return
	}
	h.sendAway([]transit.Delivery{{To: to, Message: &next, Start: true}})
}
