package storetest

import (
	"context"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// alertingStore is what the tests of queued notifications need besides PushDatabase.
type alertingStore interface {
	store.Alerts
	store.AlertChoices
	store.Geofences
	DeletePlaceEvents(ctx context.Context, user presence.UserID, from, to presence.Millis, spared []presence.Millis, now presence.Millis) error
}

func (p *pushFixture) alerting() alertingStore { return p.db.(alertingStore) }

// putPlace creates the place home, which u is outside of.
func (p *pushFixture) putPlace(u store.User, at presence.Millis) {
	home := model.Geofence{ID: "home", Name: "Clinic", At: geo.Point{Lat: 1, Lng: 1}, Radius: 100}
	_, _, err := p.alerting().PutGeofence(p.t.Context(), u.ID, home, &model.Fence{Side: model.Outside, TS: 1}, at)
	require.NoError(p.t, err)
}

// newFriends replaces ann and bob. Ann wants every notification about bob.
func (p *pushFixture) newFriends() {
	p.ann, p.bob = p.user(p.t), p.user(p.t)
	p.do(p.t, store.Befriend, p.ann.ID, p.bob.ID)
	p.watchBob()
}

func (p *pushFixture) watchBob() {
	p.subscribe(p.ann, "a"+string(p.ann.Public), "", now)
	choice := model.AlertChoice{Friend: p.bob.Public, Near: true, Places: true, Silent: true, Battery: true}
	require.NoError(p.t, p.alerting().Choose(p.t.Context(), p.ann.ID, choice))
	p.putPlace(p.bob, now-1)
}

// causeAlerts queues for ann each notification that bob's share allows.
func (p *pushFixture) causeAlerts() {
	t, ctx, db := p.t, p.t.Context(), p.alerting()
	list, err := db.Watchlist(ctx, p.bob.ID)
	require.NoError(t, err)
	rules, shares := store.AlertRules{Now: now, Mutual: true, Push: true}, model.ShareRev(list.AsOf)
	require.NoError(t, db.Observe(ctx, []*model.Observation{
		{Kind: model.NearAlert, User: p.ann.ID, Friend: p.bob.ID, On: true, TS: now},
		{Kind: model.PlaceAlert, User: p.bob.ID, Place: "home", Rev: list.Fences[0].Rev, On: true, TS: now, Shares: shares, AsOf: list.AsOf, Everywhere: true},
		{Kind: model.BatteryAlert, User: p.bob.ID, On: true, TS: now, Shares: shares, AsOf: list.AsOf, Everywhere: true},
	}, rules))
	silence := store.Silence{Notify: true, Seen: 1, Alerted: 1, Due: now + oneDay}
	silence.Viewer.ID, silence.Friend.Friend, silence.Friend.Public = p.ann.ID, p.bob.ID, p.bob.Public
	require.NoError(t, db.SettleSilences(ctx, []store.Silence{silence}, now))
	for _, on := range []bool{true, false} {
		succeeds(t)(db.SetSOS(ctx, &model.Observation{User: p.bob.ID, On: on}, rules))
	}
}

// deliverable empties all queues at a time, and returns the kinds that were not withheld.
func (p *pushFixture) deliverable(at presence.Millis) string {
	var kinds []string
	for _, by := range []store.PushSender{{Sender: 7}, {Sender: 7, SOS: true}} {
		for due := p.claim(by, at); len(due) > 0; due = p.claim(by, at) {
			for _, m := range due {
				if !m.Withheld {
					kinds = append(kinds, m.Alert.Kind.String())
				}
			}
			p.finish(by, 0, due...)
		}
	}
	return strings.Join(kinds, " ")
}

// bobShares makes bob's choices for a friend, or for everyone (0), after the notifications were queued.
func (p *pushFixture) bobShares(friend presence.UserID, modes ...presence.Mode) {
	ctx := fence.WithChoice(p.t.Context(), fence.Choice{Read: time.UnixMilli(int64(now + 5))})
	for _, mode := range modes {
		if friend == 0 {
			succeeds(p.t)(p.db.SetAll(ctx, p.bob.ID, mode, 0, nil))
		} else {
			succeeds(p.t)(p.db.SetShare(ctx, p.bob.ID, friend, mode, 0, nil))
		}
	}
}

// pushEnding is what happens while notifications wait, and those that remain.
type pushEnding struct {
	end  func()
	want string
}

func (p *pushFixture) endings() map[string]pushEnding {
	const always = "silent sos sos"
	const all = "near place battery " + always
	t, ctx, db := p.t, p.t.Context(), p.alerting()
	deletePlace := func() { require.NoError(t, db.DeleteGeofence(ctx, p.bob.ID, "home")) }
	deleteHistory := func(to presence.Millis) func() {
		return func() { require.NoError(t, db.DeletePlaceEvents(ctx, p.bob.ID, 0, to, nil, now+5)) }
	}
	befriendAfter := func(end func()) func() {
		return func() {
			end()
			p.do(t, store.Befriend, p.ann.ID, p.bob.ID)
		}
	}
	return map[string]pushEnding{
		"nothing":               {func() {}, all},
		"the same share again":  {func() { p.bobShares(0, presence.Exact) }, all},
		"hide":                  {func() { p.bobShares(0, presence.None) }, always},
		"hide from her":         {func() { p.bobShares(p.ann.ID, presence.None) }, always},
		"hide, share":           {func() { p.bobShares(0, presence.None, presence.Exact) }, always},
		"hide from her, share":  {func() { p.bobShares(p.ann.ID, presence.None, presence.Exact) }, always},
		"area":                  {func() { p.bobShares(p.ann.ID, presence.Area) }, "near " + always},
		"area, exact":           {func() { p.bobShares(0, presence.Area, presence.Exact) }, "near " + always},
		"his removal, friends":  {befriendAfter(func() { p.do(t, store.Remove, p.bob.ID, p.ann.ID) }), ""},
		"her removal, friends":  {befriendAfter(func() { p.do(t, store.Remove, p.ann.ID, p.bob.ID) }), ""},
		"his block":             {func() { p.do(t, store.Block, p.bob.ID, p.ann.ID) }, ""},
		"her block":             {func() { p.do(t, store.Block, p.ann.ID, p.bob.ID) }, ""},
		"suspension":            {func() { succeeds(t)(p.db.Suspend(ctx, p.bob.ID)) }, ""},
		"disconnect":            {func() { succeeds(t)(p.disconnect(t, p.bob.ID)) }, all},
		"erasure":               {func() { succeeds(t)(p.db.Erase(ctx, p.bob.ID)) }, ""},
		"deleted place":         {deletePlace, "near battery " + always},
		"deleted history":       {deleteHistory(now + oneDay), "near battery " + always},
		"deleted older history": {deleteHistory(now - oneDay), all},
		"place created again": {func() {
			deletePlace()
			p.putPlace(p.bob, now+5)
		}, "near battery " + always},
		"suspension, lifted": {func() {
			succeeds(t)(p.db.Suspend(ctx, p.bob.ID))
			require.NoError(t, p.db.Unsuspend(ctx, p.bob.ID))
		}, ""},
		"other friendships end": {func() {
			for _, u := range []store.User{p.ann, p.bob} {
				other := p.user(t)
				p.do(t, store.Befriend, u.ID, other.ID)
				p.do(t, store.Remove, u.ID, other.ID)
			}
		}, all},
	}
}

func testPushEndings(p *pushFixture) {
	for name, e := range p.endings() {
		p.newFriends()
		p.causeAlerts()
		e.end()
		require.Equal(p.t, e.want, p.deliverable(now+10), name)
	}

	// No job has recorded the end of these shares.
	for at, want := range map[presence.Millis]string{now + 9: "near place battery silent sos sos", now + 10: "silent sos sos"} {
		p.newFriends()
		succeeds(p.t)(p.db.SetShare(p.t.Context(), p.bob.ID, p.ann.ID, presence.Exact, now+10, new(presence.None)))
		p.causeAlerts()
		require.Equal(p.t, want, p.deliverable(at))
	}

	p.newFriends()
	p.bobShares(0, presence.None, presence.Exact)
	p.causeAlerts()
	require.Contains(p.t, p.deliverable(now+10), "near", "the clock of an earlier hide's node was ahead")
}

// Release 0.10 stores no revision with a notification, and neither does EnqueuePush.
func testPushOfEarlierRelease(p *pushFixture) {
	for name, e := range p.endings() {
		p.newFriends()
		for _, kind := range []model.AlertKind{
			model.NearAlert, model.PlaceAlert, model.BatteryAlert, model.SilentAlert, model.SOSAlert, model.SOSAlert,
		} {
			a := &model.Alert{Kind: kind, User: p.bob.Public, TS: now}
			if kind == model.PlaceAlert {
				a.Place = "home"
			}
			require.NoError(p.t, p.db.EnqueuePush([]presence.UserID{p.ann.ID}, p.bob.ID, a, now))
		}
		e.end()
		require.Equal(p.t, e.want, p.deliverable(now+10), name)
	}
}

// The end of a match's share is a hide, although it renews the revision of the friendship.
func testPushMatchEnds(p *pushFixture) {
	s := talk{strangers{p.fixture, p.t}, p.db.(conversationStore)}
	s.db.SetGreetingRules(greeting.Rules{TimedMatches: true})
	for _, c := range []struct {
		optOut bool
		at     presence.Millis
		want   string
	}{
		{false, now + 9, "near silent sos sos"},
		{false, now + oneDay, "silent sos sos"},
		{true, now + 9, "silent sos sos"},
	} {
		p.bob, p.ann = s.user(p.t), s.user(p.t)
		both := []store.User{p.ann, p.bob}
		for _, u := range both {
			s.optIn(u, now+oneDay, now)
		}
		s.send(p.bob, p.ann, "id", "hi")
		p.do(p.t, store.Accept, p.ann.ID, p.bob.ID)
		p.watchBob()
		p.causeAlerts()
		for _, u := range both {
			if c.optOut {
				s.optIn(u, 0, now)
			}
		}
		require.Equal(p.t, c.want, p.deliverable(c.at))
	}
}
