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
	c := &fair{node: serve(t, "presence.offline_grace=5m", "gateway.ip_connects_per_s=0", "auth.member_invites=true"), places: make([]fix, friends)}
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
	c.as("alice", http.MethodPut, "/v1/me/places/gate", map[string]any{"name": "Gate", "lat": homeLat, "lng": homeLng, "radius_m": 60})
	return c
}

// signIn opens alice's page with a browser key, without which she cannot invite.
func (c *fair) signIn(t testing.TB, actions ...step) *tab {
	t.Helper()
	tb := openBrowser(t, c.url).open(c.invite("alice"), actions...)
	tb.click("#sign-in")
	tb.is("alice")
	return tb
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

func TestCrowd_CheckboxesShowOnePageAndKeepTheirTicks(t *testing.T) {
	c := serveFair(t, 60, 2)
	tb := c.signIn(t, phone)
	// choose ticks two friends of the second page: one there, and one through a search.
	choose := func(name, within string) (chosen []string) {
		users := `[...document.querySelectorAll(` + quote(within+" label input") + `)].map((e) => e.value)`
		tb.has(within+" label", "")
		require.Len(t, eval[[]string](tb, users), 50)
		tb.click(within + " .pager button:last-child")
		tb.has(within+" .pager", "51–")
		second := eval[[]string](tb, users)
		chosen = second[len(second)-2:]
		tb.click(fmt.Sprintf(`%s [value=%q]`, within, chosen[0]))
		tb.submit(within+" .search input", chosen[1]) // Enter must not submit the invite
		tb.has(within+" .pager", "1–1 of 1")
		tb.click(within + " label input")
		tb.has(within+" .ticked", chosen[0]+", "+chosen[1])
		tb.review("crowd-ticks-" + name)
		return chosen
	}

	tb.has("#invite-name", "")
	tb.fill("#invite-name", "Zoe")
	introduced := choose("invite", "form .ticks")
	tb.click("#invite-name + button")
	zoe := openBrowser(t, c.url).open(tb.link("#invite"))
	for _, user := range introduced {
		zoe.has(".ticks", user)
	}
	tb.click("#invite .primary")

	tb.click("#near .row-head")
	tb.button("Introduce to a friend")
	friend := eval[string](tb, `document.querySelector(".row.open").dataset.user`)
	tb.fill("#introduce .search input", "friend") // without Zoe
	introduced = choose("introduce", "#introduce")
	tb.click("#introduce .primary")
	tb.lacks("#introduce")
	for _, user := range introduced {
		require.Contains(t, string(c.as(friend, http.MethodGet, "/v1/me/introductions", nil)), user)
	}

	tb.click("#tab-places")
	tb.click("#places button")
	tb.fill("#offer .search input", "friend")
	offered := choose("offer", "#offer")
	tb.click("#offer .primary")
	tb.lacks("#offer")
	for _, user := range offered {
		require.Contains(t, string(c.as(user, http.MethodGet, "/v1/me/places", nil)), "Gate")
	}
}
