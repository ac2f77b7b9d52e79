package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// Two people use their pages at random. Whenever things have settled, Bob gets what Alice's page says.
// KITH_SEED is the first seed, and KITH_WORLDS their number.
func TestAllowed_RandomDaysAgreeWithThePage(t *testing.T) {
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("KITH_SEED"), "1"), 10, 64)
	require.NoError(t, err, "KITH_SEED is a number")
	worlds, err := strconv.ParseUint(cmp.Or(os.Getenv("KITH_WORLDS"), "1"), 10, 32)
	require.NoError(t, err, "KITH_WORLDS is a number of worlds")
	for seed := first; seed < first+worlds; seed++ {
		t.Run(fmt.Sprint("seed_", seed), func(t *testing.T) {
			c := newCouple(t, seed)
			c.check()
			for _, s := range c.day() {
				t.Log(s.name)
				s.do()
				c.check()
			}
		})
	}
}

// couple is Alice and Bob, each with a browser.
type couple struct {
	t          *testing.T
	random     *rand.Rand
	n          *node
	sockets    *relay // between Alice and the node
	alice, bob *tab
	lat        float64 // where Alice is
}

func newCouple(t *testing.T, seed uint64) *couple {
	c := &couple{t: t, random: rand.New(rand.NewPCG(seed, 0)), n: serve(t, "presence.offline_grace=0s"), lat: homeLat}
	c.n.befriend("alice", "bob")
	c.sockets = newRelay(t, c.n.url)
	c.alice, c.bob = locatedTab(t, c.sockets.url(), "alice"), locatedTab(t, c.n.url, "bob")
	return c
}

// locatedTab signs a user in, in a browser of their own, and starts to share the browser's location.
func locatedTab(t *testing.T, origin, user string) *tab {
	b := openBrowser(t, origin)
	b.grantLocation(origin)
	tb := b.signIn(origin, user, place(homeLat, homeLng, 10))
	tb.click("#where .primary")
	tb.has("#link", "Live")
	return tb
}

type coupleStep struct {
	name string
	do   func()
}

// day returns each kind of step at least once, in random order.
func (c *couple) day() (steps []coupleStep) {
	add := func(times int, name string, do func()) {
		for range times {
			steps = append(steps, coupleStep{name, do})
		}
	}
	add(4, "she chooses a mode for him", func() { c.chooseFor(c.alice, "bob") })
	add(2, "she chooses a mode for everyone", func() { c.chooseForAll(c.alice) })
	add(2, "she chooses a duration", c.chooseDuration)
	add(2, "another device of hers sets a share that ends", c.shareBriefly)
	add(2, "he chooses a mode for her", func() { c.withoutEffectOnHer(func() { c.chooseFor(c.bob, "alice") }) })
	add(1, "he chooses a mode for everyone", func() { c.withoutEffectOnHer(func() { c.chooseForAll(c.bob) }) })
	add(1, "she reloads", func() { c.alice.run(chromedp.Reload()) })
	add(1, "she uses a second tab", c.useSecondTab)
	add(1, "she chooses without a connection", func() { c.alice.disconnected(c.sockets, func() { c.chooseFor(c.alice, "bob") }) })
	add(1, "the server restarts", func() { c.n.restartBeside(c.alice, c.bob) })
	c.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	return steps
}

func (c *couple) mode() string {
	mode := [...]string{"exact", "exact", "area", "none"}[c.random.IntN(4)]
	c.t.Log("  ", mode)
	return mode
}

// openRow opens a friend's row, which moves between the lists as the friend comes and goes.
func (tb *tab) openRow(user string) {
	tb.t.Helper()
	tb.click("#tab-people")
	tb.until("has the card of "+user, `((row) => row && (row.querySelector(".sharing") || (row.querySelector('.row-head[aria-expanded="false"]')?.click(), false)))(
		document.querySelector('.row[data-user="`+user+`"]'))`)
}

func (c *couple) chooseFor(tb *tab, friend string) {
	tb.openRow(friend)
	tb.click(`.row.open .sharing input[value="` + c.mode() + `"]`)
}

func (c *couple) chooseForAll(tb *tab) {
	tb.click("#tab-me")
	if mode := c.mode(); mode == "none" {
		tb.click("#ghost") // or ends a hide
	} else {
		tb.click(`.sharing input[value="` + mode + `"]`)
	}
}

func (c *couple) chooseDuration() {
	c.alice.openRow("bob")
	c.alice.choose(".row.open .how-long", [...]string{"0", "900000", "3600000"}[c.random.IntN(3)])
}

// shareBriefly returns when the share has ended.
func (c *couple) shareBriefly() {
	until := time.Now().Add(time.Second)
	share := map[string]any{"type": "share", "mode": c.mode(), "until": until.UnixMilli(), "then": c.mode()}
	if c.random.IntN(2) == 0 {
		share["user"] = "bob"
	}
	c.n.as("alice", http.MethodPost, "/v1/me/choices", map[string]any{"choice": share})
	c.alice.until("is past the end of the share", fmt.Sprint("Date.now() > ", until.UnixMilli()))
}

func (c *couple) useSecondTab() {
	second := c.alice.b.signIn(c.sockets.url(), "alice", place(c.lat, homeLng, 10))
	second.until("is connected", connected)
	c.chooseFor(second, "bob")
	c.awaitChoices(second)
	second.close()
}

// withoutEffectOnHer requires that Alice's page says the same of her sharing after a choice of Bob's.
func (c *couple) withoutEffectOnHer(choose func()) {
	before := c.says()
	choose()
	after := c.check()
	require.Equal(c.t, before.Viewers, after.Viewers)
	if before.live() {
		require.Equal(c.t, before.Chip, after.Chip)
	}
}

// awaitChoices waits until a page's controls show what the server has stored.
func (c *couple) awaitChoices(tb *tab) {
	tb.until("is connected", connected)
	tb.until("has sent its choices", `(document.querySelector("#tab-me").click(), document.querySelector("#waiting-choices")?.textContent === "none")`)
	eval[bool](tb, `([...document.querySelectorAll("dialog")].forEach((dialog) => dialog.close()), true)`)
}

// claim is what Alice's page says.
type claim struct {
	Chip, Mode, Mark, Viewers string
	Delayed, Connected        bool
}

func (s claim) live() bool { return s.Connected && !s.Delayed }

// says reads "Who can see me?" on Alice's page.
func (c *couple) says() claim {
	c.alice.click("#tab-people")
	c.alice.click("#link")
	c.alice.until("says who sees her", `document.querySelector("#who-sees .onlookers")`)
	defer c.alice.lacks("#who-sees")
	return eval[claim](c.alice, `(() => {
		const entry = document.querySelector('[data-viewer="friend bob"]') ?? document.querySelector('[data-viewer="friends"]');
		const Chip = document.querySelector("#link").textContent;
		const said = { Chip, Mode: entry.dataset.mode, Mark: document.querySelector('.row[data-user="bob"] .allows')?.textContent ?? "",
			Viewers: document.querySelector("#who-sees .onlookers").textContent, Delayed: Chip.includes("Delayed"), Connected: /Live|Area only|Hidden|Delayed/.test(Chip) };
		document.querySelector("#who-sees").close();
		return said;
	})()`)
}

// gets returns how precisely Bob's page shows Alice, and whether the server gives him her very position.
func (c *couple) gets() (mode string, current bool) {
	c.bob.click("#tab-people")
	mode = eval[string](c.bob, `((row) => row?.dataset.is !== "near" ? "none" : row.querySelector(".row-head").textContent.includes("approximate") ? "area" : "exact")(
		document.querySelector('.row[data-user="alice"]'))`)
	var view struct{ Near []struct{ Lat float64 } }
	require.NoError(c.t, json.Unmarshal(c.n.as("bob", http.MethodGet, "/v1/nearby", nil), &view))
	return mode, len(view.Near) == 1 && math.Abs(view.Near[0].Lat-c.lat) < 1e-6
}

// bobHides reports whether Bob hides from Alice, and so sees nothing of her.
func (c *couple) bobHides() bool {
	type share struct{ Mode string }
	var me struct {
		Share   share
		Friends []struct{ Share share }
	}
	require.NoError(c.t, json.Unmarshal(c.n.as("bob", http.MethodGet, "/v1/me", nil), &me))
	return me.Share.Mode == "none" || me.Friends[0].Share.Mode == "none"
}

// check has Alice take a step, and waits until Bob gets what her page says.
func (c *couple) check() claim {
	c.t.Helper()
	c.awaitChoices(c.alice)
	c.awaitChoices(c.bob)
	hides := c.bobHides()
	c.lat += 0.00002
	c.alice.run(place(c.lat, homeLng, 10))
	marks := map[string]string{"exact": "^(sees your location|$)", "area": "^sees only your area", "none": "^(cannot see your location|$)"}
	for began := time.Now(); ; <-time.After(10 * poll) { // within the rate limit of the HTTP API
		said := c.says()
		got, current := c.gets()
		want := said.Mode
		if hides {
			want = "none"
		}
		// An area can follow a restriction ten minutes late, and the page says so.
		awaitsArea := said.Delayed && want == "area" && got == "none"
		if agree := got == want || awaitsArea; agree && said.Connected && current == (want == "exact") {
			require.Regexp(c.t, marks[said.Mode], said.Mark)
			return said
		}
		require.Less(c.t, time.Since(began), patience, "her page says %+v; he gets %s (her position: %t), and hides: %t", said, got, current, hides)
	}
}
