package web

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// link waits for a link in an element, and returns it.
func (tb *tab) link(selector string) string {
	tb.t.Helper()
	tb.has(selector+" code", "http")
	return eval[string](tb, `document.querySelector(`+quote(selector+" code")+`).textContent`)
}

// isPlain checks that the page shows neither a generated id nor jargon.
func (tb *tab) isPlain() {
	tb.t.Helper()
	require.NotRegexp(tb.t, `(clara|ben)-\w{6}|(?i:\bkey\b|revoke|topic|token|precision|ghost)`, eval[string](tb, `document.body.innerText`))
}

// After the first invite, everything is done in the browsers: no command runs, and the test calls no API.
func TestFamily_NeedsNoShellAfterTheFirstInvite(t *testing.T) {
	const name, school = `<img src=x>Clara`, `<b>School</b>`
	tiles := serveTiles(t)
	n, first := serveAsDocumented(t, tiles.url, "presence.dwell=0s", "presence.max_speed_mps=0")
	home, away := place(homeLat, homeLng, 10), place(homeLat+0.02, homeLng, 10)
	fresh := func(link string, at step) *tab {
		b := openBrowser(t, n.url)
		b.allow(tiles.url)
		b.grantLocation(n.url)
		return b.open(link, phone, at)
	}

	anna := fresh(first, away)
	anna.click("#sign-in")
	anna.button("Use my location")
	anna.has("#my-pin", "")
	anna.lacks("#tab-discover")
	invite := inviteRelative(anna, name)

	clara := fresh(invite, home)
	clara.has("h1", "Are you "+name+"?")
	clara.has(".who-card", "Anna has invited you")
	row := `.row[data-user="` + eval[string](clara, `document.querySelector(".id").dataset.user`) + `"]`
	require.Regexp(t, `clara-\w{6}`, row)
	clara.isPlain()
	clara.click("#sign-in")
	clara.has("#where", "sends your location only while open")
	clara.isPlain()
	clara.button("Use my location")
	clara.shows("anna")
	anna.has(row, "2.2 km")
	clara.click("#arrivals-prompt .primary")
	clara.lacks("#arrivals-prompt")

	anna.click("#tab-places")
	anna.click("#add-place")
	anna.click("#place-here")
	anna.submit("#place-name", school)
	anna.has("#offer", name)
	anna.click("#offer .primary")
	clara.has(".offer", school)
	clara.audit("journey-2-offer")
	clara.click(".offer .primary")
	clara.lacks(".offer")
	clara.run(away)
	anna.click("#tab-people")
	anna.has(row+" .visit", "at "+school)
	clara.run(home)
	anna.lacks(row + " .visit")

	anna.click("#tab-me")
	anna.click("#link-browser")
	second := anna.link("#invite")
	anna.onScreen("#invite .qr")
	anna.audit("journey-3-second-browser")
	tablet := fresh(second, home)
	tablet.click("#sign-in")
	tablet.is("Anna")
	anna.lacks("#invite")
	anna.click("#tab-people")
	anna.onScreen("#new-browser button")
	anna.audit("journey-4-new-sign-in")
	anna.button("That was me")

	// This browser was not there when Clara arrived.
	tablet.click(row + " .row-head")
	tablet.has(row+" .arrivals li:first-child", "Left "+school)
	tablet.has(row+" .arrivals li:nth-child(2)", "Arrived at "+school)
	tablet.click(".handle")
	tablet.audit("journey-5-arrivals")
	tablet.click(row + " .row-head") // with an open card, the console would log a 404 when Clara leaves
	tablet.lacks(row + " .arrivals")

	clara.click("#share-link")
	follow := clara.link("#links")
	clara.audit("journey-6-share")
	clara.click("#links-done")
	viewer := fresh(follow, home)
	viewer.has("#viewer-name", name)
	viewer.has("#viewer-pin", "")
	viewer.audit("journey-7-viewer")
	clara.has("#links-on", "active")
	clara.audit("journey-8-link-active")
	for _, tb := range []*tab{anna, clara, tablet, viewer} {
		require.False(t, eval[bool](tb, `[...document.querySelectorAll("img, b")].some((e) => e.getAttribute("src") === "x" || e.textContent === "School")`), "a name became markup")
	}
	clara.click("#link-end")
	viewer.has("#viewer-ended", "not active")
	viewer.lacks("#viewer-pin")
	viewer.until("forgets the name in its title", `!document.title.includes("Clara")`) // an effect sets it after the next frame
	require.NotContains(t, eval[string](viewer, `document.title + document.body.textContent`), "Clara")
	viewer.audit("journey-9-ended")

	clara.click("#tab-me")
	clara.click("#link-browser")
	laptop := fresh(clara.link("#invite"), home)
	laptop.click("#sign-in")
	hideLosePhoneAndLeave(clara, laptop)
	anna.lacks(row)
}

// inviteRelative returns the link, and checks the warning about a second invite.
func inviteRelative(anna *tab, name string) string {
	anna.submit("#invite-name", name)
	invite := anna.link("#invite")
	anna.onScreen("#invite .qr")
	anna.audit("journey-1-invite")
	anna.click("#invite .primary")
	anna.has(`.row[data-is="offline"]`, "invited")
	anna.fill("#invite-name", name)
	anna.onScreen("#namesake")
	anna.review("journey-1-duplicate")
	return invite
}

func hideLosePhoneAndLeave(lost, laptop *tab) {
	lost.button("That was me")
	lost.lacks(`.sharing input[value="none"]`)
	lost.click("#ntfy-summary")
	lost.isPlain()
	lost.click("#ghost")
	laptop.has("#is-ghost", "is hidden")
	laptop.isPlain()
	laptop.click("#tab-me")
	laptop.click(".handle")
	laptop.has(".sharing .segments", "Area") // without passing through Exact
	laptop.has("#tab-panel", "hidden from all of your friends")
	laptop.review("journey-10-hidden")
	lost.b.whileDown(func() {
		laptop.confirm("Lost a phone?")
		lost.has(".who-card", "has been signed out")
	})
	lost.isPlain()
	laptop.isPlain()
	laptop.b.whileDown(func() {
		laptop.confirm("Delete my account")
		laptop.has(".who-card", "Your account has been deleted")
	})
	laptop.isPlain()
	laptop.review("journey-11-left")
}
