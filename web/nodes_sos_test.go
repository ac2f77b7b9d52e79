package web

import (
	"fmt"
	"math"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// noteFixes keeps the last fix that the page has sent on any socket.
const noteFixes = `(() => {
	const send = WebSocket.prototype.send;
	WebSocket.prototype.send = function (text) {
		const frame = JSON.parse(text), fix = frame.fixes?.at(-1) ?? frame;
		if (fix.lat !== undefined) window.lastFix = [fix.lat, fix.lng];
		return send.call(this, text);
	};
	return true;
})()`

// sosCoordinates are those of the directions to Alice's SOS, or null.
const sosCoordinates = `decodeURIComponent(document.querySelector('[data-sos="alice"] a')?.href ?? "").match(/(-?\d+\.\d+),(-?\d+\.\d+)/)?.slice(1).map(Number) ?? null`

func TestSoakOnly_Nodes_AnSOSAfterAKillShowsWhereSheIs(t *testing.T) {
	b := openBrowser(t, dev(t, "--nodes", "3", "--people", "20"))
	alice, bob := b.open(b.origin+"/#user=alice"), b.open(b.origin+"/#user=bob", phone)
	alice.shows("bob")
	bob.shows("alice")
	eval[bool](alice, noteFixes)
	for range 3 { // away from any position that is stored
		bob.seesMoves(alice, "alice")
	}
	here := eval[[2]float64](alice, "window.lastFix")

	b.whileDown(func() {
		first := eval[string](alice, atNode)
		alice.run(chromedp.Focus(chromedp.CSS("#kill")), chromedp.KeyEvent(kb.Enter))
		alice.click("#sos button")
		alice.click("dialog[open] .danger")
		bob.until("has an SOS with a position", fmt.Sprintf("(%s) !== null", sosCoordinates))
		shown := eval[[2]float64](bob, sosCoordinates)
		require.Less(t, math.Hypot(shown[0]-here[0], shown[1]-here[1]), 2e-5, "the first position of the SOS")
		alice.has("#my-sos", "Your SOS is on.")
		alice.until("comes back elsewhere", atNode+` !== "" && `+atNode+" !== "+quote(first))
	})
	bob.click(`[data-sos="alice"] button`)
	bob.has(".sos-label", "Alice")
	bob.review("nodes-sos")
}
