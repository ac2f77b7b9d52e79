// Package machine describes the simulated surroundings of a node in virtual time, where no
// goroutine may wait for the kernel. Package nodetest makes machines, and package node runs on them.
package machine

import (
	"context"
	"io"
	"net/http"

	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/internal/standin/outage"
	"github.com/kith-nearby/kith/internal/store"
)

// Machine is where one node runs.
type Machine struct {
	Network network.Network

	// The rest is for a node of a cluster.

	Database     *Database
	Secret       []byte
	Gossip, Link string
}

// Net returns the network of m, which may be nil.
func (m *Machine) Net() network.Network {
	if m == nil {
		return nil
	}
	return m.Network
}

// SharesDatabase reports whether m, which may be nil, belongs to a cluster.
func (m *Machine) SharesDatabase() bool { return m != nil && m.Database != nil }

// Transport carries webhooks and notifications.
func (m *Machine) Transport() http.RoundTripper {
	return &http.Transport{DialContext: m.Network.Dial, DisableKeepAlives: true}
}

// Database stands for the PostgreSQL server of a cluster. An SQLite file can be opened only
// once, so the first node opens it with its background jobs, and the last node closes it.
type Database struct {
	Outage outage.Switch

	lock   chan struct{} // a goroutine that waits for a mutex would stop the virtual clock
	users  int
	opened io.Closer
}

// NewDatabase returns a Database that no node has opened.
func NewDatabase() *Database { return &Database{lock: make(chan struct{}, 1)} }

// Share returns what the first of the running nodes has opened. Each node calls release once.
func Share[T io.Closer](ctx context.Context, d *Database, open func(context.Context) (T, error)) (shared T, release func() error, err error) {
	d.lock <- struct{}{}
	defer func() { <-d.lock }()
	if d.users == 0 {
		if shared, err = open(outage.With(ctx, &d.Outage)); err != nil {
			return shared, nil, err
		}
		d.opened = shared
	}
	d.users++
	return d.opened.(T), d.release, nil
}

func (d *Database) release() error {
	d.lock <- struct{}{}
	defer func() { <-d.lock }()
	if d.users--; d.users > 0 {
		return nil
	}
	return d.opened.Close()
}

// PolledLog hides the signal of SQLite's commits, so that each node lags as it does on PostgreSQL.
type PolledLog struct{ store.ChangeLog }
