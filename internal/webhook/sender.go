package webhook

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Slots is how many events are sent to an endpoint at a time. Those of an SOS have as many again.
const Slots = 128

// Retries are the pauses after an event was refused; after the last one it is given up.
var Retries = func() []time.Duration {
	all := []time.Duration{
		time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second,
		time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	}
	for range 24 {
		all = append(all, time.Hour)
	}
	return all
}()

const (
	// A receiver that has refused awayAfter events in a row is away. It is sent fewer events
	// at a time, and less often, since they are in vain; but one every awayProbe, due or not,
	// so that it is soon seen to be back.
	awayAfter = 5
	awaySlots = 8
	awayPause = 100 * time.Millisecond
	awayProbe = time.Minute

	gather     = 50 * time.Millisecond  // between rounds of sending, unless there is a backlog
	refillFor  = 250 * time.Millisecond // how long a round reuses slots
	storePause = time.Second            // until the store is tried again after an error
	idle       = 10 * time.Minute       // when a sender looks for events though nobody has woken it
	warnEvery  = 10 * time.Minute       // between log lines about a throttled endpoint
)

// maxRound bounds the events that one round reads and sends.
const maxRound = 16 * Slots

// sender sends the events of one endpoint.
type sender struct {
	place   int // among the endpoints
	to      Endpoint
	keys    [][]byte
	client  *http.Client
	store   store.Events
	now     func() time.Time
	log     *slog.Logger
	metrics *metrics
	poll    time.Duration // longest time between two looks at the store

	woken   chan struct{}
	results chan result
	jobs    chan *store.Event
	working sync.WaitGroup

	// Of the sender's goroutine.
	sent      map[sequence]struct{} // whose event is under way, or not settled yet
	running   int
	workers   int
	started   int // requests of the last round
	discarded int // notifications, likewise
	over      []store.Event
	refused   []store.Event
	failures  int       // in a row
	last      time.Time // when an event was sent last
	back      time.Time // when the receiver was back last: what was refused before is due
	proven    bool      // the receiver has accepted an event since run began
	backoff   backoff
	sos       sosLane
	warned    time.Time // when throttling was last logged

	storeWarned time.Time
}

type pair struct{ user, friend presence.UserID }

// sequence names the events that are sent in order.
type sequence struct {
	pair
	notification, sos, stranger bool
}

func sequenceOf(e *store.Event) sequence {
	m := e.Notification
	return sequence{pair{e.Of.User, e.Of.Friend}, m != nil, m != nil && isSOS(m), e.Stranger != nil}
}

type result struct {
	store.Event
	err error
	at  time.Time // when the request ended
}

// run sends until ctx is over. What is under way then is cut off, and is sent again when
// the process runs again.
func (s *sender) run(ctx context.Context) {
	defer s.client.CloseIdleConnections()
	defer s.metrics.setState(s.label(), 0, 0, &backoff{}) // another node may take over
	s.jobs, s.workers = make(chan *store.Event, maxRequests), 0
	defer s.working.Wait()
	defer close(s.jobs)
	s.back, s.proven = s.now(), false
	for ctx.Err() == nil {
		began := time.Now()
		wait := s.round(ctx)
		if wait == 0 {
			s.collect()
			continue
		}
		timer := time.NewTimer(min(wait, s.poll))
		select {
		case <-ctx.Done():
		case <-s.woken:
		case r := <-s.results:
			s.note(&r)
		case <-timer.C:
		}
		timer.Stop()
		if s.away() {
			task.Pause(ctx, awayPause)
		} else {
			task.Pause(ctx, gather-time.Since(began))
		}
		s.collect()
	}
	for s.running > 0 {
		r := <-s.results
		if r.err == nil {
			s.note(&r)
		} else {
			s.finish(&r.Event)
			delete(s.sent, sequenceOf(&r.Event))
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = s.settle(last) // what is not written is sent again
}

func (s *sender) away() bool { return s.failures >= awayAfter }

// free is how many more requests may run now, apart from those of an SOS.
func (s *sender) free() int {
	running := s.running - s.sos.running
	if s.away() {
		return min(s.backoff.window, awaySlots) - running
	}
	return s.backoff.window - running
}

// healthy reports whether the endpoint accepts events and has not asked for a pause lately.
func (s *sender) healthy() bool { return s.failures == 0 && s.backoff.window == Slots }

// round records the outcome of finished requests and sends what is due. It returns when to
// do so again at the latest; 0 if the endpoint keeps up and more events wait, or some were discarded.
func (s *sender) round(ctx context.Context) time.Duration {
	limit := max(s.free(), awaySlots)
	if s.healthy() {
		limit = min(max(Slots, 2*s.started), maxRound)
	}
	limit = max(limit, min(2*s.discarded, maxRound), min(4*s.sos.started, Slots))
	s.started, s.discarded, s.sos.started = 0, 0, 0
	if err := s.settle(ctx); err != nil {
		return s.storeFailed(ctx, err)
	}
	limit += len(s.sent)
	events, all, err := s.store.Waiting(ctx, s.place, limit)
	if err != nil {
		return s.storeFailed(ctx, err)
	}
	s.metrics.setState(s.label(), all, s.failures, &s.backoff)
	s.discarded = s.discard(events)
	next := s.dispatchSOS(ctx, events)
	if pause := s.backoff.until.Sub(s.now()); pause > 0 {
		next = min(next, pause)
	} else {
		next = min(next, s.dispatch(ctx, events))
	}
	if s.discarded > 0 || s.healthy() && s.started >= Slots && len(events) >= limit {
		return 0
	}
	return next
}

// storeFailed logs an error of the store, and returns the time until the next round.
func (s *sender) storeFailed(ctx context.Context, err error) time.Duration {
	if ctx.Err() == nil && time.Since(s.storeWarned) >= time.Minute {
		s.storeWarned = time.Now()
		s.log.Warn("webhooks: cannot use the queue of events; will retry", "webhook", s.label(), "err", err)
	}
	return storePause
}

// dispatch starts requests for the events that are due, and returns the time until another
// one is. While the endpoint is healthy, it reuses the slots of finished requests. It does so
// for a limited time, because the store may have replaced the events meanwhile.
func (s *sender) dispatch(ctx context.Context, events []store.Event) time.Duration {
	next, now := idle, s.now()
	expired := time.NewTimer(refillFor)
	defer expired.Stop()
	atOnce := 1 + len(events)/int(gather/time.Millisecond) // in each millisecond, so that nobody else waits for a processor
	for i := range events {
		e := &events[i]
		if _, sent := s.sent[sequenceOf(e)]; sent || ofSOS(e) {
			continue
		}
		if wait := s.due(e).Sub(now); wait > 0 {
			next = min(next, wait)
			continue
		}
		if s.free() <= 0 && !s.awaitSlot(expired.C) || ctx.Err() != nil {
			break
		}
		s.start(ctx, e)
		if s.started++; s.started%atOnce == 0 && s.started < Slots {
			task.Pause(ctx, time.Millisecond)
		}
	}
	if len(s.over)+len(s.refused) > 0 {
		next = min(next, gather)
	}
	return next
}

// start passes an event to a goroutine. These last as long as run, which saves growing a
// new stack for each request. There are at most maxRequests.
func (s *sender) start(ctx context.Context, e *store.Event) {
	s.last = s.now()
	s.sent[sequenceOf(e)] = struct{}{}
	s.running++
	s.jobs <- e
	if s.workers >= s.running {
		return
	}
	s.workers++
	s.working.Go(func() {
		for e := range s.jobs {
			err := s.send(ctx, e)
			s.results <- result{*e, err, s.now()}
		}
	})
}

// awaitSlot waits for a request to a healthy endpoint to succeed.
func (s *sender) awaitSlot(expired <-chan time.Time) bool {
	for s.healthy() && s.free() <= 0 {
		select {
		case r := <-s.results:
			s.note(&r)
		case <-expired:
			return false
		}
	}
	return s.healthy()
}

// due is when to send an event.
func (s *sender) due(e *store.Event) time.Time {
	if e.Tries == 0 { // Due is by the clock of the node that queued it, which may be ahead
		return time.Time{}
	}
	due := time.UnixMilli(int64(e.Due))
	failed := due.Add(-retryDelay(e))
	if failed.Before(s.back) {
		return s.back
	}
	if ofSOS(e) && due.Sub(failed) > maxSOSDelay {
		due = failed.Add(maxSOSDelay)
	}
	if probe := s.last.Add(awayProbe); s.away() && probe.Before(due) {
		return probe
	}
	return due
}

// label is how metrics and logs name the endpoint: its URL may hold a secret.
func (s *sender) label() string { return strconv.Itoa(s.place + 1) }

// collect notes all results that are there.
func (s *sender) collect() {
	for {
		select {
		case r := <-s.results:
			s.note(&r)
		default:
			return
		}
	}
}

// finish frees the slot of a request.
func (s *sender) finish(e *store.Event) {
	if s.running--; ofSOS(e) {
		s.sos.running--
	}
}

// note takes the result of one attempt.
func (s *sender) note(r *result) {
	s.finish(&r.Event)
	s.paceSOS(r)
	e, now := r.Event, r.at
	if r.err == nil {
		s.metrics.events.WithLabelValues(s.label(), "taken").Inc()
		s.metrics.delay.Observe(max(0, now.Sub(time.UnixMilli(int64(e.Of.At))).Seconds()))
		s.over = append(s.over, e)
		wasGone := s.backoff.gone
		s.backoff.succeeded(now)
		if s.away() || wasGone && !s.backoff.gone {
			s.back = now
			s.log.Info("a webhook is accepting events again", "webhook", s.label())
		}
		s.failures, s.proven = 0, true
		return
	}
	s.metrics.events.WithLabelValues(s.label(), "refused").Inc()
	if status := (*statusError)(nil); errors.As(r.err, &status) && status.pausesEndpoint() {
		s.obey(now, status)
		// The event uses up no retry. It goes to the back of the queue, so that it cannot
		// block the others.
		e.Due = millis(now)
		s.refused = append(s.refused, e)
		return
	}
	s.failures++
	if !s.proven { // the failures before a restart or a change of the leader count too
		s.failures = max(s.failures, min(e.Tries+1, awayAfter))
	}
	if s.away() && unreachable(r.err) {
		s.backoff.pause(now, minPause)
	}
	if s.failures == awayAfter {
		s.log.Warn("a webhook is failing; its events are queued", "webhook", s.label(), "err", r.err)
	}
	e.Tries++
	if e.Tries > len(Retries) && now.Sub(time.UnixMilli(int64(e.Of.At))) > longest {
		s.metrics.events.WithLabelValues(s.label(), "given_up").Inc()
		s.over = append(s.over, e)
		return
	}
	e.Due = presence.Millis(now.Add(retryDelay(&e)).UnixMilli())
	s.refused = append(s.refused, e)
}

// obey pauses the endpoint and reports it.
func (s *sender) obey(now time.Time, e *statusError) {
	wasGone := s.backoff.gone
	s.backoff.obey(now, e)
	switch {
	case s.backoff.gone && !wasGone:
		s.log.Error("a webhook answered 410 Gone and is paused; its events are kept. Restore the endpoint or remove it from webhooks", "webhook", s.label())
	case !s.backoff.gone && now.Sub(s.warned) >= warnEvery:
		s.warned = now
		s.log.Warn("a webhook asked for a pause; its events are queued", "webhook", s.label(), "status", e.status, "pause", s.backoff.until.Sub(now).Round(time.Second))
	}
}

// longest is how long an event is sent at least: restarts of a node, and a receiver that
// comes and goes, use up Retries sooner.
var longest = func() (all time.Duration) {
	for _, pause := range Retries {
		all += pause
	}
	return all
}()

// settle writes down what became of events.
func (s *sender) settle(ctx context.Context) error {
	if len(s.over)+len(s.refused) == 0 {
		return nil
	}
	if err := s.store.Settle(ctx, s.place, s.over, s.refused); err != nil {
		return err
	}
	for _, all := range [][]store.Event{s.over, s.refused} {
		for i := range all {
			delete(s.sent, sequenceOf(&all[i]))
		}
	}
	s.over, s.refused = s.over[:0], s.refused[:0]
	return nil
}
