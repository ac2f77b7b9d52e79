package scenarios

import (
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// provider is a backend that forwards notifications.
type provider struct {
	tw  *town
	url string

	mu     sync.Mutex
	refuse string   // bodies with this text get 500
	taken  []string // recipient and payload, without repeats
}

func newProvider(tw *town) *provider {
	p := &provider{tw: tw}
	p.url = tw.serve(p)
	return p
}

func notificationsTo(url string) func(*config.Config) {
	return func(c *config.Config) {
		c.Webhooks = append(c.Webhooks, config.Webhook{URL: url, Secret: []config.Secret{webhookSecret}, Private: true, Events: []string{"notification"}})
	}
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil || p.refuse != "" && strings.Contains(string(body), p.refuse) {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	var e struct {
		Type string
		Data struct {
			User         string
			Notification json.RawMessage
		}
	}
	if json.Unmarshal(body, &e) != nil || e.Type != "notification" {
		p.tw.t.Errorf("not a notification: %s", body)
	}
	if line := e.Data.User + " " + string(e.Data.Notification); !slices.Contains(p.taken, line) {
		p.taken = append(p.taken, line)
	}
}

func (p *provider) refuses(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refuse = text
}

// await waits until exactly these were taken, in any order, and returns them with their payloads.
// Each is "recipient type subject".
func (p *provider) await(want ...string) (taken []string) {
	p.tw.t.Helper()
	eventually(p.tw.t, func() bool {
		taken = p.snapshot()
		return len(taken) >= len(want)
	}, want)
	var got []string
	for _, line := range taken {
		to, payload, _ := strings.Cut(line, " ")
		n := decodeAs[struct{ Type, User string }](p.tw.t, payload)
		got = append(got, to+" "+n.Type+" "+n.User)
	}
	require.ElementsMatch(p.tw.t, want, got)
	return taken
}

// causeAllKinds makes bob cause every kind of notification. Ann wants them all, cy has chosen
// nothing, and di wants them all but is hidden from.
func causeAllKinds(tw *town, p *provider) []string {
	var want []string
	expect := func(more ...string) []string {
		want = append(want, more...)
		return p.await(want...)
	}
	tw.befriend("bob", "ann", "cy", "di")
	tw.ask("bob", http.MethodPut, "/v1/me", msg{"name": "<Bob>"})
	for _, user := range []string{"ann", "di"} {
		tw.ask(user, http.MethodPut, "/v1/me/alerts/bob", msg{"near": true, "places": true, "silent": true, "battery": true})
	}
	tw.ask("bob", http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
	tw.syncChanges()
	ann, bob := tw.person("ann", "phone"), tw.person("bob", "phone")
	require.NoError(tw.t, bob.Share(tw.t.Context(), "di", "none", 0))
	ann.at(0)
	bob.at(100)
	expect("ann near bob")
	bob.at(2000)
	expect("ann place bob")
	_, err := bob.Fix(kith.Fix{Lat: latNorth(2000), Lng: 13.4, Battery: new(0.1)})
	require.NoError(tw.t, err)
	expect("ann battery bob")
	tw.ask("cy", http.MethodPost, "/v1/me/push/test", nil)
	expect("cy test cy")
	tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
	defer bob.leave()
	return expect("ann sos bob", "cy sos bob")
}

// causeTimedKinds continues causeAllKinds with an hour of silence.
func causeTimedKinds(tw *town) {
	for range 14 {
		passFiveMinutes(tw)
	}
}

// passFiveMinutes is one step of a longer time, since a single leap would count as an outage.
func passFiveMinutes(tw *town) {
	eventually(tw.t, func() bool {
		due, err := tw.node.Alerts.Store.DueSilences(tw.t.Context(), presence.Millis(tw.now.now().UnixMilli()), 1)
		return err == nil && len(due) == 0
	})
	tw.later(5 * time.Minute)
}

// catchUp lets more time pass while notifications are missing, because a busy cluster can start a
// timer some steps late. It stops before the second reminder of the SOS.
func (p *provider) catchUp(want int) {
	for range 8 {
		began, complete := time.Now(), false
		eventually(p.tw.t, func() bool {
			complete = len(p.snapshot()) >= want
			return complete || time.Since(began) > 3*time.Second
		})
		if complete {
			return
		}
		p.tw.t.Log("still incomplete:", p.snapshot())
		passFiveMinutes(p.tw)
	}
}

func (p *provider) snapshot() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.taken)
}

var allKinds = []string{
	"ann near bob", "ann place bob", "ann battery bob", "cy test cy", "ann sos bob", "cy sos bob", "ann silent bob", "bob sos_reminder bob",
}

func TestNotifications_ReachThoseWhomWebPushReaches(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, base *town) {
		p := newProvider(base)
		tw := newPushTown(base, notificationsTo(p.url), shortGrace, instantPlaces)
		browsers := map[string]*pushtest.Browser{"ann": tw.browser}
		for _, user := range []string{"bob", "cy", "di"} {
			browsers[user] = tw.service.NewBrowser()
			tw.subscribe(user, browsers[user])
		}
		var pushed []string
		compare := func(taken []string) {
			eventually(t, func() bool {
				for user, b := range browsers {
					for b.Unread() > 0 {
						if line := user + " " + b.Next().Payload; !slices.Contains(pushed, line) {
							pushed = append(pushed, line)
						}
					}
				}
				return len(pushed) >= len(taken)
			})
			require.ElementsMatch(t, pushed, taken)
		}
		compare(causeAllKinds(base, p)) // before they could expire
		causeTimedKinds(base)
		p.catchUp(len(allKinds))
		compare(p.await(allKinds...))
	})
}

func TestNotifications_NeedNoPushKeyAndGoOnlyWhereListed(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p, plain := newProvider(tw), newBackend(tw)
		tw.start(plain.hooks, notificationsTo(p.url), instantPlaces)
		causeAllKinds(tw, p)
		tw.wait(time.Second)
		plain.refuse.Store(true) // it would reject the signatures of a clock that is set forward
		causeTimedKinds(tw)
		p.await(allKinds...)
		plain.mu.Lock()
		defer plain.mu.Unlock()
		require.NotEmpty(t, plain.all)
		for _, e := range plain.all {
			require.Contains(t, e.Type, "friend.")
		}
	})
}

func TestNotifications_AreWithheldAndExpire(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newProvider(tw)
		tw.start(notificationsTo(p.url)).befriend("bob", "ann", "blocked", "suspended")
		p.refuses("notification")
		tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
		tw.ask("bob", http.MethodPost, "/v1/me/sos", msg{"on": false})
		tw.ask("ann", http.MethodPost, "/v1/me/push/test", nil)
		tw.wait(5 * time.Second)
		tw.user("bob").request(msg{"type": "friend", "op": "block", "user": "blocked"})
		tw.operator(http.MethodPut, "/v1/users/suspended/suspension", nil)
		tw.later(time.Hour)
		tw.restart()
		p.refuses("")
		taken := p.await("ann sos bob", "ann sos bob")
		require.Contains(t, taken[0], `"on":true`)

		p.refuses("notification")
		tw.ask("ann", http.MethodPost, "/v1/me/sos", nil)
		tw.ask("ann", http.MethodPost, "/v1/me/sos", msg{"on": false})
		tw.wait(time.Second)
		tw.later(24 * time.Hour)
		p.refuses("")
		tw.wait(time.Second)
		require.Zero(t, tw.metric("kith_webhook_waiting"))
		p.await("ann sos bob", "ann sos bob")
	})
}

func TestNotifications_AnSOSWaitsForNoOther(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		p := newProvider(tw)
		tw.start(notificationsTo(p.url)).befriend("ann", "bob")
		p.refuses(`"near"`)
		tw.ask("ann", http.MethodPut, "/v1/me/alerts/bob", msg{"near": true})
		tw.user("ann").at(0)
		tw.user("bob").at(100)
		eventually(t, func() bool { return tw.metric("kith_webhook_waiting") == 1 })
		tw.ask("bob", http.MethodPost, "/v1/me/sos", nil)
		p.await("ann sos bob")
	})
}
