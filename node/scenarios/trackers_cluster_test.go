package scenarios

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// The phones of these tests have no friends, whose lookups would also bring them back.

// deathNoticed is how long the nodes may take to declare a few deaths.
const deathNoticed = 30 * time.Second

// addPhones has n new users report over HTTP to each of these nodes, and returns them in that order.
func (tw *town) addPhones(n int, slots ...int) (phones []string) {
	for _, slot := range slots {
		for i := range n {
			phones = append(phones, fmt.Sprintf("phone%d-%d", slot, i))
			tw.as(phones[len(phones)-1], slot).at(0)
		}
	}
	tw.wait(2 * time.Second) // until they are stored
	return phones
}

// offline returns those of the users who have no actor.
func (tw *town) offline(users []string) []string {
	return slices.DeleteFunc(slices.Clone(users), func(user string) bool { return tw.homeOf(user) != anyNode })
}

// requireOnline fails unless all users have an actor before their friends would miss them.
func (tw *town) requireOnline(users []string) {
	tw.t.Helper()
	for end := time.Now().Add(deathNoticed); len(tw.offline(users)) > 0 && time.Now().Before(end); {
		tw.wait(2 * time.Second)
	}
	require.Empty(tw.t, tw.offline(users), "these phones stay offline")
}

// awaitMembers waits until each running node counts as many members as are running.
func (tw *town) awaitMembers() {
	tw.t.Helper()
	for _, n := range tw.nodes() {
		for began := time.Now(); metricOf(n, "kith_members") != len(tw.nodes()); tw.wait(time.Second) {
			require.Less(tw.t, time.Since(began), patience, "the nodes disagree about the members")
		}
	}
}

// Two nodes cannot call each other, so they may begin their recovery with other members than the rest.
func TestTrackers_ReturnWhenAThirdOfTheNodesIsReplaced(t *testing.T) {
	onNodes(t, 8, func(_ *testing.T, tw *town) {
		tw.configure().open(0, 1, 2, 3, 4, 5)
		phones := tw.addPhones(12, 4, 5)
		tw.cluster.RefuseLink(0, 1)
		tw.kill(4)
		tw.kill(5)
		tw.awaitMembers()
		tw.wait(time.Second)
		tw.startVirtual(6)
		tw.startVirtual(7)
		tw.awaitMembers()
		tw.cluster.Heal()
		tw.requireOnline(phones)
	})
}

// The second node gets a share of the first one's phones, because its own death is not known yet.
func TestTrackers_ReturnWhenANodeDiesDuringTheRecovery(t *testing.T) {
	onNodes(t, 4, func(t *testing.T, tw *town) {
		phones := tw.start().addPhones(12, 3)
		tw.kill(3)
		tw.wait(4 * time.Second)
		tw.kill(2)
		tw.requireOnline(phones)
		homes := map[int]bool{}
		for _, phone := range phones {
			homes[tw.homeOf(phone)] = true
		}
		require.Len(t, homes, 2, "the survivors share the phones")

		tw.kill(1)
		tw.requireOnline(phones)
	})
}

func TestTrackers_ReturnAfterADrainAndACrash(t *testing.T) {
	onNodes(t, 3, func(_ *testing.T, tw *town) {
		phones := tw.start().addPhones(6, 2)
		tw.drain(2)
		tw.kill(1)
		tw.requireOnline(phones)
	})
}

// The phone's last report went to a node that keeps running, and the new home dies at once.
func TestTrackers_ReturnAfterASocketHasMovedTheUser(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		phones := tw.start().addPhones(2, 0)
		for _, phone := range phones {
			tw.as(phone, 1).connect("tablet")
			require.Equal(t, 1, tw.homeOf(phone))
		}
		tw.kill(1)
		tw.requireOnline(phones)
	})
}

// The rows of release 0.9 and earlier have no home.
func TestTrackers_ReturnWithoutAStoredHome(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		g := newGrowth(tw)
		phones := tw.start().addPhones(4, 1, 2)
		g.seed("UPDATE tracker SET home = 0, session = 0")
		tw.kill(2)
		tw.requireOnline(phones)
		require.Equal(t, 1, tw.homeOf(phones[0]), "a phone with a home stays there")
		tw.kill(1)
		tw.requireOnline(phones)
	})
}

func TestTrackers_ACrashRestoresNoStalePhoneAndShowsNoHiddenOne(t *testing.T) {
	onNodes(t, 2, func(t *testing.T, tw *town) {
		g := newGrowth(tw)
		tw.start(func(c *config.Config) { c.Presence.OfflineGrace = 5 * time.Second })
		phones := tw.addPhones(3, 1)
		shown, hidden, stale := phones[0], phones[1], phones[2]
		tw.befriend("viewer", shown, hidden)
		tw.as(hidden, 0).ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "none"}})
		g.seed("UPDATE tracker SET heard = 1 WHERE user = ?", int64(tw.id(stale)))
		tw.kill(1)
		tw.requireOnline([]string{shown, hidden})
		viewer := tw.as("viewer", 0)
		viewer.at(100)
		viewer.sees(map[string]float64{shown: 100})
		require.Equal(t, anyNode, tw.homeOf(stale))
	})
}

// The page takes the user to another node before the phone is restored, and Redis cannot tell of the phone.
func TestTrackers_OutlastAPageThatReconnectedWithoutRedis(t *testing.T) {
	stop, flush := func(tw *town) { tw.cluster.StopRedis() }, func(tw *town) { tw.cluster.FlushRedis() }
	shown := map[string]float64{"ann": 100}
	for name, c := range map[string]struct {
		fault         func(*town)
		before, after string // her share at the phone's report, and once the page is open
		want          map[string]float64
	}{
		"Redis is down":           {stop, "exact", "exact", shown},
		"Redis has lost its data": {flush, "exact", "exact", shown},
		"she is hiding":           {stop, "none", "none", nil},
		"she hides on the page":   {flush, "exact", "none", nil},
		"she ends a hide there":   {flush, "none", "exact", nil},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				share := func(slot int, mode string) {
					tw.as("ann", slot).ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": mode}})
				}
				tw.start().befriend("ann", "bob")
				share(2, c.before)
				tw.as("ann", 2).at(0)
				tw.wait(2 * time.Second) // until the phone is stored
				c.fault(tw)
				tw.kill(2)
				page := tw.as("ann", 0).connect("page")
				share(0, c.after)
				tw.cluster.Heal()
				tw.wait(time.Minute)
				page.hangUp()
				tw.wait(2 * time.Minute)

				require.NotEqual(t, anyNode, tw.homeOf("ann"), "her phone's last report still holds")
				bob := tw.as("bob", 1)
				bob.at(100)
				tw.wait(5 * time.Second)
				bob.sees(c.want)
			})
		})
	}
}
