package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// button presses the button with these words.
func (tb *tab) button(words string) {
	tb.t.Helper()
	tb.until("has a button "+words, `document.querySelector("#tab-panel") && [...document.querySelectorAll("button")].some((e) => e.textContent.includes(`+quote(words)+`) && (e.click(), true))`)
}

// forAllDevices removes what the user's card says only in the browser that has sent the position.
const forAllDevices = `.replace("; this browser has stopped updating it", "")`

// picture is what a page says of its person and all their people.
const picture = `(() => {
	if (!document.querySelector("#tab-people[aria-selected=true]")) return void document.querySelector("#tab-people").click();
	return JSON.stringify([
		document.querySelector("#self").textContent` + forAllDevices + `, document.querySelector("#self .avatar").style.getPropertyValue("--who"),
		[...document.querySelectorAll(".row[data-user], .request[data-user]")].map((e) => [e.dataset.user, e.dataset.is ?? e.dataset.asks ?? "", e.querySelector(".name").textContent]).sort(),
	]);
})()`

// agree waits until tabs say the same, and that something is so in each.
func agree(what, expression string, tabs ...*tab) {
	tabs[0].t.Helper()
	for _, tb := range tabs {
		tb.run(chromedp.Click(chromedp.CSS("#tab-people")))
		tb.until(what, expression)
	}
	var first, second string
	if !assert.Eventually(tabs[0].t, func() bool {
		first, second = eval[string](tabs[0], picture+` ?? "not yet"`), eval[string](tabs[1], picture+` ?? "later"`)
		return first == second
	}, patience, poll) {
		tabs[0].t.Fatalf("%s, but not the same:\n%s\n%s", what, first, second)
	}
}

// seenBy looks at what my own card says of who sees me.
func seenBy(words string) string {
	return `document.querySelector("#self .sub").textContent` + forAllDevices + ` === ` + quote(words)
}

// choose sets a select.
func (tb *tab) choose(selector, value string) {
	tb.t.Helper()
	tb.until("has "+selector, `document.querySelector(`+quote(selector)+`)`)
	eval[bool](tb, fmt.Sprintf(`(() => { const s = document.querySelector(%q); s.value = %q; s.dispatchEvent(new Event("change", { bubbles: true })); return true; })()`, selector, value))
}

// P1 to P3, P6, P10: two people on three devices see the same names, shares and friends,
// whatever each of them changes.
func TestP1_ThreeDevicesAgree(t *testing.T) {
	n := serve(t)
	for _, friend := range []string{"bob", "chidi", "dana.k", "emil", "farah"} {
		n.befriend("alice", friend)
	}
	for _, user := range []string{"goran", "hana"} {
		n.call(http.MethodPut, "/v1/users/"+user, apiKey, map[string]string{"name": "Dr " + user})
	}
	b := openBrowser(t, n.url)
	elsewhere := newRelay(t, n.url) // another origin: nothing of the first browser's storage is there
	b.allow(elsewhere.url())
	bob := b.be("bob", homeLat, homeLng)
	first := b.be("alice", homeLat, homeLng)
	second := b.beAt(elsewhere.url(), "alice", homeLat, homeLng)
	alice := []*tab{first, second}
	agree("has bob", near("bob"), alice...)

	// Names and colours.
	first.run(chromedp.Click(chromedp.CSS("#tab-me")))
	first.fill("#my-name", "Alice Ä.")
	first.button("Save")
	agree("has the new name", `document.querySelector("#self .name").textContent === "Alice Ä."`, alice...)
	bob.until("sees it", `document.querySelector('.row[data-user="alice"] .name').textContent === "Alice Ä."`)
	second.run(chromedp.Click(chromedp.CSS("#tab-me")))
	eval[bool](second, `(() => { const i = document.querySelector(".my-color input"); i.value = "#aa3366"; i.dispatchEvent(new Event("change", { bubbles: true })); return true; })()`)
	agree("has the new colour", `document.querySelector("#self .avatar").style.getPropertyValue("--who") === "#aa3366"`, alice...)
	bob.until("sees it", `document.querySelector('.row[data-user="alice"] .avatar').style.getPropertyValue("--who") === "#aa3366"`)

	// A ghost sees nobody, and who comes back shows no more than before, on any device.
	ghost := func(tb *tab) {
		tb.run(chromedp.Click(chromedp.CSS("#tab-me")), chromedp.Click(chromedp.CSS("label.switch")))
	}
	for _, tb := range alice { // a toast lasts only 7 s, so each state of the list is recorded
		eval[bool](tb, `((toasts) => (window.toasted = [], new MutationObserver(() => toasted.push([...toasts.children].map((e) => e.textContent).join()))
			.observe(toasts, { childList: true, subtree: true, characterData: true }), true))(document.querySelector(".toasts"))`)
	}
	ghost(first)
	agree("is a ghost", seenBy("Your location is hidden")+` && document.querySelectorAll('.row[data-is="near"]').length === 0`, alice...)
	for _, tb := range alice {
		const meaning = "Your current location is hidden, and you cannot see your friends."
		tb.until("says what that means", says(meaning)+` && toasted.includes(`+quote(meaning)+`)`)
	}
	bob.misses("alice", "offline")
	ghost(second)
	agree("is seen", seenBy("Friends can see your location")+" && "+near("bob"), alice...)
	first.run(chromedp.Click(chromedp.CSS("#tab-me")), chromedp.Click(chromedp.CSS(`.sharing input[value="area"]`)))
	agree("shows an area", seenBy("Friends can see only your area"), alice...)
	ghost(second)
	agree("is a ghost", seenBy("Your location is hidden"), alice...)
	ghost(first)
	agree("shows an area again", seenBy("Friends can see only your area"), alice...)

	// Hidden from one friend for a while, and then as before.
	second.run(chromedp.Click(chromedp.CSS("#tab-people")), chromedp.Click(chromedp.CSS(`.row[data-user="bob"] .row-head`)))
	second.run(chromedp.Click(chromedp.CSS(`.sharing input[value="none"]`)))
	agree("hides from bob", standing("bob", "hidden"), alice...)
	second.choose(".how-long", "900000")
	second.until("says what comes", `/^Until .*, then exact\.$/.test(document.querySelector(".sharing p").textContent.trim())`)
	second.capture("share-ends")
	second.choose(".and-then", "area")
	second.until("says what comes", `/, then area\.$/.test(document.querySelector(".sharing p").textContent.trim())`)
	var all struct {
		Friends []struct {
			User  string
			Share struct{ Mode, Then string }
		}
	}
	require.NoError(t, json.Unmarshal(n.call(http.MethodGet, "/v1/users/alice/friends", apiKey, nil), &all))
	require.Equal(t, "bob none area", fmt.Sprint(all.Friends[0].User, " ", all.Friends[0].Share.Mode, " ", all.Friends[0].Share.Then))
	second.run(chromedp.Click(chromedp.CSS(`.sharing input[value="exact"]`)))
	agree("sees bob again", near("bob"), alice...)

	// Everybody is in the list, however they stand to her.
	n.call(http.MethodPut, "/v1/users/zoe", apiKey, nil)
	first.ask("hana")
	second.run(chromedp.Click(chromedp.CSS(`.row[data-user="emil"] .row-head`)))
	second.confirm("Block")
	bob.ask("zoe")
	goran := b.be("goran", homeLat, outLng)
	goran.ask("alice")
	for user, is := range map[string]string{"bob": "near", "farah": "offline"} {
		agree("has "+user, standing(user, is), alice...)
	}
	for list, user := range map[string]string{"Sent requests": "hana", "Blocked": "emil"} {
		agree("has "+user, fmt.Sprintf(`document.querySelector('[aria-label="%s"] [data-user="%s"]')`, list, user), alice...)
	}
	agree("is asked by goran", `document.querySelector('.request[data-user="goran"]')?.textContent.includes("Dr gorangoran wants to be your friend")`, alice...)
	first.capture("everybody")
	first.button("Accept")
	second.button("Cancel request")
	first.button("Unblock")
	agree("has goran", standing("goran", "elsewhere")+` && !document.querySelector('.request, [aria-label="Blocked"], [aria-label="Sent requests"]')`, alice...)
}

// ask asks somebody to be a friend.
func (tb *tab) ask(user string) {
	tb.t.Helper()
	tb.run(chromedp.Click(chromedp.CSS("#tab-people")))
	tb.fill("#ask-user", user)
	eval[bool](tb, `(document.querySelector("form .primary").click(), true)`) // it may move while a pointer would go there
	tb.until("has asked "+user, fmt.Sprintf(`document.querySelector('.row[data-user="%s"]')`, user))
}

func place(lat, lng, acc float64) step {
	return command(emulation.SetGeolocationOverride, emulation.SetGeolocationOverrideParams{Latitude: &lat, Longitude: &lng, Accuracy: &acc})
}

// P12: who has no place yet is asked for it, and then follows the device until the pin is
// moved by hand. The radius is set by the keyboard.
func TestP12_UsesMyLocation(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	bob := b.be("bob", homeLat, homeLng)
	alice := b.open(b.origin, place(homeLat+0.01, homeLng, 25))
	alice.until("asks who", `document.querySelector("#token")`)
	alice.fill("#token", token("alice", time.Hour))
	alice.run(chromedp.Click(chromedp.CSS("form .primary")))
	alice.until("asks where", connected+` && document.querySelector("#where")`)
	alice.capture("where")
	alice.run(chromedp.Click(chromedp.CSS("#where .primary")))
	requireSoon(t, alice.shows("bob"), bob.shows("alice"))
	require.False(t, eval[bool](alice, `Boolean(document.querySelector("#where"))`))
	bob.run(chromedp.Click(chromedp.CSS(`[data-user="alice"] button`)))
	bob.until("knows how exact that is", `document.querySelector('[data-user="alice"] .facts')?.textContent.includes("± 25 m")`)
	alice.run(place(homeLat+0.02, homeLng, 25))
	bob.until("sees alice move", `document.querySelector('[data-user="alice"] .far b').textContent === "2.2 km"`)

	radius := func(key, want string) {
		alice.run(chromedp.Click(chromedp.CSS("#tab-me")), chromedp.Focus(chromedp.CSS("#radius")))
		alice.press(key, 1)
		alice.until("sees "+want, `document.querySelector("label[for=radius] b").textContent === `+quote(want))
		alice.run(chromedp.Click(chromedp.CSS("#tab-people")))
	}
	radius(kb.Home, "500 m")
	alice.misses("bob", "elsewhere")
	radius(kb.End, "50 km")
	alice.shows("bob")
	alice.run(chromedp.Click(chromedp.CSS("#tab-me")))
	alice.button("Set manually")
	alice.until("no longer follows", `document.querySelector('[aria-pressed="true"]') === null`)
}
