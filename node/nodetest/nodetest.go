package nodetest

import (
	"bytes"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/node/config"
)

// What the configuration of tests has.
const (
	Key    = "operator-key-of-the-tests"
	Secret = "secret-of-the-tests-with-32-bytes"
)

// FreePort is an address that was free a moment ago, and that nobody is given.
func FreePort(t *testing.T) string {
	address, err := port.Spare()
	require.NoError(t, err)
	return address
}

// Buffer is a log that may be read while it is written.
type Buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *Buffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *Buffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// Lateness measures from now on what a busy machine takes from everybody: by how
// much a goroutine that sleeps 10 ms at a time wakes too late, in all. Less than 5 ms
// is nothing.
func Lateness(t *testing.T) func() time.Duration {
	const nap = 10 * time.Millisecond
	var sum atomic.Int64
	over := make(chan struct{})
	go func() {
		defer close(over)
		for t.Context().Err() == nil {
			began := time.Now()
			<-time.After(nap)
			if late := time.Since(began) - nap; late >= nap/2 {
				sum.Add(int64(late))
			}
		}
	}()
	t.Cleanup(func() { <-over })
	return func() time.Duration { return time.Duration(sum.Load()) }
}

// Config is a configuration for a node of a test: loopback, any ports, a directory
// of its own. Timeouts are those of production; a test that waits for one shortens it.
func Config(t testing.TB) config.Config {
	cfg := config.Default()
	cfg.Node.Listen, cfg.Node.Admin, cfg.Node.Data = "127.0.0.1:0", "127.0.0.1:0", t.TempDir()
	cfg.Node.MaxPause = time.Minute // a busy machine may stall all nodes of a test

	cfg.Cluster.Rebalance = false // tests choose the nodes of their clients
	cfg.Auth.HS256Secret, cfg.Auth.APIKeys, cfg.Auth.AutoCreate = Secret, []config.Secret{Key}, true
	cfg.Presence.MaxSpeedMPS = 0 // tests move people by kilometres at once
	return cfg
}
