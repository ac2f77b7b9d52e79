package scenarios

import (
	"database/sql"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// growthCrowds is the table of TestGrowth. Each crowd has its own operations.
var growthCrowds = []growthCrowd{
	{"accounts", 100, accountsCrowd},
	{"busy room", 100, busyRoom},
	{"festival", 2400, festivalCrowd},
	{"friends", 30, friendsCrowd},
	{"friends of a friend", 30, popularFriendCrowd},
	{"lingering", 300, lingerCrowd},
	{"links", 100, linksCrowd},
	{"quiet room", 100, quietRoom},
	{"witnesses of an SOS", 30, witnessesCrowd},
}

// growthCrowd is a situation that is built at size, and at ten times that size.
type growthCrowd struct {
	name string
	size int
	// build runs in virtual time. It has to start the town, unless its operations need none.
	build func(g *growth, size int) []operation
}

// operation is measured growthRounds times, and the lowest of each count is compared. That leaves
// out periodic work, unless do waits for it, and what only the first round costs.
type operation struct {
	name string
	// do has to check its effect, and to work again in the next round.
	do func(round int)
	// undo prepares the next round, and is not measured. It may be nil.
	undo func()
	// recipients divides the bytes and messages of an operation that must tell every peer; 0 = it need not.
	recipients int
	// parts divides all counts of an operation whose job is to change so many things; 0 = it is not.
	parts int
	// exempt is a count that may grow, because the result lists the crowd.
	exempt string
}

const growthRounds = 3

// growth is a town whose work is counted.
type growth struct {
	*town
	// counters return running totals. A crowd may add its own.
	counters map[string]func() int64
}

// TestGrowth requires that ten times the crowd costs at most twice as much for each operation. It
// compares counts and not times, so the load of the machine does not matter. -v prints them.
func TestGrowth(t *testing.T) {
	t.Parallel()
	for _, crowd := range growthCrowds {
		t.Run(crowd.name, func(t *testing.T) {
			t.Parallel()
			var costs [2]map[string]float64
			ok := t.Run("sizes", func(t *testing.T) {
				for i, size := range [...]int{crowd.size, 10 * crowd.size} {
					t.Run(fmt.Sprint(size), func(t *testing.T) {
						onOneNode(t, func(_ *testing.T, n *town) {
							g := newGrowth(n)
							costs[i] = g.measure(crowd.build(g, size))
						})
					})
				}
			})
			if !ok || costs[0] == nil || costs[1] == nil { // -run may select one size
				return
			}
			for _, what := range slices.Sorted(maps.Keys(costs[0])) {
				small, large := costs[0][what], costs[1][what]
				t.Logf("%-75s %9.1f %9.1f", what, small, large)
				assert.LessOrEqual(t, large, 2*max(small, 1), "%s: %.1f at %d, and %.1f at %d", what, small, crowd.size, large, 10*crowd.size)
			}
		})
	}
}

type byteCounter struct{ atomic.Int64 }

func (c *byteCounter) Write(b []byte) (int, error) {
	c.Add(int64(len(b)))
	return len(b), nil
}

const clientBytes, actorMessages = "bytes to clients", "actor messages"

func newGrowth(n *town) *growth {
	db, said := sqlmeter.Watch(n.t, filepath.Join(n.cfg.Node.Data, "kith.db")), new(byteCounter)
	n.said = said
	return &growth{n, map[string]func() int64{
		"rows read": db.Read.Load, "rows written": db.Written.Load, "SQL steps": db.Steps.Load,
		clientBytes: said.Load, actorMessages: n.handledMessages,
	}}
}

// handledMessages is how many messages the actors of the running nodes have handled.
func (tw *town) handledMessages() (sum int64) {
	for _, n := range tw.nodes() {
		families, err := n.Metrics.Gather()
		require.NoError(tw.t, err)
		for _, f := range families {
			if f.GetName() == "kith_turn_messages" {
				sum += int64(f.GetMetric()[0].GetHistogram().GetSampleSum())
			}
		}
	}
	return sum
}

// measure returns each count of each operation, including its effects in the following second.
func (g *growth) measure(all []operation) map[string]float64 {
	costs := map[string]float64{}
	for _, op := range all {
		for round := range growthRounds {
			g.wait(time.Second)
			before := map[string]int64{}
			for name, count := range g.counters {
				before[name] = count()
			}
			op.do(round)
			g.wait(time.Second)
			for name, count := range g.counters {
				what, cost := op.name+": "+name, float64(count()-before[name])
				if op.recipients > 0 && (name == clientBytes || name == actorMessages) {
					cost /= float64(op.recipients)
				}
				cost /= float64(max(op.parts, 1))
				if name != op.exempt && (round == 0 || cost < costs[what]) {
					costs[what] = cost
				}
			}
			if op.undo != nil {
				op.undo()
			}
		}
	}
	return costs
}

// seed writes to the store directly, which is much faster than a call for each member of a crowd.
// On PostgreSQL it takes no arguments.
func (g *growth) seed(statement string, args ...any) {
	g.t.Helper()
	if g.cfg.Store.Postgres() {
		pgtest.Exec(g.t, g.cfg.Store.URL, statement)
		return
	}
	db, err := sql.Open("sqlite", filepath.Join(g.cfg.Node.Data, "kith.db")+"?_busy_timeout=30000")
	require.NoError(g.t, err)
	defer db.Close()
	_, err = db.Exec(statement, args...)
	require.NoError(g.t, err)
}

func crowdUser(i int) string { return fmt.Sprintf("u%04d", i) }

// populate starts the town with users who have names. Each is a friend of the next.
func (g *growth) populate(size int) {
	g.start(often, func(c *config.Config) { c.Presence.OfflineGrace, c.Presence.KeepArrivals = 2*time.Second, time.Hour })
	_, err := g.node.Store.ImportFriends(g.t.Context(), func(yield func(store.Pair, error) bool) {
		for i := 1; i < size && yield(store.Pair{A: presence.PublicID(crowdUser(i - 1)), B: presence.PublicID(crowdUser(i))}, nil); i++ {
		}
	}, presence.Millis(g.now.now().UnixMilli()), nil)
	require.NoError(g.t, err)
	g.seed(`UPDATE "user" SET name = 'Name of ' || public`)
}

// accountsCrowd has two friends among other users, of whom a tenth are online in the same street.
func accountsCrowd(g *growth, size int) []operation {
	g.cfg.Auth.MemberInvites = true
	g.populate(size)
	browser := g.browserOf("erin")
	g.seed(`INSERT INTO introduction SELECT id, id - 1, id - 2, 0, ?1 FROM user WHERE id > 2 AND public LIKE 'u%'`, g.now.now().Add(time.Hour).UnixMilli())
	g.seed(`INSERT INTO geofence (user, id, name, lat, lng, radius, created, rev, side, ts, shares) SELECT id, 'home', 'Home', 1, 1, 100, 1, 1, 0, 0, 0 FROM user WHERE public LIKE 'u%'`)
	g.seed(`INSERT INTO tracker_region SELECT id, 'phone', '{}', 1 FROM user WHERE public LIKE 'u%'`)
	for i := range size / 10 {
		g.user(crowdUser(i)).at(float64(i))
	}
	g.befriend("alice", "bob")
	g.befriend("bob", "carol")
	g.befriend("erin", "fred")
	g.befriend("erin", "gail")
	alice, bob, operator := g.user("alice").at(0), g.user("bob").at(0), g.holder(nodetest.Key, anyNode)
	friends := func(list string) {
		bob.await("friends", func(m msg) bool { changed, _ := m[list].([]any); return len(changed) > 0 })
	}
	succeeds := func(m msg) { require.Equal(g.t, "ok", alice.request(m)["type"]) }
	friends("near")
	var carol *rawClient
	return []operation{
		{name: "a fix", do: func(round int) { alice.at(float64(100 * (round + 1))); friends("near") }},
		{
			name: "a login",
			do:   func(int) { carol = g.user("carol").at(0); friends("near") },
			undo: func() { carol.hangUp(); friends("gone") },
		},
		{
			name: "a hide",
			do:   func(int) { succeeds(msg{"type": "share", "mode": "none"}); friends("gone") },
			undo: func() { succeeds(msg{"type": "share", "mode": "exact"}); alice.at(0); friends("near") },
		},
		{
			name: "a friendship",
			do:   func(int) { operator.ok(http.MethodPut, "/v1/users/alice/friends/carol", nil) },
			undo: func() { operator.ok(http.MethodDelete, "/v1/users/alice/friends/carol", nil) },
		},
		{
			name: "an SOS",
			do:   func(int) { succeeds(msg{"type": "sos", "on": true}); bob.await("sos", nil) },
			undo: func() { succeeds(msg{"type": "sos", "on": false}); g.wait(10 * time.Second); bob.seen = nil },
		},
		{name: "an invite for a new user", do: func(int) { g.redeem(browser.invite(`{"name":"Dora"}`), 201) }},
		{name: "a backend's invite for a new user", do: func(round int) {
			status, _ := g.call(http.MethodPost, fmt.Sprintf("/v1/users/New%d/invites", round), nodetest.Key, msg{})
			require.Equal(g.t, http.StatusCreated, status)
		}},
		{name: "an invite with an introduction", do: func(int) {
			require.Contains(g.t, g.redeem(browser.invite(`{"name":"Dora","introduce":["fred"]}`), 201).ok(http.MethodGet, "/v1/me", nil), `"asked":[{"user":"fred"`)
		}},
		{name: "an introduction that ends in a friendship, over HTTP", do: func(int) {
			browser.ok(http.MethodPost, "/v1/me/introductions", msg{"a": "fred", "b": "gail"})
			require.Contains(g.t, g.ask("fred", http.MethodGet, "/v1/me/introductions", nil), "gail")
			g.ask("fred", http.MethodPut, "/v1/me/friends/gail", nil)
			g.ask("gail", http.MethodPut, "/v1/me/friends/fred", nil)
			g.ask("gail", http.MethodDelete, "/v1/me/friends/fred", nil)
			g.ask("fred", http.MethodDelete, "/v1/me/introductions/gail", nil)
		}},
		{name: "a backend's place, which OwnTracks receives", do: func(round int) {
			operator.ok(http.MethodPut, "/v1/users/fred/places/school", msg{"name": fmt.Sprint("School ", round), "lat": 1, "lng": 1, "radius_m": 100})
			require.Contains(g.t, operator.ok(http.MethodGet, "/v1/users/fred/places", nil), "School")
			require.Contains(g.t, g.ask("fred", http.MethodPost, "/owntracks", msg{"_type": "location", "lat": 1, "lon": 2, "tst": g.now.now().Unix()}), "School")
			operator.ok(http.MethodDelete, "/v1/users/fred/places/school", nil)
		}},
		{name: "the nearby list", do: func(int) { require.Contains(g.t, g.as("bob", anyNode).near(), "alice") }},
		{name: "the own account", do: func(int) { require.Contains(g.t, g.ask("alice", http.MethodGet, "/v1/me", nil), "bob") }},
		{name: "the own arrivals", do: func(int) { require.Contains(g.t, g.ask("bob", http.MethodGet, "/v1/me/arrivals", nil), `"arrivals"`) }},
		{name: "the own history", do: func(int) { require.Contains(g.t, g.ask("alice", http.MethodGet, "/v1/history", nil), "13.4") }},
		{name: "a report over HTTP", do: func(round int) { g.as("carol", anyNode).at(float64(100 * round)); friends("near") }},
	}
}

// friendsCrowd has one user who is online, and a friend of all others.
func friendsCrowd(g *growth, size int) []operation {
	g.populate(size)
	_, err := g.node.Store.ImportFriends(g.t.Context(), func(yield func(store.Pair, error) bool) {
		for i := 0; i < size && yield(store.Pair{A: "alice", B: presence.PublicID(crowdUser(i))}, nil); i++ {
		}
	}, presence.Millis(g.now.now().UnixMilli()), nil)
	require.NoError(g.t, err)
	g.user("alice").at(0)
	choose := func(on bool) int {
		g.ask("alice", http.MethodPut, "/v1/me/alerts", msg{"near": on, "battery": on})
		return strings.Count(g.ask("alice", http.MethodGet, "/v1/me/alerts", nil), `"user"`)
	}
	return []operation{{
		name: "alerts about all friends", parts: size,
		do:   func(int) { require.Equal(g.t, size, choose(true)) },
		undo: func() { require.Zero(g.t, choose(false)) },
	}, {
		name: "learning what she allows",
		do:   func(int) { g.watchAllowed("alice", "tablet").await("allowed", nil) },
	}}
}

// popularFriendCrowd is friendsCrowd, in which one of alice's friends is suspended.
func popularFriendCrowd(g *growth, size int) []operation {
	friendsCrowd(g, size)
	suspend := func() { g.setSuspended(crowdUser(0), true) }
	suspend()
	return []operation{{
		name: "lifting the suspension", undo: suspend,
		do: func(int) { g.setSuspended(crowdUser(0), false) },
	}, {
		name: "opting in to strangers", exempt: "SQL steps", // the list of strangers omits each friend
		do: func(int) {
			g.ask("alice", http.MethodPut, "/v1/me/strangers", msg{})
			require.Contains(g.t, g.ask("alice", http.MethodGet, "/v1/strangers", nil), `"status":"ok"`)
		},
		undo: func() { g.ask("alice", http.MethodDelete, "/v1/me/strangers", nil) },
	}}
}
