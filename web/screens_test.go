package web

import (
	"fmt"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
)

// layoutFaults lists the controls that are too small, covered or out of reach, and the text that is cut off.
// Pins are part of the map, so other things may lie over them. Previews of a card or a link are shortened on purpose.
const layoutFaults = `(() => {
	const faults = [];
	const scope = document.querySelector("dialog[open]") ?? document.body;
	const shown = (selector) => [...scope.querySelectorAll(selector)].filter((e) => e.checkVisibility({ visibilityProperty: true }) && !e.closest(".map, .hidden"));
	const fault = (e, what) => faults.push(what + ": " + e.outerHTML.slice(0, 140));
	const scrolled = [...document.querySelectorAll("*")].map((e) => [e, e.scrollLeft, e.scrollTop]);
	for (const control of shown("button, a.button, select, summary, input")) {
		const e = control.matches("[type=checkbox], [type=radio], [type=color]") ? control.closest("label") : control;
		e.scrollIntoView({ block: "center", inline: "nearest" });
		const r = e.getBoundingClientRect();
		if (Math.min(r.width, r.height) < 43.5) fault(e, "smaller than 44 px");
		if (r.left < -0.5 || r.right > innerWidth + 0.5) fault(e, "beyond the window");
		const reach = Math.min(r.height / 2 - 8, 20);
		const points = [[0.5, 0], [0.2, 0], [0.8, 0], [0.5, -reach], [0.5, reach]];
		const over = points.map(([x, dy]) => document.elementFromPoint(r.x + x * r.width, r.y + r.height / 2 + dy)).filter((hit) => !e.contains(hit));
		if (over.length > 0) fault(e, "covered by " + over[0]?.outerHTML.slice(0, 60));
	}
	for (const [e, left, top] of scrolled) if (e.scrollLeft !== left || e.scrollTop !== top) e.scrollTo(left, top);
	for (const e of [document.documentElement, ...shown(":not(input, select, svg, svg *, .edge-name, .room-list, .head h1, code)"), scope]) {
		if (e.clientWidth > 0 && e.scrollWidth > e.clientWidth + 1) fault(e, "cut off");
	}
	return faults;
})()`

func textSize(px int64) step {
	return command(page.SetFontSizes, page.SetFontSizesParams{FontSizes: &page.FontSizes{Standard: px}})
}

// usable checks the current screen at three widths, with normal and with double text size.
func (tb *tab) usable(axe, screen string) {
	tb.t.Helper()
	for _, size := range []struct {
		width, height, text int64
		scheme              string
		inspect             bool // axe-core is slow, so it sees each layout and each scheme once
	}{
		{320, 568, 32, "light", false},
		{390, 844, 32, "dark", false},
		{1280, 800, 32, "light", true},
		{1280, 800, 16, "dark", false},
		{320, 568, 16, "dark", true},
		{390, 844, 16, "light", false},
	} {
		name := fmt.Sprintf("%s-%d-text%d", screen, size.width, size.text)
		tb.run(chromedp.EmulateViewport(size.width, size.height), textSize(size.text), scheme(size.scheme))
		tb.until("has the text size", fmt.Sprintf(`innerWidth === %d && getComputedStyle(document.documentElement).fontSize === "%dpx"`, size.width, size.text))
		// The sheet and the arrows follow a resize a little later.
		faults := eval[[]string](tb, layoutFaults)
		for tries := 0; len(faults) > 0 && tries < 25; tries++ {
			<-time.After(10 * poll)
			faults = eval[[]string](tb, layoutFaults)
		}
		assert.Empty(tb.t, faults, name)
		if os.Getenv("PAGES_ARTIFACTS") != "" {
			tb.run(chromedp.Sleep(200 * time.Millisecond))
			tb.capture(name)
		}
		if size.inspect {
			tb.inspect(axe, name)
		}
	}
}

func TestLooks_EachScreenOfAnAttendee(t *testing.T) {
	n, axe := serveEvent(t), axeCore(t)
	n.fillEvent()
	tb := n.invited("kim")
	morning := emulation.SetTimezoneOverrideParams{TimezoneID: fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-11)} // for the pictures
	tb.run(command(emulation.SetTimezoneOverride, morning))
	tb.has("#sign-in", "")
	tb.usable(axe, "sign-in")
	tb.click("#sign-in")
	tb.has("#strangers-join", "Join devconf")
	tb.usable(axe, "join")
	tb.click("#strangers-options summary")
	tb.usable(axe, "join-options")
	tb.submit("#strangers-name", "Kestrel")
	tb.rows(len(attendees))
	n.greet("lee", "Kestrel", "Hello! Coffee after the keynote?")
	tb.has(".greeting", "Lynx")
	tb.usable(axe, "discover")
	tb.run(chromedp.EmulateViewport(390, 720, chromedp.EmulateScale(2), chromedp.EmulateTouch))
	tb.review("event") // the picture of docs/event-app.md

	tb.talkTo(".stranger", "Otter")
	tb.usable(axe, "stranger")
	tb.click("#conversation .report")
	tb.usable(axe, "report")
	tb.closeDialog()
	tb.talkTo(".greeting", "Lynx")
	tb.submit("#reply", "Gladly. Hall B, by the stairs?")
	tb.holds("#reply", "")
	tb.usable(axe, "greeting")
	tb.click("#conversation .accept")
	tb.button("Keep sharing")
	tb.has(".match", "until you change that")
	tb.usable(axe, "match")

	// With the keyboard open, the field and the newest message stay in view.
	tb.run(chromedp.Focus(chromedp.CSS("#reply")), chromedp.EmulateViewport(390, 400))
	tb.onScreen("#reply")
	tb.onScreen(".messages li:last-child")
	tb.capture("keyboard")
	tb.run(phone)

	tb.click("#locate")
	tb.has(cardOf("lee")+" .message", "Message")
	tb.usable(axe, "match-card")
	tb.click("#strangers-on .leave")
	tb.usable(axe, "leave")
	tb.closeDialog()
	tb.click("#tab-me")
	tb.usable(axe, "me")
}

func TestLooks_EachScreenOfAFriend(t *testing.T) {
	n, axe := serve(t), axeCore(t)
	neighbours(n, "alice", people[:6]...)
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	n.as("alice", http.MethodPut, "/v1/me/places/home", map[string]any{"name": "Home", "lat": homeLat, "lng": homeLng, "radius_m": 100})
	n.call(http.MethodPut, "/v1/users/kim", apiKey, nil)
	n.meetIn("hike", "alice")
	tb := b.signIn(n.url, "alice", phone, place(homeLat, homeLng, 10))
	tb.has("#where", "This server stores your exact track")
	tb.usable(axe, "where")
	tb.button("Use my location")
	tb.shows("bob")
	tb.has("#rooms-on", "The hike")
	tb.usable(axe, "people")
	tb.expand(".row[data-user]", "bob")
	tb.has(cardOf("bob")+" .row-body > :first-child > :first-child", "Directions")
	tb.usable(axe, "card")
	tb.tabTo("#sos button")
	tb.press(kb.Enter, 1)
	tb.has("dialog[open] h2", "Send an SOS?")
	tb.usable(axe, "sos")
	tb.closeDialog()
	for _, section := range [][2]string{{"#tab-rooms", "#room-peers"}, {"#tab-places", "#places li"}, {"#tab-me", "#radius"}, {"#open-track", "#track"}} {
		tb.click(section[0])
		tb.has(section[1], "")
		tb.usable(axe, section[0][1:])
	}
}
