package host

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// Resync sends every user a Resync, as Everyone does.
func (h *Host) Resync(pace time.Duration) {
	h.metrics.resyncs.Inc()
	h.Everyone(pace, resync)
}

// Everyone sends m to every user who has an actor here, spread evenly over pace,
// and to none who comes later. A second one with a message of the same type before
// the end of the first takes its place and begins anew; others go on beside it.
func (h *Host) Everyone(pace time.Duration, m actors.Message) {
	ticks := uint64(max(0, pace) / h.cfg.Tick)
	for _, s := range h.users.shards {
		s.do(func() { s.sweepWith(m, ticks) })
	}
}

// Users is the number of users who have an actor here.
func (h *Host) Users() int { return h.users.count() }

// Sample returns about n users who have an actor here: all of them if there are
// no more than n, else some from every shard at random. Each shard looks at no
// more than a few records for each that it gives. ErrClosed, or the error of ctx.
func (h *Host) Sample(ctx context.Context, n int) ([]presence.UserID, error) {
	if h.closing.Load() {
		return nil, ErrClosed
	}
	each := max(1, n/len(h.users.shards))
	if h.Users() <= n {
		each = n
	}
	parts := make(chan []presence.UserID, len(h.users.shards))
	for _, s := range h.users.shards {
		s.do(func() { parts <- s.directory.sample(each, int(s.running.Load())) })
	}
	var all []presence.UserID
	for range h.users.shards {
		select {
		case part := <-parts:
			all = append(all, part...)
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-h.down:
			return nil, ErrClosed
		}
	}
	return all, nil
}

// sampleTries is how many records are looked at most for each that is wanted: of
// a directory that was once fuller, many are free.
const sampleTries = 4

// sample returns about n of the ids, of which there are live: those of records
// at even distances from a random one on, so that none comes twice.
func (d *directory) sample(n, live int) []presence.UserID {
	used := int(d.used)
	if live == 0 || used == 0 {
		return nil
	}
	looks := min(used, n*sampleTries, (n*used+live-1)/live)
	ids := make([]presence.UserID, 0, looks)
	from := rand.IntN(used)
	for i := range looks {
		if r := d.at(uint32((from + i*used/looks) % used)); r.core != nil {
			ids = append(ids, presence.UserID(r.id))
		}
	}
	return ids
}

// outdated consults the Fencer once after each long pause.
func (s *shard) outdated() []actors.Delivery {
	fencer := s.h.ports.Fencer
	if fencer == nil || s.kind != s.h.users {
		return nil
	}
	lapse := fencer.Lapse()
	if !lapse.After(s.lapse) {
		return nil
	}
	s.lapse = lapse
	var users []presence.UserID
	s.each(func(_ uint32, r *record) { users = append(users, presence.UserID(r.id)) })
	return fencer.Outdated(users)
}
