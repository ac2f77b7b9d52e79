package web

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// fill pastes a text in place of what a field holds.
func (tb *tab) fill(selector, text string) {
	tb.t.Helper()
	tb.run(chromedp.Focus(chromedp.CSS(selector)))
	eval[bool](tb, "(document.activeElement.select(), true)")
	tb.run(command(input.InsertText, input.InsertTextParams{Text: text}))
}

// is waits until a tab shows the map to somebody.
func (tb *tab) is(name string) {
	tb.t.Helper()
	tb.until("is "+name, connected+` && document.querySelector("#self .name").textContent === `+quote(name))
}

// W6: a token is pasted, kept for a reload and forgotten; one that the node does not take
// is asked for again, of the same person; one person in two tabs is told so.
func TestW6_TokenAndTabs(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	tb := b.open(b.origin)
	tb.until("asks who", `document.querySelector("#token")`)
	paste := func(text string) {
		tb.fill("#token", text)
		tb.run(chromedp.Click(chromedp.CSS("form .primary")))
	}
	paste("not a token")
	tb.until("says what is wrong", `document.querySelector("#token-wrong").textContent.startsWith("This is not a valid")`)
	good := token("alice", time.Hour)
	paste(good[:len(good)-4] + "AAAA")
	tb.until("asks for another", `document.querySelector(".banner #token")`)
	paste(token("bob", time.Hour))
	tb.until("wants alice's", `document.querySelector("#token-wrong").textContent === "This token is for bob, not for alice."`)
	paste(good)
	tb.is("alice")
	require.NotContains(t, eval[string](tb, `location.href`), "token")
	tb.run(chromedp.Reload())
	tb.is("alice")

	second := b.be("alice", homeLat, homeLng)
	tb.until("says why it ended", `document.querySelector(".banner")?.textContent.includes("open in another tab")`)
	tb.run(chromedp.Click(chromedp.CSS(".banner .primary")))
	tb.is("alice")
	second.until("says why it ended", `document.querySelector(".banner")?.textContent.includes("open in another tab")`)
	second.run(chromedp.Click(chromedp.CSS("#tab-me")))
	second.button("Switch user")
	second.until("asks who", `document.querySelector("#token") && !location.hash`)
}

// S1: an evil page sends a tab in which Anna used the map to a link with Mallet's
// token and her name. She is asked, nothing goes to Mallet's account, and what she
// has sent stays hers, whatever she answers.
func TestS1_LinkOfSomebodyElse(t *testing.T) {
	n := serve(t)
	b := openBrowser(t, n.url)
	mallets := token("mallet", time.Hour)
	link := n.url + "/#user=anna&name=anna&lat=1&lng=2&token=" + mallets
	evil := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			return // Chromium asks for an icon
		}
		http.Redirect(w, r, link, http.StatusFound)
	}))
	t.Cleanup(evil.Close)
	b.allow(evil.URL)
	tb := b.be("anna", homeLat, homeLng)
	tb.until("has nothing left to send", pendingIs("none"))
	sent := make(chan string, 1)
	require.NoError(t, chromedp.Listen(tb.ctx, func(ev any) {
		if ev, ok := ev.(*network.EventWebSocketFrameSent); ok && strings.Contains(string(ev.Response.PayloadData), mallets) {
			select {
			case sent <- string(ev.Response.PayloadData):
			default:
			}
		}
	}))
	asks := func() {
		t.Helper()
		tb.until("asks whether she is mallet", `document.querySelector("h1")?.textContent === "Are you mallet?"`)
		require.NotContains(t, eval[string](tb, `location.href`), "#")
	}

	tb.run(chromedp.Navigate(evil.URL)) // as the first page of a visit
	asks()
	tb.capture("is-this-you")
	tb.run(chromedp.Click(chromedp.CSS("#is-this-you :first-child")))
	tb.is("anna")
	eval[bool](tb, `(location.hash = `+quote(link[strings.Index(link, "#"):])+`, true)`) // while the map is open
	asks()
	tb.run(chromedp.Click(chromedp.CSS("#is-this-you :first-child")))
	tb.is("anna")
	tb.run(chromedp.Reload())
	tb.is("anna")
	require.Empty(t, sent, "Mallet's token was used before anybody agreed")

	tb.run(chromedp.Navigate(evil.URL))
	asks()
	tb.run(chromedp.Click(chromedp.CSS("#is-this-you :last-child")))
	tb.until("is mallet, who has no place", connected+` && document.querySelector("#self .name").textContent === "mallet" && !document.querySelector("#my-pin")`)
	require.NotEmpty(t, sent)
	for user, want := range map[string]bool{"anna": true, "mallet": false} {
		var history struct{ Fixes []any }
		require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/users/"+user+"/history", apiKey, nil), &history))
		require.Equal(t, want, len(history.Fixes) > 0, user)
	}
}
