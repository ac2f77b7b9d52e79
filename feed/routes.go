package feed

import (
	"math/rand/v2"
	"reflect"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/feed/ring"
)

// linger is how long a channel stays subscribed on its former server, for nodes that learn
// of a change later than this subscriber.
const linger = 5 * time.Second

// routes is a ring prepared for lookups.
type routes struct {
	ring          ring.Ring
	urls          map[string]ring.Server // by address
	current, next func(key string) (address string)
}

// channel is a followed channel.
type channel struct {
	key       string // user id or geohash
	followers int
	// The addresses of its server, and of a different one that is announced; "" = none.
	current, next string
}

// apply switches to a valid ring.
func (s *Subscriber) apply(r ring.Ring) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil || reflect.DeepEqual(r, s.routes.ring) {
		return
	}
	s.routes = routes{ring: r, urls: map[string]ring.Server{}, current: ring.Locator(r.Slots), next: ring.Locator(r.Next)}
	for _, url := range r.Servers() {
		s.routes.urls[url.Address()] = url
	}
	// Subscriptions are spread over the first half of the announced time. The second half
	// is a margin for delays.
	now, spread := time.Now(), time.Duration(r.MoveMS)*time.Millisecond/2
	for name, c := range s.channels {
		s.route(name, c, now, rand.N(spread+1))
	}
}

// route subscribes to a channel on its server now, and on its announced server after delay.
// It requires mu.
func (s *Subscriber) route(name string, c *channel, now time.Time, delay time.Duration) {
	former := [...]string{c.current, c.next}
	if c.current, c.next = s.routes.current(c.key), s.routes.next(c.key); c.next == c.current {
		c.next = ""
	}
	s.link(c.current).add(name, now)
	if c.next != "" {
		s.link(c.next).add(name, now.Add(delay))
	}
	for _, address := range former {
		if address != "" && address != c.current && address != c.next {
			s.links[address].remove(name, now.Add(linger))
		}
	}
}

func (s *Subscriber) follow(prefix string, keys []string) (stop func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return nil, ErrClosed
	}
	names, now := make([]string, len(keys)), time.Now()
	for i, key := range keys {
		names[i] = prefix + key
		c := s.channels[names[i]]
		if c == nil {
			c = &channel{key: key}
			s.channels[names[i]] = c
			s.route(names[i], c, now, 0)
		}
		c.followers++
	}
	return sync.OnceFunc(func() { s.unfollow(names) }), nil
}

func (s *Subscriber) unfollow(names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for _, name := range names {
		c := s.channels[name]
		if c.followers--; c.followers > 0 {
			continue
		}
		delete(s.channels, name)
		s.links[c.current].remove(name, now)
		if c.next != "" {
			s.links[c.next].remove(name, now)
		}
	}
}

func (s *Subscriber) follows(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.channels[name] != nil
}
