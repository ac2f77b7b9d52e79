package web

import (
	"encoding/json/v2"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// asks waits for a confirmation that lists one thing as ending, and another as staying.
func (tb *tab) asks(ends, stays string) {
	tb.t.Helper()
	tb.has("dialog[open] .ends", ends)
	tb.has("dialog[open] .stays", stays)
}

func TestDestructive_AResizedPlaceKeepsItsArrivalsAndAMovedOneAsks(t *testing.T) {
	t.Parallel()
	n := serve(t, "presence.dwell=0s", "presence.keep_arrivals=24h")
	n.befriend("alice", "bob")
	n.report("bob", fix{Lat: homeLat + 0.0015, Lng: homeLng, Acc: 10, Seq: 1})
	n.as("bob", http.MethodPut, "/v1/me/places/home", map[string]any{"name": "Home", "lat": homeLat, "lng": homeLng, "radius_m": 50})
	arrivals := func() string { return string(n.as("bob", http.MethodGet, "/v1/me/arrivals", nil)) }
	bob := openBrowser(t, n.url).signIn(n.url, "bob", phone)
	bob.click("#tab-places")
	bob.has("#places", "Home")
	n.report("bob", fix{Lat: homeLat + 0.0014, Lng: homeLng, Acc: 10, Seq: 2})
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Acc: 10, Seq: 3})
	bob.has("#places", "Here since")
	require.Contains(t, arrivals(), "arrived")

	bob.button("Edit")
	bob.until("enlarges it", `((e) => e && (e.value = 3, e.dispatchEvent(new Event("input"))))(document.querySelector("#place-radius"))`)
	bob.has("#place-form", "200 m")
	bob.button("Save place")
	bob.asks("Offers", "arrivals")
	bob.review("place-resize")
	bob.click("dialog[open] .danger")
	bob.lacks("#place-form")
	require.Contains(t, string(n.as("bob", http.MethodGet, "/v1/me/places", nil)), `"radius_m":200`)
	require.Contains(t, arrivals(), "arrived")

	bob.button("Edit")
	bob.submit("#place-position", "47.2, 9.5")
	bob.asks("arrivals", "track")
	bob.review("place-move")
	require.Contains(t, arrivals(), "arrived")
	bob.click("dialog[open] .danger")
	bob.lacks("#place-form")
	require.NotContains(t, arrivals(), "arrived")
}

func TestDestructive_AnOwnerWhoLeavesCanEnterOrEndTheRoom(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("kim", "max")
	n.meetIn("alone")
	tb := openBrowser(t, n.url).signIn(n.url, "kim", phone)
	tb.click("#tab-rooms")
	leave := func() {
		tb.click("#room-leave")
		tb.asks("location", "You still own")
		tb.review("room-leave")
		tb.click("dialog[open] .danger")
		tb.has("#left-rooms", "The alone")
	}
	leave()
	tb.run(chromedp.Reload())
	tb.click("#tab-rooms")
	tb.has("#left-rooms", "You have left")
	tb.review("room-left")
	tb.click("#left-rooms .enter")
	tb.has("#room-name", "The alone")
	tb.lacks("#left-rooms")
	leave()
	tb.confirm("End room")
	tb.lacks("#left-rooms")
	require.JSONEq(t, `{"rooms":[]}`, string(n.as("kim", http.MethodGet, "/v1/rooms", nil)))

	n.meetIn("hike", "max")
	tb.run(chromedp.Reload())
	tb.click("#tab-rooms")
	tb.button("Remove max")
	tb.asks("messages", "friendship")
	tb.review("room-kick")
	tb.button("Cancel")
	tb.click("#room-leave")
	tb.asks("Your ownership", "messages")
	tb.click("dialog[open] .danger")
	tb.lacks("#room-name")
	require.Contains(t, string(n.as("max", http.MethodGet, "/v1/rooms", nil)), `"owner":"max"`)
}

// greetingWith returns a user's id of the greeting with a user of optIn.
func (n *node) greetingWith(user, other string) string {
	n.t.Helper()
	var list struct {
		Greetings []struct {
			ID   string `json:"id"`
			Name string `json:"name"`
		} `json:"greetings"`
	}
	require.NoError(n.t, json.Unmarshal(n.as(user, http.MethodGet, "/v1/me/greetings", nil), &list))
	for _, g := range list.Greetings {
		if g.Name == "A "+other {
			return g.ID
		}
	}
	return ""
}

func TestDestructive_AGreetingEndsWithoutRevealingWhy(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	n.optIn("kim", "lee", "max", "ned", "ole")
	tb := openBrowser(t, n.url).discover(token("kim", time.Hour))
	const view = `document.querySelector("#conversation").innerText.replace(/\d+:\d+|A (max|ned)/g, "")`

	// A second greeting is dropped, and looks like the first.
	tb.talkTo(".stranger", "A lee")
	tb.submit("#greeting", "  ")
	tb.until("refuses an empty greeting", `document.querySelector("#greeting")?.validity.valueMissing`)
	tb.submit("#greeting", "Hello")
	tb.has("#conversation", "Greeting sent")
	delivered := eval[string](tb, view)
	tb.button("Withdraw")
	tb.asks("30 days", "can still read")
	tb.review("greeting-withdraw")
	tb.click("dialog[open] .danger")
	tb.lacks("#conversation")
	tb.talkTo(".stranger", "A lee")
	tb.submit("#greeting", "Hello")
	tb.has("#conversation", "Greeting sent")
	require.Equal(t, delivered, eval[string](tb, view))
	tb.back()

	// A withdrawal and a block look alike.
	for _, user := range []string{"max", "ned", "ole"} {
		n.greet(user, "A kim", "Coffee?")
	}
	tb.has("#tab-discover .waiting", "3")
	n.as("max", http.MethodDelete, "/v1/me/greetings/"+n.greetingWith("max", "kim"), nil)
	n.as("ned", http.MethodPost, "/v1/strangers/"+n.greetingWith("ned", "kim")+"/block", nil)
	tb.has("#tab-discover .waiting", "1")
	tb.run(chromedp.Reload())
	tb.until("marks both rows", `document.querySelector("#greetings")?.textContent.match(/no longer open/g)?.length === 2`)
	tb.has("#tab-discover .waiting", "1")
	require.NotContains(t, eval[string](tb, `document.querySelector("#said").textContent`), "3 conversations")
	tb.review("greetings-closed")
	var closed []string
	for _, alias := range []string{"A max", "A ned"} {
		tb.talkTo(".greeting", alias)
		tb.has("#conversation", "This greeting is no longer open")
		tb.lacks("#conversation .accept, #reply")
		closed = append(closed, eval[string](tb, view))
	}
	require.Equal(t, closed[0], closed[1])
	tb.review("greeting-closed")

	// With the keyboard open, the offer to accept does not displace the messages.
	tb.talkTo(".greeting", "A ole")
	tb.run(chromedp.Focus(chromedp.CSS("#reply")), aboveKeyboard)
	tb.submit("#reply", "Yes")
	tb.has(".messages li:last-child:not(.unsent)", "Yes")
	tb.onScreen(".messages li:last-child")
	tb.review("greeting-keyboard")
	tb.run(phone)

	// An acceptance also ends the request, and the match's deletion changes nothing here.
	eval[bool](tb, `(new MutationObserver(() => (window.wasClosed ||= /no longer open/.test(document.querySelector("#conversation").textContent)))
		.observe(document.querySelector("#conversation"), { childList: true, subtree: true, characterData: true }), true)`)
	tb.click("#conversation .accept")
	tb.has("#conversation", "Delete conversation")
	n.as("ole", http.MethodDelete, "/v1/me/greetings/"+n.greetingWith("ole", "kim"), nil)
	tb.submit("#reply", "Still there?")
	tb.has(".messages li:last-child:not(.unsent)", "Still there?")
	tb.has("#conversation", "does not confirm delivery")
	require.False(t, eval[bool](tb, `Boolean(window.wasClosed)`))
	tb.review("greeting-unconfirmed")
}

func TestDestructive_WithoutClientFriendsAGreetingStaysOpen(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2", "auth.client_friends=false", "strangers.replies=true")
	n.optIn("kim", "lee")
	n.greet("lee", "A kim", "Coffee?")
	tb := openBrowser(t, n.url).discover(token("kim", time.Hour))
	tb.has("#strangers-own", "A kim")
	tb.talkTo(".greeting", "A lee")
	tb.submit("#reply", "Yes")
	n.awaitTexts("lee", "Coffee?", "Yes")
	tb.lacks("#conversation .accept")
}
