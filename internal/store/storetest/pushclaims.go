package storetest

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const claimFor = 10 // milliseconds

var sender1, sender2 = store.PushSender{Sender: 1}, store.PushSender{Sender: 2}

func pushClaim(by store.PushSender, at presence.Millis, limit int) store.PushClaim {
	return store.PushClaim{PushSender: by, Now: at, Until: at + claimFor, Limit: limit, RetryLimit: limit, PerService: limit}
}

func (p *pushFixture) claim(by store.PushSender, at presence.Millis) []store.PushMessage {
	p.t.Helper()
	claimed, err := p.db.ClaimPush(p.t.Context(), pushClaim(by, at, 100))
	require.NoError(p.t, err)
	return claimed
}

// claims expects a claim to return these messages.
func (p *pushFixture) claims(by store.PushSender, at presence.Millis, want ...string) []store.PushMessage {
	p.t.Helper()
	claimed := p.claim(by, at)
	require.Equal(p.t, want, describePush(claimed))
	return claimed
}

func (p *pushFixture) finish(by store.PushSender, retryAt presence.Millis, messages ...store.PushMessage) {
	p.t.Helper()
	outcomes := map[string]store.PushOutcome{}
	for _, m := range messages {
		outcomes[m.To.ID] = store.PushOutcome{Message: m.ID, RetryAt: retryAt}
	}
	deferred, err := p.db.FinishPush(p.t.Context(), by, outcomes)
	require.NoError(p.t, err)
	require.Empty(p.t, deferred)
}

func describePush(messages []store.PushMessage) (all []string) {
	for _, m := range messages {
		all = append(all, fmt.Sprint(m.To.ID, ":", int64(m.Alert.TS)))
	}
	return all
}

// queueTwo gives ann the subscription "a", with the messages 1 and 2.
func (p *pushFixture) queueTwo() {
	p.subscribe(p.ann, "a", "", now)
	p.enqueue(p.ann, p.bob, model.NearAlert, 1)
	p.enqueue(p.ann, p.bob, model.NearAlert, 2)
}

func testPushClaims(p *pushFixture) {
	t := p.t
	p.queueTwo()
	first := p.claims(sender1, now, "a:1")
	p.claims(sender2, now)
	p.enqueue(p.ann, p.bob, model.SOSAlert, 3)
	require.Equal(t, []string{"a:3"}, p.drain(true))
	p.finish(sender1, now+50, first...)
	p.enqueue(p.ann, p.bob, model.NearAlert, 4)
	p.claims(sender2, now+49)
	first = p.claims(sender2, now+50, "a:1")
	require.Equal(t, 1, first[0].Tries)
	p.finish(sender2, 0, first...)
	second := p.claims(sender1, now, "a:2")[0]
	require.Zero(t, second.Tries)

	gone := map[string]store.PushOutcome{"a": {Message: second.ID, Gone: true}}
	succeeds(t)(p.db.FinishPush(t.Context(), sender1, gone))
	require.ErrorIs(t, p.db.DeletePushSubscription(t.Context(), p.ann.ID, "a"), store.ErrNotFound)
	p.queueTwo()
	succeeds(t)(p.db.FinishPush(t.Context(), sender1, gone))
	require.Equal(t, []string{"a:1", "a:2"}, p.drain(false))
}

func testPushNewest(p *pushFixture) {
	p.subscribe(p.ann, "a", "", now)
	p.subscribe(p.bob, "a2", "", now)
	p.subscribe(p.bob, "a3", "", now)
	p.enqueue(p.bob, p.bob, model.NearAlert, 1)
	p.enqueue(p.ann, p.bob, model.NearAlert, 2)
	newest := func(limit int) []store.PushMessage {
		c := pushClaim(sender1, now, limit)
		c.Newest = true
		claimed, err := p.db.ClaimPush(p.t.Context(), c)
		require.NoError(p.t, err)
		p.finish(sender1, now, claimed...)
		return claimed
	}
	require.Equal(p.t, []string{"a:2"}, describePush(newest(1)))
	require.Len(p.t, newest(3), 2, "retries wait for untried messages")
	require.Len(p.t, newest(3), 3)
}

func testPushDeadSender(p *pushFixture) {
	extend := func(by store.PushSender, until presence.Millis) {
		require.NoError(p.t, p.db.ExtendPush(p.t.Context(), by, []string{"a"}, until))
	}
	p.queueTwo()
	first := p.claims(sender1, now, "a:1")
	p.claims(sender2, now+claimFor-1)
	extend(sender1, now+20)
	p.claims(sender2, now+19)
	p.claims(sender2, now+20, "a:1")

	extend(sender1, 0) // it was only frozen
	p.finish(sender1, 0, first...)
	p.claims(sender1, now+20)
	extend(sender2, 0)
	require.Equal(p.t, []string{"a:1", "a:2"}, p.drain(false))
}

func testPushShares(p *pushFixture) {
	for _, id := range []string{"c1", "c2", "c3", "c4", "c5"} {
		p.subscribe(p.ann, id, "", now)
	}
	p.subscribe(p.bob, "a1", "", now)
	p.enqueue(p.bob, p.ann, model.NearAlert, 1)
	p.finish(sender1, now, p.claim(sender1, now)...)
	p.enqueue(p.ann, p.bob, model.NearAlert, 2)
	p.subscribe(p.bob, "b1", "", now)
	p.enqueue(p.bob, p.ann, model.NearAlert, 3)
	// The oldest message is a retry for service a. Then come five for c, and one for b.
	services := func(limit, retries, running int) (all string) {
		c := pushClaim(sender1, now, limit)
		c.RetryLimit, c.PerService, c.Running = retries, 3, map[string]int{"c": running}
		claimed, err := p.db.ClaimPush(p.t.Context(), c)
		require.NoError(p.t, err)
		for _, m := range claimed {
			all += m.To.Service
			require.NoError(p.t, p.db.ExtendPush(p.t.Context(), sender1, []string{m.To.ID}, 0))
		}
		return all
	}
	require.Equal(p.t, "cccba", services(20, 20, 0))
	require.Equal(p.t, "cccb", services(20, 4, 0))
	require.Equal(p.t, "cba", services(20, 20, 2))
	require.Equal(p.t, "cb", services(2, 2, 0))
	require.Equal(p.t, "c", services(1, 1, 0))
	require.Equal(p.t, "b", services(1, 1, 3))
}

func testPushClaimedOverflow(p *pushFixture) {
	p.queueTwo()
	first := p.claims(sender1, now, "a:1")
	for range store.MaxPushQueue - 1 {
		p.enqueue(p.ann, p.bob, model.NearAlert, 3)
	}
	require.EqualValues(p.t, 1, p.db.PushOverflows())
	p.claims(sender2, now)
	p.finish(sender1, 0, first...)
	p.claims(sender2, now, "a:2")
}

func testPushExpiry(p *pushFixture) {
	expire := func(queued presence.Millis, limit int) int {
		n, err := p.db.ExpirePush(p.t.Context(), false, queued, limit)
		require.NoError(p.t, err)
		return n
	}
	p.queueTwo()
	p.enqueue(p.ann, p.bob, model.NearAlert, 3)
	p.enqueue(p.ann, p.bob, model.SOSAlert, 4)
	require.NoError(p.t, p.db.EnqueuePush([]presence.UserID{p.ann.ID}, p.bob.ID, &model.Alert{Kind: model.NearAlert, TS: 5}, now+1))
	first := p.claim(sender1, now)
	require.Zero(p.t, expire(now, 2), "the queue is claimed")
	p.finish(sender1, now+50, first...)
	require.Equal(p.t, []int{0, 2, 1, 0}, []int{expire(now-1, 2), expire(now, 2), expire(now, 2), expire(now, 2)})
	require.Equal(p.t, []string{"a:5"}, p.drain(false))
	require.Equal(p.t, []string{"a:4"}, p.drain(true))
}

// testPushConcurrent runs three senders and the expiry, while messages are queued and
// subscriptions and users are deleted.
func testPushConcurrent(p *pushFixture) {
	const rounds, browsers = 40, 6
	t, ctx := p.t, p.t.Context()
	want, sent := map[string][]presence.Millis{}, map[string][]presence.Millis{}
	for i := range browsers {
		p.subscribe(p.ann, fmt.Sprint(string(rune('a'+i%2)), i), "", now)
	}
	var mu sync.Mutex
	var stop atomic.Bool
	var all sync.WaitGroup
	defer all.Wait()
	defer stop.Store(true)
	for id := range int64(3) {
		all.Go(func() {
			p.send(store.PushSender{Sender: id + 1}, &stop, func(m *store.PushMessage) {
				mu.Lock()
				defer mu.Unlock()
				if m.Alert.TS > 0 && m.To.User == p.ann.ID {
					sent[m.To.ID] = append(sent[m.To.ID], m.Alert.TS)
				}
			})
		})
	}
	both := []presence.UserID{p.ann.ID, p.bob.ID}
	for ts := presence.Millis(1); ts <= rounds; ts++ {
		cy := p.user(t)
		p.subscribe(p.bob, "a", "", now)
		require.NoError(t, p.db.EnqueuePush(both, cy.ID, &model.Alert{Kind: model.NearAlert}, now-ts%2))
		require.NoError(t, p.db.EnqueuePush(both, p.bob.ID, &model.Alert{Kind: model.NearAlert, TS: ts}, now))
		succeeds(t)(p.db.Erase(ctx, cy.ID))
		require.NoError(t, p.db.DeletePushSubscription(ctx, p.bob.ID, "a"))
		for i := range browsers {
			id := fmt.Sprint(string(rune('a'+i%2)), i)
			want[id] = append(want[id], ts)
		}
	}
	require.Eventually(t, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return !slices.ContainsFunc(slices.Collect(maps.Keys(want)), func(id string) bool { return len(sent[id]) < rounds })
	}, time.Minute, 10*time.Millisecond)
	stop.Store(true)
	all.Wait()
	require.Equal(t, want, sent, "each message is sent once, in order")
	require.Empty(t, p.drain(false))
}

// send claims messages until stop is set. The first attempt at every third message fails.
func (p *pushFixture) send(by store.PushSender, stop *atomic.Bool, accept func(*store.PushMessage)) {
	for ctx, tick := p.t.Context(), time.Tick(time.Millisecond); !stop.Load(); <-tick {
		_, err := p.db.ExpirePush(ctx, false, now-1, 3)
		assert.NoError(p.t, err)
		claimed, err := p.db.ClaimPush(ctx, pushClaim(by, now, 3))
		outcomes := map[string]store.PushOutcome{}
		for _, m := range claimed {
			if m.ID%3 == 0 && m.Tries == 0 {
				outcomes[m.To.ID] = store.PushOutcome{Message: m.ID, RetryAt: now}
				continue
			}
			accept(&m)
			outcomes[m.To.ID] = store.PushOutcome{Message: m.ID}
		}
		for err == nil && len(outcomes) > 0 {
			var deferred []string
			deferred, err = p.db.FinishPush(ctx, by, outcomes)
			maps.DeleteFunc(outcomes, func(id string, _ store.PushOutcome) bool { return !slices.Contains(deferred, id) })
		}
		if !assert.NoError(p.t, err) {
			return
		}
	}
}
