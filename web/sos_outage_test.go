package web

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

func TestSOS_IsShownAsUndeliveredWhileTheDatabaseIsDown(t *testing.T) {
	address, err := url.Parse(pgtest.URL(t))
	require.NoError(t, err)
	database := newRelay(t, address.Host)
	address.Host = database.ln.Addr().String()
	n := serve(t, "store.url="+address.String(), "gateway.max_ping=5m") // listen answers no ping
	n.befriend("alice", "bob")
	n.report("bob", fix{Lat: homeLat, Lng: homeLng, Seq: 1})
	bob := n.listen("bob")
	seesAliceAt := func(lat float64) { bob(fmt.Sprintf(`"type":"friends".*"lat":%v,`, lat)) }
	b := openBrowser(t, n.url)
	b.grantLocation(n.url)
	alice := b.signIn(n.url, "alice", phone, place(52.521, homeLng, 10))
	alice.button("Use my location")
	seesAliceAt(52.521)

	const undelivered = "Your SOS has not been delivered."
	b.whileDown(func() {
		database.setCut(true)
		alice.click("#sos button")
		alice.click("dialog[open] .danger")
		alice.has("#my-sos [role=alert]", undelivered)
		for _, lat := range []float64{52.5215, 52.522} {
			alice.run(place(lat, homeLng, 10))
			seesAliceAt(lat)
			alice.has("#my-sos [role=alert]", undelivered)
		}
		alice.onScreen("#my-sos button")
		alice.review("sos-undelivered")

		alice.reloadWith("alice", `"sos"`) // the page cannot sign in now
		alice.has("#my-sos [role=alert]", undelivered)
		alice.review("sos-undelivered-reloaded")

		database.setCut(false)
		alice.has("#my-sos", "Your SOS is on.")
		bob(`"type":"sos".*"on":true`)
	})
}
