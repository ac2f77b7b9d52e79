package web

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

type storedFix struct {
	Lat  float64
	Mock bool
}

// stored returns a user's history once it has at least so many rows.
func (n *node) stored(user string, rows int) []storedFix {
	n.t.Helper()
	var history struct{ Fixes []storedFix }
	require.Eventually(n.t, func() bool {
		return json.Unmarshal(n.call(http.MethodGet, "/v1/users/"+user+"/history", apiKey, nil), &history) == nil && len(history.Fixes) >= rows
	}, patience, poll)
	return history.Fixes
}

func (b *browser) signIn(origin, user string, actions ...step) *tab {
	b.t.Helper()
	tb := b.follows(origin, token(user, time.Hour), actions...)
	eval[bool](tb, `(document.querySelector("#is-this-you :last-child").click(), true)`)
	return tb
}

// source waits for what the tab Me says of where the position comes from.
func (tb *tab) source(words string) {
	tb.t.Helper()
	tb.until("has a position: "+words, `(document.querySelector("#tab-me")?.click(), document.querySelector("#source")?.textContent.includes(`+quote(words)+`))`)
}

// captureAll writes screenshots of a phone and a desktop, light and dark, if
// PAGES_ARTIFACTS asks for them.
func (tb *tab) captureAll(name string) {
	tb.t.Helper()
	if os.Getenv("PAGES_ARTIFACTS") == "" {
		return
	}
	for _, screen := range []struct {
		name  string
		width int64
	}{{"phone", 390}, {"desktop", 1280}} {
		for _, colors := range []string{"dark", "light"} {
			tb.run(chromedp.EmulateViewport(screen.width, 800), scheme(colors), chromedp.Sleep(300*time.Millisecond))
			eval[bool](tb, `(document.querySelector("#source")?.scrollIntoView({ block: "center" }), document.querySelector("#find-me")?.click(), true)`)
			tb.capture(name + "-" + screen.name + "-" + colors)
		}
	}
}

func TestPosition_AReloadResumesGPSAndRepeatsNothing(t *testing.T) {
	n := serve(t, "presence.offline_grace=5m")
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	tb := b.signIn(n.url, "alice", place(52.52, homeLng, 20))
	tb.button("Use my location")
	tb.source("this browser")
	require.Equal(t, []storedFix{{Lat: 52.52}}, n.stored("alice", 1))

	tb.run(chromedp.Navigate(n.url+"/docs"), place(52.531, homeLng, 20), chromedp.Navigate(n.url))
	moved := []storedFix{{Lat: 52.52}, {Lat: 52.531}}
	require.Equal(t, moved, n.stored("alice", 2))

	tb.source("this browser")
	tb.button("Stop using my location")
	tb.run(place(52.54, homeLng, 20), chromedp.Reload())
	tb.source("this browser")
	tb.until("has nothing left to send", pendingIs("none"))
	require.Equal(t, moved, n.stored("alice", 2))
}

func TestPosition_ThePageWatchesThePhone(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.report("bob", fix{Lat: homeLat + 0.00657, Lng: homeLng, Seq: 1})
	n.call(http.MethodPost, "/owntracks", token("alice", time.Hour), map[string]any{
		"_type": "location", "lat": homeLat, "lon": homeLng, "acc": 12, "tst": time.Now().Unix(), "topic": "owntracks/alice/pixel",
	})
	tb := openBrowser(t, n.url).signIn(n.url, "alice")
	tb.shows("bob")
	tb.until("knows where she is", seenBy("Friends can see your location")+` && document.querySelector("#my-pin") && !document.querySelector("#where")`)
	tb.run(chromedp.MouseClickXY(150, 250))
	tb.drag(80, 0)
	tb.until("has nothing left to send", pendingIs("none"))
	require.Equal(t, []storedFix{{Lat: homeLat}}, n.stored("alice", 1))
	tb.source("pixel")
	tb.captureAll("watching")

	tb.button("Set manually")
	tb.run(chromedp.Focus(chromedp.CSS("#my-pin")))
	tb.press(kb.ArrowUp, 1)
	tb.source("Set manually")
	rows := n.stored("alice", 2)
	require.Len(t, rows, 2)
	require.True(t, rows[1].Mock)
}

func TestPosition_ByHandIsDeliberate(t *testing.T) {
	n := serve(t)
	tb := openBrowser(t, n.url).signIn(n.url, "alice")
	tb.until("asks where", `document.querySelector("#where")`)
	tb.run(chromedp.MouseClickXY(60, 150))
	tb.captureAll("nowhere")
	require.Empty(t, n.stored("alice", 0))
	tb.button("Set manually")
	tb.until("says what to do", `document.querySelector("#by-hand")`)
	tb.captureAll("by-hand")
	tb.run(chromedp.MouseClickXY(300, 400))
	tb.source("Set manually")
	rows := n.stored("alice", 1)
	require.Len(t, rows, 1)
	require.True(t, rows[0].Mock)
}

// The browser fails the test on any request outside the prefix, which gets 404.
func TestBehindAProxyWithAPathPrefix(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	target, err := url.Parse(n.url)
	require.NoError(t, err)
	proxy := httptest.NewServer(http.StripPrefix("/apps/kith", httputil.NewSingleHostReverseProxy(target)))
	t.Cleanup(proxy.Close)
	page := proxy.URL + "/apps/kith"
	tb := openBrowser(t, proxy.URL).signIn(page, "alice")
	tb.misses("bob", "offline") // read over HTTP
	eval[bool](tb, `(document.querySelector("#tab-rooms").click(), true)`)
	tb.until("has rooms", `document.querySelector("#room-new")`)
	tb.fill("#room-new", "Ride")
	tb.button("Create room")
	tb.button("Create invite link")
	tb.until("has a link", `document.querySelector("#room-link")`)
	link := eval[string](tb, `document.querySelector("#room-link").href`)
	require.True(t, strings.HasPrefix(link, page+"/#room="), link)
}
