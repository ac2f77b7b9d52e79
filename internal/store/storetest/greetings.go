package storetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const oneDay presence.Millis = 24 * 3_600_000

var (
	hello   = model.Greeting{Name: "alias", Text: "<b>hello</b>"}
	opening = greeting.Opening{Text: hello.Text, Own: greeting.Profile{Name: hello.Name}}
)

// strangers is a fixture with short forms of store.Greetings.
type strangers struct {
	*fixture
	t *testing.T
}

func testGreetings(t *testing.T, s *fixture, _ store.Database) {
	for name, run := range map[string]func(*testing.T, strangers){
		"Alias": testGreetingAlias, "Dropped": testDroppedGreetings, "Limit": testGreetingLimit, "Events": testStrangerEvents, "WebhookHeirs": testWebhookHeirsOfReports,
		"List": testStrangerBlockList, "Lift": testLiftBlock, "Retention": testGreetingRetention,
		"Match": testMatchBeginsWithAreas,
	} {
		t.Run(name, func(t *testing.T) { run(t, strangers{s, t}) })
	}
}

// greet reports whether a greeting has become a request.
func (s strangers) greet(a, b store.User, at presence.Millis) bool {
	c, err := s.SendGreeting(s.t.Context(), store.Encounter{User: a.ID, Other: b.ID, ID: "s~" + string(b.Public), Now: at}, opening, store.DeliverRequest)
	require.NoError(s.t, err)
	return c.Pair != nil && c.Pair.Outcome.Requested
}

// shun blocks b under the alias id, and returns the id of the entry.
func (s strangers) shun(a, b store.User, id string) string {
	succeeds(s.t)(s.BlockStranger(s.t.Context(), store.Encounter{User: a.ID, Other: b.ID, ID: id, Now: now}, id, nil))
	all := s.list(a)
	return all[slices.IndexFunc(all, func(b store.StrangerBlock) bool { return b.Name == id })].ID
}

func (s strangers) list(a store.User) []store.StrangerBlock {
	all, err := s.StrangerBlocks(s.t.Context(), a.ID)
	require.NoError(s.t, err)
	return all
}

func (s strangers) apart(a, b store.User) bool {
	all, err := s.Apart(s.t.Context(), a.ID, now+1)
	require.NoError(s.t, err)
	return slices.Contains(all, b.ID)
}

func (s strangers) people(a store.User) store.People {
	p, err := s.People(s.t.Context(), a.ID, "", 10)
	require.NoError(s.t, err)
	return p
}

func testGreetingAlias(t *testing.T, s strangers) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	renameIsTold := func() bool {
		shown, err := s.SetCard(ctx, a.ID, model.CardChange{Name: new(string(s.name())), Color: new("#123456")})
		require.NoError(t, err)
		return slices.Contains(shown.Viewers, b.ID)
	}
	masked := func(text string) []model.Person {
		return []model.Person{{User: a.Public, Card: presence.Card{Name: hello.Name}, Greeting: &model.Greeting{Name: hello.Name, Text: text}}}
	}
	_, _, err := s.Greeted(ctx, b.ID, a.Public)
	require.ErrorIs(t, err, store.ErrNotFound)
	require.True(t, s.greet(a, b, now))
	require.False(t, renameIsTold())
	request := masked(hello.Text)
	request[0].User = s.requests(t, b.ID)[0]
	require.NotEqual(t, a.Public, request[0].User)
	returns(t, []store.Asker{{User: request[0].User, Stranger: true, Greeting: hello}})(s.Requests(ctx, b.ID, 10))
	require.Equal(t, request, s.people(b).Requests)

	s.do(t, store.Block, b.ID, a.ID)
	require.False(t, renameIsTold())
	require.Equal(t, masked(""), s.people(b).Blocked)
	from, g, err := s.Greeted(ctx, b.ID, a.Public)
	returns(t, []any{a.ID, hello})([]any{from, g}, err)
	s.do(t, store.Request, b.ID, a.ID)
	require.False(t, renameIsTold())
	require.Equal(t, masked(""), s.people(b).Asked)

	s.do(t, store.Remove, b.ID, a.ID)
	require.True(t, s.greet(a, b, now))
	s.do(t, store.Accept, b.ID, a.ID)
	s.do(t, store.Block, b.ID, a.ID)
	require.True(t, renameIsTold())
	require.Equal(t, "#123456", s.people(b).Blocked[0].Card.Color)
}

func testDroppedGreetings(t *testing.T, s strangers) {
	ctx, end := t.Context(), now+30*oneDay
	for name, c := range map[string]struct {
		before func(a, b store.User)
		ends   bool
	}{
		"declined":  {func(a, b store.User) { s.greet(a, b, now); s.do(t, store.Decline, b.ID, a.ID) }, true},
		"hidden":    {func(_, b store.User) { succeeds(t)(s.SetAll(ctx, b.ID, presence.None, end, nil)) }, true},
		"blocked":   {func(a, b store.User) { s.do(t, store.Block, b.ID, a.ID) }, false},
		"blocks":    {func(a, b store.User) { s.do(t, store.Block, a.ID, b.ID) }, false},
		"erased":    {func(_, b store.User) { succeeds(t)(s.Erase(ctx, b.ID)) }, false},
		"suspended": {func(_, b store.User) { succeeds(t)(s.Suspend(ctx, b.ID)) }, false},
		"listed": {func(a, b store.User) {
			s.shun(b, a, "id")
			s.do(t, store.Request, b.ID, a.ID)
			s.do(t, store.Remove, b.ID, a.ID)
		}, false},
		"hidden from a former friend": {func(a, b store.User) {
			s.do(t, store.Befriend, a.ID, b.ID)
			succeeds(t)(s.SetShare(ctx, b.ID, a.ID, presence.None, end, nil))
			s.do(t, store.Remove, b.ID, a.ID)
		}, true},
	} {
		a, b := s.user(t), s.user(t)
		c.before(a, b)
		before := s.people(a)
		require.False(t, s.greet(a, b, end-1), name)
		require.Equal(t, c.ends, s.greet(a, b, end), name)
		require.Equal(t, before, s.people(a), name)
	}
}

func testGreetingLimit(t *testing.T, s strangers) {
	a, b := s.user(t), s.user(t)
	greet := func(id int, at presence.Millis) error {
		_, err := s.SendGreeting(t.Context(), store.Encounter{User: a.ID, Other: b.ID, ID: fmt.Sprint(id), Now: at}, opening, store.Delivery(id%3))
		return err
	}
	for id := range 20 { // delivered or not, and although they are one person's
		require.NoError(t, greet(id, now))
		require.NoError(t, greet(id, now))
	}
	require.ErrorIs(t, greet(20, now+oneDay-1), store.ErrTooMany)
	require.NoError(t, greet(0, now+oneDay-1))
	require.NoError(t, greet(20, now+oneDay))
}

func testStrangerEvents(t *testing.T, s strangers) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{{Name: "both", Alerts: store.GreetingEvents | store.ReportEvents}, {Name: "neither", Near: true}}, now))
	defer func() { require.NoError(t, s.Subscribe(ctx, nil, now)) }()
	e, report := store.Encounter{User: a.ID, Other: b.ID, ID: "id", Now: now}, store.StrangerEvent{Kind: store.ReportEvents, Reason: "spam", Card: `{"a":1}`}
	for _, d := range []store.Delivery{store.DeliverNothing, store.DeliverEvent, store.DeliverEvent} {
		returns(t, store.Change{})(s.SendGreeting(ctx, e, opening, d))
	}
	require.Empty(t, s.requests(t, b.ID))
	succeeds(t)(s.BlockStranger(ctx, e, "", &report))
	waiting := func(webhook, want int) []store.Event {
		events, n, err := s.Waiting(ctx, webhook, 10)
		returns(t, want)(n, err)
		return events
	}
	waiting(1, 0)
	for i, want := range []store.StrangerEvent{{Kind: store.GreetingEvents, Text: hello.Text}, report} {
		events := waiting(0, 2-i)
		require.Len(t, events, 1)
		require.Equal(t, []any{b.Public, a.Public, &want}, []any{events[0].User, events[0].Friend, events[0].Stranger})
		require.NoError(t, s.Settle(ctx, 0, events, nil))
	}
	c := s.user(t)
	require.True(t, s.greet(a, c, now) && s.greet(c, b, now))
	waiting(0, 2)
	succeeds(t)(s.Erase(ctx, c.ID))
	waiting(0, 0)
}

func testStrangerBlockList(t *testing.T, s strangers) {
	ctx, a, b := t.Context(), s.user(t), s.user(t)
	entry := s.shun(a, b, "id")
	want := []store.StrangerBlock{{ID: entry, Name: "id", Created: now}}
	s.shun(a, b, "id")
	for _, op := range []store.Op{store.Unblock, store.Block, store.Unblock, store.Request, store.Remove, store.Block, store.Unblock} {
		s.do(t, op, a.ID, b.ID)
		require.Equal(t, want, s.list(a))
		require.True(t, s.apart(a, b) && s.apart(b, a), op)
	}
	require.Empty(t, s.people(a).Blocked)
	_, err := s.Do(ctx, store.Request, b.ID, a.ID, now)
	require.ErrorIs(t, err, store.ErrNotFound)
	s.shun(b, a, "back")
	succeeds(t)(s.Erase(ctx, b.ID))
	require.Equal(t, want, s.list(a))

	b = s.create(t, b.Public, now)
	require.True(t, s.apart(a, b))
	succeeds(t)(s.LiftBlock(ctx, a.ID, entry, now))
	require.False(t, s.apart(a, b))
	require.Empty(t, s.list(a))
}

func testLiftBlock(t *testing.T, s strangers) {
	ctx, a, twice, named, namedFirst, erased := t.Context(), s.user(t), s.user(t), s.user(t), s.user(t), s.user(t)
	s.do(t, store.Block, a.ID, namedFirst.ID)
	entries := []string{s.shun(a, twice, "1"), s.shun(a, named, "2"), s.shun(a, namedFirst, "3"), s.shun(a, erased, "4"), s.shun(a, twice, "5")}
	s.do(t, store.Block, a.ID, named.ID)
	s.shun(named, a, "back") // takes named off a's other list
	succeeds(t)(s.Erase(ctx, erased.ID))
	_, err := s.LiftBlock(ctx, twice.ID, entries[0], now)
	require.ErrorIs(t, err, store.ErrNotFound, "another user's entry")
	for _, entry := range entries {
		require.True(t, s.apart(a, twice))
		succeeds(t)(s.LiftBlock(ctx, a.ID, entry, now))
	}
	succeeds(t)(s.LiftBlock(ctx, named.ID, s.list(named)[0].ID, now))
	erased = s.create(t, erased.Public, now)
	require.Equal(t, []bool{false, true, true, false}, []bool{s.apart(a, twice), s.apart(a, named), s.apart(a, namedFirst), s.apart(a, erased)})

	sixth := s.shun(a, twice, "1")
	_, err = s.LiftBlock(ctx, a.ID, sixth, now+oneDay-1)
	require.ErrorIs(t, err, store.ErrTooMany)
	succeeds(t)(s.LiftBlock(ctx, a.ID, sixth, now+oneDay))
}

func testGreetingRetention(t *testing.T, s strangers) {
	ctx, me, today := t.Context(), s.user(t), presence.Millis(time.Now().UnixMilli())
	pending, withdrawn, recent := s.user(t), s.user(t), s.user(t)
	require.True(t, s.greet(pending, me, today-31*oneDay) && s.greet(withdrawn, me, today-31*oneDay) && s.greet(recent, me, today-29*oneDay))
	s.do(t, store.Remove, withdrawn.ID, me.ID)
	s.do(t, store.Remove, recent.ID, me.ID)
	require.NoError(t, s.TrimChanges(ctx, time.Hour))
	for from, want := range map[presence.PublicID]string{pending.Public: hello.Text, withdrawn.Public: "", recent.Public: hello.Text} {
		_, g, _ := s.Greeted(ctx, me.ID, from)
		require.Equal(t, want, g.Text)
	}
}

// befrienders are the ways in which a friendship begins without the request of a greeting.
func (s strangers) befrienders() map[string]func(a, b store.User) {
	t, ctx := s.t, s.t.Context()
	return map[string]func(a, b store.User){
		"operator": func(a, b store.User) { s.do(t, store.Befriend, a.ID, b.ID) },
		"list": func(a, b store.User) {
			succeeds(t)(s.ReplaceFriends(atNow(ctx), a.Public, []presence.PublicID{b.Public}))
		},
		"import": func(a, b store.User) {
			one := func(yield func(store.Pair, error) bool) { yield(store.Pair{A: a.Public, B: b.Public}, nil) }
			succeeds(t)(s.ImportFriends(ctx, one, now, nil))
		},
		"request by name": func(a, b store.User) {
			s.do(t, store.Request, a.ID, b.ID)
			s.do(t, store.Accept, b.ID, a.ID)
		},
	}
}

func testMatchBeginsWithAreas(t *testing.T, s strangers) {
	for name, befriend := range s.befrienders() {
		for delivery, want := range map[store.Delivery]presence.Mode{store.DeliverEvent: presence.Area, store.DeliverNothing: presence.Exact} {
			for first := range 2 {
				two := []store.User{s.user(t), s.user(t)}
				succeeds(t)(s.SendGreeting(t.Context(), store.Encounter{User: two[0].ID, Other: two[1].ID, ID: "id", Now: now}, opening, delivery))
				befriend(two[first], two[1-first])
				f, err := s.Friend(t.Context(), two[0].ID, two[1].ID)
				require.NoError(t, err, name)
				require.Equal(t, []model.Share{{Mode: want}, {Mode: want}}, []model.Share{f.Mine, f.Theirs}, name)
			}
		}
	}
}
