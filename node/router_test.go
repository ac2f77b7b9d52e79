package node

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// routedPair opens two nodes that share only PostgreSQL and Redis. The clock of the
// second is ahead by skew. Alice and bob are friends.
func routedPair(t *testing.T, skew time.Duration, changes ...func(*config.Config)) (older, fresh *roomNode) {
	cfg := nodetest.Config(t)
	for _, change := range changes {
		change(&cfg)
	}
	cfg.Store.URL, cfg.Redis.URL = nodetest.Postgres(t), "redis://"+miniredis.RunT(t).Addr()
	cfg.Cluster.Secret, cfg.Cluster.Gossip, cfg.Cluster.Link = "cluster-"+nodetest.Secret, "127.0.0.1:0", "127.0.0.1:0"
	open := func(name string, ahead time.Duration) *roomNode {
		opt := quiet()
		cfg.Node.Name, opt.Now = name, func() time.Time { return time.Now().Add(ahead) }
		n, err := Open(context.Background(), cfg, opt)
		require.NoError(t, err)
		t.Cleanup(n.Kill)
		return &roomNode{Node: n, t: t, cfg: cfg, auth: n.auth}
	}
	older, fresh = open("older", 0), open("fresh", skew)
	require.NoError(t, older.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "alice", B: "bob"}, nil) }))
	for _, n := range []*roomNode{older, fresh} {
		require.Eventually(t, func() bool {
			replies, _ := peer.Call[struct{}, map[presence.UserID]struct{}]("inspect").AskAll(t.Context(), n.clustered().others.Peers, struct{}{})
			return len(replies) == 1
		}, roomPatience, 20*time.Millisecond)
	}
	require.NoError(t, fresh.common.changes.Sync(t.Context())) // or the import reaches its users later
	return older, fresh
}

func TestRouter_SessionsRiseFromAFreshNodeToAnOlderOne(t *testing.T) {
	older, fresh := routedPair(t, 20*time.Second)
	bob := older.user("bob")
	bob.at(1, 1, 1)
	some := func(list string) func(msg) bool {
		return func(m msg) bool { return len(m[list].([]any)) > 0 }
	}
	first := fresh.user("alice")
	first.at(1, 1, 1)
	bob.await("friends", some("near"))
	first.hangUp()
	bob.await("friends", some("gone"))
	require.Eventually(t, func() bool {
		e, err := older.clustered().cache.Lookup(t.Context(), "alice")
		return err == nil && e.Session == 0
	}, roomPatience, 20*time.Millisecond)
	bob.seen = nil

	second := older.user("alice")
	require.Equal(t, older.Instance().String(), second.hello["node"])
	require.Greater(t, second.hello["session"], first.hello["session"])
	second.at(2, 1, 1)
	bob.await("friends", some("near"))
}

func TestRouter_AnUnreachableHomeIsNamedAndKeepsItsUsers(t *testing.T) {
	entry, home := routedPair(t, 0)
	entry.user("alice")
	home.user("bob")
	home.clustered().others.Peers.Close() // gossip goes on

	status, _ := entry.http("bob", http.MethodPost, "/v1/fixes", msg{"fixes": []msg{{"seq": 1, "lat": 1, "lng": 1}}})
	require.Equal(t, http.StatusServiceUnavailable, status)
	second := entry.dial()
	second.send(msg{"type": "connect", "token": entry.token("bob")})
	require.EqualValues(t, presence.Overloaded, second.closed())
	require.Equal(t, 1, entry.host.Users())

	_, me := entry.http("alice", http.MethodGet, "/v1/me", nil)
	require.Equal(t, []any{"fresh"}, me["partial"])
	look, err := entry.inspector().Look(t.Context(), "bob")
	require.NoError(t, err)
	require.Equal(t, []string{"fresh"}, look.Partial)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, entry.PublicURL()+"/v1/presence", strings.NewReader(`{"users":["bob"]}`))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+nodetest.Key)
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, "fresh", resp.Header.Get("Kith-Partial"))
}

func TestRouter_AGuestHasOneHome(t *testing.T) {
	entry, home := routedPair(t, 0)
	alice := home.user("alice")
	invite := alice.do("invite", msg{"room": alice.do("create", nil)["room"]})["invite"]
	first := home.guest(invite, "Sam")
	second := entry.dial()
	second.send(msg{"type": "connect", "token": first.hello["token"], "device": "second"})
	require.Equal(t, first.hello["session"], second.await("connected", nil)["session"])
	second.event("state")
}

// The old home has not read a change when the user leaves it, and the new home has read it
// before the user arrives.
func TestRouter_AMovingUserMissesNoChange(t *testing.T) {
	older, fresh := routedPair(t, 0)
	bob, alice := fresh.user("bob"), older.user("alice")
	bob.at(1, 1, 1)
	alice.at(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	older.common.changes.Close()
	ids, err := fresh.common.names.Resolve(t.Context(), []presence.PublicID{"alice", "bob"})
	require.NoError(t, err)
	_, err = fresh.store.SetShare(t.Context(), ids[0], ids[1], presence.None, 0, nil)
	require.NoError(t, err)
	require.NoError(t, fresh.common.changes.Sync(t.Context()))

	alice = fresh.user("alice")
	require.Equal(t, fresh.Instance().String(), alice.hello["node"])
	require.Empty(t, alice.await("friends", nil)["near"], "sharing is mutual")
}

func TestRouter_AReportFollowsAUserWhoHasJustMoved(t *testing.T) {
	older, fresh := routedPair(t, 0)
	bob, alice := older.user("bob"), older.user("alice")
	bob.at(1, 1, 1)
	alice.at(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	require.Equal(t, fresh.Instance().String(), fresh.user("alice").hello["node"])

	ids, err := older.common.names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	at, err := geo.FromDegrees(1.0001, 1)
	require.NoError(t, err)
	fix := presence.Fix{At: at, Seq: 2, TS: presence.Millis(time.Now().UnixMilli()), Accuracy: 5}
	older.host.Start(actors.User(ids[0]), user.NewReport(&presence.Batch{User: ids[0], Device: presence.DefaultDevice, Fixes: []presence.Fix{fix}}))
	bob.await("friends", func(m msg) bool {
		near := m["near"].([]any)
		return len(near) > 0 && near[0].(map[string]any)["lat"] == 1.0001
	})
	_, here, err := views.New(older.host, nil, nil).Inspect(t.Context(), ids[0], false) // asks no other node
	require.NoError(t, err)
	require.False(t, here, "the report has started no second session")
}

// The old session writes its entry between the new home's claim and the handover, and ends.
func TestRouter_ASupersededSessionLeavesItsCheckpoint(t *testing.T) {
	older, fresh := routedPair(t, 0)
	bob, alice := older.user("bob"), older.user("alice")
	bob.at(1, 1, 1)
	bob.await("friends", nil) // if both arrive at once, alice may still be reading a friendship when she moves
	alice.at(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	ids, err := older.common.names.Resolve(t.Context(), []presence.PublicID{"alice"})
	require.NoError(t, err)
	last, err := older.store.NextSession(t.Context(), ids[0], presence.Session(time.Now().Add(time.Minute).UnixMicro()))
	require.NoError(t, err)
	older.clustered().homes.Superseded(ids[0], fresh.Instance(), last+store.SessionStep) // the number of the next claim
	require.EqualValues(t, presence.Moved, alice.closed())

	require.Len(t, fresh.user("alice").await("friends", nil)["near"], 1)
	families, err := fresh.metrics.Gather()
	require.NoError(t, err)
	reads := families[slices.IndexFunc(families, func(f *dto.MetricFamily) bool { return f.GetName() == "kith_friend_reads_total" })]
	require.Zero(t, reads.GetMetric()[0].GetCounter().GetValue(), "lists read")
}

// slowSessions calls meanwhile, and answers just when its time is up.
type slowSessions struct {
	routing.Store
	meanwhile func()
}

func (s slowSessions) NextSession(ctx context.Context, user presence.UserID, least presence.Session) (presence.Session, error) {
	s.meanwhile()
	<-ctx.Done()
	return s.Store.NextSession(context.WithoutCancel(ctx), user, least)
}

func TestRouter_ASlowDatabaseCausesNoSecondHome(t *testing.T) {
	t.Parallel()
	slow, other := routedPair(t, 0)
	slow.clustered().router.Store = slowSessions{slow.clustered().router.Store, func() { other.user("alice") }}
	alice, err := slow.store.User(t.Context(), "alice")
	require.NoError(t, err)
	ours, _ := slow.clustered().router.Claim(t.Context(), alice.ID, "alice")
	require.False(t, ours)
}

// After a crash all users of the node return at once, and some lookups of their entries time out.
func TestRouter_AFailedLookupLosesNoPosition(t *testing.T) {
	t.Parallel()
	// The resumed session must outlast alice's reconnect, also on a busy machine.
	older, fresh := routedPair(t, 0, func(c *config.Config) { c.Presence.OfflineGrace = time.Minute })
	bob, alice := fresh.user("bob"), older.user("alice")
	bob.at(1, 1, 1)
	alice.at(1, 1, 1)
	alice.await("friends", func(m msg) bool { return len(m["near"].([]any)) > 0 })
	stored, err := fresh.store.User(t.Context(), "alice")
	require.NoError(t, err)
	dead := older.Instance()
	older.Kill()
	require.Eventually(t, func() bool {
		m, known := fresh.clustered().router.Member(dead)
		return known && m == nil
	}, time.Minute, 20*time.Millisecond)

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	here := fresh.clustered().router.Here
	fresh.clustered().router.Here = func(ctx context.Context, user presence.UserID) (presence.Session, error) {
		defer expire() // the lookup comes next
		return here(ctx, user)
	}
	ours, err := fresh.clustered().router.Claim(ctx, stored.ID, "alice")
	require.NoError(t, err)
	require.True(t, ours)
	require.Len(t, fresh.user("alice").await("friends", nil)["near"], 1)
}
