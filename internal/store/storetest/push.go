package storetest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// PushDatabase is a database with a way to queue messages, which store.Push leaves to other calls.
type PushDatabase interface {
	store.Database
	EnqueuePush(viewers []presence.UserID, about presence.UserID, a *model.Alert, now presence.Millis) error
}

// RunPush tests store.Push and store.PushClaims. Each call of open returns an empty database.
func RunPush(t *testing.T, open func(*testing.T) PushDatabase) {
	for name, run := range map[string]func(*pushFixture){
		"Message": testPushMessage, "Subscriptions": testPushSubscriptions, "Order": testPushOrder,
		"Overflow": testPushOverflow, "Withheld": testPushWithheld, "Revocation": testPushRevocation, "Erasure": testPushErasure,
		"Claims": testPushClaims, "DeadSender": testPushDeadSender,
		"NewestFirst": testPushNewest, "Shares": testPushShares, "ClaimedOverflow": testPushClaimedOverflow,
		"Expiry": testPushExpiry, "Request": testPushRequest, "Concurrent": testPushConcurrent,
		"Endings": testPushEndings, "MatchEnds": testPushMatchEnds, "EarlierRelease": testPushOfEarlierRelease,
		"ChangedPlace": testChangedPlace,
	} {
		t.Run(name, func(t *testing.T) {
			db := open(t)
			p := &pushFixture{fixture: &fixture{Database: db}, t: t, db: db}
			p.ann, p.bob = p.user(t), p.user(t)
			p.do(t, store.Befriend, p.ann.ID, p.bob.ID)
			run(p)
		})
	}
}

// pushFixture has two friends.
type pushFixture struct {
	*fixture
	t        *testing.T
	db       PushDatabase
	ann, bob store.User
}

// subscription returns one whose service is the first letter of its id.
func subscription(u store.User, id string, device model.DeviceID) store.PushSubscription {
	return store.PushSubscription{
		ID: id, User: u.ID, Service: id[:1],
		PushSubscription: model.PushSubscription{Endpoint: "https://push.example/" + id, P256DH: "point", Auth: "secret", Device: device},
	}
}

func (p *pushFixture) subscribe(u store.User, id string, device model.DeviceID, at presence.Millis) {
	p.t.Helper()
	require.NoError(p.t, p.db.AddPushSubscription(p.t.Context(), subscription(u, id, device), at))
}

func (p *pushFixture) enqueue(to, about store.User, kind model.AlertKind, ts presence.Millis) {
	p.t.Helper()
	require.NoError(p.t, p.db.EnqueuePush([]presence.UserID{to.ID}, about.ID, &model.Alert{Kind: kind, User: about.Public, TS: ts}, now))
}

// due returns the first message of each queue that is due. Its claims end at once.
func (p *pushFixture) due(sos bool, at presence.Millis) []store.PushMessage {
	p.t.Helper()
	c := pushClaim(store.PushSender{Sender: sender1.Sender, SOS: sos}, at, 100)
	c.Until = 0
	due, err := p.db.ClaimPush(p.t.Context(), c)
	require.NoError(p.t, err)
	return due
}

// record stores the outcome of a message that due has returned for the subscription "a".
func (p *pushFixture) record(o store.PushOutcome) {
	p.t.Helper()
	succeeds(p.t)(p.db.FinishPush(p.t.Context(), sender1, map[string]store.PushOutcome{"a": o}))
}

// drain deletes all due messages of one kind of queue, and returns them as "SUBSCRIPTION:TS".
func (p *pushFixture) drain(sos bool) (all []string) {
	p.t.Helper()
	by := store.PushSender{Sender: 99, SOS: sos}
	for due := p.claim(by, now); len(due) > 0; due = p.claim(by, now) {
		all = append(all, describePush(due)...)
		p.finish(by, 0, due...)
	}
	return all
}

func testPushMessage(p *pushFixture) {
	t := p.t
	p.subscribe(p.ann, "a", "", now)
	p.subscribe(p.bob, "b", "", now)
	p.putPlace(p.bob, now)
	want := model.Alert{Kind: model.PlaceAlert, User: p.bob.Public, On: true, TS: 7, Place: "home", Name: "Chez Zoé"}
	located := want
	located.Located, located.Accuracy = true, 5
	require.NoError(t, p.db.EnqueuePush([]presence.UserID{p.ann.ID}, p.bob.ID, &located, now))
	succeeds(t)(p.db.SetCard(t.Context(), p.bob.ID, model.CardChange{Name: new("Bob")}))
	due := p.due(false, now-1000) // the sender's clock is behind
	require.Len(t, due, 1)
	require.Equal(t, store.PushMessage{ID: due[0].ID, To: subscription(p.ann, "a", ""), Alert: &want, UserName: "Bob", Queued: now}, due[0])
	require.Equal(t, due, p.claim(sender1, now-1000))
}

func testPushSubscriptions(p *pushFixture) {
	t, ctx := p.t, p.t.Context()
	for i := range model.MaxPushSubscriptions {
		p.subscribe(p.ann, fmt.Sprint("a", i), "", now+presence.Millis(i))
	}
	p.enqueue(p.ann, p.bob, model.NearAlert, 1)
	p.subscribe(p.ann, "a0", "", now+20) // renewed, so a1 is the oldest
	p.subscribe(p.ann, "new", "", now-1) // kept, although its node's clock is behind
	p.subscribe(p.bob, "a2", "", now)
	require.ErrorIs(t, p.db.DeletePushSubscription(ctx, p.bob.ID, "a3"), store.ErrNotFound)
	require.NoError(t, p.db.DeletePushSubscription(ctx, p.ann.ID, "a3"))
	require.ErrorIs(t, p.db.DeletePushSubscription(ctx, p.ann.ID, "a3"), store.ErrNotFound)
	p.subscribe(p.ann, "a3", "", now)
	require.ElementsMatch(t, []string{"a0:1", "a4:1", "a5:1", "a6:1", "a7:1", "a8:1", "a9:1"}, p.drain(false))
	p.enqueue(p.bob, p.ann, model.NearAlert, 2)
	require.Equal(t, []string{"a2:2"}, p.drain(false))
	require.NoError(t, p.db.DeletePushSubscription(ctx, p.ann.ID, "new"))
}

func testPushOrder(p *pushFixture) {
	t := p.t
	p.subscribe(p.ann, "a", "", now)
	for i, kind := range []model.AlertKind{model.NearAlert, model.SOSAlert, model.BatteryAlert, model.SOSAlert} {
		p.enqueue(p.ann, p.bob, kind, presence.Millis(i))
	}
	first := p.due(false, now)[0].ID
	p.record(store.PushOutcome{Message: first, RetryAt: now + 5})
	require.Empty(t, p.due(false, now+4), "the second message waits for the first")
	require.Equal(t, []string{"a:1", "a:3"}, p.drain(true))
	due := p.due(false, now+5)
	require.Len(t, due, 1)
	require.Equal(t, []any{first, 1}, []any{due[0].ID, due[0].Tries})

	p.record(store.PushOutcome{Message: first, Gone: true})
	require.ErrorIs(t, p.db.DeletePushSubscription(t.Context(), p.ann.ID, "a"), store.ErrNotFound)
	p.subscribe(p.ann, "a", "", now)
	p.record(store.PushOutcome{Message: first, Gone: true}) // repeated by a former leader
	p.enqueue(p.ann, p.bob, model.NearAlert, 9)
	require.Equal(t, []string{"a:9"}, p.drain(false))
}

func testPushOverflow(p *pushFixture) {
	t, cy := p.t, p.user(p.t)
	p.subscribe(p.ann, "a", "", now)
	p.enqueue(p.ann, p.bob, model.NearAlert, 1)
	p.enqueue(p.ann, cy, model.SOSAlert, 1000)
	want := []string{"a:1000"}
	for i := range store.MaxPushQueue + 1 {
		p.enqueue(p.ann, p.bob, model.SOSAlert, presence.Millis(i))
		if i >= 2 {
			want = append(want, fmt.Sprint("a:", i))
		}
	}
	require.EqualValues(t, 2, p.db.PushOverflows())
	require.Equal(t, want, p.drain(true))
	require.Equal(t, []string{"a:1"}, p.drain(false))
}

func testPushWithheld(p *pushFixture) {
	t, ctx := p.t, p.t.Context()
	p.subscribe(p.ann, "a", "", now)
	p.enqueue(p.ann, p.bob, model.SOSAlert, 1)
	succeeds(t)(p.db.Suspend(ctx, p.ann.ID))
	require.True(t, p.due(true, now)[0].Withheld)
	require.ErrorIs(t, p.db.AddPushSubscription(ctx, subscription(p.ann, "b", ""), now), store.ErrSuspended)
	require.NoError(t, p.db.Unsuspend(ctx, p.ann.ID))
	require.False(t, p.due(true, now)[0].Withheld)
	p.do(t, store.Block, p.bob.ID, p.ann.ID)
	require.True(t, p.claim(store.PushSender{Sender: 1, SOS: true}, now)[0].Withheld)
}

func testPushRequest(p *pushFixture) {
	p.subscribe(p.ann, "a", "", now)
	p.enqueue(p.ann, p.bob, model.SOSAlert, 1)
	p.do(p.t, store.Remove, p.ann.ID, p.bob.ID)
	p.do(p.t, store.Greet, p.user(p.t).ID, p.ann.ID)
	for i, op := range []store.Op{store.Request, store.Remove, store.Greet, store.Remove, store.Request} {
		p.do(p.t, op, p.bob.ID, p.ann.ID)
		require.Equal(p.t, i > 0, p.due(false, now)[0].Withheld, "a later request revives nothing")
		require.True(p.t, p.due(true, now)[0].Withheld, "a request does not release a former friend's alerts")
	}
	require.Len(p.t, p.drain(false), 1)
}

func testPushRevocation(p *pushFixture) {
	t, ctx := p.t, p.t.Context()
	signIn := func(u store.User, device model.DeviceID) {
		key := *secret(string(u.Public) + string(device))
		require.NoError(t, p.db.AddSignIn(ctx, u.ID, key, now+1))
		succeeds(t)(p.db.RedeemSignIn(ctx, key, key, device, now))
	}
	signIn(p.ann, "laptop")
	signIn(p.ann, "phone")
	signIn(p.bob, "laptop")
	p.subscribe(p.ann, "laptop", "laptop", now)
	p.subscribe(p.ann, "phone", "phone", now)
	p.subscribe(p.ann, "token", "", now)
	p.subscribe(p.bob, "bob", "laptop", now)
	p.enqueue(p.ann, p.bob, model.NearAlert, 1)
	require.NoError(t, p.db.RevokeKey(ctx, p.ann.ID, "laptop"))
	require.ErrorIs(t, p.db.AddPushSubscription(ctx, subscription(p.ann, "laptop", "laptop"), now), store.ErrNotFound)
	p.enqueue(p.ann, p.bob, model.NearAlert, 2)
	require.ElementsMatch(t, []string{"phone:1", "token:1", "phone:2", "token:2"}, p.drain(false))

	succeeds(t)(p.disconnect(t, p.ann.ID))
	p.enqueue(p.ann, p.bob, model.NearAlert, 3)
	p.enqueue(p.bob, p.ann, model.NearAlert, 3)
	require.Equal(t, []string{"bob:3"}, p.drain(false))
}

func testPushErasure(p *pushFixture) {
	t, ctx, cy := p.t, p.t.Context(), p.user(p.t)
	p.subscribe(p.ann, "a", "", now)
	p.subscribe(p.bob, "b", "", now)
	p.enqueue(p.ann, cy, model.NearAlert, 1)
	p.enqueue(p.bob, p.ann, model.NearAlert, 2)
	p.enqueue(p.bob, cy, model.NearAlert, 3)
	succeeds(t)(p.db.Erase(ctx, p.ann.ID))
	require.Equal(t, []string{"b:3"}, p.drain(false))
	require.ErrorIs(t, p.db.DeletePushSubscription(ctx, p.ann.ID, "a"), store.ErrNotFound)
	require.ErrorIs(t, p.db.AddPushSubscription(ctx, subscription(p.ann, "a", ""), now), store.ErrNotFound)
	p.subscribe(cy, "a", "", now)
	require.Empty(t, p.drain(false), "no message was left behind under this id")
}
