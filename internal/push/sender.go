package push

import (
	"context"
	"maps"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	pollEvery    = task.Grid
	gatherFor    = 10 * time.Millisecond // so that responses share a transaction
	storeTimeout = 5 * time.Second
	firstRetry   = time.Second

	// Refused messages are retried slowly, because ntfy locks out an address that sends more
	// than one wrong token a minute. Subscribing again retries them at once.
	firstRefusedRetry = 15 * time.Second
	maxRefusedRetry   = 10 * time.Minute

	// claimFor is the time for which the messages of a process that has died are delayed.
	claimFor    = 10 * time.Second
	extendEvery = claimFor / 4

	expireEvery = 10 * time.Second
	expireBatch = 500 // messages per transaction

	// Limits on the concurrent requests of one sender. A subscription has at most one, so a
	// user has at most model.MaxPushSubscriptions.
	slots        = 256
	serviceSlots = 64
	retrySlots   = slots / 2 // a retry starts only while fewer requests are running
)

const storeFailed = "push: the database failed; will retry"

// queue describes one of the two queues of every subscription.
type queue struct {
	sos      bool
	lifetime time.Duration
	maxRetry time.Duration
}

var sosQueue, ordinaryQueue = newQueue(true), newQueue(false)

func newQueue(sos bool) queue {
	lifetime, maxRetry := notify.Limits(sos)
	return queue{sos, lifetime, maxRetry}
}

// backoff doubles with each try. Jitter spreads the retries after an outage.
func backoff(first, longest time.Duration, tries int) time.Duration {
	delay := min(first<<min(tries, 16), longest)
	return delay + rand.N(delay/10)
}

// attempt is a finished attempt to send a message.
type attempt struct {
	message *store.PushMessage
	reply
	tested  bool // the reply says whether the subscription works
	retryAt presence.Millis
}

// sender sends one kind of queue. Only the goroutine of run uses the fields after done.
type sender struct {
	*Service
	queue
	id       store.PushSender
	client   *http.Client
	trusting *http.Client // for Config.NtfyServer, which may have a private address
	requests sync.WaitGroup
	wake     job.Signal   // after a send to done
	done     chan attempt // has room for every slot

	// An attempt keeps its slot until its outcome is stored, or its message would be sent again.
	busy     map[string]bool // by subscription
	services map[string]int  // slots in use
	finished []attempt
	extended presence.Millis // when the claims were last extended
	newest   bool            // every other claim of SOS messages, so that a new call does not wait for a backlog of calls
}

func newSender(s *Service, q queue) *sender {
	client, trusting := webhook.NewClient(s.cfg.Private), webhook.NewClient(true)
	if s.cfg.Transport != nil {
		client.Transport, trusting.Transport = s.cfg.Transport, s.cfg.Transport
	}
	return &sender{
		Service: s, queue: q, client: client, trusting: trusting, id: store.PushSender{Sender: 1 + rand.Int64N(math.MaxInt64), SOS: q.sos},
		done: make(chan attempt, slots), busy: map[string]bool{}, services: map[string]int{},
	}
}

func (s *sender) run(ctx context.Context) {
	defer s.client.CloseIdleConnections()
	defer s.trusting.CloseIdleConnections()
	job.Job{
		Name: "push", Failure: storeFailed, Every: pollEvery, First: job.AtOnce, Timeout: storeTimeout,
		Due: job.DueIn(s.store, job.Push, s.cfg.Now), Wake: &s.wake,
	}.Run(ctx, s.cfg.Log, func(within context.Context) (time.Duration, error) {
		if len(s.done) > 0 {
			task.Pause(ctx, gatherFor)
		}
		if err := s.round(ctx, within); err != nil || len(s.busy) == 0 {
			return job.NextTick, err
		}
		return pollEvery, nil // its claims must be extended
	})
	s.requests.Wait()
	within, cancel := context.WithTimeout(context.WithoutCancel(ctx), task.ForcedExit/8)
	defer cancel()
	// If these fail, the claims expire and another sender repeats the messages.
	_ = s.settle(within)
	_ = s.extend(within, 0)
}

// expire deletes the messages whose lifetime has passed, wherever they are in their queues.
func (s *sender) expire(ctx context.Context) {
	job.Job{
		Name: "push-expiry", Failure: storeFailed, Every: expireEvery, First: job.AtOnce, Timeout: storeTimeout,
		Due: job.DueIn(s.store, job.PushExpiry, s.cfg.Now),
	}.Run(ctx, s.cfg.Log, func(ctx context.Context) (time.Duration, error) {
		n, err := s.store.ExpirePush(ctx, s.sos, s.now()-presence.Millis(s.lifetime.Milliseconds()), expireBatch)
		s.results.WithLabelValues(string(expired)).Add(float64(n))
		return job.AtOnceIf(n == expireBatch), err
	})
}

// extend sets the end of the sender's claims.
func (s *sender) extend(ctx context.Context, until presence.Millis) error {
	if len(s.busy) == 0 {
		return nil
	}
	return s.store.ExtendPush(ctx, s.id, slices.Collect(maps.Keys(s.busy)), until)
}

// round stores the outcomes of finished attempts, and starts new ones in the free slots.
// ctx limits those attempts, and within its calls to the store.
func (s *sender) round(ctx, within context.Context) error {
	if err := s.settle(within); err != nil {
		return err
	}
	if err := s.clock.Sync(within); err != nil {
		return err
	}
	claim := s.claim(s.storeTime())
	if claim.Now-s.extended >= presence.Millis(extendEvery.Milliseconds()) {
		if err := s.extend(within, claim.Until); err != nil {
			return err
		}
		s.extended = claim.Now
	}
	if claim.Limit == 0 {
		return nil
	}
	due, err := s.store.ClaimPush(within, claim)
	if err != nil {
		return err
	}
	if len(due) > 0 {
		s.newest = s.sos && !s.newest
	}
	for _, m := range due {
		if s.busy[m.To.ID] { // its claim had ended during the request
			continue
		}
		s.busy[m.To.ID] = true
		s.services[m.To.Service]++
		s.requests.Go(func() {
			// A request that a shutdown cancelled is not a failure of the push service.
			if a := s.try(ctx, &m); a.result != retried || ctx.Err() == nil {
				s.done <- a
				s.wake.Notify()
			}
		})
	}
	return nil
}

// claim returns the request that fills the free slots.
func (s *sender) claim(now presence.Millis) store.PushClaim {
	running := s.services
	if !s.sos && s.rationed(publicNtfy) { // one at a time, since each may use up the allowance
		running = maps.Clone(running)
		running[publicNtfy] += serviceSlots - 1
	}
	return store.PushClaim{
		PushSender: s.id, Now: now, Until: now + presence.Millis(claimFor.Milliseconds()),
		Limit: slots - len(s.busy), RetryLimit: retrySlots - len(s.busy), PerService: serviceSlots, Running: running, Newest: s.newest,
	}
}

// try sends a message unless it is withheld or has expired.
func (s *sender) try(ctx context.Context, m *store.PushMessage) attempt {
	expires := m.Queued + presence.Millis(s.lifetime.Milliseconds())
	left := min(time.Duration(expires-s.now())*time.Millisecond, s.lifetime)
	a, rationed := attempt{message: m}, s.rationed(m.To.Service)
	switch {
	case m.Withheld:
		a.result = withheld
		return a
	case left <= 0:
		a.result = expired
		return a
	case rationed && !s.sos:
		if a.result, a.retryAt = s.spend(ctx); a.result != accepted {
			return a
		}
	}
	a.reply = s.send(ctx, m, left)
	a.tested = a.result != withheld && a.result != gone
	switch {
	case rationed && s.sos && a.result == accepted: // afterwards, so that it never waits for the allowance
		s.spend(ctx)
	case rationed && !s.sos && a.result != accepted:
		s.refund(ctx)
	}
	if a.result == retried {
		a.retryAt = min(s.retryTime(ctx, m, a.reply), s.storeTime()+expires-s.now())
	}
	return a
}

// retryTime returns when a message is to be tried again.
func (s *sender) retryTime(ctx context.Context, m *store.PushMessage, r reply) (at presence.Millis) {
	delay, throttled := backoff(firstRetry, s.maxRetry, m.Tries), r.status == http.StatusTooManyRequests
	if throttled {
		at = s.throttle(ctx, m.To.Service, r.retryAfter)
	}
	switch {
	case r.refused():
		delay = backoff(firstRefusedRetry, maxRefusedRetry, m.Tries)
	case throttled && m.Tries >= 2 && strings.HasSuffix(m.To.Service, ntfyService): // probably its daily limit
		delay = backoff(firstRefusedRetry, maxRefusedRetry, m.Tries-2)
	}
	return max(at, s.storeTime()+millis(max(r.retryAfter, delay)))
}

// settle stores the outcomes of finished attempts, and frees their slots.
func (s *sender) settle(ctx context.Context) error {
	for len(s.done) > 0 {
		s.finished = append(s.finished, <-s.done)
	}
	if len(s.finished) == 0 {
		return nil
	}
	var responses []notify.Response
	for _, a := range s.finished {
		if a.tested {
			responses = append(responses, notify.Response{Subscription: a.message.To.ID, Endpoint: a.message.To.Endpoint, Status: a.status})
		}
	}
	// Responses are stored before outcomes. A message therefore counts as tried only after its failure is stored.
	unrecorded, err := s.store.RecordPushResponses(ctx, responses, s.now())
	if err != nil {
		return err
	}
	outcomes := make(map[string]store.PushOutcome, len(s.finished))
	for _, a := range s.finished {
		if !slices.Contains(unrecorded, a.message.To.ID) {
			outcomes[a.message.To.ID] = store.PushOutcome{Message: a.message.ID, RetryAt: a.retryAt, Gone: a.result == gone}
		}
	}
	deferred, err := s.store.FinishPush(ctx, s.id, outcomes)
	if err != nil {
		return err
	}
	deferred = append(deferred, unrecorded...)
	var left []attempt
	for _, a := range s.finished {
		to := &a.message.To
		if slices.Contains(deferred, to.ID) {
			left = append(left, a)
			continue
		}
		delete(s.busy, to.ID)
		if s.services[to.Service]--; s.services[to.Service] == 0 {
			delete(s.services, to.Service)
		}
		s.results.WithLabelValues(string(a.result)).Inc()
	}
	s.finished = left
	return nil
}
