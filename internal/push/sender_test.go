package push

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/presence"
)

var hang = pushtest.Answer{Hang: true}

func status(code int) pushtest.Answer { return pushtest.Answer{Status: code} }

func TestP5_Payloads(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann)
	sends := func(a model.Alert, payload string) {
		t.Helper()
		want := pushtest.Message{Payload: payload, Length: bodyLength, TTL: time.Hour, Urgency: "high", Contact: "mailto:ops@example.com"}
		if a.Kind == model.SOSAlert {
			want.TTL = 24 * time.Hour
		}
		a.TS = 7
		f.enqueue(f.ann, a)
		require.Equal(t, want, b.Next())
	}
	sends(model.Alert{Kind: model.SOSAlert, On: true}, `{"type":"sos","user":"bob","ts":7,"on":true}`)
	sends(model.Alert{Kind: model.SOSAlert}, `{"type":"sos","user":"bob","ts":7,"on":false}`)
	sends(model.Alert{Kind: model.NearAlert, On: true}, `{"type":"near","user":"bob","ts":7}`)
	sends(model.Alert{Kind: model.SilentAlert}, `{"type":"silent","user":"bob","ts":7}`)
	sends(model.Alert{Kind: model.BatteryAlert}, `{"type":"battery","user":"bob","ts":7}`)
	_, placed := f.sql.ExecContext(t.Context(), `INSERT INTO geofence (user, id, name, lat, lng, radius, created, rev, side, ts, shares)
		VALUES (?, 'h', 'Home', 0, 0, 50, 1, 1, 1, 1, 0)`, int64(f.bob))
	require.NoError(t, placed)
	sends(model.Alert{Kind: model.PlaceAlert, Place: "h", Name: "Home"}, `{"type":"place","user":"bob","ts":7,"place":"h","name":"Home","event":"left"}`)
	_, err := f.db.SetCard(t.Context(), f.bob, model.CardChange{Name: new("Bob")})
	require.NoError(t, err)
	sends(model.Alert{Kind: model.PlaceAlert, On: true, Place: "h", Name: "Café"},
		`{"type":"place","user":"bob","user_name":"Bob","ts":7,"place":"h","name":"Café","event":"arrived"}`)
}

func TestP5_TheLongestPayloadFits(t *testing.T) {
	f := newFixture(t)
	b, name := f.remote.NewBrowser(), strings.Repeat("<", model.MaxName) // JSON escapes it in 6 bytes
	s := newSender(f.Service, ordinaryQueue)
	defer s.client.CloseIdleConnections()
	r := s.send(t.Context(), &store.PushMessage{To: store.PushSubscription{PushSubscription: b.Subscription}, UserName: name, Alert: &model.Alert{
		Kind: model.PlaceAlert, On: true, TS: f.now(), Name: name,
		User: presence.PublicID(strings.Repeat("u", presence.MaxPublicID)), Place: model.PlaceID(strings.Repeat("p", presence.MaxIDLength)),
	}}, time.Hour)
	require.Equal(t, accepted, r.result)
	require.Equal(t, bodyLength, b.Next().Length)
}

func TestGoneSubscriptionsAreDeleted(t *testing.T) {
	f := newFixture(t)
	missing, ended, healthy := f.browser(f.remote, f.ann, status(404)), f.browser(f.remote, f.ann, status(410)), f.browser(f.remote, f.ann)
	f.enqueue(f.ann, near(1))
	f.enqueue(f.ann, near(2))
	f.await(gone, 2)
	f.await(accepted, 2)
	require.Equal(t, []int{1, 1, 2}, []int{missing.Unread(), ended.Unread(), healthy.Unread()})
	require.EqualValues(t, 1, f.number("SELECT count(*) FROM push_subscription"))
	require.Zero(t, f.number("SELECT count(*) FROM push_message"))
}

func TestRejectedMessagesAreDroppedAndRedirectsNotFollowed(t *testing.T) {
	f := newFixture(t)
	elsewhere := f.remote.NewBrowser()
	redirect := pushtest.Answer{Status: 307, Header: http.Header{"Location": {elsewhere.Subscription.Endpoint}}}
	b := f.browser(f.remote, f.ann, status(400), status(413), redirect)
	for ts := range presence.Millis(4) {
		f.enqueue(f.ann, near(ts))
	}
	f.receives(b, 0, 1, 2)
	f.await(rejected, 2)
	f.await(retried, 1)
	f.advance(2 * firstRefusedRetry)
	f.receives(b, 2, 3)
	require.Zero(t, elsewhere.Unread())
}

func TestP1_RetriesBackOffAndKeepTheOrder(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann, status(500), status(408), pushtest.Answer{Status: 503, Header: http.Header{"Retry-After": {"600"}}})
	f.enqueue(f.ann, near(1))
	f.enqueue(f.ann, near(2))
	for i, delay := range []time.Duration{time.Second, 2 * time.Second, 10 * time.Minute} {
		f.receives(b, 1)
		f.await(retried, i+1)
		require.GreaterOrEqual(t, f.nextRetry(), delay)
		require.Less(t, f.nextRetry(), delay+delay/10)
		f.advance(2 * delay)
	}
	f.receives(b, 1)
	require.Equal(t, time.Hour-20*time.Minute-6*time.Second, b.Next().TTL)
}

func TestP1_AFailedConnectionIsRetried(t *testing.T) {
	f := newFixture(t)
	b := f.remote.NewBrowser()
	b.Subscription.Endpoint = strings.Replace(b.Subscription.Endpoint, "http:", "https:", 1) // the service has no TLS
	_, err := f.Subscribe(t.Context(), f.ann, b.Subscription)
	require.NoError(t, err)
	f.enqueue(f.ann, sos(1))
	f.await(retried, 1)
	f.advance(time.Minute)
	f.await(retried, 2)
}

func TestP1_MessagesExpire(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann, status(500), status(500))
	f.enqueue(f.ann, near(1))
	f.enqueue(f.ann, near(2))
	f.enqueue(f.ann, sos(3))
	f.await(retried, 2)
	b.Next()
	b.Next()
	f.advance(time.Hour)
	require.Equal(t, 23*time.Hour, b.Next().TTL)
	f.await(expired, 2)
	require.Zero(t, b.Unread())
}

func TestP1_TheNextSenderRepeatsAnInterruptedRequest(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann, hang)
	f.enqueue(f.ann, sos(1))
	f.receives(b, 1)
	f.restart(func(*Config) {})
	f.receives(b, 1)
}

func TestP1_ADatabaseOutageRepeatsNoMessage(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann)
	f.db.failures.Store(2)
	f.db.deferrals.Store(2)
	f.enqueue(f.ann, near(1))
	f.enqueue(f.ann, near(2))
	f.receives(b, 1, 2)
}

func TestP1_ABacklogExpiresBehindAPostponedMessage(t *testing.T) {
	f := newFixture(t)
	f.browser(f.remote, f.ann)
	f.Close()
	_, err := f.sql.ExecContext(t.Context(), `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?1)
		INSERT INTO push_message (subscription, about, body, at, due) SELECT id, user, '{}', i, 2 * ?2 FROM push_subscription, n`, 2*expireBatch+1, f.now())
	require.NoError(t, err)
	f.wake()
	f.restart(func(*Config) {})
	f.await(expired, 2*expireBatch+1)
	require.Zero(t, f.number("SELECT count(*) FROM push_queue"))
}

func TestP2_ARunningRequestKeepsItsClaim(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann, hang)
	f.enqueue(f.ann, near(1))
	f.receives(b, 1)
	f.advance(extendEvery)
	until := int64(f.now()) + claimFor.Milliseconds()
	require.Eventually(t, func() bool { return f.number("SELECT due FROM push_queue") == until }, time.Minute, 5*time.Millisecond)
}

func TestP2_AnSOSOvertakesAFailingMessage(t *testing.T) {
	f := newFixture(t)
	hanging, failing := f.browser(f.remote, f.ann, hang), f.browser(f.remote, f.ann, status(500))
	f.enqueue(f.ann, near(1))
	f.receives(hanging, 1)
	f.receives(failing, 1)
	f.enqueue(f.ann, near(2))
	f.enqueue(f.ann, sos(3))
	f.receives(hanging, 3)
	f.receives(failing, 3)
}

func TestP8_A429PausesOnlyTheOrdinaryMessagesToItsService(t *testing.T) {
	f := newFixture(t)
	cy := f.friend("cy")
	f.browser(f.remote, f.ann, status(429))
	same, other := f.browser(f.remote, cy), f.browser(pushtest.Start(t, f.PublicKey()), cy)
	f.enqueue(f.ann, near(1))
	f.await(retried, 1)
	f.restart(func(*Config) {})
	f.enqueue(cy, near(2))
	f.receives(other, 2)
	f.enqueue(cy, sos(3))
	f.receives(same, 3)
	f.advance(browserPause)
	f.receives(same, 2)
}

func TestP8_EverySpellingOfThePublicServerSharesItsAllowance(t *testing.T) {
	for host, shares := range map[string]bool{"ntfy.sh": true, "ntfy.sh.": true, "ntfy.sh:443": true, "my.ntfy.sh": false, "ntfy.sh.example": false} {
		require.Equal(t, shares, allowanceOf(host+ntfyService) == publicNtfy, host)
	}
}

func TestP3_HangingEndpointsDelayNoOthers(t *testing.T) {
	f := newFixture(t)
	var stuck []*pushtest.Browser
	hangs := func(name presence.PublicID, at *pushtest.Service) {
		user := f.friend(name)
		for range model.MaxPushSubscriptions {
			stuck = append(stuck, f.browser(at, user, hang))
		}
		f.enqueue(user, sos(1))
	}
	hangs("cy", f.remote)
	dead := pushtest.Start(t, f.PublicKey())
	for i := range serviceSlots/model.MaxPushSubscriptions + 1 {
		hangs(presence.PublicID(fmt.Sprint("user", i)), dead)
	}
	b := f.browser(f.remote, f.ann)
	f.enqueue(f.ann, sos(2))
	f.receives(b, 2)
	require.Zero(t, f.counted(retried), "it did not wait for a timeout")
	for _, b := range stuck[:model.MaxPushSubscriptions] {
		f.receives(b, 1)
	}
	f.Close()
	var requests int
	for _, b := range stuck[model.MaxPushSubscriptions:] {
		requests += b.Unread()
	}
	require.LessOrEqual(t, requests, serviceSlots)
}

func TestP3_RetriesLeaveSlotsFree(t *testing.T) {
	s := newSender(&Service{}, sosQueue)
	for i := range retrySlots {
		s.busy[fmt.Sprint(i)] = true
	}
	require.Zero(t, s.claim(0).RetryLimit)
	require.Equal(t, slots-retrySlots, s.claim(0).Limit)
}

func TestP6_AnEndedFriendshipStopsRetries(t *testing.T) {
	f := newFixture(t)
	b := f.browser(f.remote, f.ann, status(500))
	f.enqueue(f.ann, sos(1))
	f.await(retried, 1)
	_, err := f.db.Do(t.Context(), store.Remove, f.bob, f.ann, f.now())
	require.NoError(t, err)
	f.advance(time.Minute)
	f.await(withheld, 1)
	require.Equal(t, 1, b.Unread())
}

func TestP10_AnActiveSOSIsTheLastMessageToSafari(t *testing.T) {
	f := newFixture(t)
	safari := f.browser(f.remote, f.ann)
	_, err := f.sql.ExecContext(t.Context(), "UPDATE push_subscription SET service = 'web.push.apple.com'") // its endpoint stays local
	require.NoError(t, err)
	_, err = f.db.SetCard(t.Context(), f.bob, model.CardChange{Name: new("Bob")})
	require.NoError(t, err)
	other, since := f.browser(f.remote, f.ann), f.now()
	for _, user := range []presence.UserID{f.bob, f.ann} {
		_, err = f.db.SetSOS(t.Context(), &model.Observation{User: user, On: true}, store.AlertRules{Now: since, Push: true})
		require.NoError(t, err)
	}
	call := safari.Next()
	f.receives(other, since)
	for i, a := range []model.Alert{near(1), {Kind: model.SOSAlert, TS: 2}} { // the end of another SOS
		f.enqueue(f.ann, a)
		f.await(accepted, 4+2*i)
		require.Equal(t, []int{2, 1}, []int{safari.Unread(), other.Unread()})
		f.receives(other, a.TS)
		f.receives(safari, a.TS)
		require.Equal(t, call, safari.Next())
	}

	safari.Answer(status(201), status(503))
	f.enqueue(f.ann, near(3))
	f.await(retried, 1)
	f.advance(2 * time.Second)
	f.receives(safari, 3, since, 3, since)
	f.await(accepted, 8)

	f.advance(24 * time.Hour)
	f.enqueue(f.ann, near(4))
	f.await(accepted, 10)
	require.Equal(t, 1, safari.Unread(), "the SOS message has expired")
}
