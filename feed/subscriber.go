package feed

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/feed/discovery"
	"github.com/kith-nearby/kith/internal/feed/latest"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// maxUnread is the number of users whose positions can wait for Next.
const maxUnread = 1 << 18

// ErrClosed is returned after Close.
var ErrClosed = errors.New("feed: the subscriber is closed")

// ErrDenied is returned by Wait if a server's ACL denies a followed channel.
var ErrDenied = errors.New("feed: the Redis ACL denies")

// Options must match the configuration of the nodes. Set either Ring or Etcd.
type Options struct {
	Ring             []string     // feed.ring
	Etcd             []string     // feed.etcd
	Stage            string       // redis.stage; "" = dev
	StrangersRadiusM float64      // strangers.radius_m, which sets the size of cells; 0 = 2000. With cell_m 4000, pass 6000 for that default
	Log              *slog.Logger // receives outages, never positions; nil = discard
}

// Position is one message of the feed.
type Position struct {
	User      string  `json:"user"` // from FollowNear, a rotating id that starts with "s~"
	Lat       float64 `json:"lat"`  // WGS84 degrees
	Lng       float64 `json:"lng"`
	TS        int64   `json:"ts"`        // Unix milliseconds
	Precision string  `json:"precision"` // "exact", or "area" for the centre of a 1 km cell
	// Seen is "1h" or "today" for a stranger who has not reported for 10 minutes.
	Seen string `json:"seen,omitempty"`
}

// Stats describes a Subscriber.
type Stats struct {
	Channels int    // followed
	Pending  int    // subscriptions that no server has confirmed yet
	Dropped  uint64 // messages that were malformed, or not read in time
}

// Subscriber receives positions. It is safe for concurrent use.
type Subscriber struct {
	log     *slog.Logger
	names   redisbridge.FeedChannels
	cells   *geo.Cells
	unread  *latest.Queue[source, received]
	dropped atomic.Uint64

	ctx     context.Context // of all goroutines
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	routes   routes
	channels map[string]*channel // by name
	links    map[string]*link    // by server address
}

type source struct{ channel, user string }

type received struct {
	channel  string
	position Position
}

// Open returns a Subscriber that follows nobody yet. With etcd, it fails unless it can read
// the ring; ctx applies only to that. Later outages of etcd leave the last ring in use.
func Open(ctx context.Context, opt Options) (*Subscriber, error) {
	stage, radius := cmp.Or(opt.Stage, "dev"), cmp.Or(opt.StrangersRadiusM, 2000)
	switch {
	case (len(opt.Ring) == 0) == (len(opt.Etcd) == 0):
		return nil, errors.New("feed: set either Ring or Etcd")
	case !(radius >= 1000 && radius <= 8000):
		return nil, errors.New("feed: StrangersRadiusM must be between 1000 and 8000")
	}
	s := &Subscriber{
		log: cmp.Or(opt.Log, slog.New(slog.DiscardHandler)), names: redisbridge.NewFeedChannels(stage),
		cells: model.StrangerCells(radius), unread: latest.New[source, received](maxUnread),
		channels: map[string]*channel{}, links: map[string]*link{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	var err error
	if len(opt.Etcd) > 0 {
		err = s.followEtcd(ctx, opt.Etcd, stage)
	} else {
		err = s.useFixedRing(opt.Ring)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("feed: %w", err)
	}
	return s, nil
}

func (s *Subscriber) useFixedRing(entries []string) error {
	r, err := ring.Fixed(entries)
	if err == nil {
		s.apply(r)
	}
	return err
}

func (s *Subscriber) followEtcd(ctx context.Context, endpoints []string, stage string) error {
	etcd, err := discovery.Open(s.ctx, endpoints, stage)
	if err != nil {
		return err
	}
	stored, err := etcd.Load(ctx)
	if len(stored.Ring.Slots) == 0 {
		etcd.Close()
		return cmp.Or(err, stored.Problem)
	}
	s.apply(stored.Ring)
	s.running.Go(func() {
		defer etcd.Close()
		failing := false
		etcd.Watch(s.ctx, func(stored discovery.Stored) {
			if stored.Problem != nil && !failing {
				s.log.Warn("cannot read the feed ring; keeping the last one", "err", stored.Problem)
			}
			if failing = stored.Problem != nil; len(stored.Ring.Slots) > 0 {
				s.apply(stored.Ring)
			}
		})
	})
	return nil
}

// Close closes all connections, and makes Next and Wait return ErrClosed.
func (s *Subscriber) Close() {
	s.mu.Lock() // no link starts afterwards
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
}

// Follow subscribes to users until stop is called. It does not wait for the servers; see
// Wait. A user who is followed twice is delivered once, until both calls are stopped.
func (s *Subscriber) Follow(users ...string) (stop func(), err error) {
	for i, user := range users {
		if _, err := presence.ParseExistingID(user); err != nil {
			return nil, fmt.Errorf("feed: user %d: %w", i+1, err)
		}
	}
	return s.follow(s.names.User, users)
}

// FollowNear subscribes to the strangers in a place's geohash cell and its eight neighbours,
// until stop is called. The cells cover at least StrangersRadiusM; their number differs at
// latitudes where their size changes. To move, follow the new place and then stop the old one.
func (s *Subscriber) FollowNear(lat, lng float64) (stop func(), err error) {
	place, err := geo.FromDegrees(lat, lng)
	if err != nil {
		return nil, err
	}
	var geohashes []string
	for _, cell := range s.cells.Around(place) {
		geohashes = append(geohashes, cell.String())
	}
	return s.follow(s.names.Cell, geohashes)
}

// Wait returns when the servers have confirmed or denied all subscriptions. In the latter case
// the error is ErrDenied. The other channels work, and denied ones are tried again.
func (s *Subscriber) Wait(ctx context.Context) error {
	for s.ctx.Err() == nil {
		if s.answered() {
			return s.deniedError(s.Denied())
		}
		if !task.Pause(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
	}
	return ErrClosed
}

// answered reports whether every subscription is confirmed or denied.
func (s *Subscriber) answered() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		for name := range l.unconfirmed {
			if !l.refused[name] {
				return false
			}
		}
	}
	return true
}

// Denied returns the sorted names of the followed channels that a server's ACL denies.
func (s *Subscriber) Denied() (names []string) {
	s.mu.Lock()
	for _, l := range s.links {
		for name, denied := range l.refused {
			if denied {
				names = append(names, name)
			}
		}
	}
	s.mu.Unlock()
	slices.Sort(names)
	return slices.Compact(names) // a channel has two servers while it moves
}

func (s *Subscriber) deniedError(names []string) error {
	if len(names) == 0 {
		return nil
	}
	what := s.redact(names[0])
	if len(names) > 1 {
		what += fmt.Sprintf(" and %d more", len(names)-1)
	}
	return fmt.Errorf("%w %s; grant access with ACL SETUSER", ErrDenied, what)
}

// redact removes the geohash, which is a position, from a channel's name.
func (s *Subscriber) redact(name string) string {
	if strings.HasPrefix(name, s.names.Cell) {
		return s.names.Cell + "*"
	}
	return name
}

// Next waits for a position. A caller that falls behind gets the newest position of each
// user, not a backlog. Next fails only when ctx ends or the Subscriber is closed.
func (s *Subscriber) Next(ctx context.Context) (Position, error) {
	var buffer [1]received
	for s.ctx.Err() == nil {
		select {
		case <-s.unread.Ready():
			if got := s.unread.Take(buffer[:]); len(got) > 0 && s.follows(got[0].channel) {
				return got[0].position, nil
			}
		case <-ctx.Done():
			return Position{}, ctx.Err()
		case <-s.ctx.Done():
		}
	}
	return Position{}, ErrClosed
}

// Stats returns the current figures.
func (s *Subscriber) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := Stats{Channels: len(s.channels), Dropped: s.dropped.Load()}
	for _, l := range s.links {
		stats.Pending += len(l.unconfirmed)
	}
	return stats
}

func (s *Subscriber) receive(channel, payload string) {
	p, ok := decode(payload)
	if !ok || s.unread.Put(source{channel, p.User}, received{channel, p}) != latest.Added {
		s.dropped.Add(1)
	}
}

func decode(payload string) (Position, bool) {
	const absent = 1000 // out of range, so that a missing coordinate is not read as 0°
	p := Position{Lat: absent, Lng: absent}
	if json.Unmarshal([]byte(payload), &p) != nil {
		return Position{}, false
	}
	_, err := geo.FromDegrees(p.Lat, p.Lng)
	return p, err == nil && p.User != ""
}
