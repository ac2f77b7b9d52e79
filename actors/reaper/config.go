package reaper

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Config is how the reaper of a node behaves. It never changes while it runs.
type Config struct {
	registry.Config
	// Pace is how many commands the purge may issue from one cycle to the next, and
	// as many again the sweep. A page of MaxPage peers takes the purge two. 100 at a
	// heartbeat of 5 s is 2 000 rows a second, and a load of 40 commands a second.
	Pace int
}

// Default returns what a cluster in production has.
func Default() Config { return Config{Config: registry.Default(), Pace: 100} }

// minPace lets a page be read and reaped, and its instance be finished.
const minPace = 8

// Validate returns all contradictions of c, joined.
func (c *Config) Validate() error {
	err := c.Config.Validate()
	if c.Pace < minPace {
		err = errors.Join(err, fmt.Errorf("pace is %d commands a heartbeat; it must be at least %d", c.Pace, minPace))
	}
	return err
}

// gap is the longest time between two samples that still are one observation:
// two heartbeats, and half of one for what an answer may be late.
func (c *Config) gap() time.Duration { return c.Heartbeat*2 + c.Heartbeat/2 }

// watched is how long a reaper must have seen no change by itself.
func (c *Config) watched() time.Duration { return 3 * c.Heartbeat }

// patience is how long a Done is waited for. Whoever carries out has Deadline for
// one try, and may try twice.
func (c *Config) patience() time.Duration { return 5 * c.Deadline() }

// often is the time between two Joins, or two Nudges, of the same instance.
func (c *Config) often() time.Duration { return 2 * c.Heartbeat }

// roomAge is how long a room has had no owner and no peer when it is deleted.
func (c *Config) roomAge() presence.Millis { return millis(c.Stale + c.Confirm) }

func millis(d time.Duration) presence.Millis { return presence.Millis(d.Milliseconds()) }

// What bounds the memory of a reaper, and the commands that it has under way.
const (
	maxSubjects = 2 * registry.MaxInstances // listed, and named by rows alone
	maxGraves   = 2 * registry.MaxInstances
	maxSeen     = 4 * registry.MaxInstances // of one observer: members and deaths
	maxItems    = 5000                      // items that a sweep remembers
	maxProbes   = 4                         // at a time
	maxUnderWay = 7 + maxProbes             // one for each other slot
)
