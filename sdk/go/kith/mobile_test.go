package kith

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestC1_AChoiceMadeOfflineIsSentBeforeAnyFix(t *testing.T) {
	ctx := context.Background()
	room := func(c *Client, op string, fields frame) error {
		_, err := c.Room(ctx, op, fields)
		return err
	}
	for _, choose := range []func(*Client) error{
		func(c *Client) error { return c.Share(ctx, "", "none", 0) },
		func(c *Client) error { return c.Share(ctx, "bob", "area", 0) },
		func(c *Client) error { return c.Share(ctx, "bob", "exact", in(time.Hour)) },
		func(c *Client) error { return c.Share(ctx, "bob", "none", in(time.Second)) },
		func(c *Client) error { return c.Friend(ctx, "block", "bob") },
		func(c *Client) error { return c.Friend(ctx, "remove", "bob") },
		func(c *Client) error { return c.BlockStranger(ctx, "s~1") },
		func(c *Client) error { return c.LeaveStrangers(ctx) },
		func(c *Client) error { return room(c, "leave", frame{"room": "r"}) },
		func(c *Client) error { return room(c, "position", frame{"room": "r", "on": false}) },
	} {
		inBubble(t, Options{}, func(t *testing.T, f *fake) {
			f.run(t.Context())
			f.disconnect()
			require.ErrorIs(t, choose(f.Client), ErrNotConnected)
			require.ErrorIs(t, f.Share(ctx, "cy", "exact", 0), ErrNotConnected, "and is never sent")
			fix(t, f.Client, Fix{})
			f.mute.Store(true)
			f.reconnect(23 * time.Second)
			sent := f.take()
			require.Len(t, sent, 1)
			require.InDelta(t, 23_500, sent[0]["age_ms"], 500)
			require.Regexp(t, `^\w{16,40}#1$`, sent[0]["key"])
			require.NotContains(t, sent[0], "awaited")
			f.say(`{"type":"ok","id":%q}`, sent[0]["id"])
			require.Equal(t, []any{"fix"}, column(f.take(), "type"))
		})
	}
}

func TestC1_OnlyTheEndOfABacklogIsCurrent(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		for range 40 {
			fix(t, f.Client, Fix{})
		}
		f.run(t.Context())
		require.Equal(t, []any{true, true, nil}, column(f.take(), "more"))
	})
}

func TestC2_AnSOSOnADeadSocketArrives(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		f.dead.Store(1)
		call := async(func() error { _, err := f.SetSOS(t.Context(), true); return err })
		time.Sleep(22 * time.Second)
		sent := f.take()
		require.Equal(t, []any{"sos"}, column(sent, "type"))
		require.Greater(t, sent[0]["age_ms"], 5000.0)
		require.ErrorIs(t, <-call, ErrNotConnected)
		time.Sleep(time.Hour)
		require.EqualValues(t, 2, f.conns.Load())
	})
}

func TestC7_AnOldFixKeepsItsAge(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		taken := in(-3 * time.Hour)
		fix(t, f.Client, Fix{Lat: 1, Lng: 2, TS: taken, Accuracy: new(3.), Speed: new(4.), Mock: true})
		f.run(t.Context())
		time.Sleep(5 * time.Minute)
		require.Equal(t, []any{"fix"}, column(f.take(), "type"))
		f.Still()
		require.Equal(t, []frame{{"type": "still", "lat": 1., "lng": 2., "ts": float64(taken), "acc": 3., "mock": true}}, f.take())
		f.Still()
		require.Equal(t, []frame{{"type": "still"}}, f.take())
	})
}

func TestC7_ARestingPhoneReturnsWithoutANewFix(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.run(t.Context())
		taken := in(0)
		fix(t, f.Client, Fix{Lat: 1, Lng: 2})
		fix(t, f.Client, Fix{Lat: 5, Lng: 6, TS: in(-time.Minute)})
		f.take()
		f.disconnect()
		f.reconnect(20 * time.Minute)
		require.Equal(t, []frame{{"type": "still", "lat": 1., "lng": 2., "ts": float64(taken)}}, f.take())
		f.disconnect()
		f.reconnect(time.Hour)
		time.Sleep(time.Minute)
		require.Empty(t, f.take())
	})
}

func TestC8_ATrueTimeIsLeftAlone(t *testing.T) {
	for _, off := range []time.Duration{11 * time.Minute, time.Hour, -time.Hour, -20 * 365 * 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := New(offBy(off))
			want := []int64{in(-time.Second)}
			fix(t, c, Fix{TS: want[0]})
			time.Sleep(2 * time.Hour)
			welcome(t, c, time.Now(), 0)
			want = append(want, in(-3*time.Hour), in(0), in(0), in(-3*time.Hour))
			fix(t, c, Fix{TS: in(-3 * time.Hour)}) // as the last fresh one
			fix(t, c, Fix{TS: in(2 * time.Second)})
			fix(t, c, Fix{TS: c.now()})
			fix(t, c, Fix{TS: c.now() - 3*3_600_000})
			require.Equal(t, want, times(t, c), off)
		})
	}
}

func TestC8_TimesInCallsAreConverted(t *testing.T) {
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		inBubble(t, offBy(off), func(t *testing.T, f *fake) {
			ctx, until := t.Context(), in(time.Minute)
			onDevice := until + off.Milliseconds()
			require.ErrorIs(t, f.Share(ctx, "", "none", onDevice), ErrNotConnected)
			f.run(ctx)
			require.NoError(t, f.Share(ctx, "bob", "area", onDevice))
			_, err := f.Room(ctx, "create", frame{"until": onDevice})
			require.NoError(t, err)
			_, err = f.Room(ctx, "invite", frame{"room": "r", "until": float64(onDevice)})
			require.NoError(t, err)
			f.say(`{"type":"me","friends":[{"user":"bob","share":{"mode":"area","until":%d}}]}`, until)
			require.NoError(t, f.Share(ctx, "cy", "area", until))
			want := float64(until)
			require.Equal(t, []any{want, want, want, want, want}, column(f.take(), "until"))
		})
	}
}

func TestC10_NothingIsSentWithTheNextUsersToken(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.offline.Store(true)
		result := f.run(t.Context())
		fix(t, f.Client, Fix{})
		f.user.Store("bob")
		f.reconnect(0)
		require.Empty(t, f.take())
		require.ErrorIs(t, <-result, ErrUser)
		require.ErrorIs(t, f.PutPlace(t.Context(), Place{ID: "home"}), ErrUser)
	})
}

func TestC12_AnHTTPCallRenewsItsToken(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		require.NoError(t, f.PutPlace(t.Context(), Place{ID: "home"}))
		require.Equal(t, []any{"PUT", "PUT"}, column(f.take(), "type"))
	})
}

func TestC12_ARunThatEndsLateLeavesTheNextConnected(t *testing.T) {
	slow := Options{OnNotice: func(Notice) { time.Sleep(3 * time.Second) }}
	inBubble(t, slow, func(t *testing.T, f *fake) {
		first, stop := context.WithCancel(t.Context())
		f.run(first)
		f.say(`{"type":"request","user":"bob"}`)
		stop()
		f.run(t.Context())
		time.Sleep(time.Minute)
		require.NoError(t, f.TakeLead(t.Context()))
	})
}

func TestC12_AnAbandonedConnectDoesNotEndTheClient(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, f *fake) {
		f.dead.Store(1)
		result := f.run(t.Context())
		f.disconnect()
		f.reconnect(0)
		f.peer.Load().close(4003) // the first connect has arrived after the second
		f.reconnect(0)
		require.NoError(t, f.TakeLead(t.Context()))
		f.peer.Load().close(4003)
		var closed *ClosedError
		require.ErrorAs(t, <-result, &closed)
	})
}
