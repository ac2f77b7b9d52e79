package lastknown

import (
	"sync"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// maxShareChanges bounds each of the two generations of shareChanges.
const maxShareChanges = 1 << 14

// shareChanges remembers the latest changes of shares, so that an open map need not poll the store for them.
type shareChanges struct {
	mu            sync.Mutex
	recent, older map[share]presence.Millis // when the change was applied on this node
	rotated       presence.Millis           // when older was last written
	forgotten     presence.Millis           // changes up to then may be missing
}

// share is that of a user with a friend, or with everyone (0).
type share struct{ user, friend presence.UserID }

// Changed takes an entry of the change log.
func (k *Positions) Changed(c *store.Change) {
	if s := c.Share; s != nil && k.keep > 0 {
		k.shares.add(share{s.User, s.Friend.ID}, presence.Millis(k.now().UnixMilli()))
	}
}

func (a *shareChanges) add(s share, now presence.Millis) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.recent == nil || len(a.recent) == maxShareChanges {
		if a.older != nil {
			a.forgotten = a.rotated
		}
		a.older, a.recent, a.rotated = a.recent, map[share]presence.Millis{}, now
	}
	a.recent[s] = now
}

// outdate reports whether a change may concern the positions that a viewer holds.
func (a *shareChanges) outdate(viewer presence.UserID, held *protocol.HeldPositions) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, friend := range held.Friends {
		for _, s := range [...]share{{friend, 0}, {friend, viewer}} {
			if max(a.forgotten, a.older[s], a.recent[s]) >= held.Read {
				return true
			}
		}
	}
	return false
}
