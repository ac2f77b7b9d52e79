package scenarios

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// alertTown has the friends ann and bob. Ann has a subscribed browser, and a webhook wants all alerts.
type alertTown struct {
	*town
	service *pushtest.Service
	browser *pushtest.Browser
	hooked  chan string
	plain   *backend // a webhook without a list of events
}

func newAlertTown(base *town) *alertTown {
	hooked, plain := make(chan string, 100), newBackend(base)
	receiver := base.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		hooked <- string(body)
	}))
	tw := newPushTown(base, plain.hooks, func(c *config.Config) {
		c.Webhooks = append(c.Webhooks, config.Webhook{
			URL: receiver, Secret: []config.Secret{webhookSecret}, Private: true, Events: []string{wire.PlaceArrived, wire.PlaceLeft, wire.UserSOS},
		})
	})
	tw.hooked, tw.plain = hooked, plain
	return tw
}

// newPushTown returns an alertTown without webhooks.
func newPushTown(base *town, changes ...func(*config.Config)) *alertTown {
	key, tw := push.NewKey(), &alertTown{town: base}
	tw.service = pushtest.StartOn(tw.t, push.PublicKey(key), tw.serve)
	tw.browser, tw.cfg.Push = tw.service.NewBrowser(), config.Push{PrivateKey: config.Secret(key), Private: true}
	tw.start(changes...).befriend("ann", "bob")
	tw.subscribe("ann", tw.browser)
	return tw
}

func (tw *alertTown) subscribe(user string, b *pushtest.Browser) {
	s := b.Subscription
	tw.ask(user, http.MethodPut, "/v1/me/push", map[string]any{"endpoint": s.Endpoint, "keys": map[string]string{"p256dh": s.P256DH, "auth": s.Auth}})
}

// hook requires that the next alert of the webhook has these parts.
func (tw *alertTown) hook(parts ...string) {
	tw.t.Helper()
	select {
	case body := <-tw.hooked:
		for _, part := range parts {
			require.Contains(tw.t, body, part)
		}
		require.NotContains(tw.t, body, "lat")
	case <-time.After(patience):
		tw.t.Fatal("no webhook", parts)
	}
}

func (tw *alertTown) appKey(user string) string {
	var device struct{ Key string }
	require.NoError(tw.t, json.Unmarshal([]byte(tw.ask(user, http.MethodPost, "/v1/me/devices", map[string]string{"device": "app"})), &device))
	return device.Key
}

func TestAlerts_PlacesReachEveryChannel(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, base *town) {
		instantPlaces(&base.cfg)
		tw := newAlertTown(base)
		ann, bob := tw.person("ann", "phone"), tw.person("bob", "phone")
		ann.at(0)
		bob.at(100)
		ann.seesAt("bob", 100)
		tw.ask("ann", http.MethodPut, "/v1/me/alerts/bob", map[string]bool{"places": true})
		place := tw.ask("bob", http.MethodPut, "/v1/me/places/work", map[string]any{"name": "<Work>", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
		require.NotContains(t, place, "since")
		bob.at(2000)
		ann.sees("arrived bob <Work>")
		tw.hook(`"type":"place.arrived"`, `"user":"bob"`, `"place":"work"`)
		require.Contains(t, tw.browser.Next().Payload, `"event":"arrived"`)
		require.Contains(t, tw.ask("bob", http.MethodGet, "/v1/me/places", nil), `"since":`)
		require.Regexp(t, `^\{"visits":\[\{"user":"bob","place":"work","name":"[^"]+","since":\d+\}\]\}\s*$`, tw.ask("ann", http.MethodGet, "/v1/visits", nil))

		key := tw.appKey("ann")
		ownTracks := func() string {
			_, answer := tw.call(http.MethodPost, "/in/"+key, "", map[string]any{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": tw.now.now().Unix()})
			return answer
		}
		require.Contains(t, ownTracks(), `"_type":"transition","event":"enter"`)
		require.NotContains(t, ownTracks(), "transition")

		bob.at(-1500)
		ann.sees("left bob <Work>")
		tw.hook(`"type":"place.left"`)
		require.Contains(t, tw.browser.Next().Payload, `"event":"left"`)
		require.JSONEq(t, `{"visits":[]}`, tw.ask("ann", http.MethodGet, "/v1/visits", nil))

		// He goes to work while hiding, and shows himself again from elsewhere.
		require.NoError(t, bob.Share(t.Context(), "", "none", 0))
		bob.at(2000)
		bob.sees("arrived bob <Work>")
		require.JSONEq(t, `{"visits":[]}`, tw.ask("ann", http.MethodGet, "/v1/visits", nil))
		bob.at(1000)
		require.NoError(t, bob.Share(t.Context(), "", "exact", 0))
		bob.Still()
		ann.seesAt("bob", 1000)
		require.JSONEq(t, `{"visits":[]}`, tw.ask("ann", http.MethodGet, "/v1/visits", nil))
		bob.sees("left bob <Work>")
		bob.at(2000)
		tw.hook(`"type":"place.arrived"`)
		require.Contains(t, tw.browser.Next().Payload, `"event":"arrived"`)
		eventually(t, func() bool { return strings.Contains(strings.Join(ann.has(), ","), "arrived") })
		require.NotContains(t, ann.has(), "left bob <Work>")
		tw.plain.hears(wire.FriendNear, "ann", "bob")
		tw.plain.mu.Lock()
		defer tw.plain.mu.Unlock()
		require.NotContains(t, tw.plain.last, [2]string{"bob", ""}, "a webhook without a list gets no alerts")
		require.NotContains(t, tw.log.String(), "Work")
	})
}

func TestAlerts_SOSFromTraccarClient(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, base *town) {
		tw := newAlertTown(base)
		status, _ := tw.call(http.MethodPost, fmt.Sprintf("/in/%s?id=1&lat=60.25&lon=13.4&timestamp=%d&alarm=sos", tw.appKey("bob"), time.Now().Unix()), "", nil)
		require.Equal(t, http.StatusOK, status)
		tw.hook(`"type":"user.sos"`, `"on":true`)
		m := tw.browser.Next()
		require.Contains(t, m.Payload, `"on":true`)
		require.Equal(t, "high", m.Urgency)

		ann := tw.person("ann", "phone") // later, and without a position
		ann.sees("sos bob true")
		require.Equal(t, 60.25, *ann.ActiveSOS()["bob"].Lat)
		ann.leave()
		tw.restart()
		ann, bob := tw.person("ann", "phone"), tw.person("bob", "page")
		ann.sees("sos bob true")
		bob.sees("sos bob true")
		friends, err := bob.SetSOS(t.Context(), false)
		require.NoError(t, err)
		require.Equal(t, 1, friends)
		ann.sees("sos bob false")
		require.Empty(t, ann.ActiveSOS())
	})
}

func TestAlerts_ASilentPhoneIsReported(t *testing.T) {
	onOneNode(t, func(t *testing.T, base *town) {
		tw := newAlertTown(base)
		bob := tw.person("bob", "phone")
		bob.at(0)
		tw.ask("ann", http.MethodPut, "/v1/me/alerts/bob", map[string]bool{"silent": true})
		bob.leave()
		tw.wait(tw.cfg.Presence.OfflineGrace)
		for range 7 { // one leap would count as an outage
			eventually(t, func() bool {
				due, err := tw.node.Alerts.Store.DueSilences(t.Context(), presence.Millis(tw.now.now().UnixMilli()), 1)
				return err == nil && len(due) == 0
			})

			tw.later(10 * time.Minute)
		}
		require.Contains(t, tw.browser.Next().Payload, `"type":"silent","user":"bob"`)
	})
}

func TestAlerts_ANewFriendIsToldOfAnOfflineSender(t *testing.T) {
	onOneNode(t, func(t *testing.T, base *town) {
		tw := newAlertTown(base)
		tw.ask("cy", http.MethodPost, "/v1/me/sos", nil)
		ann := tw.person("ann", "phone")
		ann.at(0) // her catch-up is over
		tw.befriend("ann", "cy")
		ann.sees("sos cy true")
		require.Contains(t, tw.browser.Next().Payload, `"type":"sos","user":"cy"`)
	})
}

func TestAlerts_AnSOSIsToldWhenASuspensionIsLifted(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
		tw.operator(http.MethodPut, "/v1/users/bob/suspension", nil)
		ann, cy := tw.user("ann"), tw.user("cy")
		tw.befriend("bob", "cy")
		tw.wait(time.Second)
		require.Empty(t, append(ann.all("sos"), cy.all("sos")...))

		tw.operator(http.MethodDelete, "/v1/users/bob/suspension", nil)
		ann.first("sos")
		cy.first("sos")
	})
}
