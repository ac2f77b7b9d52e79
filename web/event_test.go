package web

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// serveEvent starts a node with the settings of an event, and a short tick.
func serveEvent(t *testing.T, settings ...string) *node {
	return serve(t, append([]string{
		"strangers.tick=1s", "history.enabled=false", "presence.far=true", "presence.last_known=24h",
	}, settings...)...)
}

var attendees = []struct {
	user, name, alias, text string
	tags                    []string
}{
	{"lee", "Lee Okafor", "Lynx", "Talk to me about maps", []string{"maps"}},
	{"mia", "Mia Berg", "Otter", "First time here. Who is going to the Go workshop?", []string{"go", "hiking"}},
	{"noa", "Noa Levi", "Wren", "Looking for a chess partner at lunch", []string{"chess", "databases"}},
	{"raj", "Raj Patel", "Heron", "Hiring for our platform team", nil},
}

// fillEvent lists the attendees in the pool devconf.
func (n *node) fillEvent() {
	n.t.Helper()
	for _, a := range attendees {
		n.call(http.MethodPut, "/v1/users/"+a.user, apiKey, map[string]string{"name": a.name})
		n.report(a.user, fix{Lat: homeLat, Lng: homeLng, Seq: 1})
		n.call(http.MethodPut, "/v1/me/strangers", token(a.user, time.Hour, "devconf"),
			map[string]any{"name": a.alias, "card": map[string]any{"text": a.text, "tags": a.tags}, "linger": true, "pool": "devconf"})
	}
}

// invited opens a user's invite to devconf on a phone of their own.
func (n *node) invited(user string, actions ...step) *tab {
	n.t.Helper()
	printed := strings.Fields(n.operate("invite", user, "--name", "Real "+user, "--pool", "devconf"))
	b := openBrowser(n.t, n.url)
	b.grantLocation(n.url)
	return b.open(printed[len(printed)-1], append(actions, phone, place(homeLat, homeLng, 10))...)
}

// mayNotify undoes the headless browser's refusal of notifications.
var mayNotify = command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
	Source: `Object.defineProperty(Notification, "permission", { value: "default" })`,
})

func (n *node) greet(user, alias, text string) {
	n.t.Helper()
	n.as(user, http.MethodPost, "/v1/strangers/"+n.idOfAlias(user, alias)+"/greet", map[string]string{"text": text})
}

func (tb *tab) tabs() []string {
	tb.t.Helper()
	return eval[[]string](tb, `[...document.querySelectorAll("[role=tab]")].map((e) => e.id.slice(4))`)
}

// The fourth tap is the browser's question, which the test has answered beforehand.
func TestEvent_AnInviteLeadsToTheListInFourTaps(t *testing.T) {
	t.Parallel()
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	require.NoError(t, err)
	n := serveEvent(t, "push.private_key="+base64.RawURLEncoding.EncodeToString(key.Bytes()))
	tb := n.invited("kim", mayNotify)
	touch := func(selector string) {
		tb.onScreen(selector)
		tb.run(chromedp.Click(chromedp.CSS(selector)))
	}
	touch("#sign-in")
	tb.has("#discover-title", "devconf")
	tb.has("#strangers-terms", "This server keeps your last position, but no track.")
	require.Equal(t, []string{"discover", "people", "me"}, tb.tabs())
	require.NotRegexp(t, `(?s)SOS.*SOS|user ID|Where are you`, eval[string](tb, `document.body.innerText`))
	touch("#strangers-name")
	tb.press("Kestrel", 1)
	touch("#strangers-join")
	tb.has("#strangers-on", "Members of devconf can see you until")
	tb.has("#strangers-empty", "at least 3 members")
	tb.has("#strangers-empty", "The list is next updated at")
	tb.has("#strangers #push-prompt", "when somebody writes to you")
	tb.review("event-empty")
	var own struct {
		Pool  string
		Until int64
	}
	require.NoError(t, json.Unmarshal(n.as("kim", http.MethodGet, "/v1/strangers", nil), &own))
	require.Equal(t, "devconf", own.Pool)
	require.WithinDuration(t, time.Now().Add(8*time.Hour), time.UnixMilli(own.Until), 10*time.Minute)
	require.Contains(t, string(n.as("kim", http.MethodGet, "/v1/me", nil)), `"history":false`)
	n.fillEvent()
	n.idOfAlias("lee", "Kestrel")

	for _, section := range [][2]string{{"rooms", "#room-new"}, {"places", "#add-place"}, {"track", "#track"}} {
		tb.click("#tab-me")
		tb.click("#open-" + section[0])
		tb.has(section[1], "")
	}
}

func TestEvent_ARefusedLocationIsExplained(t *testing.T) {
	t.Parallel()
	n := serve(t)
	tb := n.invited("kim")
	_, err := chromedp.CallBrowser(tb.b.ctx, cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
		Permission: &cdpbrowser.PermissionDescriptor{Name: "geolocation"}, Setting: cdpbrowser.PermissionSettingDenied, Origin: n.url,
		BrowserContextID: chromedp.FromContext(tb.b.ctx).BrowserContextID,
	})
	require.NoError(t, err)
	tb.click("#sign-in")
	tb.has("#strangers-terms", "This server stores your exact track.")
	tb.submit("#strangers-name", "Kestrel")

	// S8: the page gives the reason, and does not claim that anyone sees the user.
	tb.has("#strangers-empty", "you have no recent location")
	tb.has("#strangers-empty", "Location access is blocked")
	tb.has("#strangers-empty", "This server stores your exact track.")
	require.NotContains(t, eval[string](tb, `document.querySelector("#panel").textContent + document.querySelector("#self").textContent`), "can see")
	tb.review("discover-no-fix")
	tb.b.grantLocation(n.url)
	tb.click("#strangers-empty button")
	tb.has("#strangers-on", "can see you until")
}

func TestEvent_AMatchIsOneEntryAndLeavingEndsAllShares(t *testing.T) {
	t.Parallel()
	n := serveEvent(t, "strangers.min_people=2")
	n.fillEvent()
	tb := n.invited("kim")
	tb.click("#sign-in")
	tb.submit("#strangers-name", "Kestrel")
	tb.rows(4)
	n.greet("lee", "Kestrel", "Coffee?")
	n.greet("mia", "Kestrel", "Tea?")
	tb.has("#greetings .count", "2")
	tb.rows(2)
	for _, alias := range []string{"Otter", "Lynx"} {
		tb.talkTo(".greeting", alias)
		tb.click("#conversation .accept")
		tb.has(".match", "or until you leave devconf")
	}
	tb.has("#conversation header", "Lee Okafor")
	const colour = `document.querySelector(%q).style.getPropertyValue("--who")`
	inConversation := eval[string](tb, fmt.Sprintf(colour, "#conversation .avatar"))
	tb.button("Keep sharing")
	n.awaitShare("kim", "lee", "area")
	tb.click("#locate")
	tb.onScreen(pinOf("lee"))
	tb.onScreen(pinOf("mia"))
	require.Equal(t, inConversation, eval[string](tb, fmt.Sprintf(colour, cardOf("lee")+" .avatar")))
	tb.review("event-map")
	tb.click(cardOf("lee") + " .message")
	tb.has(".messages", "Coffee?")
	tb.press(kb.Escape, 1)
	tb.lacks("#conversation")

	// A third person in the cell would crowd it with names.
	n.greet("noa", "Kestrel", "Chess?")
	tb.click("#tab-discover")
	tb.talkTo(".greeting", "Wren")
	tb.click("#conversation .accept")
	tb.click("#locate")
	tb.onScreen(pinOf("noa"))
	tb.lacks(pinOf("lee"))
	tb.review("event-map-full")

	tb.click("#strangers-on .leave")
	tb.has("dialog[open]", "You also share your location with Lee Okafor.")
	tb.click("dialog .danger")
	n.awaitShare("kim", "lee", "none")
	n.awaitShare("kim", "mia", "none")
	tb.lacks("#strangers-on")
	tb.click("#tab-me")
	tb.has(`[aria-pressed="false"]`, "Use my location")

	// An SOS reopens neither share, even if the page no longer knows that a friend is a match.
	tb.click("#tab-discover")
	tb.talkTo(".greeting", "Mia Berg")
	tb.button("Delete conversation")
	tb.has("dialog[open]", "Mia Berg stays your friend")
	tb.click("dialog .danger")
	tb.has("#greetings .count", "2")
	tb.click("#sos button")
	tb.has("dialog[open]", "No friend will be told")
	tb.review("sos-matches")
	tb.click("dialog .danger")
	tb.has("#my-sos", "Nobody can see it")
	tb.has("#my-sos .buttons", "Send again")
	tb.button("End SOS")
	tb.lacks("#my-sos")
	n.awaitShare("kim", "lee", "none")
	n.awaitShare("kim", "mia", "none")

	tb.talkTo(".greeting", "Lee Okafor")
	tb.confirm("Remove friend")
	tb.has("#conversation", "this conversation has ended")
	tb.lacks("#reply")
	tb.has("#conversation .report", "Report")
	tb.review("conversation-ended")
}

func TestSOS_NamesTheOneFriendWhoIsHidden(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.as("alice", http.MethodPost, "/v1/me/choices", map[string]any{"choice": map[string]string{"type": "share", "mode": "none", "user": "bob"}})
	tb := openBrowser(t, n.url).signIn(n.url, "alice", phone)
	tb.misses("bob", "hidden")
	tb.click("#sos button")
	tb.has("dialog[open]", "You do not share your location with bob, so")
}

func TestOffers_LeaveAnOpenPageWithTheirPlaceOrFriendship(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	tb := openBrowser(t, n.url).signIn(n.url, "bob", phone)
	for _, end := range []func(){
		func() {
			n.call(http.MethodDelete, "/v1/users/alice/friends/bob", apiKey, nil)
			tb.lacks(".row[data-user]")
		},
		func() { n.as("alice", http.MethodDelete, "/v1/me/places/gym", nil) },
	} {
		n.befriend("alice", "bob")
		tb.has(`.row[data-user="alice"]`, "")
		n.as("alice", http.MethodPut, "/v1/me/places/gym", map[string]any{"name": "Gym", "lat": homeLat, "lng": homeLng, "radius_m": 60})
		n.as("alice", http.MethodPut, "/v1/me/places/gym/offers/bob", nil)
		tb.has(".offer", "Gym")
		end()
		tb.lacks(".offer")
	}
}
