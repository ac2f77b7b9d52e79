package web

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func TestLeaving_DisconnectsAppsAndDeletesData(t *testing.T) {
	n := serve(t)
	n.befriend("anna", "ben")
	n.report("ben", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	for _, name := range []string{"My phone", "Tablet"} {
		n.as("anna", http.MethodPost, "/v1/me/devices", map[string]string{"device": name})
	}
	read := func(user, path string) string { return string(n.as(user, http.MethodGet, path, nil)) }
	b := openBrowser(t, n.url)
	tb := b.open(n.invite("anna"), phone)
	tb.click("#sign-in")
	tb.click("#tab-me")
	tb.tabTo("#sign-out")
	tb.press(kb.Enter, 1)
	tb.has("dialog[open]", "My phone")
	tb.has("dialog[open]", "does not end Discover")
	tb.review("sign-out")
	tb.tabTo(`dialog [value="Tablet"]`)
	tb.press(" ", 1)
	tb.tabTo("dialog .danger")
	tb.press(kb.Enter, 1)
	tb.has("#token", "")
	require.NotContains(t, read("anna", "/v1/me/devices"), "My phone")

	tb.visit(n.invite("anna"))
	tb.click("#sign-in")
	tb.is("anna")
	tb.visit(n.invite("ben"))
	tb.has(".who-card", "Tablet")
	tb.review("sign-out-by-invite")
	tb.click("#sign-in")
	tb.is("ben")
	require.JSONEq(t, `{"devices":[]}`, read("anna", "/v1/me/devices"))

	const track = "/v1/history?from=2000-01-01&to=2100-01-01"
	require.Contains(t, read("ben", track), `"lat"`)
	tb.click("#tab-me")
	tb.confirm("Delete my track")
	tb.has("#my-data", "has been deleted")
	require.NotContains(t, read("ben", track), `"lat"`)
	tb.tabTo("#my-data button:last-of-type")
	tb.press(kb.Enter, 1)
	tb.has("dialog[open]", "your account")
	tb.review("delete-account")
	b.whileDown(func() { // the console logs a 401 for the ended key
		tb.click("dialog[open] .danger")
		tb.has(".who-card", "Your account has been deleted")
	})
	require.NotContains(t, read("anna", "/v1/me"), "ben")
}
