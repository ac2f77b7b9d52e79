package publisher

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/kith-nearby/kith/internal/feed/latest"
	"github.com/kith-nearby/kith/internal/feed/ring"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

const (
	// BatchSize is the largest number of positions in one pipeline.
	BatchSize  = 512
	queueLimit = 1 << 16 // positions per server
	// maxAge also bounds how late a position can be sent that no actor is left to withdraw.
	maxAge = 5 * time.Second

	commandTimeout = time.Second
	probeInterval  = 250 * time.Millisecond
	// A server is down after at least two failed probes in a row that span downAfter.
	// One is not enough, since this process may have been paused during it.
	downAfter = 2 * time.Second
)

// The states of a server.
const (
	uncertain int32 = iota // not probed yet, or failing for less than downAfter
	up
	down
)

type message struct {
	position *model.FeedPosition
	queued   time.Duration // since the Publisher started
}

// queueKey distinguishes the positions that must not replace each other.
type queueKey uint64

func keyOf(user presence.UserID, inCell bool) queueKey {
	if inCell {
		return queueKey(user)<<1 | 1
	}
	return queueKey(user) << 1
}

// server is the queue for one Redis server, with a goroutine that sends and one that probes.
type server struct {
	p       *Publisher
	url     ring.Server
	address string
	client  *redisbridge.PubSub
	queue   *latest.Queue[queueKey, message]

	retire func()          // stops it once the queue is empty
	done   <-chan struct{} // closed when it has stopped sending

	state      atomic.Int32
	subscribed atomic.Int64 // channels with subscribers
	warn       rate.Sometimes
}

func (p *Publisher) startServer(url ring.Server) *server {
	client, _ := redisbridge.OpenPubSub(string(url), commandTimeout+p.opt.Grace) // the URLs of a valid ring parse
	ctx, cancel := context.WithCancel(p.ctx)
	retired := make(chan struct{})
	s := &server{
		p: p, url: url, address: url.Address(), client: client, queue: latest.New[queueKey, message](queueLimit),
		retire: sync.OnceFunc(func() { close(retired) }), done: ctx.Done(), warn: rate.Sometimes{Interval: time.Minute},
	}
	p.running.Go(func() {
		defer cancel()
		s.send(ctx, retired)
	})
	p.running.Go(func() { s.probe(ctx) })
	p.running.Go(func() {
		<-ctx.Done()
		client.Close() // aborts the commands of the other two
	})
	return s
}

func (s *server) send(ctx context.Context, retired <-chan struct{}) {
	buffer := make([]message, BatchSize)
	healthy := false
	for {
		select {
		case <-s.queue.Ready():
		case <-retired:
			if s.queue.Len() == 0 {
				return
			}
		case <-ctx.Done():
			return
		}
		// After a failure, nothing is written until the server responds. A frozen server
		// would deliver it whenever it resumes, perhaps after the user has hidden.
		if !healthy && s.client.Ping(ctx) != nil {
			for n := s.queue.Len(); n >= 0; n -= BatchSize {
				s.p.count(failed, len(s.queue.Take(buffer)))
			}
			clear(buffer)
		} else {
			healthy = s.publish(ctx, s.queue.Take(buffer))
		}
		if !healthy {
			task.Pause(ctx, probeInterval)
		}
	}
}

// publish sends a batch, and reports whether the server is working.
func (s *server) publish(ctx context.Context, batch []message) bool {
	defer clear(batch)
	now := time.Since(s.p.started)
	fresh := slices.DeleteFunc(batch, func(m message) bool { return now-m.queued > maxAge+s.p.opt.Grace })
	confirmed, err := s.client.Publish(ctx, len(fresh), func(i int, channel, payload []byte) ([]byte, []byte) {
		position, prefix := fresh[i].position, s.p.channels.User
		if position.Cell != 0 {
			prefix = s.p.channels.Cell
		}
		return append(append(channel, prefix...), position.Key()...), wire.AppendFeedPosition(payload, position)
	})
	s.p.count(expired, len(batch)-len(fresh))
	s.p.count(failed, len(fresh)-confirmed)
	s.p.count(published, confirmed)
	if err != nil && ctx.Err() == nil {
		s.warn.Do(func() { s.p.opt.Log.Warn("publishing to a feed server failed", "server", s.address, "err", err) })
	}
	return err == nil || confirmed > 0 || redisbridge.Denied(err) // an ACL may deny only some channels
}

func (s *server) probe(ctx context.Context) {
	var failingSince time.Time
	sample := rate.Sometimes{Interval: time.Second}
	for {
		began := time.Now()
		switch err := s.client.Ping(ctx); {
		case ctx.Err() != nil:
			return
		case err == nil:
			failingSince = time.Time{}
			if s.state.Swap(up) == down {
				s.p.opt.Log.Info("a feed server is reachable again", "server", s.address)
			}
			sample.Do(func() {
				n, _ := s.client.CountSubscribed(ctx) // an ACL may deny INFO
				s.subscribed.Store(n)
			})
		case failingSince.IsZero():
			failingSince = began
			s.state.Store(uncertain)
		case time.Since(failingSince) >= downAfter && s.state.Swap(down) != down:
			s.subscribed.Store(0)
			s.p.opt.Log.Warn("a feed server is unreachable", "server", s.address, "err", err)
		}
		task.Pause(ctx, probeInterval)
	}
}
