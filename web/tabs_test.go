package web

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestTabs_TheRemainingOneReconnectsAndShowsAnSOS(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	first := b.signIn(n.url, "alice")
	first.until("is connected", connected)
	for range 2 {
		second := b.signIn(n.url, "alice")
		first.has(".banner", "open in another tab")
		second.until("is connected", connected)

		second.run(chromedp.Navigate("about:blank"))
		first.until("is connected", connected)
	}
	n.as("bob", http.MethodPost, "/v1/me/sos", nil)
	first.has(`[data-sos="bob"]`, "needs help")
}
