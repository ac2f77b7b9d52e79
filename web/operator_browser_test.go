package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
)

// walk connects a user and sends a fix a few times a second, walking away from
// home, until the test or the node ends.
func (n *node) walk(user string, metres float64) {
	n.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ws, _, err := websocket.Dial(ctx, "ws"+strings.TrimPrefix(n.url, "http")+"/v1/ws", nil)
	require.NoError(n.t, err)
	var running sync.WaitGroup
	n.t.Cleanup(func() {
		cancel()
		running.Wait()
		_ = ws.CloseNow()
	})
	send := func(m map[string]any) error {
		text, err := json.Marshal(m)
		require.NoError(n.t, err)
		return ws.Write(ctx, websocket.MessageText, text)
	}
	require.NoError(n.t, send(map[string]any{"type": "connect", "token": token(user, time.Hour), "device": "phone"}))
	running.Go(func() { // what comes is read, so that the connection goes on
		for {
			if _, _, err := ws.Read(ctx); err != nil {
				return
			}
		}
	})
	running.Go(func() {
		tick := time.NewTicker(300 * time.Millisecond)
		defer tick.Stop()
		for seq := 1; send(map[string]any{"type": "fix", "lat": homeLat + (metres+float64(seq))/111_195, "lng": homeLng, "seq": seq}) == nil; seq++ {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
		}
	})
}

// card is the value of the card of a title.
func card(title string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(".card")].find((c) => c.firstChild.textContent === %q).querySelector(".value").textContent`, title)
}

// row is the text of the row of a table that begins so.
func row(table, first string) string {
	return fmt.Sprintf(`([...document.querySelectorAll("%s tbody tr")].find((r) => r.cells[0].textContent === %q)?.innerText ?? "")`, table, first)
}

// watches traces a user, by keyboard.
func (tb *tab) watches(user string) {
	tb.t.Helper()
	tb.run(chromedp.Focus(chromedp.CSS("#trace-user")), chromedp.KeyEvent(user+"\r"))
	tb.until("watches "+user, fmt.Sprintf(`document.querySelector("#trace-say").textContent.startsWith("Watching %s:")`, user))
}

// asksWhy asks about alice and zoe of crowd, by keyboard.
func (tb *tab) asksWhy() {
	tb.t.Helper()
	tb.until("knows who is far", row("#trace-body table", "zoe")+`.includes("hundreds of km")`)
	tb.run(chromedp.Focus(chromedp.CSS("#why-viewer")), chromedp.KeyEvent("alice\tzoe\r"))
	tb.until("explains", `document.querySelector("#why-say").textContent.startsWith("alice does not see zoe, because zoe is outside")`)
}

// crowd lets alice and her friends walk about, and one of them be far away.
func crowd(n *node) {
	for i, name := range people[:6] {
		n.befriend("alice", name)
		n.walk(name, float64(200+300*i))
	}
	n.befriend("alice", "zoe")
	n.walk("zoe", 400_000)
	n.walk("alice", 0)
}

func TestOperator_NamesTheRuleThatRefusedADevice(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("alice", "bob")
	n.walk("alice", 0)
	tb := openBrowser(t, n.admin).open(n.admin + "/")
	tb.watches("alice")
	tb.until("knows that the phone leads", `/\)\tyes\t–/.test(document.querySelector("#trace-body").innerText)`)
	coarse := fix{Lat: homeLat, Lng: homeLng, Seq: 1, Acc: 3000}
	n.call(http.MethodPost, "/v1/fixes", token("alice", time.Hour), map[string]any{"device": "laptop", "fixes": []fix{coarse}})
	tb.until("names the rule", row("#trace-body table", "laptop")+`.endsWith("\tno\tnew-but-coarse")`)
	eval[bool](tb, `(document.querySelector("#trace-body").scrollIntoView(), true)`)
	tb.capture("operator-rule")
}

func TestOperator_ShowsCPUUsage(t *testing.T) {
	t.Parallel()
	n := serve(t)
	tb := openBrowser(t, n.admin).open(n.admin + "/")
	const cpu = `[...document.querySelectorAll(".card")].find((c) => c.firstChild.textContent === "CPU").textContent`
	tb.until("shows the cores", cpu+`.includes("cores")`)
	require.Regexp(t, `%of [\d.]*[1-9][\d.]* cores`, eval[string](tb, cpu))
}

func TestOperator_SeesANodeWork(t *testing.T) {
	t.Parallel()
	n := serve(t, "node.drain_within=20s") // so that its draining is seen
	b := openBrowser(t, n.admin)
	tb := b.open(n.admin + "/")
	tb.until("is there", `document.querySelector("#state").textContent.includes("serving")`)
	require.Equal(t, "0", eval[string](tb, card("Connections")))
	crowd(n)
	n.call(http.MethodPut, "/v1/users/idler", apiKey, nil)

	tb.until("counts connections", card("Connections")+` === "8"`)
	tb.until("counts fixes", `Number(`+card("Fixes per second")+`) > 5`)
	tb.until("counts deliveries", `Number(`+card("Deliveries per second")+`) > 5`)
	tb.until("measures both latencies", card("Storage latency, p99")+` !== "–" && `+card("Delivery latency, p99")+` !== "–"`)
	tb.until("draws", `[...document.querySelectorAll("path.look-0")].every((p) => p.closest(".legend") || p.getAttribute("d").includes("L"))`)
	tb.until("knows states", `document.querySelector("#cards").textContent.includes("100% live")`)
	tb.until("lists queues", `document.querySelector("#queues tbody").textContent.includes("200,000")`)

	// One user, live; a friend stops sharing meanwhile.
	tb.watches("alice")
	tb.until("knows the connection", `/^phone\t.*ago|^phone/.test(`+row("#trace-body table", "phone")+`)`)
	tb.until("knows who is near", row("#trace-body table", "bob")+`.includes("near")`)
	tb.until("knows who is far", row("#trace-body table", "zoe")+`.includes("hundreds of km")`)
	tb.until("notes messages", `["fix", "ack", "friends"].every((m) => document.querySelector("#trace-body").textContent.includes(m))`)
	text := eval[string](tb, `document.body.textContent`)
	for _, secret := range []string{"52.52", "13.405"} {
		require.NotContains(t, text, secret)
	}
	tb.watches("idler")
	tb.until("says that nobody is there", `document.querySelector("#trace-body").textContent.includes("offline") && document.querySelector("#trace-body").textContent.includes("Not connected to this node.")`)
	tb.run(chromedp.Click(chromedp.CSS("#trace-stop")))
	tb.until("stops", `document.querySelector("#trace-say").textContent.startsWith("Stopped")`)
	b.whileDown(func() { // the browser logs a 404 as an error
		tb.run(chromedp.Focus(chromedp.CSS("#trace-user")), chromedp.KeyEvent("nobody\r"))
		tb.until("says that there is none", `document.querySelector("#trace-say").textContent === "No such user: nobody."`)
	})

	// Refusals say what they mean, and link to more.
	ws, _, err := websocket.Dial(t.Context(), "ws"+strings.TrimPrefix(n.url, "http")+"/v1/ws", nil)
	require.NoError(t, err)
	require.NoError(t, ws.Write(t.Context(), websocket.MessageText, []byte(`{"type":"connect","token":"wrong"}`)))
	tb.until("lists the close", row("#closes", "4001")+`.includes("unauthorized: ")`)
	_ = ws.CloseNow()
	require.Equal(t, n.admin+"/operator/codes.html#close-4001", eval[string](tb, `[...document.querySelectorAll("#closes a")].find((a) => a.textContent === "4001").href`))
	codes := b.open(n.admin + "/operator/codes.html#close-4001")
	codes.until("explains it", `document.querySelector(":target")?.textContent === "4001"`)

	// Draining, asked for and confirmed by keyboard.
	tb.run(chromedp.Focus(chromedp.CSS("#drain")), chromedp.KeyEvent("\r"))
	tb.until("asks", `document.querySelector("#drain-dialog").open && document.querySelector("#drain-what").textContent.includes("8 connections")`)
	require.Equal(t, "Cancel", eval[string](tb, `document.activeElement.textContent`))
	tb.run(chromedp.KeyEvent("\r"))
	tb.until("does nothing", `!document.querySelector("#drain-dialog").open && document.querySelector("#drained").hidden`)
	tb.until("goes on", `document.querySelector("#state").textContent.includes("serving")`)
	b.whileDown(func() {
		tb.run(chromedp.Focus(chromedp.CSS("#drain")), chromedp.KeyEvent("\r"), chromedp.KeyEvent("\t\r"))
		tb.until("shows the drain", `document.querySelector("#drained-text").textContent.includes("still connected")`)
		tb.until("shows the end", `document.querySelector("#drained-text").textContent.startsWith("The node has stopped") && document.querySelector("#state").textContent.includes("not responding")`)
		tb.until("says so first", `document.querySelector("header").innerText.startsWith("Down: this node does not respond.")`)
		require.Zero(t, n.process.ExitWithin(patience))
		n.start() // on the same admin port: the page goes on
		tb.until("is back", `document.querySelector("#drained").hidden && document.querySelector("#state").textContent.includes("serving") && `+card("Connections")+` === "0"`)
	})
}

// operatorLooks cover both layouts and both colour schemes.
var operatorLooks = []struct {
	name, scheme  string
	width, height int64
}{
	{"operator-light", "light", 1280, 900},
	{"operator-phone-dark", "dark", 390, 844},
}

// It has no serious fault of access, and nothing is cut off, in any look.
func TestOperator_Looks(t *testing.T) {
	axe := axeCore(t)
	n := serve(t)
	crowd(n)
	b := openBrowser(t, n.admin)
	for _, look := range operatorLooks {
		tb := b.open(n.admin+"/", chromedp.EmulateViewport(look.width, look.height), scheme(look.scheme))
		tb.until("has figures", card("Storage latency, p99")+` !== "–"`)
		tb.watches("alice")
		tb.until("knows friends", row("#trace-body table", "bob")+`.includes("near")`)
		tb.asksWhy()
		require.True(t, eval[bool](tb, `document.documentElement.scrollWidth <= innerWidth`), "%s: it scrolls sideways", look.name)
		tb.inspect(axe, look.name)
		tb.capture(look.name)
		tb.run(chromedp.Click(chromedp.CSS("#drain")))
		tb.inspect(axe, look.name+": drain")
		tb.run(chromedp.Navigate(n.admin + "/operator/codes.html"))
		tb.inspect(axe, look.name+": codes")
	}
}
