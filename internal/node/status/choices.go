package status

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// failureMatters is how long a failure is reported if no call of its kind succeeds. Clients retry sooner.
const failureMatters = 30 * time.Second

// Choices observes the calls on which users' safety depends. They can fail while the database answers pings.
type Choices struct {
	mu                sync.Mutex
	sos, restrictions streak
}

// streak has the two users who have failed last, since the latest success. The failures of one user
// may be due to that user's own locks.
type streak struct {
	user             presence.UserID
	latest, previous time.Time // the last failure of user, and that of anybody else
}

// Note implements holds.Table.Observe.
func (c *Choices) Note(user presence.UserID, sos bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.restrictions
	if sos {
		s = &c.sos
	}
	switch {
	case err == nil:
		*s = streak{}
	case !serverFault(err):
	case user == s.user:
		s.latest = time.Now()
	default:
		*s = streak{user: user, latest: time.Now(), previous: s.latest}
	}
}

// serverFault excludes the refusals that a request has earned, and the calls that a client has abandoned.
func serverFault(err error) bool {
	if errors.Is(err, context.Canceled) {
		return false
	}
	return errors.Is(err, store.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) || edge.PortError(err).Code == wire.Internal
}

func (c *Choices) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sos, c.restrictions = streak{}, streak{}
}

// failing names the kinds of calls that fail, or returns "".
func (c *Choices) failing() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var kinds []string
	if time.Since(c.sos.previous) < failureMatters {
		kinds = append(kinds, "SOS calls")
	}
	if time.Since(c.restrictions.previous) < failureMatters {
		kinds = append(kinds, "restrictions, such as hides and blocks")
	}
	return strings.Join(kinds, " and ")
}
