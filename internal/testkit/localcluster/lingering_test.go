//go:build faults

package localcluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// lingeringCity is a square of privacy cells in which people linger, a fifth of them in the
// middle one. Each node has viewers all over it, who report over HTTP.
type lingeringCity struct {
	*Cluster
	t       *testing.T
	rules   *model.Strangers
	tick    time.Duration
	squares []geo.Point // the first is the middle one
	viewers []cityViewer
	seq     int
	gone    []string // who have opted out
}

type cityViewer struct {
	node  *Node
	token string
	at    geo.Point
}

// newLingeringCity makes a city with a side of so many kilometres. The work of a tick does not depend on its length.
func newLingeringCity(t *testing.T, opt Options, people, side int, tick time.Duration) *lingeringCity {
	opt.Settings = fmt.Sprintf("strangers: {tick: %v}\n", tick)
	rules, err := model.NewStrangers(2000, tick, 24*time.Hour, 3, 100, make([]byte, model.StrangerKeySize))
	require.NoError(t, err)
	c := &lingeringCity{Cluster: start(t, opt), t: t, rules: rules, tick: tick}
	middle := rules.Snap(geo.Point{Lat: 5252e5, Lng: 134e6})
	c.squares = []geo.Point{middle}
	for i := range side * side {
		north, east := i/side-side/2, i%side-side/2
		at := rules.Snap(geo.Offset(geo.Offset(middle, 1000*math.Abs(float64(north)), 90-math.Copysign(90, float64(north))),
			1000*math.Abs(float64(east)), 180-math.Copysign(90, float64(east))))
		if !slices.Contains(c.squares, at) {
			c.squares = append(c.squares, at)
		}
		for _, n := range c.Nodes {
			if north%2 == 0 && east%2 == 0 {
				token, err := c.Token(fmt.Sprint("viewer", len(c.viewers)))
				require.NoError(t, err)
				c.viewers = append(c.viewers, cityViewer{n, token, at})
			}
		}
	}
	c.fill(people)
	for _, v := range c.viewers {
		c.ask(v.node, v.token, http.MethodPut, "/v1/me/strangers", map[string]any{"name": "viewer"}, nil)
	}
	return c
}

// fill stores people as release 0.6 does, with an alias of 64 characters and a card of 512 bytes.
// They last reported two hours ago.
func (c *lingeringCity) fill(people int) {
	var squares []string
	for i, at := range c.squares {
		squares = append(squares, fmt.Sprintf("(%d, %d, %d, %d)", i, int64(c.rules.Cells.At(at)), at.Lat, at.Lng))
	}
	heard := time.Now().Add(-2 * time.Hour).UnixMilli()
	pgtest.Exec(c.t, c.primaryURL, fmt.Sprintf(`
		INSERT INTO "user" (public, created) SELECT 'p' || i, %[1]d FROM generate_series(1, %[2]d) i;
		INSERT INTO meeting ("user", until, name, card, linger, chosen)
			SELECT id, %[1]d + 86400000, rpad(public, 64, '.'), '{"text":"' || left(repeat(md5(public), 16), 501) || '"}', 1, %[1]d FROM "user";
		INSERT INTO listing ("user", since, cell, lat, lng, heard)
			SELECT id, %[1]d, cell, lat, lng, %[1]d FROM "user" JOIN (VALUES %[3]s) s (i, cell, lat, lng)
			ON i = CASE WHEN id %% 5 = 0 THEN 0 ELSE 1 + id / 5 %% %[4]d END;
		ANALYZE`, heard, people, strings.Join(squares, ","), len(squares)-1))
}

func (c *lingeringCity) ask(n *Node, token, method, path string, in, out any) {
	c.t.Helper()
	eventually(c.t, c.tick/3, func() error { return call(c.t.Context(), method, "http://"+n.Public+path, token, in, out) })
}

// nextTick has the viewers report, and waits until each has had its turn to look at the next tick.
func (c *lingeringCity) nextTick() {
	c.seq++
	for _, v := range c.viewers {
		lat, lng := v.at.Degrees()
		fix := map[string]any{"seq": c.seq, "lat": lat, "lng": lng, "ts": time.Now().UnixMilli()}
		c.ask(v.node, v.token, http.MethodPost, "/v1/fixes", map[string]any{"fixes": []any{fix}}, nil)
	}
	time.Sleep(time.Until(time.UnixMilli(int64(c.rules.NextTick(presence.Millis(time.Now().UnixMilli())))).Add(c.tick / 6)))
}

// lists requires that every viewer gets a full list during this tick, without those who have opted
// out. It returns one listed person from every tenth viewer's list.
func (c *lingeringCity) lists() (listed []string) {
	end := time.UnixMilli(int64(c.rules.NextTick(presence.Millis(time.Now().UnixMilli()))))
	for i, v := range c.viewers {
		var list struct {
			Status, Cause string
			Near          []struct {
				Name string
				Card json.RawMessage
			}
		}
		eventually(c.t, time.Until(end), func() error {
			if c.ask(v.node, v.token, http.MethodGet, "/v1/strangers", nil, &list); list.Status != "ok" || len(list.Near) != c.rules.Most {
				return fmt.Errorf("%s lists %d people, with the status %s %s", v.node.Name, len(list.Near), list.Status, list.Cause)
			}
			return nil
		})
		var one string
		for _, s := range list.Near {
			if s.Name != "viewer" {
				one = strings.TrimRight(s.Name, ".")
				require.NotContains(c.t, c.gone, one, "%s lists somebody who has opted out", v.node.Name)
				require.Len(c.t, s.Card, model.MaxStrangerCard)
			}
		}
		if i%10 == 0 {
			listed = append(listed, one)
		}
	}
	require.True(c.t, time.Now().Before(end), "the tick has ended before all lists were read")
	return listed
}

// optOut has people opt out, at each node in turn, and returns the result of lists at the next tick.
func (c *lingeringCity) optOut(people []string) (listed []string) {
	now := func() int64 { return c.rules.TickAt(presence.Millis(time.Now().UnixMilli())) }
	began := now()
	for i, name := range people {
		token, err := c.Token(name)
		require.NoError(c.t, err)
		c.ask(c.Nodes[(i+1)%len(c.Nodes)], token, http.MethodDelete, "/v1/me/strangers", nil, nil)
	}
	c.gone = append(c.gone, people...)
	c.nextTick()
	require.Equal(c.t, began+1, now(), "the machine is too slow for this tick")
	return c.lists()
}

// postgresCPU returns the CPU seconds of the server, with its running and ended processes.
func (c *lingeringCity) postgresCPU() (seconds float64) {
	paths, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil { // the process has ended
			continue
		}
		fields, pid := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:])), strconv.Itoa(c.Postgres.PID())
		if fields[1] == pid || filepath.Base(filepath.Dir(path)) == pid {
			for _, field := range fields[11:15] { // utime, stime, cutime and cstime, in hundredths of a second
				ticks, _ := strconv.ParseFloat(field, 64)
				seconds += ticks / 100
			}
		}
	}
	return seconds
}

// measure prints a table row with the cost of some work.
func (c *lingeringCity) measure(name string, work func()) {
	m := meter{}
	before, database := m.total(c.t, c.Nodes), c.postgresCPU()
	work()
	cost, largest := m.total(c.t, c.Nodes).since(before), 0.0
	for _, r := range m {
		largest = max(largest, r.get(c.t, "process_resident_memory_bytes"))
		require.Positive(c.t, r.get(c.t, `kith_actors{kind="mirror"}`), "a node serves no lists")
	}
	fmt.Printf("| %s | %.2f | %.2f | %.0f | %.2f |\n", name, cost.get(c.t, nodeCPU), c.postgresCPU()-database, largest/1e6,
		cost.get(c.t, `kith_link_bytes_total{direction="out"}`)/1e6)
}

// TestBenchLingering prints what a city of people who linger costs three nodes at each tick.
func TestBenchLingering(t *testing.T) {
	people, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_BENCH_LINGERING"), "0"))
	require.NoError(t, err)
	if people == 0 {
		t.Skip("runs in make bench-lingering")
	}
	c := newLingeringCity(t, Options{}, people, max(2, int(math.Sqrt(float64(people)/250))), 30*time.Second)
	fmt.Printf("%d people in %d privacy cells, and %d viewers\n", people, len(c.squares), len(c.viewers))
	fmt.Println("| Tick | Nodes' CPU, s | PostgreSQL's CPU, s | Largest node's memory, MB | Link traffic, MB |\n|---|--:|--:|--:|--:|")
	var listed []string
	tick := func() {
		c.nextTick()
		listed = c.lists()
	}
	c.measure("The first lists and the next tick", tick)
	for range 2 { // the sweep reviews the new rows within this time
		tick()
	}
	for range 3 {
		c.measure("After one opt-out for every ten viewers", func() { listed = c.optOut(listed) })
	}
	c.measure("Without a change", tick)
}

// TestFault_ListsBesideTheLastRelease upgrades a cluster one node at a time, and goes back. Viewers
// on all nodes see cells of both releases.
func TestFault_ListsBesideTheLastRelease(t *testing.T) {
	t.Parallel()
	old, err := releaseBinary(t.Context(), lastRelease)
	require.NoError(t, err)
	c := newLingeringCity(t, Options{Binary: old}, 5000, 6, 10*time.Second)
	for _, c.opt.Binary = range []string{currentBinary(t), old} {
		for _, n := range c.Nodes {
			restart(t, n)
			c.nextTick()
			c.nextTick()
			c.optOut(c.lists())
		}
	}
}
