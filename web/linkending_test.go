package web

import (
	"encoding/json/v2"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// createLink returns the id of a new follow link.
func (n *node) createLink(user string) string {
	n.t.Helper()
	var link struct {
		ID string `json:"id"`
	}
	require.NoError(n.t, json.Unmarshal(n.as(user, http.MethodPost, "/v1/me/links", map[string]any{}), &link))
	return link.ID
}

func (n *node) requireNoLinks(user string) {
	n.t.Helper()
	require.JSONEq(n.t, `{"links":[]}`, string(n.as(user, http.MethodGet, "/v1/me/links", nil)))
}

func TestLinkEnding_WaitsThroughAnOutageAndAReload(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.report("kim", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	id := n.createLink("kim")
	origin, relay := relayPaths(t, n, "/v1/ws", "/v1/time", "/v1/me/choices", "/v1/me/links/"+id)
	tb := openBrowser(t, origin).signIn(origin, "kim", phone)
	tb.has("#links-on", "Your link is active")
	tb.disconnected(relay, func() {
		tb.click("#link-end")
		tb.has("#choices", "Waiting for the server: ending a live link")
		tb.has("#links-on", "waiting to end")
		tb.review("link-ending")
		tb.click("#links-view")
		tb.has("#links", "Waiting: ending a live link")
		tb.review("link-ending-list")
		tb.run(chromedp.Reload())
		tb.has("#choices", "ending a live link")
	})
	tb.has("#said", "The link has ended.")
	tb.lacks("#links-on, #choices, #refused")
	n.requireNoLinks("kim")
}

// One of the stored links has expired meanwhile, and the route that ends a link always fails.
func TestLinkEnding_ThoseOfTheLastReleaseAreSent(t *testing.T) {
	t.Parallel()
	n := serve(t)
	id := n.createLink("kim")
	origin, route := relayPaths(t, n, "/v1/me/links/"+id)
	route.setCut(true)
	tb := openBrowser(t, origin).signIn(origin, "kim", phone)
	tb.has("#links-on", "Your link is active")
	const stored = `JSON.parse(localStorage["kith.personal.kim"])`
	eval[string](tb, `localStorage["kith.personal.kim"] = JSON.stringify({ ...`+stored+`, endedLinks: ["0123", `+quote(id)+`] })`)
	tb.run(chromedp.Reload())
	tb.until("has sent the endings", stored+`.endedLinks === undefined && `+connected)
	tb.lacks("#links-on, #choices, #refused")
	n.requireNoLinks("kim")
}
