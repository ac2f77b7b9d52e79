package web

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func (n *node) invite(user string) string {
	n.t.Helper()
	var invite struct{ URL string }
	require.NoError(n.t, json.Unmarshal(n.call(http.MethodPost, "/v1/users/"+user+"/invites", apiKey, struct{}{}), &invite))
	return invite.URL
}

func TestSignIn_LastsUntilRevokedOrSignedOut(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	tb := b.open(n.url, phone)
	link := n.invite("anna")
	tb.submit("#token", "Your link: "+link)
	tb.click("#sign-in")
	tb.is("anna")
	require.NotContains(t, eval[string](tb, `location.href`), "#")
	purge := func() {
		eval[bool](tb, `(localStorage.clear(), sessionStorage.clear(), true)`) // as Safari does; the cookie remains
		tb.run(chromedp.Reload())
	}
	purge()
	tb.is("anna")

	b.whileDown(func() { // the 401 is logged to the console
		tb.visit(link)
		tb.has("h1", "no longer valid")
		tb.review("invite-used")
		tb.click(".who-card .primary")
		tb.is("anna")
	})

	other := n.invite("ben")
	tb.visit(other)
	tb.has(".who-card", "This signs anna out")
	tb.click(".who-card .primary") // declines
	tb.is("anna")
	tb.visit(other)
	tb.click("#sign-in")
	tb.is("ben")
	require.JSONEq(t, `{"devices":[]}`, string(n.call(http.MethodGet, "/v1/users/anna/devices", apiKey, nil)))
	purge()
	tb.is("ben")

	second := openBrowser(t, n.url).open(n.invite("ben"), phone)
	second.click("#sign-in")
	second.is("ben")
	second.click("#tab-me")
	second.click(".handle")
	second.has("#devices", "This browser")
	second.review("me")
	second.run(chromedp.Focus(chromedp.CSS(".details summary")))
	second.review("me-devices")
	second.confirm("Disconnect")
	tb.has(".who-card", "has been signed out")
	tb.review("revoked")
	second.lacks("#revoke-all") // its label also contains the next one
	second.confirm("Sign out")
	second.has("#token", "")
	second.run(chromedp.Reload())
	second.has("#token", "")
}

func TestSignIn_APastedTokenCanOutlastTheTab(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	tb := b.open(n.url, place(homeLat, homeLng, 10))
	tb.fill("#token", token("anna", time.Hour))
	tb.click(".check input")
	tb.press(kb.Enter, 1)
	tb.is("anna")
	tb.button("Use my location")
	tb.source("this browser")

	tb.close()
	tb = b.open(n.url, place(homeLat, homeLng, 10))
	tb.is("anna")
	tb.click("#tab-me")
	tb.has(`[aria-pressed="true"]`, "Stop using my location")

	tb.button("Sign out")
	tb.has("#token", "")
	tb.run(chromedp.Reload())
	tb.has("#token", "")
}

func TestSignIn_ASuspensionIsNamedAndKeepsTheSignIn(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	const suspension, says = "/v1/users/anna/suspension", "This account is suspended"
	tb := b.open(n.invite("anna"), phone)
	tb.click("#sign-in")
	tb.is("anna")
	b.whileDown(func() { // the 403 is logged to the console
		n.call(http.MethodPut, suspension, apiKey, nil)
		tb.has("h1", says)
		tb.review("suspended")
		b.signIn(n.url, "anna").has("h1", says) // with a token
		tb.run(chromedp.Reload())
		tb.has("h1", says)
		eval[bool](tb, `(localStorage.clear(), true)`) // the cookie remains
		tb.run(chromedp.Reload())
		tb.has("h1", says)
		n.call(http.MethodDelete, suspension, apiKey, nil)
		tb.run(chromedp.Reload())
		tb.is("anna")
	})
}
