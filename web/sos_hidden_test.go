package web

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// holdShortTimers keeps the page's wait for a fix from running out on a slow machine.
const holdShortTimers = `(window.setTimeout = ((set) => (f, ms) => set(f, ms === 3000 ? 60_000 : ms))(setTimeout), true)`

func TestSOS_OfAHiddenUserShowsOnlyTheNewPosition(t *testing.T) {
	const hiddenLat, newLat = 52.53, 52.54
	n := serve(t, "presence.max_speed_mps=0")
	n.befriend("alice", "bob")
	for _, share := range []map[string]string{{"type": "share", "mode": "none"}, {"type": "share", "mode": "none", "user": "bob"}} {
		n.as("alice", http.MethodPost, "/v1/me/choices", map[string]any{"choice": share})
	}
	n.report("alice", fix{Lat: hiddenLat, Lng: homeLng, Acc: 10, Seq: 1})
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	bob := b.signIn(n.url, "bob")
	bob.run(exposeSocket, chromedp.Reload())
	bob.until("is connected", connected)
	eval[bool](bob, `(window.received = "", socket.addEventListener("message", ({ data }) => (received += data)), true)`)
	alice := b.signIn(n.url, "alice", phone, place(newLat, homeLng, 10))
	alice.has("#my-pin", "")
	alice.has(`.row[data-user="bob"]`, "cannot see")
	eval[bool](alice, holdShortTimers)

	alice.tabTo("#sos button")
	alice.press(kb.Enter, 1)
	alice.has("dialog[open] button:first-child", "Show my location and send")
	alice.has("dialog[open]", "bob")
	alice.review("sos-while-hidden")
	alice.tabTo("dialog .danger")
	alice.press(kb.Enter, 1)
	bob.has(fmt.Sprintf(`[data-sos="alice"] a[href*="to=%.5f"]`, newLat), "Directions")
	alice.has("#my-sos", "Seen by bob")
	require.NotContains(t, eval[string](bob, `received`), fmt.Sprint(`"lat":`, hiddenLat))

	alice.click("#tab-me")
	alice.click("#ghost")
	alice.has("#self", "hidden")
	require.False(t, eval[bool](alice, `Boolean(document.querySelector(".and-then"))`), "the next hide has no end")
	alice.has("#my-sos .buttons", "Show my location")
	alice.review("sos-hidden-again")
}

func TestSOS_OfAUserWhoHidesFromEveryoneArrivesWithoutAPosition(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	n.as("alice", http.MethodPost, "/v1/me/choices", map[string]any{"choice": map[string]string{"type": "share", "mode": "none"}})
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	bob := b.signIn(n.url, "bob")
	alice := b.signIn(n.url, "alice", phone, place(homeLat, homeLng, 10))
	alice.has("#self", "hidden")

	alice.click("#sos button")
	alice.review("sos-hidden-from-everyone")
	alice.button("Send without my location")
	bob.has(`[data-sos="alice"]`, "No location is known")
	alice.has("#my-sos", "Your friends do not get your location")
	alice.review("sos-without-location")

	alice.button("Show my location")
	bob.has(`[data-sos="alice"] a`, "Directions")
	alice.has("#my-sos .buttons", "Send again")
}

func TestSOS_AHideFromOneFriendSaysWhatHeKeeps(t *testing.T) {
	t.Parallel()
	n := serve(t, "presence.offline_grace=2s")
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	bob := b.signIn(n.url, "bob")
	bob.until("is connected", connected)
	alice := b.signIn(n.url, "alice", phone)
	alice.until("is connected", connected)
	n.report("alice", fix{Lat: homeLat, Lng: homeLng, Acc: 10, Seq: 1})
	n.as("alice", http.MethodPost, "/v1/me/sos", nil)
	bob.has(`[data-sos="alice"] a`, "Directions")

	n.as("alice", http.MethodPost, "/v1/me/choices", map[string]any{"choice": map[string]string{"type": "share", "mode": "none", "user": "bob"}})
	bob.has(`[data-sos="alice"]`, "No location is known")
	alice.has("#my-sos", "If bob got your SOS before you hid from them")
	require.NotContains(t, eval[string](alice, `document.querySelector("#my-sos").textContent`), "Nobody can see it")
	alice.review("sos-hidden-from-one")
}
