package web

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// finding is a fault that axe-core found.
type finding struct {
	ID, Impact, Help string
	Nodes            []string
}

// axeCore is the script that looks for faults of access.
func axeCore(t *testing.T) string {
	servers.NeedNodeModules(t, ".")
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	require.NoError(t, err)
	return string(axe)
}

// inspect lets axe-core look at a tab. It finds nothing.
func (tb *tab) inspect(axe, what string) {
	tb.t.Helper()
	eval[int](tb, `"axe" in window ? 0 : (`+"(() => {"+axe+"})()"+`, 0)`)
	found := eval[[]finding](tb, `axe.run({ resultTypes: ["violations"] }).then((r) => r.violations.map((v) => ({
		ID: v.id, Impact: v.impact, Help: v.help, Nodes: v.nodes.map((n) => n.html + " " + n.failureSummary) })))`)
	for _, f := range found {
		tb.t.Errorf("%s: %s (%s): %s\n%s", what, f.ID, f.Impact, f.Help, strings.Join(f.Nodes, "\n"))
	}
}

// press types keys.
func (tb *tab) press(keys string, times int, opts ...chromedp.KeyOption) {
	tb.t.Helper()
	for range times {
		tb.run(chromedp.KeyEvent(keys, opts...))
	}
}

// tabTo presses Tab until what a selector names has the focus, and shows it.
func (tb *tab) tabTo(selector string) {
	tb.t.Helper()
	for range 60 {
		tb.press(kb.Tab, 1)
		if eval[bool](tb, "document.activeElement.matches("+quote(selector)+")") {
			require.True(tb.t, eval[bool](tb, `(() => { const e = document.activeElement;
				const seen = [e, e.nextElementSibling, e.closest(".segments")].filter(Boolean);
				return e.matches(":focus-visible") && seen.some((s) => getComputedStyle(s).outlineStyle !== "none"); })()`), "the focus on %s is not visible", selector)
			return
		}
	}
	tb.t.Fatalf("Tab does not come to %s", selector)
}

// Everything can be done by keyboard alone: move the pin, read about a friend,
// share less, hide, ask for a friendship and accept one.
func TestKeyboardOnly(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.call(http.MethodPut, "/v1/users/carol", apiKey, nil)
	b := openBrowser(t, n.url)
	bob := b.be("bob", homeLat, homeLng)
	alice := b.be("alice", homeLat, outLng)

	alice.tabTo("#my-pin")
	alice.press(kb.ArrowLeft, 2, chromedp.KeyModifiers(kb.ModifierShift)) // 2 km each at this zoom
	requireSoon(t, alice.shows("bob"), bob.shows("alice"))

	alice.tabTo(`[data-user="bob"] .row-head`)
	alice.press(kb.Enter, 1)
	alice.tabTo(`.sharing input`)
	alice.press(kb.ArrowRight, 1)
	bob.until("sees only an area", `document.querySelector('[data-user="alice"] .sub')?.textContent.includes("approximate")`)

	alice.tabTo("#ask-user")
	alice.press("carol", 1)
	alice.press(kb.Enter, 1)
	alice.until("has asked", says("Friend request sent to carol."))

	alice.tabTo("#tab-people")
	alice.press(kb.ArrowLeft, 1) // around, to the last one
	alice.tabTo("#ghost")
	alice.press(" ", 1)
	bob.misses("alice", "offline")
	alice.press(" ", 1)
	bob.shows("alice")

	carol := b.be("carol", homeLat+0.01, homeLng)
	carol.until("is asked", `document.querySelector("#tab-people .waiting")?.textContent === "1"`)
	carol.tabTo(`[data-user="alice"] .primary`)
	carol.press(kb.Enter, 1)
	requireSoon(t, carol.shows("alice"))
}
