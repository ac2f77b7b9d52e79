package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// One person opens a room; another comes in by its link, without an account.
func TestARoomWithAGuestByLink(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	alice := b.be("alice", homeLat, homeLng)
	eval[bool](alice, `(document.querySelector("#tab-rooms").click(), true)`)
	alice.until("has rooms", `document.querySelector("#room-new")`)
	alice.fill("#room-new", "Ride")
	alice.button("Create room")
	alice.until("is in it", `document.querySelector('#room-peers [data-user="alice"]')`)
	eval[bool](alice, `(document.querySelector("#room-invite").click(), true)`)
	alice.until("has a link", `document.querySelector("#room-link")`)

	sam := b.open(eval[string](alice, `document.querySelector("#room-link").href`))
	sam.has("h1", "the room “Ride”")
	sam.fill("#guest-name", "Sam")
	eval[bool](sam, `(document.querySelector("#enter-room").click(), true)`)
	sam.until("sees Alice, and how far she is", `document.querySelector('#room-peers [data-user="alice"]')`)
	sam.until("sees her on the map", `document.querySelector('[data-pin="alice"]')`)
	alice.until("sees Sam", peopleOf("Sam"))

	sam.click("#room-chat")
	sam.has("#room-text", "")
	sam.fill("#room-text", "hello")
	sam.button("Send")
	alice.click("#room-chat")
	alice.until("reads it", `document.querySelector("#room-said li p")?.textContent === "Sam guest hello"`)
	sam.run(chromedp.Reload())
	sam.until("is the same guest after a reload", peopleOf("Sam (you)"))
	alice.click("#room-people")
	alice.until("lists Sam", peopleOf("Sam"))
	sam.confirm("Leave")
	alice.until("sees that Sam has left", "!("+peopleOf("Sam")+")")
	alice.click("#room-chat")
	alice.until("still knows who wrote", `document.querySelector("#room-said li p")?.textContent === "Sam guest hello"`)
}

func TestRoom_AnAccountJoinsByALinkWithoutTheRoomsID(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.call(http.MethodPut, "/v1/rooms/trip", apiKey, map[string]string{"name": "Weekend", "owner": "bob"})
	var invite struct{ URL string }
	require.NoError(t, json.Unmarshal(n.call(http.MethodPost, "/v1/rooms/trip/invites", apiKey, map[string]int{"uses": 1}), &invite))
	require.NotContains(t, invite.URL, "trip")

	alice := openBrowser(t, n.url).signIn(n.url, "alice", phone)
	alice.is("alice")
	alice.run(chromedp.Navigate(invite.URL))
	alice.click("#join-invited")
	alice.has("#room-name", "Weekend")
	alice.until("has used the invite", `!document.querySelector("#join-invited")`)
}

func TestRoom_ChatAndOwnerControlsOnAPhone(t *testing.T) {
	n := serve(t)
	n.call(http.MethodPut, "/v1/users/alice", apiKey, map[string]string{"name": "Alice", "color": "#aa3366"})
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	b := openBrowser(t, n.url)
	alice := b.signIn(n.url, "alice", phone)
	alice.is("Alice")
	alice.click("#tab-rooms")
	alice.choose("#room-lifetime", "604800000")
	alice.submit("#room-new", "Ride")
	alice.has("#room-until", "Ends")
	var list struct {
		Rooms []struct {
			Room  string
			Until int64
			Open  bool
		}
	}
	require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/rooms", apiKey, nil), &list))
	require.False(t, list.Rooms[0].Open)
	require.WithinDuration(t, time.Now().Add(7*24*time.Hour), time.UnixMilli(list.Rooms[0].Until), time.Hour)
	invite := func() string {
		alice.until("has no old link", `!document.querySelector("#room-link")`)
		alice.click("#room-invite")
		alice.has("#room-link", "#room=")
		return eval[string](alice, `document.querySelector("#room-link").href`)
	}
	link := invite()
	alice.click(".copyable button")
	alice.until("has copied or selected the link", `/Copied|Selected/.test(document.querySelector(".copyable button").textContent)`)
	alice.review("room-link")

	sam := b.open(link, phone)
	sam.has("#guest-name", "")
	sam.review("guest-door")
	sam.submit("#guest-name", "Sam")
	sam.has("#where", "Everyone in this room")
	sam.until("shows Alice in her colour", `document.querySelector('#room-peers [data-user="alice"] .avatar')?.style.getPropertyValue("--who") === "#aa3366"`)
	require.Less(t, eval[int](sam, `document.querySelector("#where").offsetHeight`), 130)
	sam.review("guest")
	sam.click("#where .close")
	sam.until("has closed the card", `!document.querySelector("#where")`)

	sam.click("#room-chat")
	for i, text := range []string{strings.Repeat("A long story. ", 70), "<b>See you</b>"} {
		sam.submit("#room-text", text)
		sam.until("has sent it", `!document.querySelector("#room-text").value`)
		alice.has("#tab-rooms .waiting", fmt.Sprint(i+1))
	}
	alice.review("room-unread")
	alice.click("#room-chat")
	alice.has("#room-said", "<b>See you</b>")
	alice.has("#room-said time", ":")
	alice.until("has read them", `!document.querySelector(".waiting")`)
	alice.onScreen("#room-text")
	alice.onScreen("#room-said li:last-child")
	alice.review("chat")
	alice.run(chromedp.Reload())
	alice.click("#tab-rooms")
	alice.until("lists Sam", peopleOf("Sam"))
	require.False(t, eval[bool](alice, `Boolean(document.querySelector(".waiting"))`), "read messages stay read")

	alice.button("End room")
	alice.has("dialog[open]", "for everyone")
	alice.review("confirm")
	alice.press(kb.Escape, 1)
	alice.until("has cancelled", `!document.querySelector("dialog")`)
	alice.confirm("Remove Sam")
	sam.has("h1", "removed you")
	sam.review("guest-removed")
	alice.until("has revoked the links", says("links to this room have ended"))

	link = invite()
	alice.confirm("End all links")
	valid := invite()
	sam.visit(link)
	sam.submit("#guest-name", "Sam")
	sam.has("h1", "no longer valid")
	sam.visit(valid)
	sam.submit("#guest-name", "Sam")
	sam.until("is back", peopleOf("Sam (you)"))
	checkRoomAtOneSpot(n, alice, list.Rooms[0].Room)
	alice.confirm("End room")
	sam.has("h1", "has been ended by its owner")
	alice.has("#room-end", "“Ride” has been ended by its owner")
	alice.review("room-ended")
}

func TestR1toR5_AWalkOutlastsItsPagesAndTheServer(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	walk := func() *tab {
		tb := b.signIn(n.url, "alice", phone, place(homeLat, homeLng, 2000))
		tb.click("#tab-rooms")
		return tb
	}
	alice := walk()
	alice.button("Use my location")
	alice.submit("#room-new", "<i>Home</i>")
	alice.has("#room-stored", "stores its last 100 messages")
	alice.click("#room-invite")
	alice.has("#room-link", "#room=")
	link := eval[string](alice, `document.querySelector("#room-link").href`)
	const her = `#room-peers [data-user="alice"]`

	guests := openBrowser(t, n.url)
	sam := guests.open(link, phone)
	sam.has(".who-card", "may store your messages")
	sam.submit("#guest-name", "Sam")
	sam.has(her, "± 2.0 km")
	sam.click("#where .close")

	alice.click("#tab-people")
	alice.has("#rooms-on", "The room “<i>Home</i>” can see your location")
	alice.onScreen("#rooms-on button")
	alice.review("room-banner")
	alice.click("#rooms-on button")
	sam.has(her, "no location")
	alice.until("has no banner", `!document.querySelector("#rooms-on")`)
	alice.click("#tab-rooms")
	alice.has(her, "hidden")
	alice.button("Show me")
	sam.has(her, "± 2.0 km")
	alice.run(place(homeLat+0.05, homeLng, 1500)) // the room stores no position from before the hide ended
	sam.has(her, "± 1.5 km")
	alice.onScreen("#room-peers li:nth-child(2) .row-head")
	alice.review("room-people")
	ends := eval[string](sam, `document.querySelector("#room-until").textContent`)
	alice.choose("#room-extend-by", "86400000")
	alice.click("#room-extend")
	sam.until("sees the later end", `document.querySelector("#room-until").textContent !== `+quote(ends))
	alice.click("#room-chat")
	alice.submit("#room-text", "On my way")
	alice.has("#room-said", "On my way")

	alice.close()
	sam.has(her, "last seen")
	guests.whileDown(func() {
		n.stop()
		n.start()
		sam.close()
		sam = guests.open(link, phone)
		sam.until("is the same guest", peopleOf("Sam (you)"))
	})
	sam.has(her, "last seen")
	sam.until("has her on the map, with the age", `/ago/.test(document.querySelector('[data-pin="alice"]')?.ariaLabel)`)
	sam.click("#where .close")
	sam.review("room-absent")
	sam.click("#room-chat")
	sam.has("#room-said", "On my way")
	sam.close()

	alice = walk()
	alice.has(`#room-peers [data-user^="guest"]`, "offline")
	require.Equal(t, 2, eval[int](alice, `document.querySelectorAll("#room-peers li").length`))
	alice.review("room-absent-guest")
	alice.confirm("Remove Sam")
	alice.until("has removed him", "!("+peopleOf("Sam")+")")
	guests.open(link).has("#guest-name", "") // the saved guest is refused, and the link may admit a new one
	b.whileDown(func() {
		n.stop()
		alice.button("Hide me")
		alice.has(".room-head .unconfirmed", "Waiting: hiding your location in")
		alice.review("room-hide-waits")
	})
}

func (tb *tab) close() {
	tb.t.Helper()
	require.NoError(tb.t, chromedp.Cancel(tb.ctx))
}

func peopleOf(name string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("#room-peers .name")].some((e) => e.textContent === %q)`, name)
}
