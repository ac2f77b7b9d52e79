package web

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/maptest"
)

// monaco returns an archive of Monaco, and patterns for the names of a street, a school and a station in it.
func monaco(t *testing.T) (path string, names []string) {
	if dir := os.Getenv("KITH_TEST_DATA"); dir != "" {
		return filepath.Join(dir, "monaco.pmtiles"), []string{"^(Rue|Avenue|Boulevard) ", "^École", "Monte"}
	}
	return maptest.File(t), []string{"^Rue Générée", "^École", "^Gare"}
}

// noteTexts collects what is written on the tiles of a street map.
var noteTexts = command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
	window.__texts = new Set();
	const { fillText } = CanvasRenderingContext2D.prototype;
	CanvasRenderingContext2D.prototype.fillText = function (text, ...at) {
		if (this.canvas.matches(".leaflet-tile")) window.__texts.add(text);
		return fillText.call(this, text, ...at);
	};`})

func (tb *tab) drawsNames(patterns ...string) {
	tb.t.Helper()
	for _, pattern := range patterns {
		tb.until("names "+pattern, `[...window.__texts].some((text) => text.match(`+quote(pattern)+`))`)
	}
}

// Every browser fails the test if it contacts a server other than the node.
func TestFamily_MeetsOnAStreetMapWithoutTypingAnID(t *testing.T) {
	archive, names := monaco(t)
	n, first := serveAsDocumented(t, archive)
	fresh := func(link string, lat, lng float64) *tab {
		b := openBrowser(t, n.url)
		b.grantLocation(n.url)
		return b.open(link, chromedp.EmulateViewport(390, 844, chromedp.EmulateScale(2)), place(lat, lng, 10), noteTexts)
	}
	signIn := func(tb *tab) (user string) {
		tb.has(".id", "")
		user = eval[string](tb, `document.querySelector(".id").dataset.user`)
		tb.click("#sign-in")
		tb.has("#where", "")
		require.Empty(t, eval[string](tb, `location.hash`))
		return user
	}
	anna := fresh(first, 43.7374, 7.4198)
	signIn(anna)
	anna.until("shows the file's region", `[...document.querySelectorAll(".basemap .leaflet-tile")].some((tile) => tile.key?.split(":")[2] >= 9)`)
	anna.review("streets-0-region")
	anna.button("Use my location")
	anna.drawsNames(names[0])
	anna.review("streets-0-alone")
	invite := func(name, introduced string) string {
		anna.has("#invite-name", "")
		if introduced != "" { // these appear with the first friend, and would push the form down after it has scrolled
			anna.has(".row", introduced)
			anna.has("body", "Get notified when a friend")
			anna.has("body", "May friends see your recent arrivals?")
		}
		anna.fill("#invite-name", name)
		if introduced != "" {
			anna.has(".ticks label:has(:checked)", introduced)
			anna.onScreen(".ticks label")
			anna.review("streets-1-invite")
		}
		anna.press(kb.Enter, 1)
		defer anna.click("#invite .primary")
		return anna.link("#invite")
	}
	forBen, forClara := invite("Ben", ""), invite("Clara", "Ben")

	clara := fresh(forClara, 43.7359, 7.4176)
	clara.has(".ticks", "Ben")
	clara.run(chromedp.Reload())
	require.Equal(t, forClara, eval[string](clara, `location.href`), "a chat app passes this address to the browser")
	clara.has(".ticks label:has(:checked)", "Ben")
	clara.review("streets-2-sign-in")
	child := signIn(clara)
	clara.button("Use my location")

	ben := fresh(forBen, 43.7357, 7.4219)
	parent := signIn(ben)
	ben.has(".request", "introduced by Anna")
	ben.isPlain()
	ben.has(`.row[data-user="anna"]`, "Anna")
	ben.drawsNames(names[0]) // without a position of his own, the map frames his friends
	ben.lacks(`.row[data-user="` + child + `"]`)
	ben.review("streets-3-request")
	ben.click(".request .primary")
	ben.button("Use my location")
	for tb, others := range map[*tab][]string{anna: {parent, child}, ben: {"anna", child}, clara: {"anna", parent}} {
		for _, user := range others {
			tb.shows(user)
		}
	}
	anna.run(chromedp.Reload())
	anna.shows(child)
	anna.drawsNames(names...)
	anna.has(".leaflet-control-attribution", "OpenStreetMap")
	anna.lacks(".edge")
	anna.lacks(".toast")
	anna.review("streets-4-family")

	clara.click("#sos button")
	clara.click("dialog[open] .danger")
	for _, tb := range []*tab{anna, ben} {
		tb.has(`[data-sos="`+child+`"]`, "Clara needs help")
	}
	ben.review("streets-5-sos")

	clara.click("#share-link")
	viewer := fresh(clara.link("#links"), 0, 0)
	viewer.has(".coordinates code", "43.73590, 7.41760")
	viewer.has(".coordinates a", "Directions")
	viewer.drawsNames(names[0])
	viewer.review("streets-6-viewer")
}

func TestStreetMap_ReturnsAfterAnOutage(t *testing.T) {
	n := serve(t, "ui.map_file="+maptest.File(t))
	n.befriend("alice", "bob")
	n.report("bob", fix{Lat: 43.7359, Lng: 7.4176, Seq: 1}) // the map zooms in on a friend
	b := openBrowser(t, n.url)
	tb := b.be("alice", 43.7374, 7.4198, noteTexts, scheme("light"))
	tb.drawsNames("^Avenue")
	b.whileDown(func() {
		n.stop()
		tb.run(scheme("dark"))
		tb.has("#no-tiles", "could not be loaded")
		eval[bool](tb, `(window.__texts.clear(), true)`)
		n.start()
		tb.lacks("#no-tiles")
		tb.drawsNames("^Avenue")
		tb.run(chromedp.Navigate("about:blank"))
	})
}

// paintsGround is true if the grid's opaque ground covers a whole row across the middle of the map.
const paintsGround = `[...document.querySelectorAll(".kith-canvas")].some((canvas) =>
	canvas.getContext("2d").getImageData(0, canvas.height / 2, canvas.width, 1).data.every((value, i) => i % 4 < 3 || value === 255))`

func TestStreetMap_ShowsTheGridWhereTheFileHasNoTiles(t *testing.T) {
	open := func(file string) *tab {
		n := serve(t, "ui.map_file="+file)
		n.befriend("alice", "bob")
		n.report("bob", fix{Lat: 43.7359, Lng: 7.4176, Seq: 1}) // the map zooms in on a friend
		return openBrowser(t, n.url).be("alice", 43.7374, 7.4198, noteTexts, scheme("light"))
	}
	covered := open(maptest.File(t))
	covered.drawsNames("^Avenue")
	covered.until("has no grid over the streets", "!"+paintsGround)

	showsGrid := func(tb *tab) {
		// While the map zooms in, the canvas still has the ground of the whole world.
		tb.until("shows the grid when zoomed in", paintsGround+` && !document.querySelector(".leaflet-zoom-anim") &&
			[...document.querySelectorAll(".basemap .leaflet-tile-loaded")].some((tile) => tile.key?.split(":")[2] >= 14)`)
		tb.lacks("#no-tiles")
	}
	between := open(maptest.FileWithGap(t))
	showsGrid(between)
	between.review("streets-gap")

	// Another theme opens the file again, and the new layer knows no gaps yet.
	eval[bool](between, `(window.__layer = document.querySelector(".basemap"), true)`)
	between.run(scheme("dark"))
	between.until("has replaced the layer", `!window.__layer.isConnected`)
	showsGrid(between)

	between.click("#share-link")
	viewer := openBrowser(t, between.b.origin).open(between.link("#links"), phone)
	viewer.has(".coordinates code", "43.73740, 7.41980")
	showsGrid(viewer)
	viewer.review("streets-gap-viewer")
}

func TestPage_WithoutAPositionOrAStreetMap(t *testing.T) {
	n := serve(t, "presence.far=true", "auth.member_invites=true")
	for i, friend := range []string{"bob", "carol"} {
		n.befriend("alice", friend)
		n.report(friend, fix{Seq: 1, Lat: -33.86 + 0.01*float64(i), Lng: 151.2})
	}
	b := openBrowser(t, n.url)
	alice, bob := b.signIn(n.url, "alice", phone), b.signIn(n.url, "bob", phone)
	alice.until("has both friends on the map", `document.querySelectorAll(".pin-button").length === 2`)
	alice.lacks(".edge")
	require.False(t, eval[bool](alice, `performance.getEntriesByType("resource").some(({ name }) => /basemap|pmtiles/.test(name))`))

	alice.click("#tab-places")
	alice.click("#add-place")
	alice.fill("#place-name", "School")
	alice.submit("#place-position", "https://maps.example/short")
	alice.has("#place-unreadable", "no coordinates")
	require.NotContains(t, string(n.as("alice", http.MethodGet, "/v1/me/places", nil)), "School")
	alice.fill("#place-position", "https://www.openstreetmap.org/?mlat=-33.5&mlon=150.9#map=17/-33.4/150.8")
	alice.lacks("#place-unreadable")
	alice.review("paste")
	alice.press(kb.Enter, 1)
	alice.has("#offer", "School")
	require.Contains(t, string(n.as("alice", http.MethodGet, "/v1/me/places", nil)), `"lat":-33.5,"lng":150.9`)
	alice.button("Not now")
	alice.onScreen(".edge") // the friends are now to the south-east, where the buttons are
	require.NotContains(t, eval[string](alice, `document.body.textContent`), "NaN")
	alice.review("no-position")

	alice.click("#tab-people")
	alice.click(`.row[data-user="bob"] .row-head`)
	alice.button("Introduce to a friend")
	alice.click(`#introduce [value="carol"]`)
	alice.review("introduce")
	alice.click("#introduce .primary")
	bob.has(".introduction", "alice introduces carol")
	bob.review("introduced")
	bob.click(".introduction .primary")
	bob.lacks(".introduction")
	require.Contains(t, string(n.as("carol", http.MethodGet, "/v1/me", nil)), `{"user":"bob","via":"alice"}`)
}

func TestRoomInvite_StaysInTheAddressUntilItIsUsed(t *testing.T) {
	n := serve(t)
	n.call(http.MethodPut, "/v1/users/alice", apiKey, nil)
	n.call(http.MethodPut, "/v1/rooms/ride", apiKey, map[string]any{"owner": "alice", "open": false})
	var invite struct{ URL string }
	require.NoError(t, json.Unmarshal(n.call(http.MethodPost, "/v1/rooms/ride/invites", apiKey, struct{}{}), &invite))
	b := openBrowser(t, n.url)
	guest := b.open(invite.URL, phone)
	guest.has("#guest-name", "")
	guest.run(chromedp.Reload())
	guest.submit("#guest-name", "Sam")
	guest.until("has used the invite", connected+` && !location.hash`)

	member := b.signIn(n.url, "bob", phone)
	member.is("bob")
	member.visit(invite.URL)
	member.has("#join-invited", "")
	member.run(chromedp.Reload())
	member.click("#join-invited")
	member.until("has used the invite", `!location.hash`)
}
