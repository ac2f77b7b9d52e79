// Package resolve looks up the names of database and Redis servers.
//
// A resolver waits about 5 s for a silent name server before it asks the next, which is longer than
// most calls may take. A lookup therefore outlives the call that began it, and its result serves later
// calls. The last addresses of a name also serve while lookups are slow or fail.
package resolve

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// timeout allows for a silent name server in each of several search domains.
	timeout = 30 * time.Second
	// patience is how long a caller waits for new addresses if there are old ones.
	patience = 200 * time.Millisecond
	maxNames = 1024
)

// names belongs to the process, as the resolver does, so that a new pool of connections works during
// an outage of DNS too.
var names = &cache{entries: map[string]*entry{}}

type cache struct {
	mu      sync.Mutex
	entries map[string]*entry
}

type entry struct {
	addresses []string // the last answer; nil = none
	running   *lookup  // nil = none
}

// lookup is one query, which has its own goroutine until done is closed.
type lookup struct {
	began     time.Time
	done      chan struct{}
	addresses []string
	err       error
}

// Host returns the addresses of a host, as net.Resolver.LookupHost does.
func Host(ctx context.Context, host string) ([]string, error) {
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{host}, nil
	}
	l, last := names.begin(host)
	var impatient <-chan time.Time
	if last != nil {
		impatient = time.After(patience - time.Since(l.began))
	}
	select {
	case <-l.done:
		if l.err == nil || last == nil || denied(l.err) {
			return slices.Clone(l.addresses), l.err
		}
	case <-impatient:
	case <-ctx.Done():
		if last == nil {
			return nil, &net.DNSError{UnwrapErr: ctx.Err(), Err: "no answer from a name server yet", Name: host, IsTimeout: true, IsTemporary: true}
		}
	}
	return slices.Clone(last), nil
}

// denied reports that a name server has answered that there is no such name. Its old address may
// belong to somebody else by now, who must not be sent a password.
func denied(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}

// begin returns the running lookup of a host, or a new one, and the last addresses.
func (c *cache) begin(host string) (l *lookup, last []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[host]
	if e == nil {
		c.makeRoom()
		e = &entry{}
		c.entries[host] = e
	}
	if e.running == nil {
		e.running = &lookup{began: time.Now(), done: make(chan struct{})}
		go c.run(net.DefaultResolver, host, e, e.running)
	}
	return e.running, e.addresses
}

// makeRoom forgets an arbitrary name if the cache is full. c.mu is held.
func (c *cache) makeRoom() {
	for host := range c.entries {
		if len(c.entries) < maxNames {
			return
		}
		delete(c.entries, host)
	}
}

func (c *cache) run(resolver *net.Resolver, host string, e *entry, l *lookup) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	l.addresses, l.err = resolver.LookupHost(ctx, host)
	if denied(l.err) {
		// A lookup tries several search domains, and by default one denial hides the failure of another
		// query. A strict lookup cannot come first: a broken search domain would hide a working one.
		l.addresses, l.err = strict(resolver).LookupHost(ctx, host)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.running = nil; l.err == nil || denied(l.err) {
		e.addresses = l.addresses
	}
	close(l.done)
}

// Await gives the first lookup of some HOST:PORT addresses its time, before calls with short deadlines
// need them. Errors are left to those calls.
func Await(ctx context.Context, addresses ...string) {
	var lookups sync.WaitGroup
	for _, address := range addresses {
		host, _, err := net.SplitHostPort(address)
		if unixSocket := strings.HasPrefix(host, "/"); err == nil && !unixSocket {
			lookups.Go(func() { _, _ = Host(ctx, host) })
		}
	}
	lookups.Wait()
}

// Dial connects to HOST:PORT. It tries the host's addresses in turn, each for a share of the time that is left.
func Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return dialer.DialContext(ctx, network, address)
	}
	addresses, err := Host(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	var first error
	for i, ip := range addresses {
		one := *dialer
		if deadline, ok := ctx.Deadline(); ok {
			one.Timeout = time.Until(deadline) / time.Duration(len(addresses)-i)
		}
		conn, err := one.DialContext(ctx, network, net.JoinHostPort(ip, port))
		if err == nil {
			return conn, nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, first
}
