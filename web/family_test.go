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

// serveAsDocumented runs the commands of the family's guide, and returns the first invite. The test's own
// ports and tiles replace those of the guide, and the variant for a proxy replaces the certificate.
// tiles is the URL of a tile server, or the path of an archive.
func serveAsDocumented(t *testing.T, tiles string, settings ...string) (n *node, invite string) {
	kith(t)
	public, err := port.Spare()
	require.NoError(t, err)
	admin, err := port.Spare()
	require.NoError(t, err)
	n = &node{t: t, dir: t.TempDir(), url: "http://" + public, settings: append(settings,
		"node.admin="+admin, "node.drain_within=5s", "log.format=json",
	)}
	t.Cleanup(n.stop)
	guide, err := os.ReadFile("../docs/family.md")
	require.NoError(t, err)
	commands := regexp.MustCompile("(?s)```sh\nkith init --domain \\S+ (.*)\nsystemctl enable --now kith\nkith (invite [^\n]*)\n```").FindStringSubmatch(string(guide))
	require.NotNil(t, commands, "the guide has three commands")
	if strings.HasPrefix(tiles, "http") {
		n.settings = append(n.settings, "ui.tiles_url="+tiles+"/{z}/{x}/{y}.svg")
	} else {
		commands[1] = strings.Replace(commands[1], "osm", tiles, 1)
	}
	n.command("init --family --public-url " + n.url + " " + commands[1])
	n.start()
	return n, n.command(commands[2])
}

// command runs kith in the node's directory, and returns the last line of its output.
func (n *node) command(line string) string {
	cmd := exec.Command(kith(n.t), strings.Fields(line)...)
	cmd.Dir, cmd.Env = n.dir, append(environment(), "KITH_NODE_LISTEN="+strings.TrimPrefix(n.url, "http://"))
	out, err := cmd.CombinedOutput()
	require.NoError(n.t, err, "%s: %s", line, out)
	text := strings.TrimSpace(string(out))
	return text[strings.LastIndex(text, "\n")+1:]
}

// Four people in two cities 325 km apart. David's phone reports through an app.
func TestFamily_FromTheSelfHostingGuide(t *testing.T) {
	tiles := serveTiles(t)
	n, first := serveAsDocumented(t, tiles.url)
	links := map[string]string{
		"anna":  first,
		"ben":   n.command("invite ben --name Ben --friends anna"),
		"clara": n.command("invite clara --name Clara --friends anna,ben"),
		"david": n.command("invite david --name David --friends anna,ben,clara"),
	}
	const north, south = homeLat, homeLat - 325/111.195
	family := []struct {
		user, name string
		lat, lng   float64
	}{{"anna", "Anna", north, 13.40}, {"ben", "Ben", north, 13.41}, {"clara", "Clara", south, 13.40}, {"david", "David", south, 13.41}}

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
		if !eval[bool](tb, tracks(p.user)) {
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
	david.confirm("Disconnect David’s phone")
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
