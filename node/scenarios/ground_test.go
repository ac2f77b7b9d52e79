package scenarios

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// ground is a town for tests of strangers. Its clock stands still until the test sets it, and
// its secret is fixed, so two grounds in which the same is done answer the same, byte for byte.
type ground struct {
	*town
	seq    atomic.Int64
	pooled sync.Map // user → bool; see optingIn
}

func newGround(tw *town, changes ...func(*config.Config)) *ground {
	t := tw.t
	t.Helper()
	tw.now.from = dawn
	tw.cfg.Presence.StaleAfter = 24 * time.Hour // so that people need not report all the time
	db, err := database.OpenSQLite(t.Context(), &tw.cfg, tw.opt.Log)
	require.NoError(t, err)
	_, err = db.Secret(t.Context(), "strangers", []byte("the same in all!"))
	require.NoError(t, err)
	require.NoError(t, db.Close())
	return &ground{town: tw.start(changes...)}
}

// tick lets the time come when strangers have been shown what is new.
func (g *ground) tick() {
	g.t.Helper()
	rules := g.node.Strangers
	now := presence.Millis(g.now.now().UnixMilli())
	next := rules.TickTime(rules.TickAt(now) + 1)
	g.later(time.Duration(next-now-1) * time.Millisecond) // by now all have said where they are
	for _, n := range g.nodes() {
		require.NoError(g.t, n.Listings.Queue.Flush(g.t.Context()))
	}
	g.later(time.Duration(rules.Tick/8) * time.Millisecond)
}

// at reports where a user is.
func (g *ground) at(user string, p geo.Point) {
	g.t.Helper()
	lat, lng := p.Degrees()
	fix := map[string]any{"seq": g.seq.Add(1), "lat": lat, "lng": lng, "ts": g.now.now().UnixMilli()}
	g.ask(user, http.MethodPost, "/v1/fixes", map[string]any{"fixes": []any{fix}})
}

// each reports where users are, all at a time: a report is answered once it is on disk.
func (g *ground) each(where map[string]geo.Point) {
	g.t.Helper()
	var all sync.WaitGroup
	for user, p := range where {
		all.Go(func() { g.at(user, p) })
	}
	all.Wait()
}

// surely reports where users are, and again when that is believed.
func (g *ground) surely(where map[string]geo.Point) {
	g.t.Helper()
	g.each(where)
	g.later(5 * time.Second)
	g.each(where)
}

// one is a stranger as clients see them.
type one struct{ ID, Name, Bucket, Seen string }

// sees returns what GET /v1/strangers says.
func (g *ground) sees(user string) (near []one, raw string) {
	g.t.Helper()
	raw = g.ask(user, http.MethodGet, "/v1/strangers", nil)
	var body struct{ Near []one }
	require.NoError(g.t, json.Unmarshal([]byte(raw), &body))
	return body.Near, raw
}

// names returns the names of those whom a user sees, with their buckets.
func (g *ground) names(user string) map[string]string {
	near, _ := g.sees(user)
	all := map[string]string{}
	for _, s := range near {
		all[s.Name] = s.Bucket
	}
	return all
}

// until reads up to a frame that contains this text, and returns it. All that it reads is added to s.seen.
func (s *rawClient) until(text string) string {
	s.t.Helper()
	for {
		if s.seen = append(s.seen, s.read()); strings.Contains(s.last, text) {
			return s.last
		}
	}
}

// share sets what a user shares with everyone.
func (g *ground) share(user string, share msg) {
	g.t.Helper()
	s := g.user(user)
	share["type"] = "share"
	require.Equal(g.t, "ok", s.request(share)["type"])
	s.hangUp()
}

// meet has a user meet strangers for a day.
func (g *ground) meet(user string) {
	g.t.Helper()
	s := g.user(user)
	s.request(msg{"type": "strangers", "on": true, "for_s": 86400, "name": user})
	s.until(`"type":"strangers"`)
	s.hangUp()
}

// here has users be at a place and meet strangers.
func (g *ground) here(p geo.Point, users ...string) {
	g.t.Helper()
	where := map[string]geo.Point{}
	for _, user := range users {
		g.meet(user)
		where[user] = p
	}
	g.each(where)
}

func point(t *testing.T, lat, lng float64) geo.Point {
	t.Helper()
	p, err := geo.FromDegrees(lat, lng)
	require.NoError(t, err)
	return p
}
