package storetest

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// conversationStore is what a node needs for greetings and reports besides store.Greetings.
type conversationStore interface {
	SetGreetingRules(greeting.Rules)
	ListGreetings(ctx context.Context, user presence.UserID, before int64, limit int, now presence.Millis) ([]greeting.Greeting, error)
	Reply(ctx context.Context, user presence.UserID, id, text, key string, now presence.Millis) error
	CloseGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) error
	Reports(ctx context.Context, created presence.Millis, id string, limit int, now presence.Millis) ([]greeting.Report, error)
	CloseReport(ctx context.Context, id string) error
	CloseReportsBy(ctx context.Context, reporter presence.UserID, now presence.Millis) (int, error)
	ReportBlock(ctx context.Context, e store.Encounter, report store.StrangerEvent) error
	FindBlocked(ctx context.Context, user presence.UserID, public presence.PublicID) (presence.UserID, error)
	FindRequest(ctx context.Context, user presence.UserID, id string) (presence.UserID, error)
	SharedMatches(ctx context.Context, user presence.UserID) ([]presence.PublicID, error)
	SetPools(ctx context.Context, user presence.UserID, pools model.Pools) error
}

// talk is a fixture with short forms of conversationStore.
type talk struct {
	strangers
	db conversationStore
}

func testConversations(t *testing.T, s *fixture, db store.Database) {
	for name, run := range map[string]func(*testing.T, talk){
		"Replies": testReplies, "Unanswered": testUnansweredLookAlike, "SecondID": testSecondIDIsAnotherPerson, "Withdrawal": testGreetingWithdrawal,
		"GreetingBack": testGreetingBack, "Suspension": testSuspendedSenders, "Erasure": testErasedAuthors,
		"Expiry": testConversationExpiry, "Reports": testReports, "TimedMatches": testTimedMatches, "MatchEnd": testMatchEnd, "UnnamedPool": testUnnamedPool,
		"RequestID": testRequestID, "KnownMatches": testKnownMatches,
		"ReplyEvents": testReplyEvents, "OptInIdentity": testOptInIdentity, "OptInShares": testOptInShares, "PoolRemoval": testPoolRemoval,
		"RemovedMatch": testRemovedMatch, "ReportsMerge": testReportsMerge, "ReportsAtOnce": testReportsAtOnce, "ReportLimit": testReportLimit,
	} {
		t.Run(name, func(t *testing.T) {
			s := talk{strangers{s, t}, db.(conversationStore)}
			defer s.db.SetGreetingRules(greeting.Rules{})
			run(t, s)
		})
	}
}

// send greets b under an id, and returns a's newest greeting.
func (s talk) send(a, b store.User, id, text string) string {
	o := greeting.Opening{Text: text, Own: greeting.Profile{Name: "sender", Card: `{"a":1}`}, Seen: greeting.Profile{Name: "recipient"}}
	succeeds(s.t)(s.SendGreeting(s.t.Context(), store.Encounter{User: a.ID, Other: b.ID, ID: id, Now: now}, o, store.DeliverRequest))
	return s.greetings(a)[0].ID
}

// begin creates a and b, and sends a greeting from a to b. It returns each side's id of the greeting.
func (s talk) begin() (a, b store.User, sent, received string) {
	a, b = s.user(s.t), s.user(s.t)
	sent = s.send(a, b, "id", "hi")
	return a, b, sent, s.greetings(b)[0].ID
}

func (s talk) greetings(u store.User) []greeting.Greeting {
	all, err := s.db.ListGreetings(s.t.Context(), u.ID, math.MaxInt64, 100, now)
	require.NoError(s.t, err)
	return all
}

// shows describes a user's list: whether each greeting is accepted, and its texts, with > before the user's own.
func (s talk) shows(u store.User) (all []string) {
	for _, g := range s.greetings(u) {
		line := map[bool]string{false: "open", true: "accepted"}[g.Accepted()]
		for _, m := range g.Messages {
			line += map[bool]string{false: " ", true: " >"}[m.Mine] + m.Text
		}
		all = append(all, line)
	}
	return all
}

func (s talk) reply(u store.User, id, text string) error {
	return s.db.Reply(s.t.Context(), u.ID, id, text, "", now)
}

func (s talk) says(u store.User, id, text string) { require.NoError(s.t, s.reply(u, id, text)) }

func (s talk) closes(u store.User, id string) {
	require.NoError(s.t, s.db.CloseGreeting(s.t.Context(), u.ID, id, now))
}

func (s talk) accept(u, other store.User, id, text string) error {
	_, err := s.AcceptGreeting(s.t.Context(), store.Encounter{User: u.ID, Other: other.ID, ID: id, Now: now}, text)
	return err
}

func testReplies(t *testing.T, s talk) {
	a, b, sent, received := s.begin()
	require.NotEqual(t, sent, received)
	require.Equal(t, greeting.Profile{Name: "sender", Card: `{"a":1}`}, s.greetings(b)[0].Profile)
	require.Equal(t, greeting.Profile{Name: "recipient"}, s.greetings(a)[0].Profile)
	require.ErrorIs(t, s.reply(a, sent, "again"), greeting.ErrUnanswered)
	require.ErrorIs(t, s.reply(a, received, "as b"), greeting.ErrUnknown)
	for range 2 {
		require.NoError(t, s.db.Reply(t.Context(), b.ID, received, "who?", "key", now))
		require.NoError(t, s.db.Reply(t.Context(), a.ID, sent, "me", "key", now))
	}
	require.Equal(t, []string{"open >hi who? >me", "open hi >who? me"}, slices.Concat(s.shows(a), s.shows(b)))
	require.Empty(t, s.people(a).Friends)
	require.ErrorIs(t, s.accept(a, b, sent, ""), greeting.ErrNoRequest)
	for range 2 {
		require.NoError(t, s.accept(b, a, received, "yes"))
	}
	require.Equal(t, []string{"accepted >hi who? >me yes", "accepted hi >who? me >yes"}, slices.Concat(s.shows(a), s.shows(b)))
	require.Equal(t, b.Public, s.greetings(a)[0].User)

	s.do(t, store.Remove, b.ID, a.ID)
	for range greeting.MaxMessages - 4 {
		s.says(a, sent, "more")
	}
	require.ErrorIs(t, s.reply(a, sent, "too much"), greeting.ErrFull)
	require.NoError(t, s.db.Reply(t.Context(), a.ID, sent, "me", "key", now))
	require.Len(t, s.greetings(b)[0].Messages, 4, "a former friend cannot go on writing")
}

func testUnansweredLookAlike(t *testing.T, s talk) {
	for name, stop := range map[string]func(a, b store.User, id string){
		"closed":             func(_, b store.User, id string) { s.closes(b, id) },
		"declined":           func(a, b store.User, _ string) { s.do(t, store.Decline, b.ID, a.ID) },
		"blocked":            func(a, b store.User, id string) { s.shun(b, a, id) },
		"blocked by user id": func(a, b store.User, _ string) { s.do(t, store.Block, b.ID, a.ID) },
	} {
		for _, answered := range []bool{false, true} {
			a, b, sent, received := s.begin()
			want := greeting.ErrUnanswered
			if answered {
				s.says(b, received, "no")
				want = nil
			}
			before := s.greetings(a)
			stop(a, b, received)
			require.Equal(t, before, s.greetings(a), name)
			require.Equal(t, want, s.reply(a, sent, "why"), name)
			require.Empty(t, s.shows(b), name)
			require.Empty(t, s.requests(t, b.ID), name)
		}
	}
	a, b, sent, received := s.begin()
	s.says(b, received, "no")
	s.shun(b, a, "an id from the list")
	s.says(a, sent, "why")
	require.Equal(t, []string{"open >hi no >why", "open hi >no"}, slices.Concat(s.shows(a), s.shows(b)))
}

func testSecondIDIsAnotherPerson(t *testing.T, s talk) {
	a, b, _, received := s.begin()
	s.send(a, b, "id", "again")
	s.closes(a, s.send(a, b, "second id", "two"))
	s.send(a, b, "third id", "three")
	s.says(b, received, "hello")
	require.Equal(t, []string{"open >three", "open >hi hello"}, s.shows(a))
	s.do(t, store.Accept, b.ID, a.ID)
	require.Equal(t, []string{"open >three", "accepted >hi hello", "accepted hi >hello"}, slices.Concat(s.shows(a), s.shows(b)))

	a, b = s.user(t), s.user(t)
	for day := range presence.Millis(2) { // without requests, the webhook gets one a day
		succeeds(t)(s.SendGreeting(t.Context(), store.Encounter{User: a.ID, Other: b.ID, ID: fmt.Sprint(day), Now: now + day*oneDay}, greeting.Opening{Text: fmt.Sprint(day)}, store.DeliverEvent))
	}
	s.do(t, store.Befriend, b.ID, a.ID)
	require.Equal(t, []string{"open >1", "accepted >0", "accepted 0"}, slices.Concat(s.shows(a), s.shows(b)))
}

func testGreetingWithdrawal(t *testing.T, s talk) {
	a, b, sent, received := s.begin()
	for range 2 {
		s.closes(a, sent)
	}
	require.Empty(t, s.shows(a))
	require.Empty(t, s.requests(t, b.ID))
	require.ErrorIs(t, s.accept(b, a, received, ""), greeting.ErrNoRequest)
	s.says(b, received, "hello?")
	s.send(a, b, "id", "again")
	require.Equal(t, []string{"open >again", "open hi >hello?"}, slices.Concat(s.shows(a), s.shows(b)))
	require.False(t, s.greet(a, b, now+30*oneDay-1))
	require.True(t, s.greet(a, b, now+30*oneDay))
}

func testGreetingBack(t *testing.T, s talk) {
	a, b, _, _ := s.begin()
	s.send(b, a, "id", "yes")
	require.Equal(t, []string{"accepted >hi yes", "accepted hi >yes"}, slices.Concat(s.shows(a), s.shows(b)))

	a, b = s.user(t), s.user(t)
	s.do(t, store.Request, a.ID, b.ID)
	s.send(b, a, "id", "yes")
	require.Equal(t, []string{"accepted yes", "accepted >yes"}, slices.Concat(s.shows(a), s.shows(b)))
}

func testSuspendedSenders(t *testing.T, s talk) {
	ctx, admin := t.Context(), s.Database
	a, b, _, received := s.begin()
	c, named := s.user(t), s.user(t)
	s.send(c, a, "id", "hey")
	s.says(a, s.greetings(a)[0].ID, "rude")
	s.do(t, store.Request, a.ID, named.ID)
	succeeds(t)(admin.Suspend(ctx, a.ID))
	require.Equal(t, []string{"open >hey"}, slices.Concat(s.shows(b), s.shows(c)))
	require.ErrorIs(t, s.accept(b, a, received, ""), greeting.ErrNoRequest)
	for _, u := range []store.User{b, named} {
		require.Empty(t, s.requests(t, u.ID))
		require.Empty(t, s.people(u).Requests)
		for _, op := range []store.Op{store.Accept, store.Request} {
			_, err := s.Do(ctx, op, u.ID, a.ID, now)
			require.ErrorIs(t, err, store.ErrNotFound)
		}
	}
	require.NoError(t, admin.Unsuspend(ctx, a.ID))
	require.Equal(t, []string{"open hi", "open >hey rude"}, slices.Concat(s.shows(b), s.shows(c)))
	require.NoError(t, s.accept(b, a, received, ""))
}

func testErasedAuthors(t *testing.T, s talk) {
	a, b, _, _ := s.begin()
	answered, ignored := s.user(t), s.user(t)
	s.send(answered, a, "id", "hey")
	s.says(a, s.greetings(a)[0].ID, "secret")
	unanswered := s.send(ignored, a, "id", "hey")
	before := s.greetings(ignored)
	succeeds(t)(s.Erase(t.Context(), a.ID))
	require.Empty(t, slices.Concat(s.shows(b), s.shows(answered)))
	require.Equal(t, before, s.greetings(ignored))
	require.ErrorIs(t, s.reply(ignored, unanswered, "hey?"), greeting.ErrUnanswered)
	s.closes(ignored, unanswered)
}

func testConversationExpiry(t *testing.T, s talk) {
	ctx, today := t.Context(), presence.Millis(time.Now().UnixMilli())
	a, b, old := s.user(t), s.user(t), s.user(t)
	start := today - 40*oneDay
	listed := func(u store.User, at presence.Millis) []greeting.Greeting {
		all, err := s.db.ListGreetings(ctx, u.ID, math.MaxInt64, 10, at)
		require.NoError(t, err)
		return all
	}
	require.True(t, s.greet(old, b, start) && s.greet(a, b, start))
	require.NoError(t, s.db.Reply(ctx, b.ID, listed(b, start)[0].ID, "late", "", start+20*oneDay))
	succeeds(t)(s.BlockStranger(ctx, store.Encounter{User: old.ID, Other: b.ID, ID: "id", Now: today - 91*oneDay}, "", &store.StrangerEvent{Kind: store.ReportEvents}))
	require.Len(t, listed(b, start+50*oneDay-1), 1)
	require.Empty(t, listed(b, start+50*oneDay), "its request does not bring it back")
	require.Len(t, s.reportsBy(old, 0), 1)
	require.Empty(t, s.reportsBy(old, today))
	require.NoError(t, s.TrimChanges(ctx, time.Hour))
	require.Equal(t, []int{0, 1, 1}, []int{len(listed(old, start)), len(listed(a, start)), len(listed(b, start))})
	require.Empty(t, s.reportsBy(old, 0))
}

// reportsBy pages through all reports, and returns those of one reporter.
func (s talk) reportsBy(u store.User, at presence.Millis) (all []greeting.Report) {
	for last := (greeting.Report{Created: math.MaxInt64}); ; {
		page, err := s.db.Reports(s.t.Context(), last.Created, last.ID, 1, at)
		require.NoError(s.t, err)
		if len(page) == 0 {
			return all
		}
		if last = page[0]; last.By == u.Public {
			all = append(all, last)
		}
	}
}

func testReports(t *testing.T, s talk) {
	ctx := t.Context()
	a, b, sent, received := s.begin()
	_, _, err := s.FindAcquaintance(ctx, a.ID, b.Public, now)
	require.ErrorIs(t, err, store.ErrNotFound, "it would confirm a guess")
	require.NoError(t, s.accept(b, a, received, "insult"))
	s.says(a, sent, "stop")
	s.do(t, store.Block, b.ID, a.ID)
	other, g, err := s.FindAcquaintance(ctx, a.ID, b.Public, now)
	returns(t, []any{b.ID, sent})([]any{other, g.ID}, err)
	for range 2 {
		succeeds(t)(s.BlockStranger(ctx, store.Encounter{User: a.ID, Other: b.ID, ID: sent, Now: now}, "", &store.StrangerEvent{Kind: store.ReportEvents, Reason: "rude", Name: "alias", Card: "{}"}))
	}
	got := s.reportsBy(a, now)
	require.Len(t, got, 1)
	messages := []greeting.ReportedMessage{{From: a.Public, Text: "hi", TS: now}, {From: b.Public, Text: "insult", TS: now}, {From: a.Public, Text: "stop", TS: now}}
	want := greeting.Report{ID: got[0].ID, Created: now, User: b.Public, By: a.Public, Reason: "rude", Profile: greeting.Profile{Name: "alias", Card: "{}"}, Text: "insult", Messages: messages}
	require.Equal(t, want, got[0])

	succeeds(t)(s.Erase(ctx, b.ID))
	want.User, want.Profile, want.Text, want.Messages = "", greeting.Profile{}, "", slices.Delete(messages, 1, 2)
	require.Equal(t, []greeting.Report{want}, s.reportsBy(a, now))
	require.NoError(t, s.db.CloseReport(ctx, want.ID))
	require.ErrorIs(t, s.db.CloseReport(ctx, want.ID), store.ErrNotFound)
	require.Empty(t, s.reportsBy(a, now))
}

func (s talk) optIn(u store.User, until, at presence.Millis) {
	succeeds(s.t)(s.OptIn(s.t.Context(), u.ID, store.OptIn{MeetingChange: model.MeetingChange{Until: until}, Now: at}))
}

func (s talk) share(u, with store.User) model.Share {
	f, err := s.Friend(s.t.Context(), u.ID, with.ID)
	require.NoError(s.t, err)
	return f.Mine
}

var matchEnded = model.Share{Mode: presence.None, Then: presence.Area}

func areaUntil(end presence.Millis) model.Share {
	return model.Share{Mode: presence.Area, Until: end, Then: presence.None}
}

func testTimedMatches(t *testing.T, s talk) {
	s.db.SetGreetingRules(greeting.Rules{TimedMatches: true})
	end := presence.Millis(time.Now().UnixMilli()) + oneDay
	for name, befriend := range s.befrienders() {
		a, b := s.user(t), s.user(t)
		s.optIn(a, end, now)
		s.send(a, b, "id", "hi")
		befriend(b, a)
		require.Equal(t, []model.Share{areaUntil(end), matchEnded}, []model.Share{s.share(a, b), s.share(b, a)}, name)
	}
	me, follows, kept, former := s.user(t), s.user(t), s.user(t), s.user(t)
	s.optIn(me, end, now)
	for _, other := range []store.User{follows, kept, former} {
		s.send(other, me, "id", "hi")
		s.do(t, store.Accept, me.ID, other.ID)
	}
	succeeds(t)(s.SetShare(t.Context(), me.ID, kept.ID, presence.Area, end+2, nil))
	s.optIn(me, end+1, now)
	require.Equal(t, areaUntil(end+1), s.share(me, follows))
	s.do(t, store.Remove, former.ID, me.ID)
	s.optIn(me, 0, now)
	s.optIn(me, end, now)
	s.do(t, store.Befriend, former.ID, me.ID)
	require.Equal(t, []model.Share{matchEnded, areaUntil(end + 2), matchEnded}, []model.Share{s.share(me, follows), s.share(me, kept), s.share(me, former)})
}

func testMatchEnd(t *testing.T, s talk) {
	s.db.SetGreetingRules(greeting.Rules{TimedMatches: true})
	ctx, known := t.Context(), s.Database
	for name, end := range map[string]func(a, b store.User){
		"opt-out":      func(a, _ store.User) { s.optIn(a, 0, now) },
		"late renewal": func(a, _ store.User) { s.optIn(a, now+2*oneDay, now+oneDay) },
		"expiry": func(a, b store.User) {
			_, expired, err := s.ExpireShare(ctx, a.ID, b.ID, now+oneDay)
			returns(t, true)(expired, err)
		},
	} {
		a, b := s.user(t), s.user(t)
		s.optIn(a, now+oneDay, now)
		s.optIn(b, now+oneDay, now)
		s.send(a, b, "id", "hi")
		rev := s.do(t, store.Accept, b.ID, a.ID).A.Rev
		save := func(u, viewer store.User, at presence.Millis) {
			p := &presence.Position{User: u.Public, At: geo.Point{Lat: 1, Lng: 1}, TS: at, Precision: presence.Area}
			sightings := []model.Sighting{{}, {Friend: viewer.ID, Position: p, Heard: at, Rev: rev}}
			require.NoError(t, known.SaveLastKnown(ctx, []*model.LastKnown{{User: u.ID, Taken: at, Sightings: sightings}}))
		}
		sees := func(u store.User) int {
			all, err := known.LastKnown(ctx, u.ID, 0, now)
			require.NoError(t, err)
			return len(all)
		}
		save(a, b, now)
		save(b, a, now)
		require.Equal(t, []int{1, 1}, []int{sees(a), sees(b)}, name)
		end(a, b)
		save(a, b, now+1) // the actor stores what it had shared
		require.Equal(t, matchEnded, s.share(a, b), name)
		require.Equal(t, []int{1, 0}, []int{sees(a), sees(b)}, name)
	}
}

func testReplyEvents(t *testing.T, s talk) {
	ctx := t.Context()
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{{Name: "replies", Replies: true}, {Name: "reports", Alerts: store.ReportEvents}}, now))
	defer func() { require.NoError(t, s.Subscribe(ctx, nil, now)) }()
	a, b, sent, received := s.begin()
	s.says(b, received, "no")
	s.closes(b, received)
	s.says(a, sent, "dropped")
	events, n, err := s.Waiting(ctx, 0, 10)
	returns(t, 1)(n, err)
	require.Equal(t, []any{a.Public, b.Public, &store.StrangerEvent{Kind: store.GreetingEvents, Reply: true, Text: "no"}}, []any{events[0].User, events[0].Friend, events[0].Stranger})
	_, n, err = s.Waiting(ctx, 1, 10)
	returns(t, 0)(n, err)
	succeeds(t)(s.Erase(ctx, b.ID))
	_, n, err = s.Waiting(ctx, 0, 10)
	returns(t, 0)(n, err)
}
