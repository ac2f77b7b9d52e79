package web

import (
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// fair is a node on which alice has many friends near her. The first of them are in her room.
type fair struct {
	*node
	places []fix // of each friend, with the number of its last fix
}

func crowdName(i int) string { return fmt.Sprintf("friend%04d", i) }

// serveFair starts such a node. inRoom includes alice.
func serveFair(t testing.TB, friends, inRoom int) *fair {
	t.Helper()
	// The grace keeps people in the room after their sockets close.
	c := &fair{node: serve(t, "presence.offline_grace=5m", "gateway.ip_connects_per_s=0"), places: make([]fix, friends)}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range c.places {
		angle, far := 2*math.Pi*random.Float64(), 900*math.Sqrt(random.Float64())
		c.places[i] = fix{Lat: homeLat + far*math.Cos(angle)/111_195, Lng: homeLng + far*math.Sin(angle)/67_700, Acc: 10, Heading: new(360 * random.Float64()), Speed: new(1.4)}
	}
	c.call(http.MethodPut, "/v1/users/alice", apiKey, nil)
	c.call(http.MethodPut, "/v1/rooms/fair", apiKey, map[string]any{"name": "Fair", "owner": "alice", "open": true, "capacity": inRoom})
	each(friends, func(i int) {
		c.call(http.MethodPut, "/v1/users/"+crowdName(i), apiKey, nil)
		c.call(http.MethodPut, "/v1/users/alice/friends/"+crowdName(i), apiKey, nil)
		c.step(i)
		if i < inRoom-1 {
			c.ask(crowdName(i), `"op":"join"`)
		}
	})
	c.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	c.ask("alice", `"op":"join"`)
	return c
}

// ask makes a request about the room, and waits until it is granted.
func (c *fair) ask(user, fields string) {
	c.exchange(user, `{"type":"room","id":"q","room":"fair",`+fields+`}`, `"type":"ok"`, 0, func(string) {})
}

// step moves a friend ten metres along its heading.
func (c *fair) step(i int) {
	f := &c.places[i]
	f.Seq++
	f.Lat += 10 * math.Cos(*f.Heading*math.Pi/180) / 111_195
	f.Lng += 10 * math.Sin(*f.Heading*math.Pi/180) / 67_700
	c.report(crowdName(i), *f)
}

// walk has each friend take a step once per period, until the test ends.
func (c *fair) walk(period time.Duration) {
	const walkers = 10
	halt := make(chan struct{})
	var all sync.WaitGroup
	for first := range walkers {
		all.Go(func() {
			tick := time.Tick(period * walkers / time.Duration(len(c.places)))
			for i := first; ; i += walkers {
				select {
				case <-halt:
					return
				case <-tick:
					c.step(i % len(c.places))
				}
			}
		})
	}
	c.t.Cleanup(func() {
		close(halt)
		all.Wait()
	})
}

// The cost of a redraw follows the number of rows, so that number has a bound.
func TestCrowd_ListsShowOnePageAndReachEverybody(t *testing.T) {
	c := serveFair(t, 60, 56)
	tb := openBrowser(t, c.url).signIn(c.url, "alice", phone)
	for _, list := range []struct {
		tab, id string
		people  int
	}{{"rooms", "room-peers", 56}, {"people", "near", 60}} {
		rows, pager := "#"+list.id+" > .row", "#"+list.id+" + .pager"
		users := `[...document.querySelectorAll(` + quote(rows) + `)].map((e) => e.dataset.user)`
		tb.click("#tab-" + list.tab)
		tb.has(pager, fmt.Sprintf("1–50 of %d", list.people))
		first := eval[[]string](tb, users)
		require.Len(t, first, 50)

		tb.run(chromedp.Focus(chromedp.CSS(pager + " button:last-child")))
		tb.press(kb.Enter, 1)
		tb.has(pager, fmt.Sprintf("51–%d of", list.people))
		second := eval[[]string](tb, users)
		require.Len(t, second, list.people-50)
		require.NotContains(t, first, second[0])
		require.Equal(t, list.id, eval[string](tb, `document.activeElement.id`), "reading continues at the new page")
		tb.onScreen(rows)
		tb.review("crowd-page-" + list.tab)

		tb.fill(".search input", first[7])
		tb.has(pager, "1–1 of 1")
		require.Equal(t, first[7:8], eval[[]string](tb, users))
		tb.review("crowd-search-" + list.tab)
	}
}
