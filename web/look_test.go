package web

import (
	"math"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// scheme makes a tab prefer light or dark.
func scheme(name string) step {
	return command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}},
	})
}

// motion sets a tab's prefers-reduced-motion, which is otherwise "reduce". It undoes scheme.
func motion(preference string) step {
	return command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: preference}},
	})
}

// neighbours puts people around home, who are friends of user, and lets some of
// them walk.
func neighbours(n *node, user string, names ...string) {
	n.t.Helper()
	for i, name := range names {
		n.befriend(user, name)
		angle, far := float64(i)*2.4, 900+float64(i)*520
		f := fix{Lat: homeLat + far*math.Cos(angle)/111_195, Lng: homeLng + far*math.Sin(angle)/67_700, Seq: 1, Acc: 8 + 60*float64(i%4)}
		walk := func(seq int, by float64) fix {
			heading, speed := math.Mod(angle*57.3+100, 360), 1.2+float64(i%5)*3
			g := f
			g.Seq, g.Heading, g.Speed = seq, &heading, &speed
			g.Lat += by * math.Cos(heading/57.3) / 111_195
			g.Lng += by * math.Sin(heading/57.3) / 67_700
			return g
		}
		if i%3 == 2 {
			n.report(name, f)
			continue
		}
		for k := range 4 {
			n.report(name, walk(k+1, 90*float64(k)))
		}
	}
}

var people = []string{"bob", "chidi", "dana.k", "emil", "farah", "goran", "hana", "ines_m", "jun", "katya", "leo", "mei.lin", "noor", "oskar"}

// fits checks that nothing sticks out of the window, that map and panel both
// have room, and that what can be pressed can be hit.
func (tb *tab) fits(what string) {
	tb.t.Helper()
	type sizes struct {
		Wide, High          int
		MapHigh, PanelHigh  float64
		Small, Out, Clipped []string
	}
	got := eval[sizes](tb, `(() => {
		const box = (e) => e.getBoundingClientRect();
		const words = (e) => (e.textContent || e.id).trim();
		const press = [...document.querySelectorAll("button, a.button, select, .switch, .segment, #my-pin")].filter((e) => box(e).width > 0);
		const panel = box(document.querySelector(".panel"));
		return {
			Wide: document.scrollingElement.scrollWidth - innerWidth, High: document.scrollingElement.scrollHeight - innerHeight,
			MapHigh: panel.left > 100 ? innerHeight : panel.top, PanelHigh: panel.height,
			Small: press.filter((e) => box(e).width < 24 || box(e).height < 18).map(words),
			Out: press.filter((e) => e.id !== "my-pin").filter((e) => box(e).left < -0.5 || box(e).right > innerWidth + 0.5).map(words),
			Clipped: [...document.querySelectorAll(".panel button, .panel label, .panel .sub, .float .sub")].filter((e) => e.scrollWidth > e.clientWidth + 1 && getComputedStyle(e).display !== "inline").map(words),
		};
	})()`)
	require.LessOrEqual(tb.t, got.Wide, 0, "%s: the page is wider than the window", what)
	require.LessOrEqual(tb.t, got.High, 0, "%s: the page is higher than the window", what)
	require.Greater(tb.t, got.MapHigh, 300.0, what)
	require.Greater(tb.t, got.PanelHigh, 300.0, what)
	require.Empty(tb.t, got.Small, "%s: too small to hit", what)
	require.Empty(tb.t, got.Out, "%s: beyond the window", what)
	require.Empty(tb.t, got.Clipped, "%s: text is cut off", what)
}

// countDots counts frames and the circles that are drawn in each: the page has
// no hooks for tests.
const countDots = `
	window.__frames = []; // circles of each frame in which any was drawn
	let arcs = 0;
	const { arc, drawImage } = CanvasRenderingContext2D.prototype;
	CanvasRenderingContext2D.prototype.arc = function (...a) { arcs++; return arc.apply(this, a); };
	CanvasRenderingContext2D.prototype.drawImage = function (...a) { arcs++; return drawImage.apply(this, a); };
	const frame = () => { if (arcs) window.__frames.push(arcs); arcs = 0; requestAnimationFrame(frame); };
	requestAnimationFrame(frame);`

// swipe moves a finger from one height to another, as one throws a sheet.
func (tb *tab) swipe(x, from, to float64) {
	tb.t.Helper()
	touch := func(kind input.DispatchTouchEventType, points ...*input.TouchPoint) step {
		if points == nil {
			points = []*input.TouchPoint{}
		}
		return command(input.DispatchTouchEvent, input.DispatchTouchEventParams{Type: kind, TouchPoints: points})
	}
	actions := []step{touch(input.DispatchTouchEventTypeTouchStart, &input.TouchPoint{X: x, Y: from})}
	for i := 1.0; i <= 5; i++ {
		actions = append(actions, touch(input.DispatchTouchEventTypeTouchMove, &input.TouchPoint{X: x, Y: from + (to-from)*i/5}))
	}
	tb.run(append(actions, touch(input.DispatchTouchEventTypeTouchEnd))...)
}

// What the page looks like, in light and dark, from a phone to a large screen: in
// pictures for a person to look at, by what can be measured, and by axe-core. Where
// nobody moves nothing is drawn, and who prefers less motion sees no glide.
func TestLooks(t *testing.T) {
	n := serve(t)
	axe := axeCore(t)
	b := openBrowser(t, n.url)
	neighbours(n, "alice", people...)
	n.call("PUT", "/v1/users/lena", apiKey, map[string]string{"name": "Lena", "color": "#f8e71c"})
	n.call("POST", "/v1/fixes", token("lena", soon*100), map[string]any{"fixes": []fix{{Seq: 1, Lat: homeLat, Lng: homeLng}}})
	lena := b.be("lena", homeLat, outLng, scheme("light"))
	lena.ask("alice")
	tb := b.be("alice", homeLat, homeLng, scheme("light"), command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: countDots}))
	for _, name := range people {
		tb.shows(name)
	}
	for _, look := range []struct {
		name, scheme  string
		width, height int64
	}{
		{"light", "light", 1440, 900}, {"phone-dark", "dark", 390, 844}, {"phone", "light", 390, 844}, {"dark", "dark", 2560, 1440},
	} {
		inspect := func(what string) {
			if look.name == "light" || look.name == "phone-dark" { // both layouts and both schemes
				tb.inspect(axe, what)
			}
		}
		tb.run(chromedp.EmulateViewport(look.width, look.height), scheme(look.scheme))
		tb.run(chromedp.Click(chromedp.CSS("#find-me")))
		tb.until("the map has its new size", `new Promise((done) => setTimeout(() => done(true), 350))`)
		tb.fits(look.name)
		tb.capture(look.name)
		tb.run(chromedp.Click(chromedp.CSS(`.row[data-user="chidi"] button`)))
		tb.until("shows sharing", `document.querySelector(".sharing")`)
		tb.fits(look.name + ": sharing")
		inspect(look.name + ": sharing")
		tb.run(chromedp.Click(chromedp.CSS(`.row[data-user="chidi"] button`)), chromedp.Click(chromedp.CSS("#tab-me")))
		tb.until("shows the radius", `document.querySelector("#radius")`)
		tb.fits(look.name + ": me")
		inspect(look.name + ": me")
		tb.capture(look.name + "-me")
		tb.run(chromedp.Click(chromedp.CSS("#tab-people")))
		if look.name == "phone" { // P11: the sheet follows a finger, on its handle and on the list
			tb.swipe(195, 465, 60)
			tb.until("is tall", `document.querySelector(".sheet-tall .panel")?.offsetHeight > 750`)
			tb.capture("phone-tall")
			tb.swipe(195, 95, 800)
			tb.until("is low", `document.querySelector(".sheet-low .panel")?.offsetHeight < 135`)
			tb.run(chromedp.Click(chromedp.CSS(".handle"))) // as who has no finger does
			tb.until("is half as high as the window", `document.querySelector(".sheet-half")`)
		}
	}
	who := b.open(b.origin, scheme("dark"))
	who.until("asks who", `document.querySelector("#token")`)
	who.inspect(axe, "who are you")

	rests := `new Promise((done) => { window.__frames.length = 0; setTimeout(() => done(window.__frames.length === 0), 500); })`
	frames := func(preference string, seq int) int {
		tb.run(motion(preference))
		tb.until("rests", rests)
		n.report("bob", fix{Seq: seq, Lat: homeLat + 0.01 + 0.001*float64(seq), Lng: homeLng})
		tb.until("has drawn", `window.__frames.length > 0`)
		return eval[int](tb, `new Promise((done) => setTimeout(() => done(window.__frames.length), 1200))`)
	}
	require.LessOrEqual(t, frames("reduce", 11), 2)
	most := 0
	for tries := 0; tries < 20 && most <= 5; tries++ { // a busy machine may have no time for more
		most = max(most, frames("no-preference", 12+tries))
	}
	require.Greater(t, most, 5, "bob does not glide")
}
