package storetest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var eventTests = []test{
	{"AreMadeOfNews", testEventsOfNews},
	{"OfOnePairComeInOrder", testEventsInOrder},
	{"WaitForThoseWhoWantThem", testSubscribe},
	{"AreBounded", testEventsBounded},
	{"TellTheStateAgain", testRepeat},
	{"SayWhenAUserIsErased", testEventsErased},
}

// both wants all events.
var both = store.Webhook{Name: "both", Near: true, Gone: true}

// publish publishes transitions, each of which is "1+2" (user 1 sees 2) or "1-2", and
// returns how many events that made.
func (s *fixture) publish(t tb, people []store.User, most int, all ...string) int {
	t.Helper()
	transitions := make([]*model.Transition, len(all))
	for i, text := range all {
		var user, friend int
		var sign rune
		_, err := fmt.Sscanf(text, "%d%c%d", &user, &sign, &friend)
		require.NoError(t, err)
		transitions[i] = &model.Transition{User: people[user].ID, Friend: people[friend].ID, Near: sign == '+', Distance: 12.5, At: now + presence.Millis(i)}
	}
	made, err := s.Publish(context.Background(), transitions, most)
	require.NoError(t, err)
	return made
}

// waiting lists what waits first for a webhook: "1+2 n".
func (s *fixture) waiting(t tb, webhook int, people []store.User) (out []string, events []store.Event) {
	t.Helper()
	events, _, err := s.Waiting(context.Background(), webhook, 1000)
	require.NoError(t, err)
	for _, e := range events {
		place := func(id presence.UserID, public presence.PublicID) int {
			return slices.IndexFunc(people, func(p store.User) bool { return p.ID == id && p.Public == public })
		}
		sign := '-'
		if e.Of.Near {
			sign = '+'
		}
		out = append(out, fmt.Sprintf("%d%c%d %d", place(e.Of.User, e.User), sign, place(e.Of.Friend, e.Friend), e.N))
	}
	return out, events
}

// settle takes all events of a webhook, and returns them as waiting does.
func (s *fixture) settle(t tb, webhook int, people []store.User) (all []string) {
	t.Helper()
	for {
		some, events := s.waiting(t, webhook, people)
		if len(some) == 0 {
			return all
		}
		all = append(all, some...)
		require.NoError(t, s.Settle(context.Background(), webhook, events, nil))
	}
}

func (s *fixture) people(t tb, n int) (all []store.User) {
	for range n {
		all = append(all, s.user(t))
	}
	return all
}

func testEventsOfNews(t *testing.T, s *fixture) {
	p := s.people(t, 4)
	require.Zero(t, s.publish(t, p, 100, "1+2"), "nobody wants to know")
	require.NoError(t, s.Subscribe(t.Context(), []store.Webhook{both}, now))
	require.Equal(t, 3, s.publish(t, p, 100, "1-3", "1+2", "1+2", "2+1", "1-2", "1-2"))
	require.Equal(t, []string{"1+2 1", "2+1 1", "1-2 2"}, s.settle(t, 0, p))
	_, err := s.Erase(t.Context(), p[3].ID)
	require.NoError(t, err)
	require.Equal(t, 1, s.publish(t, p, 100, "1+3", "3+1", "1+2"))
	require.Equal(t, []string{"1+2 3"}, s.settle(t, 0, p))
	near, err := s.Told(t.Context(), 0, 10)
	require.NoError(t, err)
	require.Equal(t, []store.Near{{User: p[1].ID, Friends: []presence.UserID{p[2].ID}}, {User: p[2].ID, Friends: []presence.UserID{p[1].ID}}}, near)
	near, err = s.Told(t.Context(), p[1].ID, 1)
	require.NoError(t, err)
	require.Len(t, near, 1)
	require.Equal(t, p[2].ID, near[0].User)
}

func testEventsInOrder(t *testing.T, s *fixture) {
	ctx := context.Background()
	p := s.people(t, 3)
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{both}, now))
	s.publish(t, p, 100, "1+2", "1-2", "2+1", "1+2")
	some, events := s.waiting(t, 0, p)
	require.Equal(t, []string{"1+2 1", "2+1 1"}, some)
	require.Equal(t, now, events[0].Due)
	require.EqualValues(t, 12.5, events[0].Of.Distance)
	require.True(t, strings.HasPrefix(events[0].Message, "evt_"))
	require.NotEqual(t, events[0].Message, events[1].Message)

	refused := events[0]
	refused.Tries, refused.Due = 3, now+5000
	require.NoError(t, s.Settle(ctx, 0, events[1:], []store.Event{refused}))
	some, again := s.waiting(t, 0, p)
	require.Equal(t, []string{"1+2 1"}, some, "what follows waits")
	require.Equal(t, refused, again[0])
	require.NoError(t, s.Settle(ctx, 0, again, nil))
	require.Equal(t, []string{"1-2 2", "1+2 3"}, s.settle(t, 0, p))
	_, _, err := s.Waiting(ctx, 1, 10)
	require.Error(t, err, "there is no such webhook")
}

func testSubscribe(t *testing.T, s *fixture) {
	ctx := context.Background()
	p := s.people(t, 3)
	comes, goes := store.Webhook{Name: "comes", Near: true}, store.Webhook{Name: "goes", Gone: true}
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{comes, goes}, now))
	s.publish(t, p, 100, "1+2", "1-2", "2+1")
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{goes, comes}, now), "after a restart, in another order")
	require.Equal(t, []string{"1-2 2"}, s.settle(t, 0, p))
	some, _ := s.waiting(t, 1, p)
	require.Equal(t, []string{"1+2 1", "2+1 1"}, some)
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{goes}, now))
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{goes, comes}, now))
	require.Empty(t, s.settle(t, 1, p), "what waited for one that was removed")

	require.NoError(t, s.Subscribe(ctx, nil, now))
	near, err := s.Told(ctx, 0, 10)
	require.NoError(t, err)
	require.Empty(t, near, "nobody keeps it up to date")
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{both}, now))
	s.publish(t, p, 100, "2+1")
	require.Equal(t, []string{"2+1 3"}, s.settle(t, 0, p))
}

func testEventsBounded(t *testing.T, s *fixture) {
	p := s.people(t, 3)
	require.NoError(t, s.Subscribe(t.Context(), []store.Webhook{both}, now))
	s.publish(t, p, 100, "1+2", "1-2", "1+2", "2+1")
	s.publish(t, p, 4, "1-2")
	s.publish(t, p, 4, "1+2")
	_, all, err := s.Waiting(t.Context(), 0, 10)
	require.NoError(t, err)
	require.Equal(t, 3, all)
	require.ElementsMatch(t, []string{"1-2 4", "2+1 1", "1+2 5"}, s.settle(t, 0, p), "the newest take the place of all others")
}

func testRepeat(t *testing.T, s *fixture) {
	ctx := context.Background()
	p := s.people(t, 5)
	repeat := func(limit int) (pages int) {
		for more := true; more; pages++ {
			var err error
			more, err = s.Repeat(ctx, limit, now+1000)
			require.NoError(t, err)
		}
		return pages
	}
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{both}, now))
	s.publish(t, p, 100, "1+2", "1+3", "1-2", "4+1", "4+2")
	s.settle(t, 0, p)
	repeat(10)
	require.Empty(t, s.settle(t, 0, p), "all of this came after the webhook")

	other := store.Webhook{Name: "other", Near: true}
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{both, other}, now+1000))
	require.Greater(t, repeat(2), 2)
	require.Equal(t, []string{"1+3 1", "4+1 1", "4+2 1"}, s.settle(t, 1, p))
	require.Empty(t, s.settle(t, 0, p))

	require.NoError(t, s.Resync(ctx, now+2000))
	s.publish(t, p, 100, "4-2")
	repeat(3)
	require.Equal(t, []string{"4-2 2", "1-2 2", "1+3 1", "4+1 1"}, s.settle(t, 0, p))
	require.Equal(t, []string{"1+3 1", "4+1 1"}, s.settle(t, 1, p))
}

func testEventsErased(t *testing.T, s *fixture) {
	ctx := context.Background()
	p := s.people(t, 4)
	require.NoError(t, s.Subscribe(ctx, []store.Webhook{both}, now))
	s.publish(t, p, 100, "1+2", "2+1", "3+1", "3-1", "2+3")
	s.settle(t, 0, p)
	s.publish(t, p, 100, "1-2", "3+1", "3-1")
	_, err := s.Erase(ctx, p[1].ID)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"1-2 3", "2-1 2", "3-1 5"}, s.settle(t, 0, p), "one event of each pair that is near, or of which something waited")
	again := s.create(t, p[1].Public, now)
	s.publish(t, []store.User{{}, again, p[2]}, 100, "2+1")
	some, _ := s.waiting(t, 0, []store.User{{}, again, p[2]})
	require.Equal(t, []string{"2+1 6"}, some, "n rises also over an erase")
}
