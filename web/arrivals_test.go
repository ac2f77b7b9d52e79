package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// watchLabels records where the words of the canvas of people were last painted. Names are copied from sprites.
const watchLabels = `(() => {
	const canvas = CanvasRenderingContext2D.prototype, { fillText, drawImage, clearRect } = canvas;
	const top = (ctx) => ctx.canvas.style.zIndex > 0;
	canvas.clearRect = function (...a) { if (top(this)) window.painted = { labels: {}, sprites: [] }; clearRect.apply(this, a); };
	canvas.drawImage = function (image, x, y, w, h) {
		const shadow = w === h ? 11 : 1;
		if (top(this)) painted.sprites.push([x + shadow, y + shadow, x + w - shadow, y + h - shadow]);
		drawImage.apply(this, arguments);
	};
	canvas.fillText = function (words, x, y) {
		const half = this.measureText(words).width / 2;
		if (top(this)) painted.labels[words] = [x - half, y - 10, x + half, y + 2];
		fillText.apply(this, arguments);
	};
	return true;
})()`

func TestArrivals_FromOffersToAFriendsCard(t *testing.T) {
	n := serve(t, "presence.dwell=0s", "presence.keep_arrivals=168h", "presence.far=true", "presence.max_speed_mps=0")
	n.befriend("alice", "bob")
	n.befriend("carol", "bob")
	const school = "<b>School"
	offer := func(from, id, name string, metresNorth float64) {
		n.as(from, http.MethodPut, "/v1/me/places/"+id, map[string]any{"name": name, "lat": homeLat + metresNorth/111_195, "lng": homeLng, "radius_m": 60})
		n.as(from, http.MethodPut, "/v1/me/places/"+id+"/offers/bob", nil)
	}
	offer("alice", "home", "Home", 0)
	offer("alice", "school", school, 200)
	offer("carol", "school", school, 200)
	n.report("alice", fix{Lat: homeLat + 200/111_195., Lng: homeLng, Seq: 1})
	n.report("carol", fix{Lat: homeLat + 270/111_195., Lng: homeLng, Seq: 1})
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Acc: 10, Seq: 1})
	b := openBrowser(t, n.url)
	noon := emulation.SetTimezoneOverrideParams{TimezoneID: fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12)} // the track shows one day
	bob := b.signIn(n.url, "bob", phone, command(emulation.SetTimezoneOverride, noon))
	eval[bool](bob, watchLabels)

	bob.has(".offer", "You are offered 3 places")
	bob.tabTo("#accept-all")
	bob.review("offers")
	bob.press(kb.Enter, 1)
	bob.lacks(".offer")
	var own struct{ Places []fix }
	require.NoError(t, json.Unmarshal(n.as("bob", http.MethodGet, "/v1/me/places", nil), &own))
	require.Len(t, own.Places, 2, "the school was offered twice")
	bob.until("labels both places, clear of pins and names", fmt.Sprintf(`["Home", %q].map((name) => window.painted?.labels[name]).every((a) =>
		a && painted.sprites.length >= 2 && painted.sprites.every((b) => a[0] >= b[2] || a[2] <= b[0] || a[1] >= b[3] || a[3] <= b[1]))`, school))
	bob.until("draws the circles below the people", `Number(getComputedStyle(document.querySelector("path.place").closest(".leaflet-pane")).zIndex) <
		Math.max(...[...document.querySelectorAll(".kith-canvas")].map((c) => getComputedStyle(c).zIndex))`)

	bob.has("#arrivals-prompt", "7 days")
	bob.tabTo("#arrivals-prompt .primary")
	bob.review("arrivals-prompt")
	bob.press(kb.Enter, 1)
	bob.lacks("#arrivals-prompt")

	alice := b.signIn(n.url, "alice", phone)
	alice.click(`[data-user="bob"] .row-head`)
	alice.has(".arrivals", "None to show")
	for i, step := range []struct {
		metresNorth float64
		newest      string
	}{{200, "Arrived at " + school}, {0, "Arrived at Home"}, {200, "Arrived at " + school}} {
		n.report("bob", fix{Lat: homeLat + step.metresNorth/111_195, Lng: homeLng, Acc: 10, Seq: 2 + i})
		alice.has(".arrivals li:first-child", step.newest)
	}
	alice.tabTo(".arrivals button")
	alice.review("arrivals-card")
	alice.press(kb.Enter, 1)
	alice.has(".arrivals ol:focus li:nth-child(6)", "Left Home")

	bob.run(chromedp.Reload())
	bob.click("#tab-me")
	bob.click("#open-track")
	bob.has("#stays li:first-child", "Home left ")
	bob.has("#stays li:nth-child(2)", " to ")
	bob.has("#stays li:nth-child(4)", school+" since ")
	bob.review("stays")
	bob.click("#tab-me")
	bob.has("#share-arrivals:checked:not([aria-busy=true])", "")
	bob.tabTo("#share-arrivals")
	bob.review("arrivals-switch")
	bob.press(" ", 1)
	bob.has("#share-arrivals:not(:checked)", "")
	require.JSONEq(t, `{"arrivals":[]}`, string(n.as("alice", http.MethodGet, "/v1/me/arrivals?user=bob", nil)))
	bob.click("#tab-people")
	bob.has(`[data-user="alice"]`, "")
	bob.lacks("#arrivals-prompt")
}
