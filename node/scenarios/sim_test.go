package scenarios

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// liar is a proxy for WebSockets that may change what the node says.
type liar struct {
	tw    *town
	about string // the type of the frames that it changes
	lie   func(frame map[string]any)
}

// ServeHTTP passes frames both ways until one end is gone.
func (l *liar) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	client, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"kith.v1.json"}})
	if err != nil {
		return
	}
	defer client.CloseNow()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	node, _, err := websocket.Dial(ctx, socketURL(l.tw.url), &websocket.DialOptions{HTTPClient: l.tw.http})
	if err != nil {
		return
	}
	defer node.CloseNow()
	client.SetReadLimit(1 << 20)
	node.SetReadLimit(8 << 20)
	var both sync.WaitGroup
	pass := func(from, to *websocket.Conn, change func([]byte) []byte) {
		defer cancel()
		for {
			kind, text, err := from.Read(ctx)
			if err != nil || to.Write(ctx, kind, change(text)) != nil {
				return
			}
		}
	}
	both.Go(func() { pass(client, node, func(text []byte) []byte { return text }) })
	both.Go(func() { pass(node, client, l.change) })
	both.Wait()
}

func (l *liar) change(text []byte) []byte {
	var frame map[string]any
	if json.Unmarshal(text, &frame) != nil || frame["type"] != l.about {
		return text
	}
	l.lie(frame)
	out, err := json.Marshal(frame)
	if err != nil {
		return text
	}
	return out
}

// near are the friends whom a frame shows.
func near(frame map[string]any) []map[string]any {
	var out []map[string]any
	list, _ := frame["near"].([]any)
	for _, one := range list {
		out = append(out, one.(map[string]any))
	}
	return out
}

// TestSim_FindsWhatIsChangedOnTheWay runs people against a real node through a
// proxy that lies to them.
func TestSim_FindsWhatIsChangedOnTheWay(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, kind, why string
		lie             func(frame map[string]any)
	}{
		{name: "nothing", lie: func(map[string]any) {}},
		{name: "places", kind: "wrong", why: "is shown at a position that was never reported", lie: func(f map[string]any) {
			for _, n := range near(f) {
				n["lat"] = n["lat"].(float64) + 0.00001
			}
		}},
		{name: "distances", kind: "wrong", why: "is shown at the wrong distance", lie: func(f map[string]any) {
			for _, n := range near(f) {
				n["distance_m"] = n["distance_m"].(float64) + 1
			}
		}},
		{name: "friends", kind: "missing", why: "is in range but not shown", lie: func(f map[string]any) { f["near"] = []any{} }},
		{name: "strangers", kind: "ghost", why: "is not a friend", lie: func(f map[string]any) {
			for _, n := range near(f) {
				n["user"] = "nobody"
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				r := simulated(t, tw, c.lie)
				require.Positive(t, r.Fixes)
				require.Zero(t, r.GaveUp+r.Unsettled, "%v", r.Lost)
				if c.kind == "" {
					require.NoError(t, r.Err(), "%v", r.Examples)
					require.GreaterOrEqual(t, r.Pairs, int64(people*(people-1)))
					return
				}
				require.ErrorContains(t, r.Err(), c.kind)
				found := map[string]bool{}
				for _, f := range r.Examples {
					found[f.Kind+" "+f.Why] = true
				}
				require.Contains(t, found, c.kind+" "+c.why)
			})
		})
	}
}

// people who are all friends, in one city.
const people = 6

func TestSim_ClientsRestAndChangeBetweenForegroundAndBackground(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		berlin, err := sim.FindCity("Berlin")
		require.NoError(t, err)
		p, err := sim.Make{Seed: 5, Users: people, Friends: people - 1, SameCity: 1, Town: &berlin, Scatter: 6000}.Population()
		require.NoError(t, err)
		cfg := tw.simulation(p, tw.url)
		cfg.For, cfg.Background, cfg.Mix = 15*time.Minute, 0.7, sim.Mix{3, 1, 1, 0}
		s, err := sim.New(cfg)
		require.NoError(t, err)
		r := s.Run(t.Context())
		require.Equal(t, map[string]int{"ghost": 0, "missing": 0, "wrong": 0}, r.Faults)
		require.Zero(t, r.GaveUp+r.Unsettled, "%v", r.Lost)
		require.Positive(t, r.Stills)
		require.Positive(t, r.Pairs)
	})
}

func simulated(t *testing.T, tw *town, lie func(frame map[string]any)) sim.Result {
	tw.start(defaultPresence)
	berlin, err := sim.FindCity("Berlin")
	require.NoError(t, err)
	p, err := sim.Make{Seed: 4, Users: people, Friends: people - 1, SameCity: 1, Town: &berlin, Scatter: 500}.Population()
	require.NoError(t, err)
	require.Equal(t, people*(people-1)/2, p.Pairs)
	cfg := tw.simulation(p, tw.serve(&liar{tw: tw, about: "friends", lie: lie}))
	cfg.For, cfg.Dropouts = 2*time.Minute, 0
	cfg.Mix = sim.Mix{1, 1, 0, 0}
	s, err := sim.New(cfg)
	require.NoError(t, err)
	return s.Run(t.Context())
}

// simulation imports a population, and returns settings that run it against url.
func (tw *town) simulation(people *sim.Population, url string) sim.Config {
	require.NoError(tw.t, tw.node.ImportFriends(tw.t.Context(), func(yield func(store.Pair, error) bool) {
		_ = people.Each(func(a, b string) error {
			yield(store.Pair{A: presence.PublicID(a), B: presence.PublicID(b)}, nil)
			return nil
		})
	}))
	cfg := sim.Default()
	cfg.URL, cfg.Dial, cfg.People = socketURL(url), tw.dial, people
	cfg.Token = func(user string) (string, error) { return tw.token(user), nil }
	cfg.Grace, cfg.Stale = tw.cfg.Presence.OfflineGrace, tw.cfg.Presence.StaleAfter
	return cfg
}
