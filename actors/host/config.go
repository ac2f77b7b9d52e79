package host

import (
	"errors"
	"fmt"
	"time"
)

// Config sets the host's sizes. Every size is a bound.
type Config struct {
	// Shards is how many mailboxes the actors of a Sharded kind share. More shards than
	// cores only make more messages. 0 = GOMAXPROCS.
	Shards int
	// HighWater is how many messages may wait at one shard before Admit makes the
	// edges wait. They go on at half of it. 50,000 are some 20 ms of work.
	HighWater int
	// AdmitWait is the longest that Admit waits for an actor that is built into a node.
	AdmitWait time.Duration
	// Mailbox is how many messages may wait at a Dedicated actor that is built into a node. For any
	// Dedicated actor without Spec.Mailbox, Admit waits from half of it.
	Mailbox int
	// LoadWorkers is how many requests each handler of HandleCall handles at a time.
	LoadWorkers int
	// LoadQueue is how many requests may wait for each handler. More are answered
	// at once with an error, which a Core tries again after a while.
	LoadQueue int
	// LoadTimeout ends one request.
	LoadTimeout time.Duration
	// Asks is how many questions to the actors that are built into a node may wait for an answer.
	Asks int
	// AppAsks is the same for each of an application's actors. The actors of one kind may have
	// 16 times as many together. 0 = Asks.
	AppAsks int
	// CloseWait is how long after Close an application's actors may still send and Call. Later
	// effects are dropped, so that actors in an endless exchange come to rest. 0 = no limit.
	CloseWait time.Duration
	// Tick is the grain of timers: a timer fires up to one Tick late, never early.
	Tick time.Duration
	// Now is the server's clock. Where it does not follow real time (in tests),
	// Wake must be called after it was moved. nil = time.Now.
	Now func() time.Time
}

// Default returns what suits a node of a few cores.
func Default() Config {
	return Config{
		HighWater:   50_000,
		AdmitWait:   5 * time.Second,
		Mailbox:     16_384,
		LoadWorkers: 16,
		LoadQueue:   16_384,
		LoadTimeout: 10 * time.Second,
		Asks:        4_096,
		AppAsks:     16_384,
		CloseWait:   2 * time.Second,
		Tick:        10 * time.Millisecond,
	}
}

const maxShards = 1024

// Validate returns all faults of c, joined.
func (c *Config) Validate() error {
	var faults []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	check(c.Shards >= 0 && c.Shards <= maxShards, "shards is 0 to %d, not %d", maxShards, c.Shards)
	check(c.HighWater > 0, "high_water is at least 1, not %d", c.HighWater)
	check(c.Mailbox > 0, "mailbox is at least 1, not %d", c.Mailbox)
	check(c.LoadWorkers > 0, "load_workers is at least 1, not %d", c.LoadWorkers)
	check(c.LoadQueue > 0, "load_queue is at least 1, not %d", c.LoadQueue)
	check(c.Asks > 0, "asks is at least 1, not %d", c.Asks)
	check(c.AppAsks >= 0, "app_asks is 0 or more, not %d", c.AppAsks)
	check(c.AdmitWait > 0, "admit_wait is positive, not %v", c.AdmitWait)
	check(c.LoadTimeout > 0, "load_timeout is positive, not %v", c.LoadTimeout)
	check(c.CloseWait >= 0, "close_wait is 0 or more, not %v", c.CloseWait)
	check(c.Tick >= time.Millisecond, "tick is at least 1ms, not %v", c.Tick)
	return errors.Join(faults...)
}
