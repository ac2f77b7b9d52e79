package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// relaySockets serves a node with only its sockets and choices behind a relay, so that a page
// can be reloaded while it cannot connect.
func relaySockets(t *testing.T, n *node) (origin string, sockets *relay) {
	return relayPaths(t, n, "/v1/ws", "/v1/time", "/v1/me/choices")
}

func relayPaths(t *testing.T, n *node, paths ...string) (origin string, sockets *relay) {
	sockets = newRelay(t, n.url)
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			to := n.url
			if slices.Contains(paths, r.In.URL.Path) {
				to = sockets.url()
			}
			r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(to, "http://")
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	t.Cleanup(proxy.Close)
	return proxy.URL, sockets
}

// disconnected runs fn while the tab has no socket, and waits until it has one again.
func (tb *tab) disconnected(sockets *relay, fn func()) {
	tb.t.Helper()
	tb.b.whileDown(func() {
		sockets.setCut(true)
		tb.until("is disconnected", "!("+connected+")")
		fn()
		sockets.setCut(false)
		eval[bool](tb, `dispatchEvent(new Event("online"))`) // ends the backoff
		tb.until("is connected", connected)
	})
}

// reloadWith reloads the page once its storage holds a text.
func (tb *tab) reloadWith(user, text string) {
	tb.t.Helper()
	tb.until("has stored "+text, `(async () => {
		const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
		const db = await result(indexedDB.open(`+quote(user)+`));
		const rows = await Promise.all([...db.objectStoreNames].map((name) => result(db.transaction(name).objectStore(name).getAll())));
		db.close();
		return JSON.stringify(rows).includes(`+quote(text)+`);
	})()`)
	tb.run(chromedp.Reload())
}

var clockAnHourFast = command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
	Source: `Date.now = ((now) => () => now() + 3600_000)(Date.now);`,
})

func TestC1_ChoicesMadeOfflineWaitAndSurviveAReload(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.befriend("alice", "carol")
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	origin, sockets := relaySockets(t, n)
	tb := openBrowser(t, origin).signIn(origin, "alice", phone, clockAnHourFast)
	tb.click(`[data-user="carol"] .row-head`)

	tb.disconnected(sockets, func() {
		tb.click(`.sharing [value="area"]`)
		tb.has("#choices [role=alert]", "sharing only your area with carol")
		tb.has(".sharing", "Last confirmed: exact")
		tb.review("choice-friend")
		tb.click(`[data-user="bob"] .row-head`)
		tb.confirm("Block")
		tb.click("#tab-me")
		tb.tabTo("#ghost")
		tb.press(" ", 1)
		tb.has("#choices", "blocking bob, hiding from everyone")
		tb.onScreen("#choices")
		tb.review("choices-waiting")
		require.NotRegexp(t, "is hidden|is blocked", eval[string](tb, `document.body.textContent`))

		tb.reloadWith("alice", `"none"`)
		tb.has("#choices", "blocking bob, hiding from everyone")
		tb.click("#tab-me")
		tb.has("#ghost:checked", "")
		tb.button("Switch user")
		tb.has("dialog[open]", "hiding from everyone")
		tb.review("choices-sign-out")
		tb.press(kb.Escape, 1)
		// Another device makes a later choice, so the server refuses the one that waits.
		n.connect("alice", map[string]any{"type": "share", "user": "carol", "mode": "none"})
	})
	tb.until("is hidden", seenBy("Your location is hidden"))
	tb.lacks("#choices, .unconfirmed")
	tb.has("#refused [role=alert]", "sharing only your area with carol")
	tb.review("choice-refused")
	tb.tabTo("#refused button")
	tb.press(kb.Enter, 1)
	tb.lacks("#refused")

	// The end of a share is corrected for the device's clock exactly once.
	began := time.Now()
	tb.choose(".how-long", "900000")
	var me struct{ Share struct{ Until int64 } }
	require.Eventually(t, func() bool {
		return json.Unmarshal(n.as("alice", http.MethodGet, "/v1/me", nil), &me) == nil && me.Share.Until > 0
	}, patience, 10*poll)
	require.WithinDuration(t, began.Add(15*time.Minute), time.UnixMilli(me.Share.Until), 2*patience)
	tb.until("shows the end by its own clock", fmt.Sprintf(`[-2, -1, 0, 1].some((minutes) => document.querySelector(".sharing p").textContent.includes(
		new Date(%d + (60 + minutes) * 60_000).toLocaleTimeString([], { hour: "numeric", minute: "2-digit" })))`, me.Share.Until))
	tb.click("#tab-people")
	tb.has(`[aria-label="Blocked"]`, "bob")
}

func TestC2_AnSOSMadeOfflineIsCancelledOrSent(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	origin, sockets := relaySockets(t, n)
	tb := openBrowser(t, origin).signIn(origin, "alice", phone)
	tb.has("#my-pin", "")
	press := func() {
		tb.click("#sos button")
		tb.click("dialog[open] .danger")
		tb.has("#my-sos [role=alert]", "Your SOS has not been delivered. Call for help in another way.")
	}

	tb.disconnected(sockets, func() {
		press()
		tb.review("sos-waiting")
		tb.tabTo("#my-sos button")
		tb.press(kb.Enter, 1)
		tb.lacks("#my-sos")
		tb.has("#sos button:focus", "")
	})
	// Choices keep their order, so an SOS would be on before this one is confirmed.
	tb.click("#tab-me")
	tb.click(`.sharing [value="area"]`)
	tb.until("shares an area", seenBy("Friends can see only your area"))
	require.False(t, eval[bool](tb, `Boolean(document.querySelector("#my-sos")) || document.body.textContent.includes("SOS has ended")`))

	tb.disconnected(sockets, func() {
		press()
		tb.reloadWith("alice", `"sos"`)
		tb.has("#my-sos", "has not been delivered")
	})
	tb.has("#my-sos", "Your SOS is on.")
}
