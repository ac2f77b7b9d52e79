package cluster

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// DeathAfter is the least time for which a member is silent before gossip declares it dead.
func (m *Members) DeathAfter() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	width := max(1, math.Log10(float64(len(m.nodes)+1))) // as in memberlist
	return m.cfg.Probe + time.Duration(suspicion*width*float64(m.cfg.Probe))
}

// Presume makes this node treat a member as dead before gossip has found out, or takes that back.
// Other nodes are not told. It reports whether gossip still shows the member. Once it does
// not, the presumption cannot be taken back, and gossip alone reports a return.
func (m *Members) Presume(life registry.Life, dead bool) (shown bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.roster.find(life)
	if e == nil {
		return false
	}
	if e.presume(time.Now(), dead) {
		m.publish()
	}
	return e.Here() || e.presumed
}
