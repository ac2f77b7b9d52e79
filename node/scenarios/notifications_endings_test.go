package scenarios

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// pushOutage has max's ntfy topic and a webhook for notifications, which are down until it ends.
type pushOutage struct {
	*town
	topics topicLog
	ntfy   string
	hook   *provider
	over   atomic.Bool
}

func newPushOutage(tw *town) *pushOutage {
	o := &pushOutage{town: tw, hook: newProvider(tw)}
	o.hook.refuses("notification")
	o.ntfy = tw.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if o.over.Load() {
			o.topics.ServeHTTP(w, r)
		} else {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	return o
}

func (o *pushOutage) channels(c *config.Config) {
	c.Push.NtfyServer = o.ntfy
	notificationsTo(o.hook.url)(c)
}

func (o *pushOutage) subscribeMax() {
	o.ask("max", http.MethodPut, "/v1/me/push", msg{"ntfy": o.ntfy + "/max"})
}

// requireDelivered ends the outage, and requires that max gets the types of notification in want on
// both channels. A test notification is queued behind them, which none may block.
func (o *pushOutage) requireDelivered(want string) {
	o.t.Helper()
	o.wait(time.Second)
	o.ask("max", http.MethodPost, "/v1/me/push/test", nil)
	o.over.Store(true)
	o.hook.refuses("")
	if standsStill := !o.now.from.IsZero(); standsStill {
		o.later(time.Minute)
	}
	o.wait(40 * time.Second)
	var hooked []string
	for _, line := range o.hook.snapshot() {
		if payload, toMax := strings.CutPrefix(line, "max "); toMax {
			hooked = append(hooked, decodeAs[struct{ Type string }](o.t, payload).Type)
			require.NotContains(o.t, payload, `"lat"`)
		}
	}
	types := append(strings.Fields(want), "test")
	o.topics.mu.Lock()
	pushed := slices.Clone(o.topics.lines)
	o.topics.mu.Unlock()
	require.Len(o.t, pushed, len(types), "want %v", types)
	require.ElementsMatch(o.t, types, hooked)
	require.NotContains(o.t, o.ask("max", http.MethodGet, "/v1/me/push", nil), "failing")
}

func (o *pushOutage) share(user, with, mode string) {
	o.t.Helper()
	choice := msg{"type": "share", "mode": mode}
	if with != "" {
		choice["user"] = with
	}
	o.choose(user, choice)
}

func (o *pushOutage) relate(user, op, other string) {
	o.t.Helper()
	o.choose(user, msg{"type": "friend", "op": op, "user": other})
}

// queueFriendAlerts has kim come near max, arrive, run low on battery, and send and end an SOS.
// Her share with max ends after a time, unless that is 0.
func (o *pushOutage) queueFriendAlerts(shareFor time.Duration) {
	o.start(o.channels, instantPlaces).befriend("kim", "max", "lee")
	o.subscribeMax()
	o.ask("max", http.MethodPut, "/v1/me/alerts/kim", msg{"near": true, "places": true, "battery": true})
	o.placeClinic(2000)
	if shareFor != 0 {
		o.choose("kim", msg{"type": "share", "user": "max", "mode": "exact", "until": o.now.now().Add(shareFor).UnixMilli(), "then": "none"})
	}
	kim := o.person("kim", "phone")
	o.person("max", "phone").at(0)
	kim.at(1800)
	o.wait(3 * time.Second)
	_, err := kim.Fix(kith.Fix{Lat: latNorth(2000), Lng: 13.4, Battery: new(0.1)})
	require.NoError(o.t, err)
	o.wait(2 * time.Second)
	o.ask("kim", http.MethodPost, "/v1/me/sos", nil)
	o.ask("kim", http.MethodPost, "/v1/me/sos", msg{"on": false})
	o.wait(time.Second)
	kim.leave()
}

func TestQueuedNotifications_EndWithTheirConsent(t *testing.T) {
	const all, sos = "near place battery sos sos", "sos sos"
	for name, c := range map[string]struct {
		end      func(*pushOutage)
		want     string
		shareFor time.Duration
		cluster  bool
	}{
		"nothing":         {end: func(*pushOutage) {}, want: all, cluster: true},
		"a hide":          {end: func(o *pushOutage) { o.share("kim", "", "none") }, want: sos},
		"a hide from him": {end: func(o *pushOutage) { o.share("kim", "max", "none") }, want: sos},
		"a hide from lee": {end: func(o *pushOutage) { o.share("kim", "lee", "none") }, want: all},
		"his own hide":    {end: func(o *pushOutage) { o.share("max", "kim", "none") }, want: sos},
		"an area":         {end: func(o *pushOutage) { o.share("kim", "", "area") }, want: "near " + sos},
		"a timed share":   {end: func(o *pushOutage) { o.wait(5 * time.Second) }, want: sos, shareFor: 10 * time.Second},
		"a running share": {end: func(*pushOutage) {}, want: all, shareFor: time.Hour},
		"her block":       {end: func(o *pushOutage) { o.relate("kim", "block", "max") }},
		"his block":       {end: func(o *pushOutage) { o.relate("max", "block", "kim") }},
		"a suspension":    {end: func(o *pushOutage) { o.setSuspended("kim", true) }},
		"a disconnect": {end: func(o *pushOutage) {
			o.holder(nodetest.Key, anyNode).ok(http.MethodPost, "/v1/users/kim/disconnect", nil)
		}, want: all},
		"an erasure":        {end: func(o *pushOutage) { o.holder(nodetest.Key, anyNode).ok(http.MethodDelete, "/v1/users/kim", nil) }},
		"a deleted place":   {end: func(o *pushOutage) { o.ask("kim", http.MethodDelete, "/v1/me/places/clinic", nil) }, want: "near battery " + sos},
		"a deleted history": {end: func(o *pushOutage) { o.ask("kim", http.MethodDelete, "/v1/history?device=phone", nil) }, want: "near battery " + sos},
		"a hide and a share": {end: func(o *pushOutage) {
			o.share("kim", "", "none")
			o.share("kim", "", "exact")
		}, want: sos, cluster: true},
		"a hide from him and a share": {end: func(o *pushOutage) {
			o.share("kim", "max", "none")
			o.share("kim", "max", "exact")
		}, want: sos},
		"a removal and a new friendship": {end: func(o *pushOutage) {
			o.relate("kim", "remove", "max")
			o.befriend("kim", "max")
		}, cluster: true},
		"a lifted suspension": {end: func(o *pushOutage) {
			o.setSuspended("kim", true)
			o.setSuspended("kim", false)
		}, cluster: true},
	} {
		t.Run(name, func(t *testing.T) {
			run := onOneNode
			if c.cluster {
				run = onOneAndThreeNodes
			}
			run(t, func(_ *testing.T, tw *town) {
				o := newPushOutage(tw)
				o.queueFriendAlerts(c.shareFor)
				c.end(o)
				o.requireDelivered(c.want)
			})
		})
	}
}

func TestQueuedNotifications_EndWithTheirGreeting(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*pushOutage)
		want string
	}{
		"nothing": {func(*pushOutage) {}, "greeting"},
		"a withdrawal": {end: func(o *pushOutage) {
			o.ask("kim", http.MethodDelete, greetingList+"/"+o.greetings("kim")[0].ID, nil)
		}},
		"a decline": {end: func(o *pushOutage) {
			o.ask("max", http.MethodDelete, greetingList+"/"+o.greetings("max")[0].ID, nil)
		}},
		"her block": {end: func(o *pushOutage) { o.actOnGreeting("kim", "block", nil) }},
		"his block": {end: func(o *pushOutage) { o.actOnGreeting("max", "block", nil) }},
		"a lifted block by name": {end: func(o *pushOutage) {
			o.relate("kim", "block", "max")
			o.relate("kim", "unblock", "max")
		}},
		"a lifted suspension": {end: func(o *pushOutage) {
			o.setSuspended("kim", true)
			o.setSuspended("kim", false)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(_ *testing.T, tw *town) {
				o := newPushOutage(tw)
				q := newSquare(tw, "kim max lee")
				o.channels(&tw.cfg)
				tw.restart()
				o.subscribeMax()
				q.post(http.StatusNoContent, "kim", "greet", "max", msg{"text": "hi"})
				o.wait(time.Second)
				o.later(time.Second)
				c.end(o)
				o.requireDelivered(c.want)
			})
		})
	}
}

func TestQueuedNotifications_EndWithTheirFriendRequest(t *testing.T) {
	for ops, want := range map[string]string{"request": "friend_request", "request remove": "", "request remove request": ""} {
		t.Run(ops, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				o := newPushOutage(tw)
				o.start(o.channels).befriend("kim")
				o.befriend("max")
				o.subscribeMax()
				kim := o.user("kim")
				for i, op := range strings.Fields(ops) {
					require.Equal(t, "ok", kim.friend(op, "max")["type"])
					if i == 0 { // the first attempt fails, and no other comes between the later steps
						o.wait(500 * time.Millisecond)
					}
				}
				o.requireDelivered(want)
			})
		})
	}
}
