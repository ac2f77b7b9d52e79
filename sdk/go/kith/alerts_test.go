package kith

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestSetSOS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, func(p *peer) {
			p.welcome()
			for range 2 {
				if m := p.expect("sos"); m["on"] == true {
					p.say(`{"type":"ok","id":%q,"friends":3}`, m["id"])
				} else {
					p.say(`{"type":"error","id":%q,"code":"unavailable"}`, m["id"])
				}
			}
			p.linger()
		})
		_, err := New(Options{}).SetSOS(t.Context(), true)
		require.ErrorIs(t, err, ErrNotConnected)

		connected := make(chan Connected, 1)
		c := start(t, s, Options{OnConnected: func(m Connected) { connected <- m }})
		<-connected
		friends, err := c.SetSOS(t.Context(), true)
		require.NoError(t, err)
		require.Equal(t, 3, friends)
		_, err = c.SetSOS(t.Context(), false)
		var refused *ServerError
		require.ErrorAs(t, err, &refused)
	})
}

func TestAlertsReachHandlersAndState(t *testing.T) {
	var (
		calls  []SOS
		places []PlaceEvent
	)
	c := New(Options{OnSOS: func(m SOS) { calls = append(calls, m) }, OnPlace: func(m PlaceEvent) { places = append(places, m) }})
	s := &socket{client: c, ready: make(chan struct{})}
	after := func(frame string, active ...string) {
		t.Helper()
		require.NoError(t, s.frame(t.Context(), []byte(frame)))
		require.Equal(t, active, slices.Sorted(maps.Keys(c.ActiveSOS())))
	}
	after(`{"type":"place","user":"bob","place":"school","name":"School","event":"left","ts":5}`)
	require.Equal(t, []PlaceEvent{{User: "bob", Place: "school", Name: "School", Event: "left", TS: 5}}, places)

	after(`{"type":"sos","user":"bob","on":true,"since":1,"ts":1}`, "bob")
	require.Nil(t, c.ActiveSOS()["bob"].Lat)
	after(`{"type":"sos","user":"bob","on":true,"since":1,"lat":0,"lng":2,"acc":3,"precision":"exact","ts":4}`, "bob")
	require.Equal(t, SOS{User: "bob", On: true, Since: 1, TS: 4, Lat: new(0.), Lng: new(2.), Accuracy: new(3.), Precision: "exact"}, c.ActiveSOS()["bob"])
	after(`{"type":"sos","user":"bob","on":false,"ts":5}`)
	require.Len(t, calls, 3)

	for _, ending := range []string{
		`{"type":"friend","user":"bob","op":"removed"}`,
		`{"type":"me","friends":[{"user":"bob","removed":true}]}`,
		`{"type":"connected","user":"alice"}`,
	} {
		after(`{"type":"sos","user":"bob","on":true}`, "bob")
		after(`{"type":"me","friends":[{"user":"bob"}]}`, "bob")
		after(`{"type":"friend","user":"bob","op":"accepted"}`, "bob")
		after(ending)
	}
}
