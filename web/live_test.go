package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// Berlin: a view of the default radius has about 20 m a pixel.
const (
	homeLat, homeLng = 52.52, 13.405
	outLng           = homeLng + 0.1404 // 9.5 km east of home
)

// soon is how soon a change of one person must be seen by both, on a loaded machine
// too. What waits for the next fix takes 30 s.
const soon = 25 * time.Second

func requireSoon(t *testing.T, took ...time.Duration) {
	t.Helper()
	t.Logf("seen after %v", took)
	for _, d := range took {
		require.Less(t, d, soon)
	}
}

const connected = `document.querySelector("#link")?.dataset.state === "open"`

// pendingIs looks at what the tab Me says of unacknowledged fixes.
func pendingIs(want string) string {
	return fmt.Sprintf(`(document.querySelector("#tab-me").click(), [...document.querySelectorAll("dt")].some((dt) => dt.textContent === "Unsent updates" && dt.nextSibling.textContent === %q)) && (document.querySelector("#tab-people").click(), true)`, want)
}

// says looks for a sentence that screen readers hear.
func says(words string) string {
	return `document.querySelector("#said").textContent.includes(` + quote(words) + `)`
}

// Two people in two tabs: one is dragged into the other's radius and out again, loses the
// network, and the node is stopped and started again. Each time both come back by
// themselves and agree. The map has the operator's tiles.
func TestTwoPeopleMeet(t *testing.T) {
	tiles := serveTiles(t)
	n := serve(t, "ui.tiles_url="+tiles.url+"/{z}/{x}/{y}.svg", `ui.tiles_attribution=Tiles by <a href="`+tiles.url+`">us</a>`)
	n.befriend("alice", "bob")
	wires, other := newRelay(t, n.url), newRelay(t, n.url)
	b := openBrowser(t, wires.url())
	b.allow(other.url())
	b.allow(tiles.url)
	bob := b.beAt(other.url(), "bob", homeLat, homeLng, scheme("dark"))
	alice := b.be("alice", homeLat, outLng)

	fixes := alice.fixesSent()
	began := time.Now()
	alice.drag(-160, 0)
	took := time.Since(began)
	requireSoon(t, alice.shows("bob"), bob.shows("alice"))
	bob.until("says so", says("alice is nearby: "))
	fixes.requirePaced(t, took)
	alice.until("shows tiles", `document.querySelectorAll(".leaflet-tile-loaded").length > 4`)
	require.Equal(t, "Tiles by us", strings.TrimSpace(eval[string](alice, `document.querySelector(".leaflet-control-attribution").textContent`)))
	require.Positive(t, tiles.asked.Load())
	bob.capture("tiles-dark")

	alice.drag(260, 0)
	requireSoon(t, alice.misses("bob", "elsewhere"), bob.misses("alice", "elsewhere"))
	bob.until("says why", says("alice is no longer nearby."))
	alice.drag(-260, 0)
	bob.shows("alice")

	b.whileDown(func() {
		wires.freeze(true)
		alice.run(offline(true))
		alice.until("says that it is offline before the connection is lost (P8)",
			`document.querySelector("#link[data-state=open]")?.textContent.includes("Offline") === true`)
		wires.setCut(true)
		wires.freeze(false)
		bob.misses("alice", "offline")
		alice.drag(-60, 0)
		alice.until("says that places wait", `/wait/.test(document.querySelector("#self .sub").textContent)`)
		wires.setCut(false)
		alice.run(offline(false))
		alice.until("is back", connected)
	})
	alice.shows("bob")
	bob.shows("alice")
	alice.until("has nothing left to send", pendingIs("none"))

	b.whileDown(func() {
		n.stop()
		for _, tb := range []*tab{alice, bob} {
			tb.until("knows that the node is away", `["waiting", "connecting"].includes(document.querySelector("#link").dataset.state) && document.querySelector(".banner")`)
		}
		alice.drag(0, 40) // moves while nobody hears it
		n.start()
		for _, tb := range []*tab{alice, bob} {
			tb.until("is back", connected)
		}
	})
	alice.shows("bob")
	bob.shows("alice")
	alice.until("has nothing left to send", pendingIs("none"))
	distance := func(tb *tab) string {
		return eval[string](tb, `document.querySelector("#near .row .far b")?.textContent ?? ""`)
	}
	require.Eventually(t, func() bool { return distance(alice) != "" && distance(alice) == distance(bob) }, patience, poll, "they agree")
}

// offline makes a tab believe that its device is offline, as far as Chromium
// goes: open sockets it leaves alone.
func offline(is bool) step {
	return command(network.OverrideNetworkState, network.OverrideNetworkStateParams{Offline: is, DownloadThroughput: -1, UploadThroughput: -1})
}

// fixes are those that a tab sends.
type fixes struct {
	mu   sync.Mutex
	sent []string
}

func (tb *tab) fixesSent() *fixes {
	f := &fixes{}
	require.NoError(tb.t, chromedp.Listen(tb.ctx, func(ev any) {
		if ev, ok := ev.(*network.EventWebSocketFrameSent); ok && strings.Contains(string(ev.Response.PayloadData), `"type":"fix"`) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.sent = append(f.sent, string(ev.Response.PayloadData))
		}
	}))
	return f
}

// requirePaced: a drag sends about three fixes a second.
func (f *fixes) requirePaced(t *testing.T, took time.Duration) {
	t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	require.NotEmpty(t, f.sent)
	require.LessOrEqual(t, float64(len(f.sent)), 3*took.Seconds()+3, "%d fixes in %v", len(f.sent), took)
}

// tileServer is where an operator has tiles.
type tileServer struct {
	url   string
	asked atomic.Int64
}

func serveTiles(t *testing.T) *tileServer {
	s := &tileServer{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Referer() == "" { // as OpenStreetMap does
			http.Error(w, "a Referer is required", http.StatusForbidden)
			return
		}
		s.asked.Add(1)
		w.Header().Set("Content-Type", "image/svg+xml")
		_, _ = w.Write([]byte(`<svg xmlns="http://www.w3.org/2000/svg" width="256" height="256"><rect width="256" height="256" fill="#cde"/></svg>`))
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}
