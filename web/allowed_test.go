package web

import (
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func viewerEntry(id string) string { return `#who-sees [data-viewer^="` + id + `"]` }

// restartBeside kills the node and starts it again. It returns when the tabs are connected.
func (n *node) restartBeside(tabs ...*tab) {
	n.t.Helper()
	if len(tabs) == 0 {
		n.process.Signal(syscall.SIGKILL)
		n.process.ExitWithin(patience)
		n.start()
		return
	}
	tb := tabs[0]
	tb.b.whileDown(func() {
		eval[bool](tb, `(window.lost = false, new MutationObserver(() => (lost ||= !(`+connected+`))).observe(document.querySelector("#link"), { attributes: true }), true)`)
		n.restartBeside(tabs[1:]...)
		tb.until("is connected again", `(dispatchEvent(new Event("online")), lost && `+connected+`)`) // the event ends the backoff
	})
}

func TestAllowed_RowsAndTheChipShowExceptions(t *testing.T) {
	n := serve(t)
	for _, friend := range []string{"bob", "cleo", "dan"} {
		n.befriend("alice", friend)
	}
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	alice := locatedTab(t, n.url, "alice")
	alice.lacks(".allows")
	alice.openRow("bob")
	alice.click(`.row.open .sharing input[value="area"]`)
	alice.choose(".row.open .how-long", "3600000")
	alice.openRow("cleo")
	alice.click(`.row.open .sharing input[value="none"]`)
	alice.has(`.row[data-user="bob"] .allows`, "sees only your area until")
	alice.has(`.row[data-user="cleo"] .allows`, "cannot see your location")
	alice.has(`.row[data-user="dan"] .allows`, "sees your location")
	alice.has("#link", "Live · 2 exceptions")
	alice.until("counts them", seenBy("Friends can see your location, with 2 exceptions"))
	alice.openRow("bob")
	alice.usable(axeCore(t), "exceptions")

	n.call(http.MethodPut, "/v1/rooms/ride", apiKey, map[string]any{"name": "Ride", "owner": "bob", "open": true})
	n.exchange("alice", `{"type":"room","op":"join","room":"ride"}`, `"event":"state"`, 0, func(string) {})
	n.as("alice", http.MethodPost, "/v1/me/links", map[string]any{"for_s": 600})
	alice.run(chromedp.Reload())
	alice.has("#self", "Friends, your room and your link can see")
	eval[bool](alice, `(document.querySelector(".page").classList.replace("sheet-half", "sheet-low"), true)`)
	alice.until("has the SOS button below two bars", `document.querySelector(".panel .foot").getBoundingClientRect().bottom <= innerHeight + 1`)
	alice.click("#link")
	alice.has(viewerEntry("room"), "Room “Ride”")
	alice.has("#who-sees-source", "this browser")
	alice.usable(axeCore(t), "who-sees")
	for _, id := range []string{"link", "room", "friend bob", "friend cleo"} {
		alice.click(viewerEntry(id) + " button")
	}
	alice.lacks(viewerEntry("link"))
	alice.has(viewerEntry("room"), "cannot see your location")
	alice.has(viewerEntry("friend bob"), "cannot see your location")
	alice.lacks(viewerEntry("friend cleo"))
	alice.click(viewerEntry("friends") + " button")
	alice.has("#link", "Hidden")
}

func TestAllowed_ATimedShareReturnsToTheEarlierMode(t *testing.T) {
	n := serve(t)
	for _, friend := range []string{"bob", "cleo", "dan", "eve"} {
		n.befriend("alice", friend)
	}
	alice := locatedTab(t, n.url, "alice")
	taps := func(friend string, all ...string) {
		for _, tap := range all {
			alice.openRow(friend)
			if tap == "1 hour" {
				alice.choose(".row.open .how-long", "3600000")
				alice.has(".row.open .sharing p", "Until")
				continue
			}
			input := `.row.open .sharing input[value="` + tap + `"]`
			alice.click(input)
			alice.until("has "+tap, `document.querySelector('`+input+`')?.checked`)
		}
	}
	taps("bob", "1 hour", "none")
	n.awaitShare("alice", "bob", "none, then exact")
	taps("cleo", "none", "1 hour")
	n.awaitShare("alice", "cleo", "none, then exact")

	taps("dan", "area", "exact")
	n.awaitShare("alice", "dan", "exact")
	alice.run(chromedp.Reload())
	taps("dan", "1 hour")
	n.awaitShare("alice", "dan", "exact, then area")
	taps("dan", "none") // exact was meant for that hour only
	n.awaitShare("alice", "dan", "none, then area")

	taps("eve", "none", "1 hour", "exact") // ends the hide early
	n.awaitShare("alice", "eve", "exact")
}

// oneCachedPosition makes the browser answer the first request from its cache, and no other.
const oneCachedPosition = `{
	let asked = false;
	navigator.geolocation.watchPosition = (found) => {
		if (!asked) setTimeout(() => found({ timestamp: Date.now() - 1_200_000, coords: { latitude: 52.52, longitude: 13.405, accuracy: 10 } }));
		asked = true;
		return 1;
	};
}`

func TestAllowed_IsNotLiveWhileFriendsLackThePosition(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	alice := b.signIn(n.url, "alice", command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: oneCachedPosition}))
	alice.has("#link", "No location")
	alice.click("#where .primary")
	alice.has("#link", "Live")

	n.restartBeside(alice)
	alice.has("#link", "Live")
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	n.listen("bob")(`"user":"alice"`)

	alice.click("#tab-me")
	alice.button("Stop using my location")
	alice.has("#link", "Stopped")
	alice.has("#self", "this browser has stopped updating it")
	n.restartBeside(alice)
	alice.has("#link", "No location")
	require.NotContains(t, string(n.as("bob", http.MethodGet, "/v1/nearby", nil)), "alice")
}

func TestAllowed_AFriendIsReconnectingAfterARestart(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	alice := locatedTab(t, n.url, "alice")
	n.connect("bob") // unlike a tracking app, a socket is not restored
	alice.shows("bob")
	eval[bool](alice, `(window.seen = new Set(), new MutationObserver(() => seen.add(document.querySelector('.row[data-user="bob"]')?.dataset.is))
		.observe(document.querySelector("#tab-panel"), { childList: true, subtree: true }), true)`)
	n.restartBeside(alice)
	alice.until("has missed him", `[...seen].some((is) => is !== "near")`)
	require.Equal(t, "reconnecting", eval[string](alice, `[...seen].find((is) => is !== "near")`))
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Seq: 2})
	alice.shows("bob")
}

func TestAllowed_NamesTheDeviceThatFriendsSee(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	alice := locatedTab(t, n.url, "alice")
	alice.click("#tab-me")
	alice.submit("#device-name", "phone")
	alice.has("#first-position", "Waiting")
	key := eval[string](alice, `document.querySelector("#device-settings").textContent.match(/kd_[\w-]+?(?=Copy)/)[0]`)
	n.call(http.MethodPost, "/owntracks", key, map[string]any{"_type": "location", "lat": homeLat, "lon": homeLng + 0.01, "acc": 5, "tst": time.Now().Unix() - 120})
	alice.has("#first-position", "First position received. Others still see the location from this browser.")
}
