package feed

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/redisbridge"
)

const (
	// A link changes at most paceBatch subscriptions per paceInterval.
	paceBatch    = 2000
	paceInterval = 50 * time.Millisecond

	pingInterval   = time.Second
	silenceTimeout = 5 * time.Second
	retryInterval  = 500 * time.Millisecond // on average
	// deniedInterval is how often a denied channel is tried again, in case the ACL has changed.
	deniedInterval = 5 * time.Second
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

	// Redis refuses a whole SUBSCRIBE if its ACL denies one channel, and does not always say
	// which. The channels of a refused command are therefore sent again one by one.
	awaited [][]string      // the channels of each SUBSCRIBE without a reply, oldest first
	refused map[string]bool // subset of unconfirmed; true = refused alone, so denied
	warn    rate.Sometimes  // of denied channels
}

// link returns the link to a server of the ring, and starts it if needed. It requires mu.
func (s *Subscriber) link(address string) *link {
	l := s.links[address]
	if l == nil {
		l = &link{
			s: s, address: address,
			wanted: map[string]bool{}, unconfirmed: map[string]bool{}, sent: map[string]bool{}, due: map[string]time.Time{},
			refused: map[string]bool{}, warn: rate.Sometimes{Interval: time.Minute},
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
	delete(l.refused, name)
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
			task.Pause(l.s.ctx, retryInterval/2+rand.N(retryInterval))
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
	l.awaited = nil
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
	helpers.Go(func() { fail(l.receive(conn)) })

	ping := rate.Sometimes{Interval: pingInterval}
	for {
		subscribe, unsubscribe, idle := l.takeDue(time.Now())
		if idle {
			return nil
		}
		err = conn.Change(nil, unsubscribe)
		for i := 0; err == nil && i < len(subscribe); i++ {
			err = conn.Change(subscribe[i], nil)
		}
		if err == nil {
			ping.Do(func() { err = conn.Ping() })
		}
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		if !task.Pause(ctx, paceInterval) {
			return context.Cause(ctx)
		}
	}
}

// receive reads from a connection until it fails.
func (l *link) receive(conn *redisbridge.Subscription) error {
	for {
		err := conn.Receive(silenceTimeout, l.confirm, l.s.receive)
		if !redisbridge.Denied(err) {
			return err
		}
		switch names := l.refuse(time.Now()); len(names) {
		case 0: // the ACL denies another command
			return err
		case 1:
			l.warn.Do(func() {
				l.s.log.Warn("a feed server's ACL denies a channel; retrying", "server", l.address, "channel", l.s.redact(names[0]))
			})
		}
	}
}

// takeDue returns the next batch of changes, and records them as sent. Each element of
// subscribe is the channels of one command.
func (l *link) takeDue(now time.Time) (subscribe [][]string, unsubscribe []string, idle bool) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	var together []string
	for name, at := range l.due {
		if at.After(now) {
			continue
		}
		delete(l.due, name)
		switch _, refused := l.refused[name]; {
		case !l.wanted[name]:
			unsubscribe = append(unsubscribe, name)
			delete(l.sent, name)
		case refused:
			subscribe, l.sent[name] = append(subscribe, []string{name}), true
		default:
			together, l.sent[name] = append(together, name), true
		}
		if len(subscribe)+len(together)+len(unsubscribe) == paceBatch {
			break
		}
	}
	if len(together) > 0 {
		subscribe = append(subscribe, together)
	}
	l.awaited = append(l.awaited, subscribe...)
	return subscribe, unsubscribe, len(l.wanted)+len(l.sent) == 0
}

func (l *link) confirm(name string) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	if len(l.awaited) > 0 && l.awaited[0][0] == name {
		l.awaited = l.awaited[1:]
	}
	if l.sent[name] {
		delete(l.unconfirmed, name)
		delete(l.refused, name)
	}
}

// refuse schedules the channels of the oldest unanswered SUBSCRIBE again, and returns them.
func (l *link) refuse(now time.Time) (names []string) {
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	if len(l.awaited) == 0 {
		return nil
	}
	names, l.awaited = l.awaited[0], l.awaited[1:]
	denied := len(names) == 1
	if denied {
		now = now.Add(deniedInterval)
	}
	for _, name := range names {
		delete(l.sent, name)
		delete(l.due, name)
		if l.wanted[name] {
			l.add(name, now)
			l.refused[name] = denied
		}
	}
	return names
}
