package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pushtest"
)

// sosAt returns where ann is shown bob's SOS, in metres north of Home.
func (f *family) sosAt() float64 {
	f.t.Helper()
	f.after(15 * time.Second)
	call := f.ann.ActiveSOS()["bob"]
	require.NotNil(f.t, call.Lat, "%+v", call)
	return (*call.Lat - latNorth(0)) * 111_195
}

func TestSOS_FollowsTheDeviceThatSentIt(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.goToSchool()
		f.later(time.Hour)
		f.as("bob", anyNode).connect("desk").at(20)
		f.requireSelf("bob", "desk", 20)
		f.phone.query("alarm=sos") // without a position
		require.InDelta(t, 20, f.sosAt(), 1, "the phone's last fix is older")
		f.phone.query("batt=50")
		require.InDelta(t, school, f.sosAt(), 1)

		f.as("bob", anyNode).connect("new").at(30).request(msg{"type": "lead"})
		for _, metres := range []float64{400, 800, 1200} {
			f.tablet.at(metres, msg{"vel": 40})
			require.InDelta(t, school, f.sosAt(), 1, "somebody else carries the tablet")
		}
		f.later(2 * time.Hour)
		f.restart()
		f.ann = f.person("ann", "later") // her first client reconnects at a random time
		f.tablet.at(1200, nil)
		require.InDelta(t, school, f.sosAt(), 1, "a tablet at rest outlasts the phone")
		f.phone.at(school+200, nil)
		require.InDelta(t, school+200, f.sosAt(), 1)
	})
}

func TestSOS_EveryPressNotifiesAndTheSenderIsReminded(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		own := f.service.NewBrowser()
		f.subscribe("bob", own)
		for _, press := range []struct {
			after    time.Duration
			notifies int
		}{{time.Second, 1}, {20 * time.Second, 0}, {45 * time.Second, 1}, {20 * time.Second, 0}} {
			f.later(press.after)
			f.phone.query("lat=52.5&lon=13.4&alarm=sos")
			require.Len(t, f.pushed(), press.notifies)
		}
		require.Zero(t, own.Unread())
		f.later(time.Hour)
		require.Contains(t, own.Next().Payload, `"type":"sos_reminder"`)
		f.wait(2 * time.Minute)
		require.Zero(t, own.Unread()+f.browser.Unread())
	})
}

func TestSOS_ShowsNoPositionFromATimeOfHiding(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		page := f.person("bob", "page")
		shared := f.now.now().UnixMilli()
		f.phone.at(40, nil)
		require.NoError(t, page.Share(t.Context(), "", "none", 0))
		f.later(5 * time.Minute)
		f.phone.at(school, nil)
		f.later(time.Hour)
		require.NoError(t, page.Share(t.Context(), "", "exact", 0))
		f.ask("bob", http.MethodPost, "/v1/me/sos", nil)
		require.InDelta(t, 40, f.sosAt(), 1)
		require.InDelta(t, shared, f.ann.ActiveSOS()["bob"].TS, 1000)

		f.restart()
		f.ann = f.person("ann", "later")
		require.InDelta(t, 40, f.sosAt(), 1)
	})
}

func TestSOS_TheSenderLearnsWhoIsReached(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		for _, friend := range []string{"online", "offline", "suspended", "hiding"} {
			f.befriend("bob", friend)
		}
		f.operator(http.MethodPut, "/v1/users/suspended/suspension", nil)
		f.user("online")
		f.user("hiding").request(msg{"type": "share", "mode": "none"})
		f.ann.leave() // she has notifications
		bob := f.user("bob")
		ok := bob.request(msg{"type": "sos", "on": true})
		require.Equal(t, []any{4.0, 2.0}, []any{ok["friends"], ok["reachable"]})

		f.as("stranger", anyNode).expect(http.StatusNotFound, "PUT /v1/me/sos/seen/bob", nil)
		f.ask("ann", http.MethodPut, "/v1/me/sos/seen/bob", nil)
		seen := func(m msg) bool { return m["seen"] != nil }
		require.Equal(t, []any{"ann"}, bob.await("sos", seen)["seen"])
		f.user("bob").await("sos", seen)
		require.False(t, seen(f.user("online").await("sos", nil)), "only the sender is told")
	})
}

func TestPush_ArrivalsAreUrgentAndThrottlingIsRetried(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.browser.Answer(pushtest.Answer{Status: http.StatusNotAcceptable}, pushtest.Answer{Status: http.StatusBadRequest, Body: `{"reason":"BadJwtToken"}`})
		f.phone.at(school, nil)
		f.after(time.Minute)
		first := f.browser.Next()
		require.Equal(t, "high", first.Urgency)
		require.Equal(t, first.Payload, f.browser.Next().Payload)
		f.pushed()
		require.Regexp(t, `rejected a message.*"service":"127.0.0.1:\d+".*"reason":"BadJwtToken"`, f.log.String())

		f.ask("ann", http.MethodPost, "/v1/me/push/test", nil)
		require.Contains(t, strings.Join(f.pushed(), ""), `"type":"test"`)
	})
}

func TestAlerts_OneChoiceCoversAllFriends(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		f.ask("ann", http.MethodPut, "/v1/me/alerts", msg{"places": true, "silent": true})
		f.befriend("ann", "cy")
		f.wait(time.Second)
		const choice = `"near":false,"places":true,"silent":true,"battery":false}`
		require.JSONEq(t, `{"all":{`+choice+`,"alerts":[{"user":"bob",`+choice+`,{"user":"cy",`+choice+`]}`, f.ask("ann", http.MethodGet, "/v1/me/alerts", nil))
	})
}

func TestOffers_ChangeNothingUntilAccepted(t *testing.T) {
	onAFamily(t, func(t *testing.T, f *family) {
		ann, bob := f.as("ann", anyNode), f.as("bob", anyNode)
		type places struct{ Places, Offers []msg }
		of := func(c *caller) places { return decodeAs[places](t, c.ok(http.MethodGet, "/v1/me/places", nil)) }
		offer := func() string {
			ann.expect(http.StatusNoContent, "PUT /v1/me/places/gym/offers/bob", nil)
			return "/v1/me/offers/" + of(bob).Offers[0]["id"].(string)
		}
		ann.expect(http.StatusNotFound, "PUT /v1/me/places/gym/offers/bob", nil)
		ann.ok(http.MethodPut, "/v1/me/places/gym", msg{"name": "Gym", "lat": latNorth(-2000), "lng": 13.4, "radius_m": 200})
		f.as("cy", anyNode).at(0)
		ann.expect(http.StatusNotFound, "PUT /v1/me/places/gym/offers/cy", nil)

		page, before := f.user("bob"), of(ann)
		path := offer()
		page.await("offers", nil)
		require.Equal(t, path, offer(), "it is idempotent")
		require.Subset(t, of(bob).Offers[0], msg{"from": "ann", "name": "Gym", "lng": 13.4, "radius_m": 200.0})
		f.phone.at(-2000, nil)
		require.Equal(t, "left Home", f.after(5*time.Minute))
		bob.expect(http.StatusNoContent, "DELETE "+path, nil)
		bob.expect(http.StatusNotFound, "POST "+path+"/accept", nil)

		path = offer()
		ann.expect(http.StatusNotFound, "POST "+path+"/accept", nil)
		bob.expect(http.StatusCreated, "POST "+path+"/accept", nil)
		require.Empty(t, f.after(5*time.Minute), "he was there already")
		require.Equal(t, before, of(ann), "she learns nothing of either answer")
		require.Len(t, of(bob).Places, 3)
		f.phone.at(0, nil)
		require.Equal(t, "left Gym, arrived Home", f.after(time.Minute))

		for _, end := range []func(){
			func() { ann.expect(http.StatusNoContent, "DELETE /v1/me/places/gym/offers/bob", nil) },
			func() { f.operator(http.MethodDelete, "/v1/users/ann/friends/bob", nil); f.befriend("ann", "bob") },
			func() { ann.ok(http.MethodDelete, "/v1/me/places/gym", nil) },
		} {
			offer()
			end()
			require.Empty(t, of(bob).Offers)
		}
		require.Len(t, of(bob).Places, 3, "the place is his own")
	})
}
