package web

import (
	"bytes"
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// markup is a name that must appear as text.
const markup = "<i>Bob</i>"

// lacks waits until no element matches a selector.
func (tb *tab) lacks(selector string) {
	tb.t.Helper()
	tb.until("has no "+selector, `!document.querySelector(`+quote(selector)+`)`)
}

// as calls the HTTP API with a user's token.
func (n *node) as(user, method, path string, body any) []byte {
	n.t.Helper()
	return n.call(method, path, token(user, time.Hour), body)
}

func TestPlaces_AFriendSeesTheArrival(t *testing.T) {
	n := serve(t, "presence.dwell=0s")
	n.befriend("alice", "bob")
	n.report("alice", fix{Lat: homeLat, Lng: homeLng + 0.004, Seq: 1})
	seq := 0
	walk := func(metresNorth ...float64) {
		for _, m := range metresNorth {
			seq++
			n.report("bob", fix{Lat: homeLat + m/111_195, Lng: homeLng, Acc: 10, Seq: seq})
		}
	}
	walk(0)
	b := openBrowser(t, n.url)
	bob := b.signIn(n.url, "bob", phone)
	bob.has("#my-pin", "")
	bob.click("#tab-places")
	bob.has("#tab-panel", "are told when you arrive")
	bob.tabTo("#add-place")
	bob.press(kb.Enter, 1)
	bob.has("#place-form", "150 m")
	bob.press("<b>Home", 1)
	bob.tabTo("#place-radius")
	bob.press(kb.ArrowLeft, 1)
	bob.tabTo("#place-here")
	bob.press(kb.Enter, 1)
	bob.onScreen("#place-form .primary")
	bob.review("place-form")
	bob.tabTo("#place-form .primary")
	bob.press(kb.Enter, 1)
	bob.has("#offer", "alice")
	bob.press(kb.Escape, 1)
	bob.has("#places", "<b>Home")
	bob.has("path.place:not(.draft)", "")
	bob.has("#add-place:focus", "")

	// Bob was there before the place existed, so nobody was told of an arrival.
	require.Eventually(t, func() bool { return bytes.Contains(n.as("alice", http.MethodGet, "/v1/visits", nil), []byte("Home")) }, patience, 10*poll)
	alice := b.signIn(n.url, "alice")
	alice.until("sees the visit", `document.querySelector('[data-user="bob"] .visit')?.textContent === "at <b>Home"`)
	walk(140, 150, 160)
	alice.lacks(".visit")
	const recordToasts = `((toasts) => (new MutationObserver(() => (window.toasted += toasts.textContent)).observe(toasts, { childList: true }), true))(document.querySelector(".toasts"))`
	eval[bool](alice, recordToasts)
	walk(20, 10, 0, 0)
	alice.until("has shown a toast", `window.toasted?.includes("bob arrived at <b>Home.")`)
	alice.has(".visit", "at <b>Home since ")
	bob.has("#places", "Here since ")
	bob.review("places")
	alice.review("visit")
	alice.run(chromedp.Reload())
	alice.has(".visit", "at <b>Home since ")
	eval[bool](alice, recordToasts)
	walk(10, 140, 150, 160)
	alice.until("has shown the departure", `window.toasted?.includes("bob left <b>Home.")`)

	bob.button("Edit")
	bob.has("#place-form", "100 m")
	bob.run(chromedp.MouseClickXY(40, 200))
	bob.submit("#place-name", "Gym")
	bob.click("dialog[open] .danger")
	bob.has("#places", "Gym")
	var own struct{ Places []fix }
	require.NoError(t, json.Unmarshal(n.as("bob", http.MethodGet, "/v1/me/places", nil), &own))
	require.Len(t, own.Places, 1)
	require.Less(t, own.Places[0].Lng, homeLng-0.0001, "the tap moves it west")
	bob.confirm("Delete")
	bob.lacks("#places li, path.place")
}

func TestSOS_ReachesAFarFriendWhoConnectsLater(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.as("bob", http.MethodPut, "/v1/me", map[string]string{"name": markup})
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	n.report("bob", fix{Lat: homeLat + 3, Lng: homeLng, Acc: 12, Seq: 1})
	b := openBrowser(t, n.url)
	bob := b.signIn(n.url, "bob", phone)
	bob.is(markup)
	bob.click("#tab-me")
	bob.click("#ghost")
	bob.has("#self", "hidden")
	bob.onScreen("#sos button")
	bob.click("#sos button")
	bob.has("dialog[open]", "would get your SOS without your location")
	bob.button("Send without my location")
	bob.has("#my-sos", "Your friends do not get your location")
	bob.review("sos-hidden")
	bob.click("#my-sos button:enabled")
	bob.lacks("#my-sos")
	bob.click("#ghost")
	bob.has("#self", "Friends can see")

	bob.tabTo("#sos button")
	bob.press(kb.Enter, 1)
	bob.has("dialog[open]", "does not call emergency services")
	bob.review("sos-confirm")
	bob.tabTo("dialog .danger")
	bob.press(kb.Enter, 1)
	bob.has("#my-sos", "cannot confirm that it reaches anyone")
	bob.run(chromedp.Reload())
	bob.has("#my-sos", "Your SOS is on.")
	bob.review("sos-own")

	alice := b.signIn(n.url, "alice", phone)
	alice.has(`[data-sos="bob"] [role=alert]`, markup+" needs help")
	alice.until("has the SOS in its title", `document.title.startsWith("SOS: ")`)
	bob.has("#my-sos", "Seen by alice")
	alice.has("#my-pin", "")
	alice.click(`[data-sos="bob"] button`)
	alice.has(".sos-label", markup)
	alice.until("shows the marker between the banner and the panel", `((box) => box(".sos-marker").top > box(".sos-list").bottom && box(".sos-marker").bottom < box(".panel").top)(
		(selector) => document.querySelector(selector).getBoundingClientRect())`)
	alice.review("sos-friend")
	bob.button("End SOS")
	bob.lacks("#my-sos")
	alice.lacks("[data-sos], .sos-marker")

	b.whileDown(func() {
		// The connection breaks instead of carrying the request.
		bob.run(exposeSocket, chromedp.Reload())
		bob.is(markup)
		eval[bool](bob, `(socket.send = (frame) => frame.includes('"sos"') && socket.close(), true)`)
		bob.click("#sos button")
		bob.click("dialog[open] .danger")
		alice.has(`[data-sos="bob"]`, "")
	})
	alice.click(`[data-user="bob"] .row-head`)
	alice.confirm("Block")
	alice.lacks("[data-sos], .sos-marker")
	bob.has("#my-sos", "Nobody can see it")
}

func TestAlerts_ChoicesPersist(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	tb := b.signIn(n.url, "alice")
	open := func() {
		tb.click(`[data-user="bob"] .row-head`)
		tb.click(".alerts summary")
		tb.has(".alerts", "Notifications are off on this device")
	}
	open()
	for _, kind := range []string{"near", "places", "battery", "near"} {
		tb.click(`.alerts [name="` + kind + `"]`)
	}
	require.Eventually(t, func() bool {
		var got struct {
			Alerts []struct{ Near, Battery bool }
		}
		return json.Unmarshal(n.as("alice", http.MethodGet, "/v1/me/alerts", nil), &got) == nil && len(got.Alerts) == 1 && got.Alerts[0].Battery && !got.Alerts[0].Near
	}, patience, 10*poll)
	tb.run(chromedp.Reload())
	open()
	require.Equal(t, []string{"places", "battery"}, eval[[]string](tb, `[...document.querySelectorAll(".alerts :checked")].map((e) => e.name)`))
	tb.review("choices")
}
