package web

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestAFriendWithApproximateLocationComesIntoViewAndLeavesIt(t *testing.T) {
	n := serve(t)
	n.befriend("alice", "bob")
	b := openBrowser(t, n.url)
	alice := b.be("alice", homeLat, homeLng)
	bob := b.open(b.origin, place(homeLat+0.004, homeLng, 2000))
	bob.until("asks who", `document.querySelector("#token")`)
	bob.fill("#token", token("bob", time.Hour))
	bob.run(chromedp.Click(chromedp.CSS("form .primary")))
	bob.until("asks where", connected+` && document.querySelector("#where")`)
	bob.run(chromedp.Click(chromedp.CSS("#where .primary")))
	alice.shows("bob")
	bob.shows("alice")
	alice.until("says that it is approximate", `document.querySelector('[data-user="bob"] .sub')?.textContent.includes("approximate")`)
	alice.capture("approximate-friend")

	bob.run(place(homeLat+0.36, homeLng, 2000))
	alice.misses("bob", "elsewhere")
	bob.misses("alice", "elsewhere")
}
