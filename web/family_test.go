package web

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
)

// serveAsDocumented runs the commands of the self-hosting guide, with ports and tiles
// moved to the test's own, and returns each user's invite link.
func serveAsDocumented(t *testing.T, tiles string) (*node, map[string]string) {
	bin := kith(t)
	public, err := port.Spare()
	require.NoError(t, err)
	admin, err := port.Spare()
	require.NoError(t, err)
	n := &node{t: t, dir: t.TempDir(), url: "http://" + public, settings: []string{
		"node.admin=" + admin, "node.drain_within=5s", "log.format=json", "ui.tiles_url=" + tiles + "/{z}/{x}/{y}.svg",
	}}
	t.Cleanup(n.stop)
	guide, err := os.ReadFile("../docs/family.md")
	require.NoError(t, err)
	links := map[string]string{}
	for _, line := range regexp.MustCompile(`(?m)^   kith .*$`).FindAllString(string(guide), -1) {
		args := strings.Fields(strings.ReplaceAll(line, "https://kith.example.com", n.url))[1:]
		if args[0] == "serve" {
			require.Equal(t, []string{"serve"}, args, "what start runs")
			n.start()
			continue
		}
		cmd := exec.Command(bin, args...)
		cmd.Dir, cmd.Env = n.dir, append(environment(), "KITH_NODE_LISTEN="+public)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s: %s", line, out)
		if args[0] == "invite" {
			links[args[1]] = regexp.MustCompile(`http\S+#\S+`).FindString(string(out))
		}
	}
	return n, links
}

// Four people in two cities 325 km apart. David's phone reports through an app.
func TestFamily_FromTheSelfHostingGuide(t *testing.T) {
	tiles := serveTiles(t)
	n, links := serveAsDocumented(t, tiles.url)
	const north, south = homeLat, homeLat - 325/111.195
	family := []struct {
		user, name string
		lat, lng   float64
	}{{"anna", "Anna", north, 13.40}, {"ben", "Ben", north, 13.41}, {"clara", "Clara", south, 13.40}, {"david", "David", south, 13.41}}
	require.Len(t, links, len(family))

	// A host name for each person separates their cookies and storage within one process.
	profile, err := os.MkdirTemp(built, "family")
	require.NoError(t, err)
	tabs := map[string]*tab{}
	startBrowser := func(address func(user string) string) (quit func()) {
		b, quit := openProfile(t, profile)
		b.allow(tiles.url)
		for _, p := range family {
			own := strings.NewReplacer("127.0.0.1", p.user+".localhost")
			b.allow(own.Replace(n.url))
			b.grantLocation(own.Replace(n.url))
			tabs[p.user] = b.open(own.Replace(address(p.user)), phone, place(p.lat, p.lng, 10), exposeSocket)
		}
		return quit
	}
	allSeeEachOther := func() {
		for _, p := range family {
			tb := tabs[p.user]
			tb.is(p.name)
			tb.has("#rule", "any distance")
			for _, q := range family {
				if q.lat != p.lat {
					tb.has(`#far [data-user="`+q.user+`"]`, "325 km")
				} else if q != p {
					tb.shows(q.user)
				}
			}
		}
	}

	quit := startBrowser(func(user string) string { return links[user] })
	for _, p := range family[:3] {
		tabs[p.user].click("#sign-in")
		tabs[p.user].button("Use my location")
	}
	david := tabs["david"]
	intake := signInAndCreateKey(david)
	report := func() int {
		answer, err := http.Get(fmt.Sprintf("%s?lat=%f&lon=13.41", intake, south))
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		return answer.StatusCode
	}
	require.Eventually(t, func() bool { return report() == http.StatusOK }, patience, 10*poll)
	david.click("#tab-people")
	allSeeEachOther()

	anna := tabs["anna"]
	anna.has(".leaflet-tile-loaded", "")
	anna.has(".leaflet-control-attribution", "© OpenStreetMap contributors")
	anna.onScreen(".leaflet-control-attribution")
	anna.review("family")
	anna.click("#show-all")
	anna.until("has nobody beyond the edge", `!document.querySelector(".edge")`)
	anna.review("family-all")
	install, err := chromedp.Call(anna.ctx, page.GetInstallabilityErrors, cdp.Empty{})
	require.NoError(t, err)
	require.Empty(t, install.InstallabilityErrors)

	quit()
	n.stop()
	n.start()
	startBrowser(func(string) string { return n.url })
	for _, p := range family[:3] {
		tb := tabs[p.user]
		tb.is(p.name)
		// Chromium writes localStorage lazily, and this test quits within seconds.
		if !eval[bool](tb, `"kith.follow" in localStorage`) {
			t.Logf("Chromium did not save %s's choice to share", p.user)
			tb.button("Use my location")
		}
		tb.has("#my-pin", "")
	}
	allSeeEachOther()

	anna, david = tabs["anna"], tabs["david"]
	checkLastKnownPosition(anna, "david", south, 13.41)
	anna.source("this browser")
	anna.has(`[aria-pressed="true"]`, "Stop using my location")
	david.click("#tab-me")
	david.confirm("Revoke David’s phone")
	david.until("lists only the browser", `document.querySelectorAll("[data-device]").length === 1`)
	require.Eventually(t, func() bool { return report() == http.StatusUnauthorized }, patience, 10*poll)
}

// signInAndCreateKey returns the URL that the page shows for Traccar Client.
func signInAndCreateKey(david *tab) string {
	david.has("h1", "Are you David?")
	david.review("invite")
	david.click("#sign-in")
	david.has("#where", "any distance")
	david.review("first-visit")
	david.button("Use an app")
	david.submit("#device-name", "David’s phone #1")
	david.has("#device-settings", "OwnTracks")
	david.has("#devices", "not used yet")
	david.review("device-settings")
	eval[bool](david, `Object.assign(document.querySelector("#device-settings select"), { value: "traccar" }).dispatchEvent(new Event("change"))`)
	david.has("#device-settings", "/in/kd_")
	return regexp.MustCompile(`http\S+/in/kd_\w+`).FindString(eval[string](david, `document.querySelector("#device-settings").innerText`))
}
