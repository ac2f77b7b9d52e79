package sqlite

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRestore_AppliesDeclinesAndBlocksOfStrangers(t *testing.T) {
	t.Parallel()
	s, now := newSite(t, "ann", "bob", "cat"), presence.Millis(time.Now().UnixMilli())
	meets := func(a, b presence.PublicID) store.Encounter {
		return store.Encounter{User: s.id(a), Other: s.id(b), ID: string("s~" + b), Now: now}
	}
	s.ok(s.SendGreeting(s.ctx, meets("bob", "ann"), greeting.Opening{}, store.DeliverRequest))
	backup := s.backup()

	s.ok(s.Do(s.ctx, store.Decline, s.id("ann"), s.id("bob"), now))
	s.ok(s.BlockStranger(s.ctx, meets("ann", "cat"), "Kitty", nil))
	s.ok(s.BlockStranger(s.ctx, meets("ann", "new"), "Newbie", nil))
	want, err := s.StrangerBlocks(s.ctx, s.id("ann"))
	s.ok(err)
	for range 2 {
		s.restore(backup)
		s.ok(s.SendGreeting(s.ctx, meets("bob", "ann"), greeting.Opening{}, store.DeliverRequest))
		require.Empty(t, s.list("SELECT asker FROM request"))
		got, err := s.StrangerBlocks(s.ctx, s.id("ann"))
		s.ok(err)
		require.Equal(t, want, got)
	}
	s.id("new")
	for i, block := range want {
		require.Equal(t, []string{"2", "1"}[i], s.list("SELECT count(*) FROM blocked"))
		s.ok(s.LiftBlock(s.ctx, s.id("ann"), block.ID, now))
	}
	require.Empty(t, s.list("SELECT user FROM blocked"))
}

func TestRestore_KeepsGreetingsAndReportsButNoWithdrawnOnes(t *testing.T) {
	t.Parallel()
	s, now := newSite(t, "ann", "bob", "cat"), presence.Millis(time.Now().UnixMilli())
	greetings := func(user presence.PublicID) []greeting.Greeting {
		all, err := s.ListGreetings(s.ctx, s.id(user), math.MaxInt64, 10, now)
		s.ok(err)
		return all
	}
	for _, sender := range []presence.PublicID{"bob", "cat"} {
		s.ok(s.SendGreeting(s.ctx, store.Encounter{User: s.id(sender), Other: s.id("ann"), ID: "id", Now: now}, greeting.Opening{Text: "hi"}, store.DeliverRequest))
	}
	s.ok(s.BlockStranger(s.ctx, store.Encounter{User: s.id("bob"), Other: s.id("cat"), ID: "id2", Now: now}, "", &store.StrangerEvent{Kind: store.ReportEvents}))
	s.ok(s.SetPools(s.ctx, s.id("ann"), "fair"))
	backup := s.backup()

	s.ok(s.CloseGreeting(s.ctx, s.id("ann"), greetings("ann")[0].ID, now))
	s.ok(s.SetPools(s.ctx, s.id("ann"), ""))
	want := greetings("ann")
	s.restore(backup)
	require.Len(t, want, 1)
	require.Equal(t, want, greetings("ann"))
	require.Equal(t, "1, 1, ", s.list("SELECT count(*) FROM request UNION ALL SELECT count(*) FROM report UNION ALL SELECT pools FROM member_pool"))
}

// The migration gives such a greeting other ids in the backup than in the replaced database.
func TestRestore_AppliesTheDeclineOfAGreetingWithoutAConversation(t *testing.T) {
	t.Parallel()
	s, now := newSite(t, "ann", "bob", "cat"), presence.Millis(time.Now().UnixMilli())
	for _, sender := range []presence.PublicID{"bob", "cat"} {
		opening := greeting.Opening{Own: greeting.Profile{Name: string(sender)}}
		s.ok(s.SendGreeting(s.ctx, store.Encounter{User: s.id(sender), Other: s.id("ann"), ID: "id", Now: now}, opening, store.DeliverRequest))
	}
	s.execute("DELETE FROM conversation; UPDATE request SET recorded = 0")
	backup := s.backup()
	s.ok(downgrade(s.ctx, openRaw(t, backup), 48))
	s.do(store.Decline, "ann", "bob")
	s.ok(s.Close())
	s.ok(Restore(s.ctx, backup, s.file, RestoreOptions{Aside: backup + ".replaced", Now: time.Now()}))
	s.reopen()
	require.Equal(t, "cat", s.list("SELECT name FROM conversation WHERE listed = 1"))
}

func TestRestore_KeepsRefusalsOfIntroductions(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob", "cat", "dan", "eve")
	for _, friend := range []presence.PublicID{"bob", "cat", "dan", "eve"} {
		s.ok(s.Do(s.ctx, store.Befriend, s.id("ann"), s.id(friend), 1))
	}
	introduce := func() {
		s.ok(s.Introduce(s.ctx, s.id("ann"), s.id("bob"), []presence.UserID{s.id("cat"), s.id("dan"), s.id("eve")}, false, 9))
	}
	introduce()
	s.ok(s.DismissIntroduction(s.ctx, s.id("bob"), "cat"))
	backup := s.backup()
	s.ok(s.DismissIntroduction(s.ctx, s.id("bob"), "dan"))
	s.restore(backup)
	introduce()
	offered, err := s.Introductions(s.ctx, s.id("bob"), 1)
	s.ok(err)
	require.Equal(t, []model.Person{{User: "eve", Via: "ann"}}, offered)
}
