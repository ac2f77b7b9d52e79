package routing

import (
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/presence"
)

// A generation of Changes ends after changesFor, or when it holds maxChanged users.
const (
	changesFor = 30 * time.Second
	maxChanged = 1 << 17
)

// Changes remembers which users the latest entries of the change log concerned. Two nodes
// read the log at their own pace, so a moving user could otherwise miss an entry (H3).
type Changes struct {
	applied func() int64

	mu          sync.Mutex
	generations [2]generation // the newer first
	staleUntil  time.Time
	gap         bool  // entries may have been skipped since floor was set
	floor       int64 // no entry after this position was skipped
}

type generation struct {
	began time.Time
	from  int64                     // it has the entries after this position
	users map[presence.UserID]int64 // the position before the last entry about each
}

// NewChanges returns a Changes that is told of every entry after the present one. applied
// returns the position of the last entry that this node has applied completely.
func NewChanges(applied func() int64) *Changes {
	c := &Changes{applied: applied}
	c.generations[0] = generation{time.Now(), applied(), map[presence.UserID]int64{}}
	c.generations[1] = generation{from: c.generations[0].from}
	return c
}

// Note takes the messages of the entry that is being applied, before they are sent.
func (c *Changes) Note(messages []transit.Delivery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.applied()
	if g := c.generations[0]; before > g.from && (time.Since(g.began) > changesFor || len(g.users) >= maxChanged) {
		c.generations = [2]generation{{time.Now(), before, map[presence.UserID]int64{}}, g}
	}
	for _, d := range messages {
		switch d.Message.(type) {
		case *protocol.FriendChanged, *protocol.ShareChanged, *protocol.Erased, *protocol.Resync, *protocol.WatchlistChanged:
			c.generations[0].users[presence.UserID(d.To.ID)] = before
		}
	}
}

// Distrust says that for d the actors of this node may lack changes, or that the node may have
// missed some. Until then users move to and from it without their friends.
func (c *Changes) Distrust(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if until := time.Now().Add(d); until.After(c.staleUntil) {
		c.staleUntil = until
	}
	c.gap = true
}

// position returns up to where the actors of this node have been sent all changes.
func (c *Changes) position() (_ int64, current bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.applied(), time.Now().After(c.staleUntil)
}

// unlessMissed tells start whether this node may have applied a change of the user after the
// position. No change is noted until start returns, so an actor that it starts gets all later ones.
func (c *Changes) unlessMissed(user presence.UserID, position int64, start func(missed bool)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gap && time.Now().After(c.staleUntil) {
		c.gap, c.floor = false, c.applied()
	}
	missed := c.gap || position < max(c.floor, c.generations[1].from)
	for _, g := range c.generations {
		if before, changed := g.users[user]; changed && position <= before {
			missed = true
		}
	}
	start(missed)
}
