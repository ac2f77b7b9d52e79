package web

import (
	"context"
	"net/http"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// withoutLocks makes a page on the loopback address lack what it lacks over plain HTTP.
var withoutLocks = command(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
	Source: `delete Navigator.prototype.locks;`,
})

// freeze also hides the tab.
var freeze = command(page.SetWebLifecycleState, page.SetWebLifecycleStateParams{State: "frozen"})

// tracks reports whether the browser has stored that a user's tracking is on.
func tracks(user string) string {
	return `Boolean(JSON.parse(localStorage.getItem(` + quote("kith.personal."+user) + `))?.tracking)`
}

// yields waits until another tab has the connection.
func (tb *tab) yields() {
	tb.t.Helper()
	tb.has(".notices", "open in another tab")
}

// crash ends the tab's process, which therefore never answers.
func (tb *tab) crash() {
	ctx, cancel := context.WithCancel(tb.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = chromedp.Do(ctx, command(page.Crash, cdp.Empty{}))
	}()
	tb.t.Cleanup(func() {
		cancel()
		<-done
	})
}

func TestTabs_TheRemainingOneReconnectsAndShowsAnSOS(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	first := b.signIn(n.url, "alice", withoutLocks)
	first.until("is connected", connected)
	for _, end := range []func(*tab){(*tab).close, (*tab).crash} {
		second := b.signIn(n.url, "alice", withoutLocks)
		first.yields()
		second.until("is connected", connected)

		end(second)
		first.until("is connected", connected)
	}
	n.as("bob", http.MethodPost, "/v1/me/sos", nil)
	first.has(`[data-sos="bob"]`, "needs help")
}

func TestTabs_TheVisibleOneTakesOverFromAFrozenOne(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	first := b.signIn(n.url, "alice")
	first.is("alice")
	second := b.signIn(n.url, "alice")
	first.yields()
	second.is("alice")

	b.whileDown(func() { // Chromium logs that it closes the socket
		second.run(freeze)
		first.is("alice")
	})
	first.click("#sos button")
	first.click("dialog[open] .danger")
	first.has("#my-sos", "Your SOS is on")

	second.run(
		command(page.SetWebLifecycleState, page.SetWebLifecycleStateParams{State: "active"}),
		command(emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}), // shows it
	)
	first.yields()
	second.has("#my-sos", "Your SOS is on")
}

func TestTabs_ShareTrackingAndLinksUntilTheSignOut(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	first := b.signIn(n.url, "alice", phone, place(homeLat, homeLng, 10))
	first.button("Use my location")
	first.source("this browser")
	first.click("#share-link")
	address := first.link("#links")
	first.submit("#link-name", "<b>Taxi</b>")
	first.has("#links li .name", "<b>Taxi</b>")
	first.review("links")
	first.click("#links-done")
	require.NotContains(t, eval[string](first, `JSON.stringify(localStorage)`), eval[string](first, `sessionStorage.getItem("kith.me")`))

	second := b.signIn(n.url, "alice", place(homeLat+0.01, homeLng, 10))
	first.yields()
	second.until("reports", `(document.querySelector("#tab-me")?.click(), document.querySelector('[aria-pressed="true"]')?.textContent === "Stop using my location")`)
	second.click("#links-view")
	second.has("#links li .name", "<b>Taxi</b>")
	second.has("#links li:last-child .name", "Link 1")
	require.Equal(t, address, second.link("#links li:last-child"))
	second.review("links-wide")
	second.click("#links-done")

	first.button("Stop using my location") // without the connection
	second.has(`[aria-pressed="false"]`, "Use my location")

	second.button("Switch user")
	first.has(".who-card", "signed out in another tab")
	require.NotContains(t, eval[string](first, `JSON.stringify([localStorage, sessionStorage])`), "alice")
}

func TestTabs_ANewKeyInOneDoesNotSignTheOtherOut(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	first := b.open(n.invite("anna"))
	first.click("#sign-in")
	first.is("anna")
	b.whileDown(func() { // calls with the old key are refused
		second := b.open(n.invite("anna"))
		second.click("#sign-in")
		second.has("#self", "anna")
		second.close()
		first.until("is connected with the new key", `(document.querySelector("#tab-me")?.click(), `+connected+` && document.querySelector("#devices")?.textContent.includes("This browser"))`)
	})
}
