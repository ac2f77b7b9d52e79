package liveness

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var (
	n1 = model.Instance{Name: "n1", Epoch: 17}
	n2 = model.Instance{Name: "n2", Epoch: 3}
)

// scriptedRedis answers every command alike.
type scriptedRedis struct {
	reply registry.Reply
	err   error
	asked []registry.Command
}

func (s *scriptedRedis) Do(_ context.Context, c registry.Command) (registry.Reply, error) {
	s.asked = append(s.asked, c)
	return s.reply, s.err
}

// scriptedGossip notes what it is told.
type scriptedGossip struct {
	view   registry.View
	joined []string
	nudged []registry.Life
}

func (g *scriptedGossip) Look() registry.View      { return g.view }
func (g *scriptedGossip) Join(address string)      { g.joined = append(g.joined, address) }
func (g *scriptedGossip) Nudge(life registry.Life) { g.nudged = append(g.nudged, life) }

// testPlace gives a probe as long as a busy machine may take.
func testPlace(redis Redis, gossip Observations) *Place {
	c := registry.Default()
	c.Heartbeat = time.Minute
	return NewPlace(redis, gossip, c, time.Now, slog.New(slog.DiscardHandler))
}

func TestRegistry_EachCommandGoesWhereItBelongs(t *testing.T) {
	redis := &scriptedRedis{reply: registry.Done{Seq: 4}}
	gossip := &scriptedGossip{view: registry.View{On: true, Health: 2}}
	r := testPlace(redis, gossip)
	do := func(c registry.Command) registry.Reply {
		reply, err := r.Do(t.Context(), c)
		require.NoError(t, err)
		return reply
	}
	require.Equal(t, gossip.view, do(registry.Look{}))
	do(registry.Join{Address: "10.0.0.1:7946"})
	do(registry.Nudge{Life: registry.Life{Instance: n2}})
	require.Equal(t, []string{"10.0.0.1:7946"}, gossip.joined)
	require.Equal(t, []registry.Life{{Instance: n2}}, gossip.nudged)
	require.Empty(t, redis.asked)
	require.Equal(t, registry.Done{Seq: 4}, do(registry.Beat{}))
	redis.err, redis.reply = registry.ErrUnreachable, nil
	_, err := r.Do(t.Context(), registry.List{})
	require.ErrorIs(t, err, registry.ErrUnreachable)
	require.False(t, r.Alive(n2), "an error says nothing of anybody")
}

func TestRegistry_AProbeWantsThatVeryInstance(t *testing.T) {
	who, status := n2.String(), http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		require.Equal(t, "/healthz", r.URL.Path)
		if who != "" {
			w.Header().Set("Kith-Instance", who)
		}
		w.WriteHeader(status)
	}))
	r := testPlace(&scriptedRedis{}, NoGossip{})
	alive := func(address string) bool {
		reply, err := r.Do(t.Context(), registry.Probe{Life: registry.Life{Instance: n2}, Address: address})
		require.NoError(t, err)
		return reply.(registry.Probed).Alive
	}
	require.True(t, alive(server.URL))
	require.True(t, alive(server.URL+"/"))
	status = http.StatusInternalServerError
	require.False(t, alive(server.URL))
	status = http.StatusFound
	require.False(t, alive(server.URL), "nobody is sent elsewhere")
	status, who = http.StatusOK, "n2#4"
	require.False(t, alive(server.URL), "a restart is another instance")
	who = ""
	require.False(t, alive(server.URL))
	server.Close()
	require.False(t, alive(server.URL))
	for _, bad := range []string{"", "://", "10.0.0.1:80", "file:///etc/passwd"} {
		require.False(t, alive(bad), bad)
	}
}

func listing(rows ...registry.Row) registry.Listing {
	return registry.Listing{Now: 1_000_000, Rows: rows}
}

func TestRegistry_WhoIsAliveAndWhoHinders(t *testing.T) {
	stale := presence.Millis(registry.Default().Stale.Milliseconds())
	const other, twin = `instance n2#3 is live in stage "dev"`, "instance n1#17, with the same node.name, is live at http://"
	cases := map[string]struct {
		row     registry.Row
		alive   bool
		hinders string // if it answers
	}{
		"beats":      {registry.Row{Instance: n2, Beat: 1_000_000, State: registry.Live, Latest: 3}, true, other},
		"drains":     {registry.Row{Instance: n2, Beat: 1_000_001 - stale, State: registry.Draining, Latest: 3}, true, other},
		"stale":      {registry.Row{Instance: n2, Beat: 1_000_000 - stale, State: registry.Live, Latest: 3}, false, ""},
		"left":       {registry.Row{Instance: n2, Beat: 1_000_000, State: registry.Gone, Latest: 3}, false, ""},
		"reaping":    {registry.Row{Instance: n2, Beat: 1_000_000, State: registry.Reaping, Latest: 3}, false, ""},
		"superseded": {registry.Row{Instance: n2, Beat: 1_000_000, State: registry.Absent, Latest: 4}, false, ""},
		"buried":     {registry.Row{Instance: n2, Beat: 1_000_000, State: registry.Live, Latest: 3, Buried: true}, false, ""},
		"our name":   {registry.Row{Instance: n1, Beat: 1_000_000, State: registry.Live, Latest: 17}, true, twin},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Kith-Instance", tc.row.String())
			}))
			defer server.Close()
			tc.row.Addresses.Public = server.URL
			redis := &scriptedRedis{reply: listing(tc.row)}
			r := testPlace(redis, NoGossip{})
			require.False(t, r.Alive(tc.row.Instance), "not looked yet")
			_, err := r.Do(t.Context(), registry.List{})
			require.NoError(t, err)
			require.Equal(t, tc.alive, r.Alive(tc.row.Instance))
			c := newCompany("n1", "dev", r.log)
			err = r.alone(t.Context(), c)
			if tc.hinders == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, tc.hinders)
			}
			server.Close() // one that was killed a moment ago
			require.NoError(t, r.alone(t.Context(), c))
			require.False(t, r.silent)
		})
	}

	r := testPlace(&scriptedRedis{err: registry.ErrUnreachable}, NoGossip{})
	require.NoError(t, r.alone(t.Context(), newCompany("n1", "dev", r.log)), "a Redis that is away hinders nobody")
	require.True(t, r.silent)
}

// TestRegistry_AloneAsksAllAtOnce: however many have been killed a moment ago, and
// whatever is at their addresses now, a start takes one deadline.
func TestRegistry_AloneAsksAllAtOnce(t *testing.T) {
	hole, err := net.Listen("tcp", "127.0.0.1:0") // takes connections, and never answers
	require.NoError(t, err)
	defer hole.Close()
	var rows []registry.Row
	for n := range uint64(3 * Probers) {
		rows = append(rows, registry.Row{
			Instance: model.Instance{Name: "old", Epoch: n + 1}, Beat: 1_000_000, State: registry.Live,
			Addresses: registry.Addresses{Public: "http://" + hole.Addr().String()},
		})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	patient := registry.Default()
	patient.Heartbeat = time.Minute // of which a probe has three tenths
	r := NewPlace(&scriptedRedis{reply: listing(rows...)}, NoGossip{}, patient, time.Now, slog.New(slog.DiscardHandler))
	began := time.Now()
	require.NoError(t, r.alone(ctx, newCompany("n1", "dev", r.log)))
	require.Less(t, time.Since(began), patient.Deadline())
}

// TestRegistry_AnInstanceIsAddressedAnew each time that it registers, in all the
// commands that say where it is.
func TestRegistry_AnInstanceIsAddressedAnew(t *testing.T) {
	redis := &scriptedRedis{reply: registry.Done{}}
	r := testPlace(redis, NoGossip{})
	said := registry.Addresses{Public: "http://said", Link: "l", Gossip: "g"}
	commands := []registry.Command{registry.Register{Name: "n1", Addresses: said}, registry.Reassert{Addresses: said}, registry.Register{Name: "n1"}, registry.Beat{}}
	do := func() []registry.Command {
		redis.asked = nil
		for _, c := range commands {
			_, err := r.Do(t.Context(), c)
			require.NoError(t, err)
		}
		return redis.asked
	}
	require.Equal(t, commands, do(), "nothing else is known")
	now := 0
	r.Address = func(context.Context) string {
		now++
		return "http://" + strings.Repeat("x", now)
	}
	require.Equal(t, []registry.Command{
		registry.Register{Name: "n1", Addresses: registry.Addresses{Public: "http://x", Link: "l", Gossip: "g"}},
		registry.Reassert{Addresses: registry.Addresses{Public: "http://xx", Link: "l", Gossip: "g"}},
		registry.Register{Name: "n1", Addresses: registry.Addresses{Public: "http://xxx"}},
		registry.Beat{},
	}, do())
}

func TestRegistry_PausedByTheClockAlone(t *testing.T) {
	now := time.Now()
	r := testPlace(&scriptedRedis{}, NoGossip{})
	r.now = func() time.Time { return now }
	var told []registry.Phase
	r.Changed = func(_, s *registry.Standing) { told = append(told, s.Phase) }
	require.True(t, r.Paused(), "no place yet")
	r.Stand(&registry.Standing{Life: registry.Life{Instance: n1}, Phase: registry.Serving, Until: now.Add(time.Second)})
	require.False(t, r.Paused())
	now = now.Add(time.Second)
	require.True(t, r.Paused(), "nothing more was said")
	r.Stand(&registry.Standing{Life: registry.Life{Instance: n1}, Phase: registry.Fenced, Until: now.Add(time.Hour)})
	require.True(t, r.Paused())
	require.Equal(t, []registry.Phase{registry.Serving, registry.Fenced}, told)
}

// TestOperations_ExplainsVerdictsAndAlarms compares the pages with the reaper.
func TestOperations_ExplainsVerdictsAndAlarms(t *testing.T) {
	page, err := os.ReadFile("../../../docs/failures.md")
	require.NoError(t, err)
	rules, err := os.ReadFile("../../../actors/reaper/README.md")
	require.NoError(t, err)
	var out actors.Outbox
	c := reaper.Default()
	reaper.New(&c, rand.New(rand.NewPCG(1, 2))).Step(time.Now(), &protocol.Inspect{Ask: 1}, &out)
	s := out.Effects[0].Value.(*reaper.Snapshot)
	require.NotEmpty(t, s.Counts.Alarms)
	for kind := range s.Counts.Alarms {
		require.Contains(t, string(page), "| `"+kind+"` |", "an alarm that is not explained")
	}
	for reason := range s.Counts.Reaps {
		require.Contains(t, string(rules), "`"+reason+"`", "a reason that is not named")
	}
	table, err := os.ReadFile("../../../actors/reaper/table.go")
	require.NoError(t, err)
	names := regexp.MustCompile(`(?s)var actionNames = .*?\{(.*?)\n\}`).FindSubmatch(table)
	require.NotNil(t, names)
	verdicts := regexp.MustCompile(`"([a-z]+)"`).FindAllSubmatch(names[1], -1)
	require.Len(t, verdicts, 9)
	for _, verdict := range verdicts {
		require.Contains(t, string(rules), "\n| "+string(verdict[1])+" | ", "a verdict that is not explained")
	}
	for _, gate := range gates {
		require.Contains(t, string(rules), "`"+gate+"`")
	}
}
