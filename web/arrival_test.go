package web

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pushtest"
)

// Every tap of the four people is a call of click or button.
func TestFamily_FromInvitesToAnArrival(t *testing.T) {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	require.NoError(t, err)
	service := pushtest.Start(t, base64.RawURLEncoding.EncodeToString(key.PublicKey().Bytes()))
	n := serve(t, "presence.far=true", "presence.max_speed_mps=0", "presence.dwell=0s", "push.private=true", "push.private_key="+base64.RawURLEncoding.EncodeToString(key.Bytes()))
	b, family := openRegular(t, n.url), []string{"anna", "ben", "clara", "david"}
	tabs, phones := map[string]*tab{}, map[string]*pushtest.Browser{}
	for i, user := range family {
		for _, other := range family[:i] {
			n.befriend(user, other)
		}
	}
	for _, user := range family {
		n.call(http.MethodPut, "/v1/users/"+user, apiKey, map[string]string{"name": strings.ToUpper(user[:1]) + user[1:]})
		var invite struct{ URL string }
		require.NoError(t, json.Unmarshal(n.call(http.MethodPost, "/v1/users/"+user+"/invites", apiKey, map[string]string{}), &invite))
		own := strings.NewReplacer("127.0.0.1", user+".localhost") // separates their storage
		b.allow(own.Replace(n.url))
		b.grantLocation(own.Replace(n.url))
		b.setNotifications(own.Replace(n.url), cdpbrowser.PermissionSettingGranted)
		phones[user] = service.NewBrowser()
		tb := b.open(own.Replace(invite.URL), phone, place(homeLat, homeLng, 10), subscribeTo(phones[user]), exposeSocket)
		tb.click("#sign-in")
		tb.has("#push-prompt", "Get notified")
		tb.review("prompt")
		tb.button("Use my location")
		tb.has("#my-pin", "")
		tb.button("Turn on notifications")
		tb.lacks("#push-prompt")
		tabs[user] = tb
	}

	anna, clara := tabs["anna"], tabs["clara"]
	anna.run(place(homeLat+0.02, homeLng, 10))
	anna.until("is at the school", `document.querySelector('[data-user="ben"]')?.textContent.includes("2.2 km")`)
	anna.click("#tab-places")
	anna.click("#add-place")
	anna.click("#place-here")
	anna.submit("#place-name", "School")
	anna.has("#offer", "Clara")
	anna.review("offer")
	anna.click("#offer .primary")
	clara.has(".offer", "Anna offers you the place “School”")
	clara.review("offered")
	clara.click(".offer .primary")
	clara.lacks(".offer")

	clara.run(place(homeLat+0.02, homeLng, 10))
	clara.until("is at the school", `document.querySelector('[data-user="ben"]')?.textContent.includes("2.2 km")`)
	for _, parent := range family[:2] {
		require.Regexp(t, `"user_name":"Clara".*"name":"School","event":"arrived"`, phones[parent].Next().Payload)
	}
	tabs["ben"].has(`[data-user="clara"] .visit`, "at School since")
	tabs["ben"].review("arrived")
}

func TestFamily_ThePageSaysWhatIsKnown(t *testing.T) {
	tiles := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(tiles.Close)
	n := serve(t, "presence.far=true", "presence.last_known=168h", "presence.offline_grace=1s",
		"ui.tiles_attribution=Us", "ui.tiles_url="+tiles.URL+"/{z}/{x}/{y}.png")
	n.befriend("anna", "clara")
	n.as("clara", http.MethodPut, "/v1/me/places/school", map[string]any{"name": "School", "lat": homeLat, "lng": homeLng, "radius_m": 150})
	b := openBrowser(t, n.url)
	b.allow(tiles.URL)
	b.grantLocation(n.url)
	b.whileDown(func() { // failed tiles are logged to the console
		anna, clara := b.signIn(n.url, "anna", phone), b.signIn(n.url, "clara", phone, place(homeLat, homeLng, 10))
		clara.has("#no-tiles", "could not be loaded")
		clara.click("#sos button")
		clara.click("dialog[open] .danger")
		anna.has(`[data-sos="clara"]`, "Location as of")
		clara.button("End SOS")

		// No event follows the first fix at a new place, so it has to be stored before the page reads.
		require.Eventually(t, func() bool {
			return strings.Contains(string(n.as("anna", http.MethodGet, "/v1/visits", nil)), "School")
		}, patience, 10*poll)
		anna.run(command(page.BringToFront, cdp.Empty{}), chromedp.Reload())
		anna.has(`[data-user="clara"] .visit`, "at School")
		anna.lacks("#my-pin")
		clara.click("#tab-me")
		clara.click("#ghost")
		clara.has("#self", "Your location is hidden")
		clara.review("ghost")
		anna.until("has lost the position and its place", `!document.querySelector('[data-user="clara"] .visit')`)
		clara.click("#ghost")
		anna.has(`[data-user="clara"] .visit`, "at School")
		clara.run(chromedp.Navigate("about:blank"))
		anna.has(`[data-user="clara"] .visit`, "last seen at School")
		anna.review("last-seen")
		anna.run(chromedp.Navigate("about:blank"))
	})
}
