package membership

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

const (
	// unnoticedFor is how long a node may have been dead before gossip reports it.
	unnoticedFor    = time.Minute
	maxRestrictions = 1 << 17
	// During an extension, restrictions are applied at this interval, and the change log may lag by maxLag.
	restrictEvery = 2 * time.Second
	maxLag        = 10 * time.Second
)

type restriction struct {
	user presence.UserID
	at   time.Time
}

// Restricted records that a user shares less, or is locked out. A dead node cannot tell the
// user's friends, so the user gets no extension of the grace period.
func (o *Others) Restricted(user presence.UserID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.funeral == nil && len(o.restricted) > 0 && time.Since(o.restricted[0].at) > unnoticedFor {
		o.restricted = o.restricted[1:]
	}
	if o.restricted = append(o.restricted, restriction{user, time.Now()}); len(o.restricted) > maxRestrictions {
		o.restricted, o.unknown = nil, time.Now()
	}
}

// MissedChanges is Restricted for all users.
func (o *Others) MissedChanges() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.unknown = time.Now()
}

func (o *Others) bury() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.funeral = nil
	o.buryLocked()
}

// buryLocked tells all users which nodes are dead for longer than the grace, if that is
// news, and comes back when the next one is.
func (o *Others) buryLocked() {
	var dead, extended mesh.Nodes
	var waits []time.Duration
	for node, at := range o.died {
		switch left := o.grace - time.Since(at); {
		case o.buried.Load().Has(node):
			dead.Add(node)
		case left > 0:
			waits = append(waits, left)
		case left+o.extension(at) > 0:
			extended.Add(node)
			if len(o.restricted) > 0 {
				o.noteDropped(node)
			}
			waits = append(waits, min(left+o.extension(at), restrictEvery))
		default:
			dead.Add(node)
			o.noteDropped(node)
		}
	}
	if waits != nil && o.funeral == nil && !o.ended {
		o.funeral = time.AfterFunc(slices.Min(waits), o.bury)
	}
	news := *o.buried.Swap(&dead) != dead && dead != (mesh.Nodes{}) // first, so that nobody is found there any more
	m := &protocol.NodesDied{Nodes: dead}
	if extended != (mesh.Nodes{}) && len(o.restricted) > 0 {
		also := &usersAt{extended, map[presence.UserID]bool{}}
		for _, r := range o.restricted {
			also.users[r.user] = true
		}
		m.Also, news = also, true
	}
	if h := o.ports.Users(); h != nil && news {
		h.Everyone(0, m)
	}
}

// usersAt selects those of some users whose home is one of some nodes.
type usersAt struct {
	nodes mesh.Nodes
	users map[presence.UserID]bool
}

// Has implements protocol.NodesDied.Also.
func (u *usersAt) Has(user presence.UserID, node mesh.Node) bool {
	return u.nodes.Has(node) && u.users[user]
}

// extension is how much longer than the grace a dead node's users are shown, because they could not log in.
// There is none if this node may not know of their restrictions.
func (o *Others) extension(died time.Time) time.Duration {
	if lag, _ := o.ports.Lag(); lag > maxLag || died.Sub(o.unknown) < unnoticedFor {
		return 0
	}
	_, crowded := o.ports.Crowded()
	return max(0, min(crowded.Sub(died), o.config.Presence.StaleAfter-o.grace))
}

// Holding reports whether the users of a dead node are being shown for considerably longer than the grace.
func (o *Others) Holding() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for node, at := range o.died {
		if !o.buried.Load().Has(node) && o.extension(at) > o.grace/3 {
			return true
		}
	}
	return false
}

// noteDropped remembers a node whose users are being dropped, unless it has left or lives on under another number.
func (o *Others) noteDropped(node mesh.Node) {
	v := o.Members.View()
	m := v.Find(node)
	if m == nil || m.State != registry.Dead || v.Process(m.Instance).Here() || slices.Contains(o.dropped, m.Instance) {
		return
	}
	o.dropped = append(o.dropped[max(0, len(o.dropped)+1-cluster.MaxOthers):], m.Instance)
}

// end has nobody buried any more.
func (o *Others) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ended = true
	if o.funeral != nil {
		o.funeral.Stop()
	}
}
