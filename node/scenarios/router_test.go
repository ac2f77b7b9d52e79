package scenarios

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// routedPair opens two nodes that share only PostgreSQL and Redis. The clock of the
// second is ahead by skew. Alice and bob are friends.
func routedPair(t *testing.T, skew time.Duration, changes ...func(*config.Config)) (tw *town, older, fresh *Node) {
	tw = planTown(t, 2, nil).configure(append(changes, onPostgres(t))...)
	tw.open(0)
	tw.opt.Now = func() time.Time { return time.Now().Add(skew) }
	tw.open(1)
	tw.befriend("alice", "bob")
	for _, n := range tw.slots {
		eventually(t, func() bool {
			replies, _ := peer.Call[struct{}, map[presence.UserID]struct{}]("inspect").AskAll(t.Context(), n.Others.Peers, struct{}{})
			return len(replies) == 1
		})
	}
	return tw, tw.slots[0], tw.slots[1]
}

func TestRouter_SessionsRiseFromAFreshNodeToAnOlderOne(t *testing.T) {
	t.Parallel()
	tw, older, _ := routedPair(t, 20*time.Second, func(c *config.Config) { c.Presence.OfflineGrace = time.Second })
	bob := tw.as("bob", 0).connect("default")
	bob.fix(1, 1, 1)
	some := func(list string) func(msg) bool {
		return func(m msg) bool { return len(m[list].([]any)) > 0 }
	}
	first := tw.as("alice", 1).connect("default")
	first.fix(1, 1, 1)
	bob.await("friends", some("near"))
	first.hangUp()
	bob.await("friends", some("gone"))
	eventually(t, func() bool {
		e, err := older.Cache.Lookup(t.Context(), "alice")
		return err == nil && e.Session == 0
	})
	bob.seen = nil

	second := tw.as("alice", 0).connect("default")
	require.Equal(t, older.Instance().String(), second.hello["node"])
	require.Greater(t, second.hello["session"], first.hello["session"])
	second.fix(2, 1, 1)
	bob.await("friends", some("near"))
}

func TestRouter_AnUnreachableHomeIsNamedAndKeepsItsUsers(t *testing.T) {
	t.Parallel()
	tw, entry, home := routedPair(t, 0)
	tw.as("alice", 0).connect("default")
	tw.as("bob", 1).connect("default")
	home.Others.Peers.Close() // gossip goes on

	bob := tw.as("bob", 0)
	bob.expect(http.StatusServiceUnavailable, "POST /v1/fixes", msg{"fixes": []msg{{"seq": 1, "lat": 1, "lng": 1}}})
	second := bob.dial(msg{"token": bob.token})
	require.EqualValues(t, model.Overloaded, second.closed())
	require.Equal(t, 1, entry.Host.Users())

	me := decodeAs[msg](t, tw.as("alice", 0).expect(200, "GET /v1/me", nil))
	require.Equal(t, []any{"n1"}, me["partial"])
	look, err := views.Inspector{Views: entry.Views, Store: entry.Store}.Look(t.Context(), "bob")
	require.NoError(t, err)
	require.Equal(t, []string{"n1"}, look.Partial)
	resp, _ := tw.holder(nodetest.Key, 0).do(http.MethodPost, "/v1/presence", `{"users":["bob"]}`)
	require.Equal(t, "n1", resp.Header.Get("Kith-Partial"))
}

func TestRouter_AGuestHasOneHome(t *testing.T) {
	t.Parallel()
	tw, _, _ := routedPair(t, 0)
	alice := tw.as("alice", 1).connect("default")
	invite := alice.do("invite", msg{"room": alice.do("create", nil)["room"]})["invite"]
	first := tw.holder("", 1).guest(invite, "Sam")
	second := tw.holder("", 0).dial(msg{"token": first.hello["token"], "device": "second"})
	require.Equal(t, first.hello["session"], second.await("connected", nil)["session"])
	second.event("state")
}

// The old home has not read a change when the user leaves it, and the new home has read it
// before the user arrives.
func TestRouter_AMovingUserMissesNoChange(t *testing.T) {
	t.Parallel()
	tw, older, fresh := routedPair(t, 0)
	bob, alice := tw.as("bob", 1).connect("default"), tw.as("alice", 0).connect("default")
	bob.fix(1, 1, 1)
	alice.fix(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	older.ChangeLog.Close()
	ids, err := fresh.Names.Resolve(t.Context(), []presence.PublicID{"alice", "bob"})
	require.NoError(t, err)
	_, err = fresh.Store.SetShare(t.Context(), ids[0], ids[1], presence.None, 0, nil)
	require.NoError(t, err)
	require.NoError(t, fresh.ChangeLog.Sync(t.Context()))

	alice = tw.as("alice", 1).connect("default")
	require.Equal(t, fresh.Instance().String(), alice.hello["node"])
	require.Empty(t, alice.await("friends", nil)["near"], "sharing is mutual")
}

func TestRouter_AReportFollowsAUserWhoHasJustMoved(t *testing.T) {
	t.Parallel()
	tw, older, fresh := routedPair(t, 0)
	bob, alice := tw.as("bob", 0).connect("default"), tw.as("alice", 0).connect("default")
	bob.fix(1, 1, 1)
	alice.fix(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	require.Equal(t, fresh.Instance().String(), tw.as("alice", 1).connect("default").hello["node"])

	ids, err := older.Names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	at, err := geo.FromDegrees(1.0001, 1)
	require.NoError(t, err)
	fix := model.Fix{At: at, Seq: 2, TS: presence.Millis(time.Now().UnixMilli()), Accuracy: 5}
	older.Host.Start(protocol.User(ids[0]), user.NewReport(&model.Batch{User: ids[0], Device: model.DefaultDevice, Fixes: []model.Fix{fix}}))
	bob.await("friends", func(m msg) bool {
		near := m["near"].([]any)
		return len(near) > 0 && near[0].(map[string]any)["lat"] == 1.0001
	})
	_, here, err := views.New(older.Host, nil, nil).Inspect(t.Context(), ids[0], false) // asks no other node
	require.NoError(t, err)
	require.False(t, here, "the report has started no second session")
}

// The old session writes its entry between the new home's claim and the handover, and ends.
func TestRouter_ASupersededSessionLeavesItsCheckpoint(t *testing.T) {
	t.Parallel()
	tw, older, fresh := routedPair(t, 0)
	bob, alice := tw.as("bob", 0).connect("default"), tw.as("alice", 0).connect("default")
	bob.fix(1, 1, 1)
	bob.await("friends", nil) // if both arrive at once, alice may still be reading a friendship when she moves
	alice.fix(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	ids, err := older.Names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	last, err := older.Store.NextSession(t.Context(), ids[0], model.Session(time.Now().Add(time.Minute).UnixMicro()))
	require.NoError(t, err)
	older.Homes.Superseded(ids[0], fresh.Instance(), last+store.SessionStep) // the number of the next claim
	require.EqualValues(t, model.Moved, alice.closed())

	require.Len(t, tw.as("alice", 1).connect("default").await("friends", nil)["near"], 1)
	require.Zero(t, metricOf(fresh, "kith_friend_reads_total", "all"))
}

// slowSessions calls meanwhile, and answers just when its time is up.
type slowSessions struct {
	routing.Store
	meanwhile func()
}

func (s slowSessions) NextSession(ctx context.Context, user presence.UserID, least model.Session) (model.Session, error) {
	s.meanwhile()
	<-ctx.Done()
	return s.Store.NextSession(context.WithoutCancel(ctx), user, least)
}

func TestRouter_ASlowDatabaseCausesNoSecondHome(t *testing.T) {
	t.Parallel()
	tw, slow, _ := routedPair(t, 0)
	slow.Router.Store = slowSessions{slow.Router.Store, func() { tw.as("alice", 1).connect("default") }}
	alice, err := slow.Store.User(t.Context(), "alice")
	require.NoError(t, err)
	ours, _ := slow.Router.Claim(t.Context(), alice.ID, "alice")
	require.False(t, ours)
}

// After a crash all users of the node return at once, and some lookups of their entries time out.
func TestRouter_AFailedLookupLosesNoPosition(t *testing.T) {
	t.Parallel()
	tw, older, fresh := routedPair(t, 0)
	bob, alice := tw.as("bob", 1).connect("default"), tw.as("alice", 0).connect("default")
	bob.fix(1, 1, 1)
	alice.fix(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	stored, err := fresh.Store.User(t.Context(), "alice")
	require.NoError(t, err)
	cached := func() bool { // the write is asynchronous, and a busy machine can cause an outage of the cache
		entry, err := fresh.Router.Cache.Lookup(t.Context(), "alice")
		return err == nil && entry.Located
	}
	eventually(t, cached)
	dead := older.Instance()
	tw.kill(0)
	eventually(t, func() bool {
		m, known := fresh.Router.Member(dead)
		return known && m == nil && cached()
	})

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	here := fresh.Router.Here
	fresh.Router.Here = func(ctx context.Context, user presence.UserID) (model.Session, error) {
		defer expire() // the lookup comes next
		return here(ctx, user)
	}
	ours, err := fresh.Router.Claim(ctx, stored.ID, "alice")
	require.NoError(t, err)
	require.True(t, ours)
	require.Len(t, tw.as("alice", 1).connect("default").await("friends", nil)["near"], 1)
}
