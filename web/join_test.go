package web

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// roomLink creates a private room of bob's that is named as its ID, and returns an invite to it.
func (n *node) roomLink(room string) string {
	n.t.Helper()
	n.call(http.MethodPut, "/v1/rooms/"+room, apiKey, map[string]any{"name": room, "owner": "bob", "open": false})
	var invite struct{ URL string }
	require.NoError(n.t, json.Unmarshal(n.call(http.MethodPost, "/v1/rooms/"+room+"/invites", apiKey, struct{}{}), &invite))
	return invite.URL
}

// deadLink is refused as a revoked one is.
func (n *node) deadLink() string { return n.url + "/#room=Gone&name=Gone&invite=revoked" }

func TestJoin_AGuestFollowsLinksAndKeepsTracking(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	walk, ride := n.roomLink("Walk"), n.roomLink("Ride")
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	sam := b.open(walk, phone, place(homeLat, homeLng, 2000))
	sam.submit("#guest-name", "Sam")
	sam.button("Use my location")
	sam.has("#room-peers", "± 2.0 km")
	sam.close()
	sam = b.open(walk, phone, place(homeLat+0.05, homeLng, 1500))
	sam.has("#room-peers", "± 1.5 km")

	sam.visit(ride)
	sam.has("h1", "the room “Ride”")
	sam.review("guest-second-link")
	sam.click("#stay")
	sam.has("#room-name", "Walk")
	sam.visit(n.deadLink())
	sam.submit("#guest-name", "Sam")
	sam.has("#room-end", "no longer valid")
	sam.has("#room-name", "Walk")
	sam.visit(ride)
	sam.submit("#guest-name", "Sam")
	sam.has("#room-name", "Ride")
	sam.visit(walk)
	sam.has("#room-name", "Walk")
}

func TestJoin_AUserFollowsAndPastesLinks(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	walk, ride := n.roomLink("Walk"), n.roomLink("Ride")
	alice := openBrowser(t, n.url).signIn(n.url, "alice", phone)
	alice.is("alice")
	alice.click("#where .close")
	alice.visit(n.deadLink())
	alice.click("#join-invited")
	alice.has("#room-end", "no longer valid")
	alice.lacks("#join-invited")
	require.Empty(t, eval[string](alice, `location.hash`))

	alice.submit("#room-join", "Walk")
	alice.has("#room-join-wrong", "invite link")
	alice.onScreen("#room-join-wrong")
	alice.review("join-wrong")
	alice.submit("#room-join", "Come along: "+walk)
	alice.click("#join-invited")
	alice.has("#room-name", "Walk")
	alice.click("#room-chat")
	alice.visit(ride)
	alice.onScreen("#join-invited")
	alice.review("join-second")
	alice.click("#join-invited")
	alice.has("#room-name", "Ride")
}

func TestRoom_OpensAgainAndPointsToItsMembers(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	links := []string{n.roomLink("Walk"), n.roomLink("Ride")}
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	alice := openBrowser(t, n.url).signIn(n.url, "alice", phone)
	alice.is("alice")
	for _, link := range links {
		alice.visit(link)
		alice.click("#join-invited")
		alice.lacks("#join-invited")
	}
	guests := openBrowser(t, n.url)
	guests.grantLocation(n.url)
	sam := guests.open(links[0], place(homeLat+0.027, homeLng, 10))
	sam.submit("#guest-name", "Sam")
	sam.button("Use my location")
	for _, room := range []string{"Ride", "Walk"} {
		alice.button(room)
		alice.has("#room-name", room)
		alice.until("has stored that", `localStorage.getItem("kith.personal.alice").includes(`+quote(room)+`)`)
		alice.run(chromedp.Reload())
		alice.has(".room-list", "")
		alice.has("#room-name", room)
	}
	alice.has("#room-peers", "3.0 km")
	alice.until("has zoomed in beyond Sam", `document.querySelector(".edge") ?? document.querySelector('[aria-label="Zoom in"]').click()`)
	alice.has(`.edge[data-edge^="guest"]`, "Sam (guest) 3.0 km")
	alice.review("room-edge")
	alice.click("#show-all")
	alice.lacks(".edge")
	alice.has(`[data-pin^="guest"]`, "")
}
