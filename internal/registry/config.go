package registry

import (
	"errors"
	"fmt"
	"time"
)

// Config has all durations that decide when an instance counts as dead.
type Config struct {
	Heartbeat time.Duration // H: between beats, and between looks of the reaper
	TTL       time.Duration // S: an instance pauses when no beat was acknowledged for so long
	Stale     time.Duration // F: an instance is suspected when its last beat is this old
	Confirm   time.Duration // W: between the two looks of a verdict, and between sweeps
	Lease     time.Duration // L: how long the leading reaper holds its lease
	Renew     time.Duration // how often the leader renews it
	Unknown   time.Duration // U: an instance that gossip does not know counts as dead after so long
	Grace     time.Duration // G: nothing is deleted for so long after an outage or a loss of data
}

// Default returns the durations of a cluster in production.
func Default() Config {
	return Config{
		Heartbeat: 5 * time.Second, TTL: 30 * time.Second, Stale: 45 * time.Second, Confirm: time.Minute,
		Lease: 90 * time.Second, Renew: 30 * time.Second, Unknown: 5 * time.Minute, Grace: 50 * time.Second,
	}
}

// Deadline is how long one command to Redis, or one probe, may take: 1.5 s at a
// heartbeat of 5 s.
func (c *Config) Deadline() time.Duration { return c.Heartbeat * 3 / 10 }

// Takeover is how old an instance's last beat must be before another instance may take
// its rooms. The instance has paused by then.
func (c *Config) Takeover() time.Duration { return c.TTL + c.Heartbeat }

// Trust is how long a leader may rely on its lease, from the start of the command that
// gained or renewed it.
func (c *Config) Trust() time.Duration { return c.Lease - c.Heartbeat }

// Within is T: the longest time from the death of an instance until its last key is
// deleted. It holds if gossip saw the death, and Redis and a quorum work, also if the dead
// instance led the reaping.
func (c *Config) Within() time.Duration {
	return max(c.Stale, c.Lease+c.Heartbeat+3*c.Heartbeat) + c.Heartbeat + c.Confirm + 2*c.Heartbeat
}

// Bounds that do not depend on durations.
const (
	// MaxPage limits the items that one command touches.
	MaxPage = 200
	// MaxInstances is how many instances a stage may have.
	MaxInstances = 1000
	// MaxDepartures is about how many departures are kept.
	MaxDepartures = 100_000
	// MaxEpoch is the greatest epoch that a command may contain. The scripts in Redis count
	// epochs as doubles, which are exact below 2^53. TIME in ms reaches it in 285 000 years.
	MaxEpoch = 1<<53 - 1<<20
)

// TombstoneAge is how long a tombstone is kept.
const TombstoneAge = 24 * time.Hour

// Validate returns all contradictions of c, joined.
func (c *Config) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	check(c.Heartbeat > 0, "heartbeat is %v; it must be more than 0", c.Heartbeat)
	check(c.TTL >= 2*c.Heartbeat, "ttl is %v; it must be at least 2 heartbeats, or one lost beat would pause the node", c.TTL)
	check(c.Stale >= 6*c.Heartbeat, "stale is %v; it must be at least 6 heartbeats", c.Stale)
	check(c.Takeover() < c.Stale, "stale is %v; it must be more than ttl and a heartbeat (%v)", c.Stale, c.Takeover())
	check(c.Confirm >= 2*c.Heartbeat, "confirm is %v; it must be at least 2 heartbeats", c.Confirm)
	check(c.Lease >= 3*c.Renew && c.Renew > 0, "lease is %v; it must be at least 3 × renew (%v)", c.Lease, c.Renew)
	check(c.Lease > 3*c.Heartbeat, "lease is %v; it must be more than 3 heartbeats", c.Lease)
	check(c.Unknown >= c.Confirm, "unknown is %v; it must be at least confirm", c.Unknown)
	check(c.Grace >= c.Heartbeat, "grace is %v; it must be at least a heartbeat", c.Grace)
	return errors.Join(faults...)
}
