package web

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// aboveKeyboard is what an open keyboard leaves of a phone's screen.
var aboveKeyboard = chromedp.EmulateViewport(390, 420)

// refusesBlank submits a field with only blanks, which must leave it empty and in want of a value.
func (tb *tab) refusesBlank(field string) {
	tb.t.Helper()
	tb.submit(field, " \u00a0\u200b")
	tb.until(field+" refuses blanks", `document.querySelector(`+quote(field)+`)?.validity.valueMissing`)
}

func TestChat_MarksGuestsAndStaysAboveTheKeyboard(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.call(http.MethodPut, "/v1/users/kim", apiKey, map[string]string{"name": "Kim"})
	n.meetIn("hike")
	n.as("kim", http.MethodPost, "/v1/me/links", map[string]any{}) // its bar takes room
	var invite struct {
		URL string `json:"url"`
	}
	require.NoError(t, json.Unmarshal(n.as("kim", http.MethodPost, "/v1/rooms/hike/invites", map[string]any{}), &invite))
	kim := openBrowser(t, n.url).signIn(n.url, "kim", phone)
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	guest := b.open(invite.URL, phone, place(homeLat, homeLng, 10))
	guest.refusesBlank("#guest-name")
	guest.submit("#guest-name", "Kim")
	guest.button("Use my location")
	guest.click("#room-chat")
	guest.submit("#room-text", "Meet me outside")

	kim.click("#tab-rooms")
	kim.has(`#room-peers [data-user^="guest"] .sub`, "guest")
	kim.until("marks the pin", `document.querySelector('[data-pin^="guest"]')?.ariaLabel.includes("Kim (guest)")`)
	kim.button("Remove Kim")
	kim.has("dialog[open] h2", "Kim (guest)")
	kim.button("Cancel")
	kim.click("#room-chat")
	kim.has("#room-said li .room-mark", "guest")
	guest.click("#room-people")
	guest.confirm("Leave")
	kim.has("#room-name .count", "1")
	kim.has("#room-said li .room-mark", "guest")

	kim.run(chromedp.Focus(chromedp.CSS("#room-text")), aboveKeyboard)
	for i := range 2 {
		kim.submit("#room-text", fmt.Sprint("That was not me ", i))
		kim.has("#room-said li:last-child", fmt.Sprint("Kim That was not me ", i))
		kim.holds("#room-text", "")
	}
	for _, selector := range []string{"#room-text", "#room-said li:first-child", "#room-said li:last-child"} {
		kim.onScreen(selector)
	}
	kim.review("chat-keyboard")
}

func TestForms_RefuseBlanks(t *testing.T) {
	t.Parallel()
	n := serve(t)
	n.befriend("kim", "max")
	tb := openBrowser(t, n.url).discover(token("kim", patience))
	tb.refusesBlank("#strangers-name")
	tb.click("#tab-rooms")
	tb.refusesBlank("#room-new")
	tb.click("#tab-places")
	tb.click("#add-place")
	tb.refusesBlank("#place-name")
	tb.click("#tab-me")
	tb.refusesBlank("#my-name")
	tb.refusesBlank("#device-name")
	tb.click("#tab-people")
	tb.expand(".row[data-user]", "max")
	tb.click(".row[data-user] .report")
	tb.refusesBlank("#report-reason")
	tb.review("report")
}
