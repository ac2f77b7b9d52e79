package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// meetIn creates a room of kim's with further members, who then go offline.
func (n *node) meetIn(room string, members ...string) {
	n.t.Helper()
	n.call(http.MethodPut, "/v1/rooms/"+room, apiKey, map[string]any{"name": "The " + room, "owner": "kim", "open": true})
	for _, user := range append(members, "kim") {
		n.exchange(user, `{"type":"room","op":"join","room":"`+room+`"}`, `"event":"state"`, 0, func(string) {})
	}
}

// remainingRooms waits for the dialog, and returns the ids of its rooms.
func (tb *tab) remainingRooms() []string {
	tb.t.Helper()
	tb.has("#remaining[open]", "may still see you")
	return eval[[]string](tb, `[...document.querySelectorAll("#remaining [data-room]")].map((e) => e.dataset.room).sort()`)
}

func (tb *tab) closeDialog() {
	tb.t.Helper()
	tb.press(kb.Escape, 1)
	tb.lacks("dialog")
	require.False(tb.t, eval[bool](tb, `document.activeElement === document.body`), "the focus is lost")
}

func TestRemaining_RoomsAndLinksAreNamedWhenAFriendshipEnds(t *testing.T) {
	t.Parallel()
	n := serve(t)
	for _, friend := range []string{"lee", "max", "ned", "ole"} {
		n.befriend("kim", friend)
	}
	b := openBrowser(t, n.url)
	n.meetIn("hike", "lee", "max", "ned")
	n.meetIn("club", "max")
	n.meetIn("family")
	n.report("kim", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	tb := b.signIn(n.url, "kim", phone)
	tb.has("#rooms-on", "3 rooms")
	end := func(friend, button string) {
		tb.expand(".row[data-user]", friend)
		tb.confirm(button)
		tb.until("has lost "+friend, `!document.querySelector('.row[data-is][data-user="`+friend+`"]')`)
	}

	end("ole", "Remove friend")
	require.False(t, eval[bool](tb, `Boolean(document.querySelector("dialog"))`), "nothing remains")

	tb.expand(".row[data-user]", "lee")
	tb.click(`.row.open .sharing input[value="none"]`)
	require.Equal(t, []string{"hike"}, tb.remainingRooms())
	tb.has("#remaining", "They lose your location there")
	tb.closeDialog()

	n.as("kim", http.MethodPost, "/v1/me/links", map[string]any{"for_s": 3600})
	tb.has("#links-on", "Your link is active")
	end("ned", "Block")
	require.Equal(t, []string{"hike"}, tb.remainingRooms())
	tb.has("#remaining", "They lose your location there")
	tb.has("#remaining", "an invite link that they have, including yours")
	tb.review("remaining-block")
	tb.closeDialog()

	end("max", "Remove friend")
	require.Equal(t, []string{"club", "hike"}, tb.remainingRooms())
	tb.has("#remaining", "Removing a friend does not hide your location there")
	tb.review("remaining-remove")
	for _, button := range []string{`[data-room="hike"] .hide`, `[data-link] button`} {
		tb.tabTo("#remaining " + button)
		tb.press(kb.Enter, 1)
		tb.lacks("#remaining " + button)
	}
	for _, button := range []string{`[data-room="club"] .leave`, `dialog .danger`} {
		tb.tabTo("#remaining " + button)
		tb.press(kb.Enter, 1)
	}
	tb.lacks(`#remaining [data-room="club"]`)
	tb.has(`#remaining [data-room="hike"]`, "Your location is off here")
	tb.review("remaining-ended")
	tb.closeDialog()
	tb.has("#rooms-on", "The room “The family”")
	require.NotContains(t, string(n.as("kim", http.MethodGet, "/v1/rooms", nil)), "club")
	require.JSONEq(t, `{"links":[]}`, string(n.as("kim", http.MethodGet, "/v1/me/links", nil)))
}

func TestRemaining_AnOwnerCanShutTheBlockedOut(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("kim", "max")
	b := openBrowser(t, n.url)
	n.meetIn("hike", "max")
	var sent struct{ Invite string }
	require.NoError(t, json.Unmarshal(n.as("kim", http.MethodPost, "/v1/rooms/hike/invites", map[string]any{}), &sent))
	n.exchange("alias", `{"type":"room","op":"join","room":"hike","invite":"`+sent.Invite+`"}`, `"event":"state"`, 0, func(string) {})
	n.report("alias", fix{Lat: homeLat, Lng: homeLng, Seq: 1}) // keeps him in the room
	var his struct{ Invite string }
	require.NoError(t, json.Unmarshal(n.as("max", http.MethodPost, "/v1/rooms/hike/invites", map[string]any{}), &his))
	n.exchange("pal", `{"type":"room","op":"join","room":"hike","invite":"`+his.Invite+`"}`, `"event":"state"`, 0, func(string) {})
	n.report("pal", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	n.report("kim", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	tb := b.signIn(n.url, "kim", phone)
	tb.has("#rooms-on", "The hike")
	tb.expand(".row[data-user]", "max")
	tb.confirm("Block")

	tb.tabTo("#remaining .shut")
	tb.press(kb.Enter, 1)
	tb.has("#remaining dialog[open]", "will be removed too: pal.")
	tb.click("#remaining dialog .danger")
	tb.has("#said", "All invite links to the room have ended")
	tb.has("#remaining", "Still in the room: alias.")
	tb.has("#remaining .hide", "Hide me")
	tb.review("remaining-shut")
	for _, invite := range []string{"", sent.Invite} {
		n.exchange("sam", `{"type":"room","op":"join","room":"hike","invite":"`+invite+`"}`, `"type":"error"`, 0, func(string) {})
	}
}

func TestRemaining_DoesNotRevealWhichMemberAStrangerIs(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	n.optIn("kim", "max", "ned")
	b := openBrowser(t, n.url)
	n.meetIn("hike", "max")
	n.meetIn("family")
	tb := b.discover(token("kim", patience))
	tb.has("#rooms-on", "2 rooms")
	const said = `document.querySelector("#remaining").textContent.replace(/A (max|ned)/, "")`

	tb.talkTo(".stranger", "A max")
	tb.click("#conversation .block-stranger")
	require.Equal(t, []string{"family", "hike"}, tb.remainingRooms())
	aboutMember := eval[string](tb, said)
	tb.review("remaining-stranger")
	tb.click(`#remaining [data-room="hike"] .shut`)
	tb.click("#remaining dialog .danger")
	tb.has(`#remaining [data-room="hike"]`, "Its invite links have ended")
	tb.has("#strangers-undo", "is blocked")
	tb.closeDialog()

	tb.talkTo(".stranger", "A ned")
	tb.click("#conversation .report")
	tb.submit("#report-reason", "rude")
	tb.remainingRooms()
	require.Equal(t, aboutMember, eval[string](tb, said))
	tb.closeDialog()
}

func TestReport_FollowsABlockAndSaysWhenOnlyTheBlockCounts(t *testing.T) {
	t.Parallel()
	n := serve(t, "strangers.tick=1s", "strangers.min_people=2")
	n.optIn("kim", "max", "ned")
	n.as("kim", http.MethodPost, "/v1/strangers/"+n.strangerID("kim", "max")+"/block", nil)
	tb := openBrowser(t, n.url).discover(token("kim", 10*patience))
	tb.click("#strangers-blocks summary")
	tb.tabTo("#strangers-blocks .report")
	tb.review("report-blocks")
	tb.press(kb.Enter, 1)
	tb.submit("#report-reason", "He followed me")
	tb.lacks("dialog")
	require.Contains(t, n.operate("reports"), "kim reported max")

	for i := range 19 {
		friend := fmt.Sprint("friend", i)
		n.befriend("kim", friend)
		n.as("kim", http.MethodPost, "/v1/strangers/"+friend+"/report", nil)
	}
	tb.talkTo(".stranger", "A ned")
	tb.click("#conversation .report")
	tb.b.whileDown(func() { // the page logs the refusal
		tb.submit("#report-reason", "rude")
		tb.has("#report-limit", "A ned is blocked, but your report was not sent")
	})
	tb.review("report-limit")
	tb.press(kb.Enter, 1)
	tb.lacks("dialog")
	tb.has("#strangers-blocks summary", "21")
	tb.rows(0)

	require.Equal(t, "Closed 20 reports by kim.\n", n.operate("reports", "close", "--by", "kim"))
	var open struct{ Reports []any }
	require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/reports", apiKey, nil), &open))
	require.Empty(t, open.Reports)
}
