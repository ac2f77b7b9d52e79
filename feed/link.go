package feed

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/redisbridge"
)

const (
	// A link changes at most paceBatch subscriptions per paceInterval.
	paceBatch    = 2000
	paceInterval = 50 * time.Millisecond

	pingInterval   = time.Second
	silenceTimeout = 5 * time.Second
	retryInterval  = 500 * time.Millisecond // on average
)

// link maintains the subscriptions on one server. Its goroutine ends when it has none left.
// The Subscriber's mutex guards the fields.
type link struct {
	s       *Subscriber
	address string

	wanted      map[string]bool
	unconfirmed map[string]bool      // subset of wanted
	sent        map[string]bool      // subscribed on the current connection
	due         map[string]time.Time // when to act on each difference between wanted and sent
}

// link returns the link to a server of the ring, and starts it if needed. It requires mu.
func (s *Subscriber) link(address string) *link {
	l := s.links[address]
	if l == nil {
		l = &link{
			s: s, address: address,
			wanted: map[string]bool{}, unconfirmed: map[string]bool{}, sent: map[string]bool{}, due: map[string]time.Time{},
		}
		s.links[address] = l
		s.running.Go(l.run)
	}
	return l
}

// add schedules a subscription. It requires mu.
func (l *link) add(name string, at time.Time) {
	l.wanted[name] = true
	if l.sent[name] {
		delete(l.due, name)
	} else {
		l.due[name], l.unconfirmed[name] = at, true
	}
}

// remove schedules the end of a subscription. It requires mu.
func (l *link) remove(name string, at time.Time) {
	delete(l.wanted, name)
	delete(l.unconfirmed, name)
	if l.sent[name] {
		l.due[name] = at
	} else {
		delete(l.due, name)
	}
}

func (l *link) run() {
	warn := rate.Sometimes{Interval: time.Minute}
	for url := l.reset(); url != "" && l.s.ctx.Err() == nil; url = l.reset() {
		if err := l.serve(l.s.ctx, url); err != nil && l.s.ctx.Err() == nil {
			if l.reset() == "" { // Stats shows the loss during the pause
				return
			}
			warn.Do(func() { l.s.log.Warn("cannot subscribe on a feed server; retrying", "server", l.address, "err", err) })
			select {
			case <-time.After(retryInterval/2 + rand.N(retryInterval)):
			case <-l.s.ctx.Done():
			}
		}
	}
}

// reset forgets the last connection, and returns the URL for the next one. If none is
// needed, it removes the link and returns "".
func (l *link) reset() ring.Server {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	if len(l.wanted) == 0 {
		delete(l.s.links, l.address)
		return ""
	}
	for name := range l.sent {
		delete(l.sent, name)
		delete(l.due, name)
		if l.wanted[name] {
			l.add(name, time.Time{})
		}
	}
	return l.s.routes.urls[l.address]
}

// serve runs one connection until it fails or has no subscriptions left.
func (l *link) serve(ctx context.Context, url ring.Server) error {
	client, err := redisbridge.OpenPubSub(string(url), silenceTimeout)
	if err != nil {
		return err
	}
	var helpers sync.WaitGroup
	defer helpers.Wait()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	helpers.Go(func() {
		<-ctx.Done()
		client.Close()
	})
	conn, err := client.Connect(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	helpers.Go(func() { fail(conn.Receive(silenceTimeout, l.confirm, l.s.receive)) })

	ping := rate.Sometimes{Interval: pingInterval}
	for {
		subscribe, unsubscribe, idle := l.takeDue(time.Now())
		if idle {
			return nil
		}
		if err = conn.Change(subscribe, unsubscribe); err == nil {
			ping.Do(func() { err = conn.Ping() })
		}
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		select {
		case <-time.After(paceInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// takeDue returns the next batch of changes, and records them as sent.
func (l *link) takeDue(now time.Time) (subscribe, unsubscribe []string, idle bool) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	for name, at := range l.due {
		if at.After(now) {
			continue
		}
		delete(l.due, name)
		if l.wanted[name] {
			subscribe, l.sent[name] = append(subscribe, name), true
		} else {
			unsubscribe = append(unsubscribe, name)
			delete(l.sent, name)
		}
		if len(subscribe)+len(unsubscribe) == paceBatch {
			break
		}
	}
	return subscribe, unsubscribe, len(l.wanted)+len(l.sent) == 0
}

func (l *link) confirm(name string) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	if l.sent[name] {
		delete(l.unconfirmed, name)
	}
}
