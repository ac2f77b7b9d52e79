package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// signedWith returns a webhook that wants transitions, SOS calls and friendship events.
func signedWith(name string, secrets ...string) store.Webhook {
	return store.Webhook{Name: name, Secrets: secrets, Near: true, Gone: true, Alerts: store.SOSEvents | store.FriendshipStarts | store.FriendshipEnds}
}

// queueOfEachType queues near, gone, an SOS, and the start and the end of a friendship.
func (s *fixture) queueOfEachType(t *testing.T, db store.Database) {
	p := s.people(t, 2)
	s.publish(t, p, 100, "0+1", "0-1")
	succeeds(t)(db.SetSOS(t.Context(), &model.Observation{User: p[0].ID, On: true}, store.AlertRules{Now: now, MaxWaiting: 100}))
	s.do(t, store.Request, p[0].ID, p[1].ID)
	s.do(t, store.Accept, p[1].ID, p[0].ID)
	s.do(t, store.Remove, p[0].ID, p[1].ID)
}

// takeTypes settles all events of a webhook, and returns their types. It checks the queue's count and order.
func (s *fixture) takeTypes(t *testing.T, webhook int) (types []string) {
	_, counted, err := s.Waiting(t.Context(), webhook, 1000)
	require.NoError(t, err)
	for {
		events, _, err := s.Waiting(t.Context(), webhook, 1000)
		require.NoError(t, err)
		if len(events) == 0 {
			require.Len(t, types, counted)
			return types
		}
		for _, e := range events {
			require.Zero(t, e.Tries, "the failures of another URL do not count")
			switch {
			case e.Alert != nil:
				types = append(types, "sos")
			case e.Friendship == store.FriendshipStarts:
				types = append(types, "started")
			case e.Friendship == store.FriendshipEnds:
				types = append(types, "ended")
			case e.Of.Near:
				types = append(types, "near")
			default:
				types = append(types, "gone")
			}
		}
		require.NoError(t, s.Settle(t.Context(), webhook, events, nil))
	}
}

func testWebhookHeirs(t *testing.T, s *fixture, db store.Database) {
	type hooks = []store.Webhook
	ctx, typo, corrected := t.Context(), signedWith("typo", "s"), signedWith("corrected", "s")
	all := []string{"near", "gone", "sos", "started", "ended"}
	fewer := store.Webhook{Name: "fewer", Secrets: []string{"s"}, Gone: true, Alerts: store.FriendshipEnds}
	for name, c := range map[string]struct {
		before, after hooks
		want          []string // of the first of after
	}{
		"a corrected URL":          {hooks{typo}, hooks{corrected}, all},
		"beside another endpoint":  {hooks{typo, signedWith("stays", "s")}, hooks{corrected, signedWith("stays", "s")}, all},
		"beside another secret":    {hooks{typo, signedWith("b", "t")}, hooks{corrected, signedWith("c", "t")}, all},
		"during a rotation":        {hooks{typo}, hooks{signedWith("corrected", "t", "s")}, all},
		"with fewer types":         {hooks{typo}, hooks{fewer}, []string{"gone", "ended"}},
		"another secret":           {hooks{typo}, hooks{signedWith("corrected", "t")}, nil},
		"an unknown secret":        {hooks{signedWith("typo")}, hooks{corrected}, nil},
		"two are removed":          {hooks{typo, signedWith("b", "s")}, hooks{corrected}, nil},
		"two are added":            {hooks{typo}, hooks{corrected, signedWith("b", "s")}, nil},
		"none is removed":          {hooks{typo}, hooks{corrected, typo}, nil},
		"none is added, no copies": {hooks{typo, corrected}, hooks{corrected}, all},
	} {
		require.NoError(t, db.Subscribe(ctx, nil, now))
		require.NoError(t, db.Subscribe(ctx, c.before, now))
		s.queueOfEachType(t, db)
		if c.before[0].Name != c.after[0].Name {
			refused, _, err := db.Waiting(ctx, 0, 100)
			require.NoError(t, err)
			for i := range refused {
				refused[i].Tries, refused[i].Due = 9, now+oneDay
			}
			require.NoError(t, db.Settle(ctx, 0, nil, refused))
		}
		require.NoError(t, db.Subscribe(ctx, c.after, now+1))
		require.ElementsMatch(t, c.want, s.takeTypes(t, 0), name)
	}
	require.NoError(t, db.Subscribe(ctx, nil, now))
}

func testWebhookHeirsInACluster(t *testing.T, s *fixture, db store.Database) {
	ctx := t.Context()
	list := func(at presence.Millis, names ...string) {
		var all []store.Webhook
		for _, name := range names {
			all = append(all, signedWith(name, "s"))
		}
		require.NoError(t, db.RenewWebhooks(ctx, all, at))
	}
	begin := func() []store.User {
		require.NoError(t, db.Subscribe(ctx, nil, now))
		p := s.people(t, 2)
		list(now, "typo")
		s.publish(t, p, 100, "0+1", "0-1")
		return p
	}

	p := begin()
	list(now+1, "corrected")
	s.publish(t, p, 100, "0+1") // for both URLs
	list(now+2, "typo")         // a node that has not been restarted
	list(now+3, "corrected")
	require.NoError(t, db.ExpireWebhooks(ctx, now+2))
	first, _ := s.waiting(t, 0, p)
	require.Len(t, first, 1)
	require.NoError(t, db.ExpireWebhooks(ctx, now+3))
	next, _ := s.waiting(t, 0, p)
	require.Len(t, next, 1, "one event of a pair is due")
	require.NotEqual(t, first, next, "the earlier events arrive only once no node lists their URL")
	require.Equal(t, []string{"near", "gone", "near"}, s.takeTypes(t, 0), "each event once, in order")

	p = begin()
	list(now+1, "second typo")
	s.publish(t, p, 100, "0+1")
	list(now+2, "corrected")
	require.NoError(t, db.ExpireWebhooks(ctx, now+2))
	require.Equal(t, []string{"near", "gone", "near"}, s.takeTypes(t, 0), "two corrections in a row")

	begin()
	list(now+1, "other")
	list(now+2, "other", "typo")
	list(now+3, "other")
	require.NoError(t, db.ExpireWebhooks(ctx, now+3))
	require.Empty(t, s.takeTypes(t, 0), "a node that lists both shows that they are two services")
	require.NoError(t, db.Subscribe(ctx, nil, now))
}

func testWebhookHeirsOfReports(t *testing.T, s strangers) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{{Name: "typo", Secrets: []string{"s"}, Alerts: store.GreetingEvents | store.ReportEvents}}, now))
	defer func() { require.NoError(t, s.Subscribe(ctx, nil, now)) }()
	e, report := store.Encounter{User: a.ID, Other: b.ID, ID: "id", Now: now}, store.StrangerEvent{Kind: store.ReportEvents, Reason: "spam"}
	succeeds(t)(s.SendGreeting(ctx, e, opening, store.DeliverEvent))
	succeeds(t)(s.BlockStranger(ctx, e, "", &report))
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{{Name: "corrected", Secrets: []string{"s"}, Alerts: store.ReportEvents}}, now))
	events, waiting, err := s.Waiting(ctx, 0, 10)
	returns(t, 1)(waiting, err)
	require.Len(t, events, 1)
	require.Equal(t, &report, events[0].Stranger)
}
