package webhook

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const grace = 30 * time.Second

// fleet is a cluster of Webhooks on one store. Node 1 holds all leases, and node 0 is a
// legacy node. Users 1 and 2 see each other, as do 3 and 4, and so on.
type fleet struct {
	*stage
	to    *receiver
	nodes map[store.Home]*Webhooks

	mu          sync.Mutex
	roster      Roster
	home        map[presence.UserID]store.Home
	sees        map[presence.UserID]bool // the partner is in view
	searched    int                      // users looked for on all nodes
	localChecks int
}

func partner(user presence.UserID) presence.UserID { return ((user - 1) ^ 1) + 1 }

// member implements Homes for one node.
type member struct {
	*fleet
	self store.Home
}

func (m member) Self() store.Home { return m.self }

func (m member) Roster() Roster {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.roster
}

func (m member) Users(context.Context) ([]presence.UserID, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(m.home)), func(u presence.UserID) bool { return m.home[u] != m.self }), nil
}

func (m member) Audit(_ context.Context, checks []Check) (Missing, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.localChecks += len(checks)
	return m.review(m.self, checks), nil
}

// review does what the actors of one node do with checks.
func (f *fleet) review(node store.Home, checks []Check) Missing {
	found := Missing{}
	for _, c := range checks {
		if home, online := f.home[c.User]; !online || home != node {
			continue
		}
		if found[c.User] = nil; f.sees[c.User] || len(c.Friends) == 0 {
			continue
		}
		if found[c.User] = c.Friends; len(c.Spare) == 0 {
			f.nodes[node].Publish(&model.Transition{User: c.User, Friend: partner(c.User), At: now(), Session: c.Session})
		}
	}
	return found
}

func (f *fleet) search(_ context.Context, checks []Check) (Missing, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.searched += len(checks)
	found := Missing{}
	for _, node := range f.roster.Running {
		here := f.review(node, checks)
		if maps.Copy(found, here); node != 0 {
			f.nodes[node].Sought(here)
		}
	}
	return found, f.roster.Complete
}

// playFleet starts nodes 1 to 3, and puts user i+1 at homes[i].
func playFleet(t *testing.T, homes []store.Home, do func(f *fleet)) {
	r := newReceiver(t)
	play(t, len(homes), r, func(s *stage) {
		s.kill()
		f := &fleet{
			stage: s, to: r, nodes: map[store.Home]*Webhooks{}, home: map[presence.UserID]store.Home{}, sees: map[presence.UserID]bool{},
			roster: Roster{Running: []store.Home{1, 2, 3}, Complete: true},
		}
		for _, self := range f.roster.Running {
			c := s.c
			c.queue = 0
			c.Cluster = &Cluster{Subscriptions: s.db, Audit: f.search, Homes: member{f, self}, Grace: grace, Lead: leadAlways}
			if self != 1 {
				c.Cluster.Lead = func(string, func(context.Context)) func() { return func() {} }
			}
			w, err := Open(s.t.Context(), c, s.db, s.views)
			require.NoError(s.t, err)
			defer w.Close(context.Background())
			f.nodes[self] = w
		}
		for i, home := range homes {
			user := presence.UserID(i + 1)
			f.change(func() { f.home[user], f.sees[user] = home, true })
			f.nodes[home].Publish(&model.Transition{User: user, Friend: partner(user), Near: true, At: now(), Session: 1})
		}
		time.Sleep(10 * time.Second)
		require.Len(s.t, r.events(), len(homes))
		f.change(func() { f.searched, f.localChecks = 0, 0 })
		do(f)
	})
}

func (f *fleet) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// lose removes a node from the membership. Its users keep their stored views.
func (f *fleet) lose(node store.Home, confirmed bool) {
	f.nodes[node].stop()
	f.nodes[node].tasks.Wait()
	f.change(func() {
		f.roster.Running = slices.DeleteFunc(slices.Clone(f.roster.Running), func(h store.Home) bool { return h == node })
		f.roster.Complete = confirmed
		maps.DeleteFunc(f.home, func(_ presence.UserID, h store.Home) bool { return h == node })
	})
}

// goneAfter waits, and requires that the views of exactly these users have been ended.
func (f *fleet) goneAfter(wait time.Duration, users ...int) {
	f.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	var got, want []string
	for _, e := range f.to.events() {
		if e.Type == wire.FriendGone {
			got = append(got, string(e.Data.User))
		}
	}
	for _, user := range users {
		want = append(want, fmt.Sprint("user", user))
	}
	require.ElementsMatch(f.t, want, got)
}

func TestAudit_ACrashEndsViewsSoonAfterTheGrace(t *testing.T) {
	playFleet(t, []store.Home{3, 3, 3, 3, 3, 3, 3, 3, 1, 2, 1, 2}, func(f *fleet) {
		f.lose(3, true)
		time.Sleep(time.Second)
		f.change(func() {
			f.home[3], f.sees[3] = 2, false                                 // 4 does not return
			f.home[5], f.sees[5], f.home[6], f.sees[6] = 1, false, 2, false // they have no position yet
		})
		f.goneAfter(grace - 2*time.Second)
		f.change(func() { f.home[7], f.home[8] = 1, 2 }) // just in time
		f.goneAfter(time.Second)
		f.goneAfter(5*time.Second, 1, 2, 3, 4)
		f.change(func() { f.sees[5], f.sees[6] = true, true })
		f.goneAfter(2*f.c.Return, 1, 2, 3, 4)
	})
}

func TestW9_OnlyTheUsersOfAStoppedNodeAreChecked(t *testing.T) {
	homes := append([]store.Home{3, 3}, slices.Repeat([]store.Home{1, 2}, 20)...)
	playFleet(t, homes, func(f *fleet) {
		f.lose(3, true)
		f.goneAfter(2*f.c.Return, 1, 2)
		f.change(func() { require.LessOrEqual(f.t, f.searched+f.localChecks, 2*2*3, "two users, three times") })
		time.Sleep(reviewEvery)
		f.change(func() {
			require.LessOrEqual(f.t, f.searched, 2*3, "the periodic audit asks no other node")
			require.GreaterOrEqual(f.t, f.localChecks, 40)
		})
	})
}

func TestW9_APartitionEndsNoView(t *testing.T) {
	playFleet(t, []store.Home{3, 3}, func(f *fleet) {
		f.lose(3, false)
		f.goneAfter(3 * f.c.Return)
		f.change(func() { f.roster.Complete = true }) // it has crashed over there
		f.goneAfter(grace)
		f.goneAfter(5*time.Second, 1, 2)
	})
}

// Sessions move without publishing anything, and have no actor for a moment.
func TestAudit_AViewFollowsItsUser(t *testing.T) {
	playFleet(t, []store.Home{2, 2}, func(f *fleet) {
		for i := range 13 {
			f.change(func() { clear(f.home) })
			time.Sleep(time.Second)
			f.change(func() { f.home[1], f.home[2] = store.Home(3-i%3), store.Home(3-i%3) })
			time.Sleep(9 * time.Second)
		}
		f.change(func() { require.Zero(f.t, f.searched) })
		f.lose(3, true)
		f.goneAfter(grace)
		f.goneAfter(5*time.Second, 1, 2)
	})
}

func TestAudit_AHomeEndsWhatItsActorsHaveLeft(t *testing.T) {
	playFleet(t, []store.Home{2, 3}, func(f *fleet) {
		f.change(func() { delete(f.home, 1); f.sees[2] = false })
		f.goneAfter(f.c.Return)
		f.goneAfter(f.c.Return/2, 1)
		f.goneAfter(reviewEvery, 1, 2)
	})
}
