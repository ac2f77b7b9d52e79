package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

const (
	secret    = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLW9uZSE="
	newSecret = "whsec_a2l0aC1zZWNyZXQtb2YtdGhlLXRlc3RzLXR3byE="
)

var errAway = errors.New("the receiver is away")

// receiver is a backend that verifies each event with the official library, and applies
// those of rising n.
type receiver struct {
	t      *testing.T
	answer func(b *wire.Event) int // 0 = it is away; nil = 204
	header func() http.Header      // of a response; may be nil

	mu      sync.Mutex
	near    map[string]bool   // by pair
	n       map[string]uint64 // by pair
	bodies  map[string]string // by id
	tries   map[string][]time.Time
	taken   []wire.Event
	serving map[string]bool // pairs
}

func newReceiver(t *testing.T) *receiver {
	return &receiver{t: t, near: map[string]bool{}, n: map[string]uint64{}, bodies: map[string]string{}, tries: map[string][]time.Time{}, serving: map[string]bool{}}
}

// RoundTrip implements http.RoundTripper.
func (r *receiver) RoundTrip(q *http.Request) (*http.Response, error) {
	text, err := io.ReadAll(q.Body)
	require.NoError(r.t, err)
	for _, s := range []string{secret, newSecret} {
		official, err := standardwebhooks.NewWebhook(s)
		require.NoError(r.t, err)
		require.NoError(r.t, official.Verify(text, q.Header))
	}
	var b wire.Event
	require.NoError(r.t, json.Unmarshal(text, &b))
	id, pair := q.Header.Get("webhook-id"), string(b.Data.User+" "+b.Data.Friend)
	r.mu.Lock()
	require.False(r.t, r.serving[pair], "events of one pair come one after the other")
	r.serving[pair] = true
	if was, again := r.bodies[id]; again {
		require.Equal(r.t, was, string(text), "what is sent again is the same")
	}
	r.bodies[id] = string(text)
	r.tries[id] = append(r.tries[id], time.Now())
	r.mu.Unlock()
	<-time.After(time.Millisecond) // for another event of the pair to show itself
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.serving, pair)
	status := http.StatusNoContent
	if r.answer != nil {
		if status = r.answer(&b); status == 0 {
			return nil, errAway
		}
	}
	if status/100 == 2 {
		r.taken = append(r.taken, b)
		if b.Data.N > r.n[pair] {
			r.n[pair], r.near[pair] = b.Data.N, b.Type == wire.FriendNear
		}
	}
	var header http.Header
	if r.header != nil {
		header = r.header()
	}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader("thanks")), Request: q}, nil
}

// events are those taken so far.
func (r *receiver) events() []wire.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.taken)
}

// forget loses what the receiver knew.
func (r *receiver) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.near, r.n = map[string]bool{}, map[string]uint64{}
}

// views are the views of users as their actors have them.
type views struct {
	w    *Webhooks
	gone map[presence.UserID]bool // who has no actor

	mu   sync.Mutex // for Review, which reads near while the test goes on
	near map[pair]bool
}

func (v *views) Review(_ context.Context, user presence.UserID, told []presence.UserID) (bool, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.gone[user] {
		return false, nil
	}
	for _, friend := range told {
		if !v.near[pair{user, friend}] {
			v.w.Publish(&model.Transition{User: user, Friend: friend, At: now()})
		}
	}
	return true, nil
}

func (v *views) PublishAll() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for p, near := range v.near {
		if near {
			v.w.Publish(&model.Transition{User: p.user, Friend: p.friend, Near: true, At: now()})
		}
	}
}

func now() presence.Millis { return presence.Millis(time.Now().UnixMilli()) }

func (v *views) set(user, friend presence.UserID, near bool) {
	v.mu.Lock()
	v.near[pair{user, friend}] = near
	v.mu.Unlock()
	v.w.Publish(&model.Transition{User: user, Friend: friend, Near: near, Distance: 593.74, At: now()})
}

// stage is a store with people, and webhooks that may be killed and opened again.
type stage struct {
	*views
	t     *testing.T
	db    *sqlite.DB
	c     Config
	names map[presence.UserID]string
	log   bytes.Buffer
}

// play runs do in a bubble of virtual time.
func play(t *testing.T, people int, to *receiver, do func(s *stage)) {
	synctest.Test(t, func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{Synchronous: "NORMAL"})
		require.NoError(t, err)
		s := &stage{t: t, db: db, names: map[presence.UserID]string{}, views: &views{gone: map[presence.UserID]bool{}, near: map[pair]bool{}}}
		s.c = Config{
			Endpoints: []Endpoint{{URL: "https://app.example.com/kith", Secrets: []string{secret, newSecret}}},
			Return:    time.Minute, Transport: to, queue: 20, dns: resolves("93.184.215.14"),
			Log: slog.New(slog.NewTextHandler(&s.log, nil)),
		}
		for i := range people {
			name := fmt.Sprintf("user%d", i+1)
			u, _, err := db.Ensure(t.Context(), presence.PublicID(name), now())
			require.NoError(t, err)
			s.names[u.ID] = name
		}
		s.open(db)
		defer func() {
			s.w.Close(context.Background())
			require.NoError(t, db.Close())
			for _, hidden := range []string{"example.com", secret, newSecret} {
				require.NotContains(t, s.log.String(), hidden)
			}
		}()
		do(s)
	})
}

func (s *stage) open(db Store) {
	w, err := Open(s.t.Context(), s.c, db, s.views)
	require.NoError(s.t, err)
	s.w = w
}

// kill ends the webhooks as the end of the process would.
func (s *stage) kill() {
	s.w.stop()
	s.w.tasks.Wait()
}

// agrees asks that the receiver knows what the views show.
func (s *stage) agrees(r *receiver) {
	s.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, near := range s.near {
		require.Equal(s.t, near, r.near[s.names[p.user]+" "+s.names[p.friend]], "%v", p)
	}
}

// TestW3_AReceiverThatWasAwayCatchesUp: the node is killed meanwhile. Every event arrives.
func TestW3_AReceiverThatWasAwayCatchesUp(t *testing.T) {
	r := newReceiver(t)
	play(t, 12, r, func(s *stage) {
		random := rand.New(rand.NewPCG(1, 2))
		changes := 0
		walk := func(rounds int) {
			for range rounds {
				user, friend := presence.UserID(1+random.IntN(6)), presence.UserID(7+random.IntN(6))
				s.set(user, friend, !s.near[pair{user, friend}])
				changes++
				time.Sleep(time.Duration(random.IntN(4000)) * time.Millisecond)
			}
			time.Sleep(time.Second)
		}
		walk(20)
		s.agrees(r)
		r.mu.Lock()
		r.answer = func(*wire.Event) int { return 0 }
		r.mu.Unlock()
		walk(60) // 2 minutes
		s.kill()
		s.open(s.db)
		s.PublishAll() // everybody is back, as they were
		walk(60)
		r.mu.Lock()
		r.answer = nil
		r.mu.Unlock()
		time.Sleep(awayProbe + 5*time.Second)
		s.agrees(r)
		require.Len(t, r.events(), changes, "none is missing, none came twice")
		require.Len(t, r.bodies, changes, "retries keep their id")
	})
}

// A restart forgets the count of failures, and a few events do not add up to it again.
func TestW3_AReceiverIsProbedAfterARestart(t *testing.T) {
	r := newReceiver(t)
	r.answer = func(*wire.Event) int { return 0 }
	play(t, 4, r, func(s *stage) {
		s.set(1, 2, true)
		s.set(3, 4, true)
		time.Sleep(20 * time.Minute)
		s.kill()
		s.open(s.db)
		time.Sleep(5 * time.Second)
		r.mu.Lock()
		r.answer = nil
		r.mu.Unlock()
		time.Sleep(awayProbe)
		require.Len(t, r.events(), 2)
	})
}

// TestW1_RetriesComeAtTheirTimes: one event is refused for ever, and others are not.
func TestW1_RetriesComeAtTheirTimes(t *testing.T) {
	r := newReceiver(t)
	r.answer = func(b *wire.Event) int {
		if b.Data.User == "user1" {
			return http.StatusInternalServerError
		}
		return http.StatusOK
	}
	const others = 72
	play(t, 4, r, func(s *stage) {
		s.set(1, 2, true)
		s.set(1, 2, false)
		for i := range others {
			s.set(3, 4, i%2 == 0)
			if i < others/4 {
				time.Sleep(5 * time.Second)
			} else {
				time.Sleep(35 * time.Minute) // in all, longer than the retries with the most jitter
			}
		}
		require.Len(t, r.events(), others, "other pairs do not wait")
	})
	var first []time.Time
	for id, tries := range r.tries {
		if strings.Contains(r.bodies[id], "user1") && (first == nil || tries[0].Before(first[0])) {
			first = tries
		}
	}
	require.Len(t, first, 1+len(Retries))
	for i, pause := range Retries {
		require.WithinRange(t, first[i+1], first[i].Add(pause), first[i].Add(pause+pause/10+200*time.Millisecond), "retry %d", i+1)
	}
}

// TestW4_WhoIsBackAfterARestartCausesNoEvent, and who is not has gone.
func TestW4_WhoIsBackAfterARestartCausesNoEvent(t *testing.T) {
	r := newReceiver(t)
	play(t, 4, r, func(s *stage) {
		for _, p := range []pair{{1, 2}, {2, 1}, {1, 3}, {3, 1}} {
			s.set(p.user, p.friend, true)
		}
		time.Sleep(time.Second)
		require.Len(t, r.events(), 4)
		s.kill()
		s.gone[3] = true
		s.near[pair{1, 3}], s.near[pair{3, 1}] = false, false
		s.open(s.db)
		s.PublishAll()
		time.Sleep(50 * time.Second)
		require.Len(t, r.events(), 4)
		time.Sleep(20 * time.Second)
		require.Len(t, r.events(), 6)
		s.agrees(r)
		require.NoError(t, s.w.Resync(s.t.Context()))
		r.forget()
		time.Sleep(time.Second)
		require.Len(t, r.events(), 10)
		s.agrees(r)
	})
}

// full is a store that takes nothing for a while.
type full struct {
	Store
	is atomic.Bool
}

func (f *full) Publish(ctx context.Context, all []*model.Transition, most int) (int, error) {
	if f.is.Load() {
		return 0, store.ErrUnavailable
	}
	return f.Store.Publish(ctx, all, most)
}

// TestW6_WhatFindsNoRoomIsPublishedAgain once the store is back.
func TestW6_WhatFindsNoRoomIsPublishedAgain(t *testing.T) {
	r := newReceiver(t)
	play(t, 12, r, func(s *stage) {
		db := &full{Store: s.db}
		s.kill()
		s.open(db)
		for i := range 6 {
			s.set(presence.UserID(1+i), 12, true)
		}
		time.Sleep(time.Second)
		db.is.Store(true)
		for i := range 200 {
			p := pair{presence.UserID(1 + i%10), presence.UserID(11 + i%2)}
			s.set(p.user, p.friend, !s.near[p])
		}
		require.LessOrEqual(t, s.w.queue.Len(), 20)
		time.Sleep(time.Minute)
		db.is.Store(false)
		time.Sleep(2 * time.Minute)
		s.agrees(r)
	})
}

// counting is a store that counts the reads of a sender.
type counting struct {
	Store
	reads atomic.Int32
}

func (c *counting) Waiting(ctx context.Context, webhook, limit int) ([]store.Event, int, error) {
	c.reads.Add(1)
	return c.Store.Waiting(ctx, webhook, limit)
}

// parallel counts the requests that run at the same time.
type parallel struct {
	http.RoundTripper
	delay    func()
	running  atomic.Int32
	exceeded atomic.Bool
}

func (p *parallel) RoundTrip(q *http.Request) (*http.Response, error) {
	defer p.running.Add(-1)
	if p.running.Add(1) > Slots {
		p.exceeded.Store(true)
	}
	p.delay()
	return p.RoundTripper.RoundTrip(q)
}

func TestSender_ABacklogIsReadInLargeRounds(t *testing.T) {
	const people = 46
	r := newReceiver(t)
	play(t, people, r, func(s *stage) {
		s.kill()
		var all []*model.Transition
		for i := range people * people {
			all = append(all, &model.Transition{User: presence.UserID(1 + i/people), Friend: presence.UserID(1 + i%people), Near: true, At: now()})
		}
		_, err := s.db.Publish(s.t.Context(), all, MaxWaiting)
		require.NoError(s.t, err)
		db, transport := &counting{Store: s.db}, &parallel{RoundTripper: r, delay: func() { time.Sleep(10 * time.Millisecond) }}
		s.c.Transport = transport
		s.open(db)
		time.Sleep(time.Second)
		require.Len(s.t, r.events(), len(all))
		require.False(s.t, transport.exceeded.Load())
		require.Less(s.t, int(db.reads.Load()), len(all)/Slots)
	})
}
