package web

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// joined lists kim at a filled event, on a page whose calls a relay can cut.
func joined(t *testing.T) (*node, *tab, *relay) {
	t.Helper()
	n := serveEvent(t)
	n.fillEvent()
	network := newRelay(t, n.url)
	b := openBrowser(t, network.url())
	b.grantLocation(network.url())
	printed := strings.Fields(n.operate("invite", "kim", "--name", "Real kim", "--pool", "devconf"))
	_, invite, _ := strings.Cut(printed[len(printed)-1], "#")
	tb := b.open(network.url()+"/#"+invite, phone, place(homeLat, homeLng, 10))
	tb.click("#sign-in")
	tb.submit("#strangers-name", "Kestrel")
	tb.rows(len(attendees))
	tb.until("can be opened offline", `navigator.serviceWorker.ready.then(async (r) => r.active.state === "activated" && await caches.match("./"))`)
	return n, tb, network
}

// greetedBy opens a greeting of lee's.
func (tb *tab) greetedBy(n *node) {
	tb.t.Helper()
	n.greet("lee", "Kestrel", "Coffee?")
	tb.talkTo(".greeting", "Lynx")
}

// awaitTexts waits until a user's greetings hold exactly these messages.
func (n *node) awaitTexts(user string, want ...string) {
	n.t.Helper()
	require.Eventually(n.t, func() bool {
		var list struct {
			Greetings []struct{ Messages []struct{ Text string } }
		}
		require.NoError(n.t, json.Unmarshal(n.as(user, http.MethodGet, "/v1/me/greetings", nil), &list))
		var texts []string
		for _, greeting := range list.Greetings {
			for _, message := range greeting.Messages {
				texts = append(texts, message.Text)
			}
		}
		return strings.Join(texts, "\n") == strings.Join(want, "\n")
	}, patience, 10*poll, "%s has the messages %q", user, want)
}

func TestAttendee_UnsentTextSurvivesAReload(t *testing.T) {
	t.Parallel()
	n, tb, network := joined(t)
	tb.greetedBy(n)
	tb.disconnected(network, func() {
		for _, text := range []string{"Yes", "Hall B"} {
			tb.submit("#reply", text)
			tb.has(".messages li:last-child", text+"Not sent yet")
		}
		tb.fill("#reply", "See you")
		tb.review("unsent-messages")
		tb.run(chromedp.Reload())
		tb.has("#unsent", "2 messages")
		tb.has("#self", "Real kim")
		require.Equal(t, []string{"discover", "people", "me"}, tb.tabs())
		tb.review("unsent-reloaded")
	})
	n.awaitTexts("lee", "Coffee?", "Yes", "Hall B")
	tb.holds("#reply", "See you")
	tb.lacks(".messages .unsent")

	tb.click("#tab-me")
	tb.click("#sign-out")
	tb.click("dialog .danger")
	tb.has(".who-card", "")
	require.NotRegexp(t, "See you|Real kim", eval[string](tb, `JSON.stringify(localStorage)`))
}

func TestAttendee_LeavingWithdrawsGreetings(t *testing.T) {
	t.Parallel()
	n, tb, network := joined(t)
	tb.talkTo(".stranger", "Otter")
	tb.submit("#greeting", "Hello")
	tb.has("#conversation", "Greeting sent")
	tb.greetedBy(n)
	tb.back()
	require.Contains(t, string(n.as("mia", http.MethodGet, "/v1/me", nil)), `"Kestrel"`)
	tb.disconnected(network, func() {
		tb.click("#strangers-on .leave")
		tb.asks("30 days", "other conversations")
		tb.review("leave-greetings")
		tb.click("dialog[open] .danger")
	})
	n.awaitTexts("kim", "Coffee?")
	require.Eventually(t, func() bool {
		return !strings.Contains(string(n.as("mia", http.MethodGet, "/v1/me", nil)), `"Kestrel"`)
	}, patience, 10*poll, "mia has no request left to accept")
}

func TestAttendee_LeavingOffersToEndLinks(t *testing.T) {
	t.Parallel()
	n, tb, _ := joined(t)
	n.as("kim", http.MethodPost, "/v1/me/links", map[string]any{"for_s": 3600})
	tb.has("#links-on", "Your link is active")
	tb.click("#strangers-on .leave")
	tb.has("dialog[open]", "Anyone who has your live link")
	tb.review("leave-link")
	tb.click("dialog .danger")
	tb.lacks("#links-on")
	require.NotContains(t, string(n.as("kim", http.MethodGet, "/v1/me/links", nil)), `"until"`)
}

func TestAttendee_AReportMadeOfflineBlocksAndIsSentLater(t *testing.T) {
	t.Parallel()
	n, tb, network := joined(t)
	tb.greetedBy(n)
	tb.disconnected(network, func() {
		tb.click("#conversation .report")
		tb.submit("#report-reason", "He insulted me")
		tb.has("#choices", "blocking a stranger")
		tb.has("#unsent", "your report about Lynx")
		tb.review("unsent-report")
		tb.reloadWith("kim", `"block"`)
		tb.has("#unsent", "your report about Lynx")
	})
	tb.has("#strangers-blocks", "Blocked · 1")
	tb.lacks("#unsent")
	require.Eventually(t, func() bool { return strings.Contains(n.operate("reports"), "He insulted me") }, patience, 10*poll)
}

func TestAttendee_TheFormRemembersItsChoices(t *testing.T) {
	t.Parallel()
	_, tb, _ := joined(t)
	tb.click("#strangers-on .leave")
	tb.choose("#strangers-hours", "1")
	tb.click("#strangers-linger")
	tb.has("#strangers-terms", "while you are online")
	tb.submit("#strangers-name", "Kestrel")
	tb.lacks("#strangers-form")
	tb.click("#strangers-on .leave")
	tb.holds("#strangers-hours", "1")
	tb.run(chromedp.Reload())
	tb.holds("#strangers-hours", "1")
	tb.has("#strangers-terms", "while you are online")
}

func TestAttendee_LongTextIsNotCut(t *testing.T) {
	t.Parallel()
	n, tb, _ := joined(t)
	tb.greetedBy(n)
	tb.submit("#reply", strings.Repeat("a", 5000))
	tb.has(".composer .counter", "4720 characters too many")
	tb.holds("#reply", strings.Repeat("a", 5000))
	tb.review("too-long")
	longest := strings.Repeat("🙂", 280)
	tb.fill("#reply", longest)
	tb.has(".composer .counter", "0 characters left")
	tb.click(".composer button")
	n.awaitTexts("lee", "Coffee?", longest)
}

func TestAttendee_BackAndReloadKeepThePlace(t *testing.T) {
	t.Parallel()
	n, tb, _ := joined(t)
	const inHistory = `history.state?.conversation`
	tb.talkTo(".stranger", "Otter")
	tb.fill("#greeting", "Hel")
	tb.until("has an entry for the view", inHistory)
	tb.run(chromedp.Reload())
	tb.holds("#greeting", "Hel")
	tb.greetedBy(n)
	tb.click("#conversation .accept")
	tb.has(".match", "“Keep sharing” has no end")
	tb.review("match-hints")
	tb.run(chromedp.Reload())
	tb.has(".messages", "Coffee?")
	eval[bool](tb, `(history.back(), true)`)
	tb.lacks("#conversation")
	tb.run(chromedp.Reload())
	tb.has("#greetings .count", "1")
}

func TestAttendee_AWiderShareShowsAtOnce(t *testing.T) {
	t.Parallel()
	n, tb, _ := joined(t)
	tb.greetedBy(n)
	tb.click("#conversation .accept")
	tb.click("#locate")
	tb.has(".row.open .sharing", "")
	tb.review("map-link")
	// The stills of a device at rest would also show the position, but later.
	eval[bool](tb, `(navigator.geolocation.watchPosition = ((watch) => (...args) => (window.measured = true, watch(...args)))(
		navigator.geolocation.watchPosition.bind(navigator.geolocation)), true)`)
	tb.shareAs("exact")
	tb.until("measures its position again", `window.measured`)
	require.Eventually(t, func() bool {
		return strings.Contains(string(n.call(http.MethodGet, "/v1/nearby", token("lee", time.Hour), nil)), `"exact"`)
	}, patience, 10*poll)
}
