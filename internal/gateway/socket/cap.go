package socket

import (
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// maxDeflections is how often a capped node sends one user away. A client that returns once more
	// may be unable to reach another node. With fewer, too many return by chance in a small cluster.
	maxDeflections = 3
	// maxDeflected bounds the users that a Cap remembers. Further ones are admitted.
	maxDeflected = 1 << 16

	// retriesHeader is set by a load balancer that tries another node after a 503.
	retriesHeader = "Kith-Balancer-Retries"

	rebalancingReason = "The servers are rebalancing; connect again."
)

// Cap sends new clients back to the load balancer while a node has more than its share.
//
// It acts on the connect message. A 503 to the upgrade would not know the user, so it could lock
// one out, and clients would back off for longer with each attempt. Only a balancer that says it
// retries gets a 503. With least connections, it might otherwise choose this node again and again.
type Cap struct {
	current atomic.Pointer[capPeriod]
	unfit   atomic.Pointer[func() bool]
}

type capPeriod struct {
	clients int
	lasts   func() bool

	mu        sync.Mutex
	deflected map[presence.PublicID]int
}

// CapOf returns the Cap of a hub.
func CapOf(h *Hub) *Cap { return &h.cap }

// Set limits the node to so many clients, until lasts returns false.
func (c *Cap) Set(clients int, lasts func() bool) {
	c.current.Store(&capPeriod{clients: clients, lasts: lasts, deflected: map[presence.PublicID]int{}})
}

// RefuseWhile sends all new clients back to a balancer that retries, whenever unfit returns true.
func (c *Cap) RefuseWhile(unfit func() bool) { c.unfit.Store(&unfit) }

// refusesAsUnfit reports whether the load balancer is to take a request to a node that accepts all logins.
func (h *Hub) refusesAsUnfit(r *http.Request) bool {
	unfit := h.cap.unfit.Load()
	return unfit != nil && r.Header.Get(retriesHeader) != "" && (*unfit)()
}

// exceeded returns the present cap if it is less than clients, or nil.
func (c *Cap) exceeded(clients int) *capPeriod {
	p := c.current.Load()
	if p == nil {
		return nil
	}
	if !p.lasts() {
		c.current.CompareAndSwap(p, nil)
		return nil
	}
	if clients <= p.clients {
		return nil
	}
	return p
}

// refusesUpgrade reports whether the load balancer is to take a request to another node.
func (h *Hub) refusesUpgrade(r *http.Request) bool {
	return r.Header.Get(retriesHeader) != "" && h.cap.exceeded(h.Clients()+1) != nil
}

// deflects reports whether a user's new client, which clients includes, is to try another node.
func (c *Cap) deflects(user presence.PublicID, clients int) bool {
	p := c.exceeded(clients)
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.deflected[user] == maxDeflections || len(p.deflected) == maxDeflected {
		return false
	}
	p.deflected[user]++
	return true
}

// deflect closes the connection if the Cap says so, and reports whether it has.
func (c *Conn) deflect(user presence.PublicID) bool {
	hub := c.sockets.hub
	if c.forwarded { // no other node can serve it
		return false
	}
	if !hub.cap.deflects(user, hub.Clients()) {
		return false
	}
	hub.metrics.RefusedUpgrades.WithLabelValues("balance").Inc()
	c.closeFor(rand.N(clusterRetry), model.Moved, rebalancingReason)
	return true
}
