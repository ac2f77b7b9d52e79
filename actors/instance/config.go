package instance

import (
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// Config is who this process is and how it behaves. It never changes while the
// Core runs.
type Config struct {
	registry.Config
	Name      string // of the node; one live process has it
	Addresses registry.Addresses
	// Exit is how long a process that others miss in Redis goes on without an
	// acknowledged beat. 0 = Unknown.
	Exit time.Duration
}

// Default returns the durations of a cluster in production. Name is for the
// caller to set.
func Default() Config { return Config{Config: registry.Default()} }

// Validate returns all contradictions of c, joined.
func (c *Config) Validate() error {
	faults := []error{c.Config.Validate()}
	if c.Name == "" {
		faults = append(faults, errors.New("name is empty; each node of a cluster needs its own"))
	}
	if c.exit() <= c.TTL {
		faults = append(faults, fmt.Errorf("exit is %v; it must be more than ttl (%v), so that a paused node can recover", c.exit(), c.TTL))
	}
	return errors.Join(faults...)
}

func (c *Config) exit() time.Duration {
	if c.Exit == 0 {
		return c.Unknown
	}
	return c.Exit
}

const (
	// patience is how many deadlines a command gets before it is given up. Whoever
	// carries it out answers within one.
	patience = 3
	// retries is in how many steps the pause between failures doubles up to a
	// heartbeat.
	retries = 3
	// farewells is how many failures in a row end the attempt to leave.
	farewells = 2
)
