package membership

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// checks remembers how the registered instances responded to the checks of admission, so that a
// change of the membership costs each node one call, not one for each other node.
type checks struct {
	mu sync.Mutex
	// failures counts the consecutive calls that an instance did not answer; 0 = it passed.
	// It has only instances of the last listing.
	failures map[model.Instance]int
}

// keep forgets the instances that are no longer listed.
func (c *checks) keep(rows []registry.Row) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.failures, func(i model.Instance, _ int) bool {
		return !slices.ContainsFunc(rows, func(row registry.Row) bool { return row.Instance == i })
	})
}

// expire makes the instances that have passed due again.
func (c *checks) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.failures, func(_ model.Instance, failures int) bool { return failures == 0 })
}

func (c *checks) note(i model.Instance, answered bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failures == nil {
		c.failures = map[model.Instance]int{}
	}
	if answered {
		c.failures[i] = 0
	} else {
		c.failures[i]++
	}
}

func (c *checks) passed(i model.Instance) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	failures, checked := c.failures[i]
	return checked && failures == 0
}

func (c *checks) failed(i model.Instance) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failures[i]
}

// Linked reports whether this node's link to a member works, without a call. A stream that the
// member has opened does not show that this node can connect to it, but the checks do. One failed
// check is tolerated, since the member may have been busy.
func (o *Others) Linked(m *cluster.Member) bool {
	return o.Links.Responsive(m.Node) && o.checks.failed(m.Instance) < 2
}

// NoUDP describes a node for which WithoutUDP names members.
const NoUDP = "gets no answers to gossip over UDP"

// OpenUDP is the advice for such a node.
func OpenUDP(members []string) string {
	return "open the port of cluster.gossip for UDP between it and " + strings.Join(members, ", ")
}

// WithoutUDP names the members that this node reaches on the link, but not by gossip over UDP.
func (o *Others) WithoutUDP() []string {
	view := o.View()
	return slices.DeleteFunc(o.Members.WithoutUDP(), func(name string) bool {
		return !slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Name == name && m.Here() && o.Linked(&m) })
	})
}
