package web

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// operate runs an operator's command against the node, and returns its output.
func (n *node) operate(args ...string) string {
	n.t.Helper()
	cmd := exec.CommandContext(n.t.Context(), kith(n.t), append(args, "--config", "kith.yaml")...)
	var warnings strings.Builder
	cmd.Dir, cmd.Stderr = n.dir, &warnings
	cmd.Env = append(environment(), "KITH_NODE_LISTEN="+strings.TrimPrefix(n.url, "http://"))
	out, err := cmd.Output()
	require.NoError(n.t, err, warnings.String())
	return string(out)
}

// attend invites a user into the pool, and opts in on a phone of their own.
func (n *node) attend(user, alias, card string) *tab {
	n.t.Helper()
	printed := strings.Fields(n.operate("invite", user, "--name", "Real "+user, "--pool", "fair"))
	b := openBrowser(n.t, n.url)
	b.grantLocation(n.url)
	tb := b.open(printed[len(printed)-1], phone, place(homeLat, homeLng, 10))
	tb.click("#sign-in")
	tb.has("#strangers-join", "Join fair")
	tb.fill("#strangers-text", card)
	tb.submit("#strangers-name", alias)
	return tb
}

// back closes the conversation, if one is open.
func (tb *tab) back() {
	tb.t.Helper()
	tb.until("shows the list", `(document.querySelector("#back")?.click(), !document.querySelector("#conversation"))`)
}

// talkTo opens the view of a stranger or a greeting.
func (tb *tab) talkTo(row, name string) {
	tb.t.Helper()
	tb.back()
	tb.until("has "+name, `[...document.querySelectorAll(`+quote(row+" .row-head")+`)].some((e) => e.querySelector(".name").textContent.includes(`+quote(name)+`) && (e.click(), true))`)
	tb.has("#conversation-title", name)
}

// expand opens the row of a friend.
func (tb *tab) expand(row, alias string) {
	tb.t.Helper()
	tb.until("opens "+alias, `((e) => e?.matches(".open") || void e?.querySelector(".row-head").click())(
		[...document.querySelectorAll(`+quote(row)+`)].find((e) => e.querySelector(".name").textContent.includes(`+quote(alias)+`)))`)
}

func (tb *tab) holds(field, text string) {
	tb.t.Helper()
	tb.until(field+" holds "+quote(text), `document.querySelector(`+quote(field)+`)?.value === `+quote(text))
}

const annaIsPlaced = `Boolean(document.querySelector('.row[data-user="anna"] .far'))`

func TestGreetings_AttendeesTalkMatchLeaveAndReport(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2", "presence.far=true", "presence.last_known=24h")
	anna, ben := n.attend("anna", "Owl", "Maps and coffee"), n.attend("ben", "Fox", "Chess "+imageTag)

	ben.talkTo(".stranger", "Owl")
	ben.submit("#greeting", "Coffee? Where are you? "+imageTag)
	ben.has("#conversation", "You can write again when they answer")
	anna.has("#tab-discover .waiting", "1")
	anna.review("greeting-new")
	anna.tabTo(".greeting .row-head")
	anna.press(kb.Enter, 1)
	anna.has("#conversation .about", "Chess "+imageTag)
	anna.has(".messages", "Coffee? Where are you? "+imageTag)
	anna.lacks("#tab-discover .waiting")
	anna.submit("#reply", "Hall B, by the stairs")
	anna.holds("#reply", "")

	// A half-written reply survives a message, and a visit to another tab.
	anna.fill("#reply", "See you")
	ben.submit("#reply", "On my way")
	anna.has(".messages", "On my way")
	anna.click("#tab-people")
	anna.lacks(".row[data-user], .request")
	anna.click("#tab-discover")
	anna.talkTo(".greeting", "Fox")
	anna.holds("#reply", "See you")
	require.NotContains(t, eval[string](anna, `document.body.textContent`), "Real ben")
	require.NotContains(t, eval[string](ben, `document.body.textContent`), "Real anna")
	anna.has("#conversation", "until you leave fair")
	anna.review("greeting-conversation")

	anna.click("#conversation .accept")
	anna.has(".match", "Keep sharing")
	anna.review("greeting-accepted")
	ben.has("#conversation-title", "Real anna")
	ben.button("Keep sharing")
	ben.has(".match", "until you change that")
	ben.click("#tab-people")
	ben.shows("anna")
	ben.has(`.row[data-user="anna"] .alias`, "met as Owl")
	ben.review("match-people")

	// The third attendee greets while she is listed.
	carl := n.attend("carl", "Wolf", "")
	carl.talkTo(".stranger", "Owl")
	carl.submit("#greeting", "You look stupid")
	anna.has("#greetings .count", "2")

	require.True(t, eval[bool](ben, annaIsPlaced))
	anna.back()
	anna.click("#strangers-on button")
	anna.talkTo(".greeting", "Real ben")
	anna.has(".match", "You share no location")
	anna.run(place(homeLat+0.002, homeLng, 10))
	anna.click("#tab-me")
	anna.button("Use my location") // leaving has turned it off
	anna.source("this browser")
	anna.click("#tab-discover")
	ben.until("has no position of her", "!"+annaIsPlaced)

	// He blocks her while she writes her report.
	anna.talkTo(".greeting", "Wolf")
	anna.fill("#reply", "Leave me")
	anna.click("#conversation .report")
	anna.fill("#report-reason", "He insulted")
	carl.click("#conversation .block-stranger")
	carl.click("dialog[open] .danger")
	carl.has("#strangers-undo", "Owl is blocked")
	carl.review("greeting-blocked")
	anna.until("has lost his request", `fetch("v1/me", { headers: { Authorization: "Bearer `+token("anna", time.Hour)+`" } }).then((r) => r.json()).then((me) => me.requests.length === 0)`)
	anna.has(".messages", "You look stupid")
	anna.holds("#reply", "Leave me")
	anna.holds("#report-reason", "He insulted")
	anna.review("greeting-report")
	anna.press(kb.Enter, 1)
	anna.lacks("dialog")
	anna.has("#greetings .count", "1")

	reports := n.operate("reports")
	for _, part := range []string{"anna reported carl", "He insulted", "Wolf", "carl: You look stupid"} {
		require.Contains(t, reports, part)
	}
	carl.b.whileDown(func() { // the page logs its refused calls
		n.operate("user", "suspend", "carl")
		carl.has("h1", "This account is suspended")
		require.NoError(t, chromedp.Cancel(carl.ctx))
	})

	checkNoLastPosition(n, anna, ben)
}

// checkNoLastPosition takes Anna offline. Ben, her match whose share has ended, then has no last known position either.
func checkNoLastPosition(n *node, anna, ben *tab) {
	t := n.t
	require.NoError(t, chromedp.Cancel(anna.ctx))
	require.Eventually(t, func() bool {
		return strings.Contains(string(n.call(http.MethodPost, "/v1/presence", apiKey, map[string]any{"users": []string{"anna"}})), `"offline"`)
	}, patience, 10*poll)
	n.befriend("ben", "dora") // her row shows that the far view has arrived
	n.report("dora", fix{Lat: homeLat + 1, Lng: homeLng, Seq: 1})
	ben.run(chromedp.Reload())
	n.report("ben", fix{Lat: homeLat, Lng: homeLng, Seq: 1}) // distances need his position, which a slow reload ends
	ben.has(`.row[data-user="dora"] .far`, "km")
	ben.has(`.row[data-user="anna"]`, "not seen recently")
	require.False(t, eval[bool](ben, annaIsPlaced))
	require.NotContains(t, string(n.call(http.MethodGet, "/v1/nearby", token("ben", time.Hour), nil)), "anna")
	ben.review("match-ended")
}

// The other people use the API.
func TestGreetings_AreOpenedDeclinedWithdrawnAndReportedAsFriends(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2", "strangers.match_share=lasting")
	bearer := func(user string) string { return token(user, time.Hour) }
	for _, user := range []string{"ann", "fox", "hare", "lynx", "wren"} {
		n.report(user, fix{Lat: homeLat, Lng: homeLng, Seq: 1})
		n.call(http.MethodPut, "/v1/me/strangers", bearer(user), map[string]any{"name": "A " + user, "linger": true})
	}
	tb := openBrowser(t, n.url).discover(bearer("ann"))
	for _, user := range []string{"fox", "hare", "lynx"} {
		var id string
		require.Eventually(t, func() bool {
			var list struct{ Near []struct{ ID, Name string } }
			require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/strangers", bearer(user), nil), &list))
			for _, s := range list.Near {
				if s.Name == "A ann" {
					id = s.ID
				}
			}
			return id != ""
		}, patience, 10*poll)
		n.call(http.MethodPost, "/v1/strangers/"+id+"/greet", bearer(user), map[string]string{"text": "Hello from " + user})
	}
	tb.has("#greetings .count", "3")
	n.call(http.MethodPut, "/v1/users/lynx/suspension", apiKey, nil)
	tb.has("#greetings .count", "2")

	// A notification opens its greeting, in a page that is open and in a new one.
	var list struct{ Greetings []struct{ ID string } }
	require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/me/greetings", bearer("ann"), nil), &list))
	tb.click("#tab-people")
	eval[bool](tb, `navigator.serviceWorker.dispatchEvent(new MessageEvent("message", { data: { greeting: `+quote(list.Greetings[0].ID)+` } }))`)
	tb.has(".messages", "Hello from hare")
	tb.confirm("Decline")
	tb.has("#greetings .count", "1")
	tb.run(chromedp.Navigate(n.url + "/?new#greeting=" + list.Greetings[1].ID))
	tb.has(".messages", "Hello from fox")
	tb.has("#conversation", "also after Discover ends")
	tb.click("#conversation .accept")
	tb.has(".match", "until you change that")

	tb.talkTo(".stranger", "A wren")
	tb.submit("#greeting", "Hello")
	tb.has("#greetings .count", "2")
	tb.confirm("Withdraw")
	tb.has("#greetings .count", "1")

	// A report can follow a block.
	tb.talkTo(".stranger", "A wren")
	tb.click("#conversation .block-stranger")
	tb.click("#strangers-undo .report")
	tb.submit("#report-reason", "an offensive alias")
	tb.lacks("dialog")
	require.Contains(t, n.operate("reports"), "ann reported wren")

	// The report outlasts the friend's row.
	tb.click("#tab-people")
	tb.expand(".row[data-user]", "fox")
	tb.click(".row[data-user] .report")
	tb.fill("#report-reason", "spam")
	n.call(http.MethodPost, "/v1/strangers/ann/block", bearer("fox"), nil)
	tb.lacks(`.row[data-user="fox"]`)
	tb.press(kb.Enter, 1)
	tb.lacks("dialog")
	require.Contains(t, n.operate("reports"), "fox: Hello from fox")
}
