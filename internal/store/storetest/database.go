package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// RunDatabase tests the parts of store.Database that Run omits, on one empty database.
func RunDatabase(t *testing.T, db store.Database) {
	s := &fixture{Database: db}
	for name, run := range map[string]func(*testing.T, *fixture, store.Database){
		"Leases": testLeases, "NextSession": testNextSession, "ShareExpiry": testShareExpiry, "Subscriptions": testSubscriptions,
		"LateTransitions": testLateTransitions, "Lookups": testLookups, "Leads": testLeads, "TrackerIDs": testTrackerIDs,
		"Text": testText, "ImportKeepsDecisions": testImportKeepsDecisions, "DeviceKeys": testDeviceKeys, "SignIns": testSignIns,
		"ReplaceSignIns": testReplaceSignIns,
		"StoredViews":    testStoredViews, "EventNames": testEventNames, "GroupedTransitions": testGroupedTransitions,
		"ChangeLog": testChangeLog, "TrimChanges": testTrimChanges, "GroupedChanges": testGroupedChanges,
		"Logins": testLogins, "ConcurrentLookups": testConcurrentLookups, "Lockouts": testLockouts, "SimilarUsers": testSimilarUsers,
		"DroppedPoints": testDroppedPoints, "Greetings": testGreetings, "Conversations": testConversations, "TrackerHomes": testTrackerHomes, "PublicIDs": testPublicIDs,
		"WebhookHeirs": testWebhookHeirs, "WebhookHeirsInACluster": testWebhookHeirsInACluster,
		"HiddenLastKnown": testHiddenLastKnown, "DeletedFixes": testDeletedFixes, "Rules": testRules,
	} {
		t.Run(name, func(t *testing.T) { run(t, s.aged(t), db) })
	}
}

// returns checks a call's result: returns(t, want)(call()).
func returns(t *testing.T, want any) func(any, error) {
	return func(got any, err error) {
		t.Helper()
		require.NoError(t, err)
		require.EqualValues(t, want, got)
	}
}

func succeeds(t *testing.T) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		require.NoError(t, err)
	}
}

func testLeases(t *testing.T, _ *fixture, db store.Database) {
	ctx := t.Context()
	returns(t, true)(db.Lease(ctx, "job", "a", time.Hour))
	returns(t, true)(db.Lease(ctx, "other", "b", time.Hour))
	require.NoError(t, db.EndLease(ctx, "job", "b"))
	returns(t, false)(db.Lease(ctx, "job", "b", time.Hour))
	returns(t, "a")(db.LeaseHolder(ctx, "job"))
	returns(t, true)(db.Lease(ctx, "job", "a", -time.Second))
	returns(t, "")(db.LeaseHolder(ctx, "job"))
	all, err := db.ListLeases(ctx)
	require.NoError(t, err)
	require.Subset(t, all, []store.Lease{{Name: "job", Holder: "a", Expired: true}, {Name: "other", Holder: "b"}})
	returns(t, true)(db.Lease(ctx, "job", "b", time.Hour))
	require.NoError(t, db.EndLease(ctx, "job", "b"))
	returns(t, true)(db.Lease(ctx, "job", "a", time.Hour))
}

func testNextSession(t *testing.T, s *fixture, db store.Database) {
	ctx, u := t.Context(), s.user(t)
	s.room(t, u.ID, "sessions", true)
	require.NoError(t, db.Invite(ctx, "sessions", u.ID, store.Invite{Secret: *secret("i")}, now))
	guest, err := db.GuestComes(ctx, store.NewGuest{Invite: *secret("i"), Public: "guest~a"}, now)
	require.NoError(t, err)
	const first = model.Session(now * 1000)
	for _, id := range []presence.UserID{u.ID, guest.User} {
		returns(t, first)(db.NextSession(ctx, id, first))
		returns(t, first+store.SessionStep)(db.NextSession(ctx, id, first-5))
		_, err := db.NextSession(ctx, id+1, first)
		require.ErrorIs(t, err, store.ErrNotFound)
	}
}

func testShareExpiry(t *testing.T, s *fixture, db store.Database) {
	ctx, a, b := t.Context(), s.user(t).ID, s.user(t).ID
	s.do(t, store.Befriend, a, b)
	succeeds(t)(db.SetAll(ctx, a, presence.Exact, now, new(presence.Area)))
	succeeds(t)(db.SetShare(ctx, a, b, presence.Exact, now, new(presence.Area)))
	for at := now - 1; at <= now+1; at++ {
		u, all, err := db.ExpireAll(ctx, a, at)
		returns(t, at == now)(all, err)
		f, one, err := db.ExpireShare(ctx, a, b, at)
		returns(t, at == now)(one, err)
		for _, share := range []model.Share{u.All, f.Mine, s.friend(t, b, a).Theirs} {
			require.Equal(t, at >= now, share.Mode == presence.Area)
		}
	}
}

func testSubscriptions(t *testing.T, s *fixture, db store.Database) {
	ctx, people := t.Context(), s.people(t, 3)
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{{Name: "of another node", Near: true}}, now))
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{both}, now+1))
	require.Equal(t, 3, s.publish(t, people, 100, "0+1", "0-1"))
	require.NoError(t, db.ExpireWebhooks(ctx, now+1))
	require.Equal(t, 1, s.publish(t, people, 100, "0+2"))
	require.Len(t, s.settle(t, 0, people), 3)
	require.NoError(t, db.ExpireWebhooks(ctx, now+2))
	returns(t, []store.Near(nil))(db.Told(ctx, 0, 10))
	require.NoError(t, db.RenewWebhooks(ctx, nil, now+2))
	require.False(t, db.Subscribed())

	// A node without webhooks queues events for those of the others.
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{{Name: "friendships", Alerts: store.FriendshipStarts}}, now+2))
	require.NoError(t, db.RenewWebhooks(ctx, nil, now+2))
	require.True(t, db.Subscribed())
	succeeds(t)(db.Do(ctx, store.Request, people[0].ID, people[1].ID, now))
	succeeds(t)(db.Do(ctx, store.Accept, people[1].ID, people[0].ID, now))
	require.NoError(t, db.RenewWebhooks(ctx, []store.Webhook{{Name: "friendships", Alerts: store.FriendshipStarts}}, now+2))
	_, waiting, err := db.Waiting(ctx, 0, 10)
	require.NoError(t, err)
	require.Positive(t, waiting)
	require.NoError(t, db.Subscribe(ctx, nil, now+2))
	require.False(t, db.Subscribed())
}

func testLateTransitions(t *testing.T, s *fixture, db store.Database) {
	ctx, a, b := t.Context(), s.user(t).ID, s.user(t).ID
	require.NoError(t, db.Subscribe(ctx, []store.Webhook{both}, now))
	publish := func(session model.Session, near bool, at presence.Millis) (int, error) {
		return db.Publish(ctx, []*model.Transition{{User: a, Friend: b, Near: near, At: now + at, Session: session}}, 100)
	}
	returns(t, 1)(publish(1, true, 1))
	returns(t, 0)(publish(2, true, 2))
	returns(t, 0)(publish(1, false, 3)) // the former home
	returns(t, []store.Near{{User: a, Friends: []presence.UserID{b}, Session: 2}})(db.Told(ctx, 0, 10))
	returns(t, 1)(publish(0, false, 5))
	returns(t, 0)(publish(1, true, 4))
	returns(t, 1)(publish(1, true, 6))
	require.NoError(t, db.Subscribe(ctx, nil, now))
}

func testLookups(t *testing.T, s *fixture, db store.Database) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	returns(t, []presence.UserID{b.ID, 0, a.ID, b.ID})(db.UserIDs(ctx, []presence.PublicID{b.Public, "nobody", a.Public, b.Public}))
}

func testLeads(t *testing.T, s *fixture, db store.Database) {
	ctx, id := t.Context(), s.user(t).ID
	const state = `{"device":"é\u0000"}`
	for _, l := range []store.Lead{{User: id, Saved: 2, State: "first"}, {User: id, Saved: 2, State: state}, {User: id, Saved: 1, State: "late"}} {
		require.NoError(t, db.SaveLeads(ctx, []store.Lead{l}))
	}
	l, err := db.Login(ctx, id)
	returns(t, state)(l.Lead, err)
	succeeds(t)(db.Erase(ctx, id))
	require.NoError(t, db.SaveLeads(ctx, []store.Lead{{User: id, Saved: 3, State: state}}))
}

func testTrackerIDs(t *testing.T, s *fixture, db store.Database) {
	type ids = map[presence.PublicID]string
	ctx, viewer, a, b := t.Context(), s.user(t).ID, s.user(t), s.user(t)
	add := func(add, want ids) {
		require.NoError(t, db.AddTrackerIDs(ctx, viewer, add))
		returns(t, want)(db.TrackerIDs(ctx, viewer))
	}
	add(ids{a.Public: "01", "nobody": "NO"}, ids{a.Public: "01"})
	add(ids{a.Public: "02", b.Public: "01"}, ids{a.Public: "01"})
	succeeds(t)(db.Erase(ctx, a.ID))
	add(ids{b.Public: "01"}, ids{b.Public: "01"})
	succeeds(t)(db.Erase(ctx, viewer))
	add(ids{b.Public: "01"}, ids{})
}

func testText(t *testing.T, s *fixture, db store.Database) {
	ctx, u := t.Context(), s.user(t)
	for text, want := range map[string]string{"a\x00b": "a\uFFFDb", "a\xffb": "a\uFFFDb", `user ?1 $1 '\ 🙂`: `user ?1 $1 '\ 🙂`} {
		shown, err := db.SetCard(ctx, u.ID, model.CardChange{Name: &text})
		require.NoError(t, err)
		stored, err := db.UserByID(ctx, shown.User.ID)
		returns(t, want)(stored.Card.Name, err)
	}
	for _, suffix := range []presence.PublicID{"\x00", "\xff"} {
		_, err := db.User(ctx, u.Public+suffix)
		require.ErrorIs(t, err, store.ErrNotFound)
		returns(t, []presence.UserID{0})(db.UserIDs(ctx, []presence.PublicID{u.Public + suffix}))
	}
}

func testImportKeepsDecisions(t *testing.T, s *fixture, db store.Database) {
	ctx, me, hidden, asking, blocked := ending.Restore(t.Context()), s.user(t), s.user(t), s.user(t), s.user(t)
	s.do(t, store.Befriend, me.ID, hidden.ID)
	succeeds(t)(db.SetShare(ctx, me.ID, hidden.ID, presence.None, 0, nil))
	s.do(t, store.Remove, hidden.ID, me.ID)
	s.do(t, store.Greet, asking.ID, me.ID)
	s.do(t, store.Block, me.ID, blocked.ID)
	erased, err := db.Erase(ctx, blocked.ID)
	require.NoError(t, err)
	s.create(t, blocked.Public, now)
	pairs := func(yield func(store.Pair, error) bool) {
		for _, other := range []presence.PublicID{hidden.Public, asking.Public, blocked.Public, me.Public, "007", "7", "007"} {
			if !yield(store.Pair{A: other, B: me.Public}, nil) {
				return
			}
		}
	}
	returns(t, store.ImportStats{Pairs: 7, Users: 2, Friends: 4, Known: 1, Self: 1, Blocked: 1})(db.ImportFriends(ctx, pairs, now, nil))
	returns(t, store.ImportStats{Pairs: 7, Known: 5, Self: 1, Blocked: 1})(db.ImportFriends(ctx, pairs, now, nil))
	require.Empty(t, s.requests(t, me.ID))
	r, err := db.Friends(ctx, me.ID)
	require.NoError(t, err)
	for i, mode := range []presence.Mode{presence.None, presence.Area, presence.Exact, presence.Exact} {
		f := r.Friends[i]
		require.Equal(t, mode, f.Mine.Mode, "S7")
		require.Equal(t, f.Rev, s.friend(t, f.Friend, me.ID).Rev, "S2")
		require.True(t, erased.Rev < f.Rev && f.Rev <= r.AsOf, "S9")
	}
}
