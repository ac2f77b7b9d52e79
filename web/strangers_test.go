package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// imageTag would make the browser request another host, which fails the test.
const imageTag = `<img src=//x.test/a>`

// discover opens the page on a phone, at the Discover tab.
func (b *browser) discover(bearer string) *tab {
	b.t.Helper()
	b.grantLocation(b.origin)
	tb := b.follows(b.origin, bearer, phone, place(homeLat, homeLng, 10))
	tb.click("#is-this-you :last-child")
	tb.click("#tab-discover")
	return tb
}

// rows waits for a number of listed strangers.
func (tb *tab) rows(n int) {
	tb.t.Helper()
	tb.until(fmt.Sprint("lists ", n), fmt.Sprint(`document.querySelectorAll(".stranger").length === `, n))
}

func TestDiscover_TwoPeopleLeaveReturnAndBecomeFriends(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	b := openBrowser(t, n.url)
	optIn := func(user, alias string) {
		n.call(http.MethodPut, "/v1/users/"+user, apiKey, map[string]string{"name": "Real " + user})
		tb := b.discover(token(user, time.Hour))
		tb.has("#strangers-terms", "to about 1\u00a0km")
		tb.has("#strangers-terms", "even if you close this page")
		tb.fill("#strangers-name", alias)
		tb.fill("#strangers-text", strings.Repeat("山", 200))
		tb.press(kb.Enter, 1)
		tb.has("#strangers-form .wrong", "Your listing is too long")
		tb.fill("#strangers-text", "Chess? "+imageTag)
		tb.review("discover-form")
		tb.submit("#strangers-tags", "chess, "+imageTag)
		tb.has("#strangers-on", "Strangers nearby can see you until")
		if user == "ann" {
			tb.has("#strangers-empty", "at least 2 people")
		} else {
			tb.rows(1) // ann is offline
		}
		require.NoError(t, chromedp.Cancel(tb.ctx))
		for began := time.Now(); !bytes.Contains(n.call(http.MethodPost, "/v1/presence", apiKey, map[string]any{"users": []string{user}}), []byte(`"offline"`)); {
			require.Less(t, time.Since(began), patience, "%s stays online", user)
			<-time.After(10 * poll)
		}
	}
	optIn("ann", "Owl"+imageTag)
	optIn("ben", "Fox")

	ann := b.discover(token("ann", time.Hour))
	ann.has("#strangers-own", "Owl"+imageTag)
	ann.until("is located again", `(document.querySelector("#strangers-empty button")?.click(), document.querySelector(".stranger"))`)
	ann.has(".stranger .about", "Chess? "+imageTag)
	ann.has(".stranger .tags", imageTag)
	ann.tabTo(".stranger .row-head")
	ann.press(kb.Enter, 1)
	ann.submit("#greeting", "Hello "+imageTag)
	ann.has("#conversation", "Greeting sent")

	ben := b.discover(token("ben", time.Hour))
	ben.has(".greeting .name", "Owl"+imageTag)
	ben.has(".greeting .about", "Hello "+imageTag)
	ben.click(".greeting .row-head")
	ben.has("#conversation .block-stranger", "Block") // S6
	require.NotContains(t, eval[string](ben, `document.body.textContent`), "Real ann")
	ben.review("discover-greeting")
	ben.button("Accept")
	for other, tb := range map[string]*tab{"ann": ben, "ben": ann} {
		tb.click("#tab-people")
		tb.has(`.row[data-user="`+other+`"][data-is]`, "Real "+other)
	}
}

func TestS9_DiscoverGroupsSearchesPagesAndUndoes(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=2s", "strangers.most=4")
	for i, alias := range []string{"Owl", "Fox", "Hare", "Lynx", "Wren", strings.Repeat("W", 64)} {
		user := fmt.Sprint("user", i)
		card := map[string]any{"text": strings.Repeat("Looking for company on a walk. ", 1+i), "tags": []any{"walks", fmt.Sprint("talk", i), 7}, "image": "http://x.test/a"}
		n.report(user, fix{Lat: homeLat + float64(i/3)*0.0095, Lng: homeLng, Seq: 1})
		n.call(http.MethodPut, "/v1/me/strangers", token(user, time.Hour, "fair"), map[string]any{"name": alias, "card": card, "linger": true, "pool": "fair"})
	}
	n.report("ann", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	tb := openBrowser(t, n.url).discover(token("ann", time.Hour, "fair"))
	tb.submit("#strangers-name", "Heron")
	tb.has("#strangers-own", "Members of fair")
	tb.rows(4)
	tb.click("#strangers-more")
	tb.rows(6)
	tb.has(`[aria-label="Within 1 km"] .count`, "3")
	tb.has(`[aria-label="1 to 2 km"] .count`, "3")
	tb.onScreen(".stranger")
	tb.review("discover-list")

	find := func(words, alias string) {
		tb.fill("#strangers-search", words)
		tb.rows(1)
		tb.has(".stranger .name", alias)
		tb.click(".stranger .row-head")
	}
	find("TALK1 company", "Fox")
	tb.review("discover-open")
	tb.click(".block-stranger")
	tb.has("#strangers-undo", "Fox is blocked")
	tb.rows(0)
	tb.onScreen("#strangers-undo button")
	tb.review("discover-undo")
	tb.button("Undo")
	tb.rows(1)

	find("wren", "Wren")
	n.call(http.MethodDelete, "/v1/me/strangers", token("user4", time.Hour), nil)
	tb.rows(0) // the view stays, so that he cannot escape the report
	tb.button("Report")
	tb.review("discover-report")
	tb.submit("#report-reason", "spam")
	tb.rows(0)
	tb.has("#strangers-blocks", "Blocked · 1")
	tb.button("Unblock")
	tb.until("has no blocks", `!document.querySelector("#strangers-blocks")`)
}

func TestDiscover_APoolsMemberBecomesPublicOnlyByChoice(t *testing.T) {
	t.Parallel()
	n := serve(t)
	bearer := token("ann", time.Hour, "fair")
	n.call(http.MethodPut, "/v1/me/strangers", bearer, map[string]any{"pool": "fair"})
	tb := openBrowser(t, n.url).discover(bearer)
	stop := func() {
		tb.click("#strangers-on button")
		tb.has("#strangers-form", "Join fair")
	}
	optIn := func() string {
		tb.submit("#strangers-name", "Heron")
		tb.has("#strangers-own", "Heron")
		var own struct{ Pool string }
		require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/strangers", bearer, nil), &own))
		return own.Pool
	}
	stop()
	require.Equal(t, "fair", optIn())

	// A new page does not know the last pool, and proposes the user's only one.
	stop()
	tb.run(chromedp.Reload())
	require.Equal(t, "fair", optIn())
	stop()
	tb.click("#strangers-options summary")
	tb.review("discover-choose")
	tb.choose("#strangers-pool", "")
	tb.has("#strangers-terms", "Strangers nearby")
	tb.click("#strangers-linger")
	require.Empty(t, optIn())
}
