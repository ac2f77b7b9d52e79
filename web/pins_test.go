package web

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"
)

// connect opens a socket as a user who is at home, and sends frames, each after the reply to
// the one before. The user stays online until the test ends.
func (n *node) connect(user string, frames ...map[string]any) {
	n.t.Helper()
	ctx := n.t.Context()
	ws, _, err := websocket.Dial(ctx, "ws"+strings.TrimPrefix(n.url, "http")+"/v1/ws", nil)
	require.NoError(n.t, err)
	connect := map[string]any{"type": "connect", "token": token(user, patience*10), "device": "phone"}
	for i, frame := range append([]map[string]any{connect}, frames...) {
		frame["id"] = fmt.Sprint(i)
		require.NoError(n.t, wsjson.Write(ctx, ws, frame))
		for reply := (struct{ Type, Message string }{}); reply.Type != "connected" && reply.Type != "ok"; {
			require.NoError(n.t, wsjson.Read(ctx, ws, &reply))
			require.NotEqual(n.t, "error", reply.Type, reply.Message)
		}
	}
	require.NoError(n.t, wsjson.Write(ctx, ws, map[string]any{"type": "fix", "lat": homeLat, "lng": homeLng, "seq": 1}))
	done := make(chan struct{})
	go func() { // reading answers pings
		defer close(done)
		for err := error(nil); err == nil; {
			_, _, err = ws.Read(ctx)
		}
	}()
	n.t.Cleanup(func() {
		<-done
		_ = ws.CloseNow()
	})
}

func pinOf(user string) string { return `[data-pin="` + user + `"]` }

func cardOf(user string) string { return `.row.open[data-user="` + user + `"]` }

// tap touches the centre of an element until a card opens: the map may still be moving.
func (tb *tab) tap(selector, opens string) {
	tb.t.Helper()
	for range 100 {
		tb.onScreen(selector)
		at := eval[*input.TouchPoint](tb, `((r) => ({ x: r.x + r.width / 2, y: r.y + r.height / 2 }))(document.querySelector(`+quote(selector)+`).getBoundingClientRect())`)
		tb.run(command(input.DispatchTouchEvent, input.DispatchTouchEventParams{Type: input.DispatchTouchEventTypeTouchStart, TouchPoints: []*input.TouchPoint{at}}),
			command(input.DispatchTouchEvent, input.DispatchTouchEventParams{Type: input.DispatchTouchEventTypeTouchEnd, TouchPoints: []*input.TouchPoint{}}))
		if eval[bool](tb, `new Promise((done) => setTimeout(() => done(Boolean(document.querySelector(`+quote(opens)+`))), 100))`) {
			return
		}
	}
	tb.t.Fatalf("a tap on %s does not open %s", selector, opens)
}

// showsArea checks a person who shares an area: no coordinates, and a view that holds the cell.
func (tb *tab) showsArea(user string) {
	tb.t.Helper()
	tb.click(`.row[data-user="` + user + `"] .row-head`)
	tb.has(cardOf(user), "an area of about 1 km²")
	tb.has(cardOf(user)+" .far", "within 1 km")
	require.False(tb.t, eval[bool](tb, `Boolean(document.querySelector(".coordinates"))`))
	tb.until("draws the whole cell", drawsCell)
	tb.onScreen(pinOf(user))
}

const drawsCell = `((c) => c && c.x > 0 && c.y > 0 && c.w > 100 && c.x + c.w < innerWidth && c.y + c.h < document.querySelector(".panel").offsetTop)(window.cell)`

// watchCells keeps the last rectangle that was drawn.
const watchCells = `(() => {
	const { strokeRect } = CanvasRenderingContext2D.prototype;
	CanvasRenderingContext2D.prototype.strokeRect = function (x, y, w, h) { window.cell = { x, y, w, h }; strokeRect.call(this, x, y, w, h); };
	return true;
})()`

// checkHousehold is T2 to T4 for friends: three are at Alice's exact position, and one more
// shares its area.
func checkHousehold(n *node, alice *tab) {
	n.t.Helper()
	eval[bool](alice, watchCells)
	household := []string{"ben", "clara", "david"}
	for _, user := range household {
		n.befriend("alice", user)
		n.connect(user)
	}
	alice.click("#tab-people")
	for _, user := range household {
		alice.shows(user)
	}
	for _, user := range household {
		alice.tap(pinOf(user), cardOf(user))
	}
	alice.has(cardOf("david")+" .coordinates", "52.52000, 13.40500")
	alice.has(cardOf("david")+` a[href$="52.52000,13.40500"]`, "Directions")
	alice.review("household")
	alice.tap("#my-pin", "#my-name")
	alice.tabTo(pinOf("clara"))
	alice.press(kb.Enter, 1)
	alice.onScreen(cardOf("clara") + " .row-head")

	n.befriend("alice", "erin")
	n.connect("erin", map[string]any{"type": "share", "mode": "area"})
	alice.showsArea("erin")
	alice.review("area")

	// Leaflet ignores a new view while it animates a zoom, as after a double tap.
	eval[bool](alice, `new Promise((done) => {
		const pane = document.querySelector(".leaflet-map-pane");
		new MutationObserver((_, observer) => {
			if (!pane.classList.contains("leaflet-zoom-anim")) return;
			observer.disconnect();
			queueMicrotask(() => { document.querySelector(`+quote(pinOf("erin"))+`).click(); done(true); });
		}).observe(pane, { attributes: true });
		document.querySelector('[aria-label="Zoom in"]').click();
	})`)
	alice.until("has finished zooming", `!document.querySelector(".leaflet-zoom-anim")`)
	eval[bool](alice, `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))`)
	alice.until("draws the whole cell again", drawsCell)
}

// checkRoomAtOneSpot is the same in a room, for people who are not Alice's friends.
func checkRoomAtOneSpot(n *node, alice *tab, room string) {
	n.t.Helper()
	eval[bool](alice, watchCells)
	n.call(http.MethodPut, "/v1/rooms/"+room, token("alice", patience), map[string]any{"open": true})
	for user, mode := range map[string]string{"ben": "exact", "clara": "exact", "erin": "area"} {
		n.connect(user, map[string]any{"type": "share", "mode": mode}, map[string]any{"type": "room", "op": "join", "room": room})
	}
	alice.button("Meet at my location")
	alice.has("dialog[open]", "even people whom you hide from or have blocked")
	alice.review("room-meet")
	alice.click("dialog .danger")
	alice.showsArea("erin")
	for _, user := range []string{"ben", "clara", "pin meet"} {
		alice.tap(pinOf(user), ".rooms "+cardOf(user)+" .coordinates")
	}
	alice.review("room-at-one-spot")
	alice.click("#room-pins .unpin")
	alice.click("dialog[open] .danger")
	alice.lacks("#room-pins")
}

var exposeSocket = command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
	Source: `window.WebSocket = class extends WebSocket { constructor(...args) { super(...args); window.socket = this; } };`,
})

// checkLastKnownPosition gives the page a position that is three days old. The server would
// need those days to produce one.
func checkLastKnownPosition(tb *tab, user string, lat, lng float64) {
	tb.t.Helper()
	row := `.row[data-user="` + user + `"]`
	tb.until("shows a last known position once, as offline", fmt.Sprintf(`(socket.dispatchEvent(new MessageEvent("message", { data: JSON.stringify({
		type: "far", full: false, gone: [],
		far: [{ user: %q, lat: %f, lng: %f, ts: Date.now() - 3.5 * 864e5, state: "offline", precision: "exact", distance_m: 325000, bearing_deg: 180, error_m: 16250 }],
	}) })), document.querySelector('#offline %[4]s:not(.open) .row-head')?.click(),
	document.querySelectorAll('%[4]s').length === 1 && /last seen 3 days ago.*Last known position/s.test(document.querySelector('#offline %[4]s')?.textContent) &&
	document.querySelector('%[5]s')?.ariaLabel.endsWith("(offline)"))`, user, lat, lng, row, pinOf(user)))
}
