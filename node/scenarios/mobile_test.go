package scenarios

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// lost is the delay of data that never arrives.
const lost = -1

// uplink delays each 500 bytes that a client writes.
type uplink struct {
	net.Conn
	ctx   context.Context
	delay func() time.Duration
}

func (u uplink) Write(b []byte) (n int, err error) {
	for part := range slices.Chunk(b, 500) {
		if delay := u.delay(); delay != lost {
			task.Pause(u.ctx, delay)
			if _, err := u.Conn.Write(part); err != nil {
				return n, err
			}
		}
		n += len(part)
	}
	return n, nil
}

// mobile is bob's client on an uplink.
type mobile struct {
	*kith.Client
	closes atomic.Int32
}

func (tw *town) mobile(opt kith.Options, delay func() time.Duration) *mobile {
	m := new(mobile)
	opt.URL, opt.Now, opt.OnClosed = tw.url+"/", tw.now.now, func(error) { m.closes.Add(1) }
	opt.HTTP = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := tw.dial(ctx, network, address)
		return uplink{conn, tw.t.Context(), delay}, err
	}}}
	if opt.Token == nil {
		opt.Token = func(context.Context) (string, error) { return tw.token("bob"), nil }
	}
	m.Client = kith.New(opt)
	over := make(chan error)
	go func() { over <- m.Run(tw.t.Context()) }()
	tw.t.Cleanup(func() { require.NoError(tw.t, <-over) })
	return m
}

func (tw *town) tokenFor(ttl time.Duration) string {
	token, err := tw.auth.Issue("bob", ttl, tw.now.now())
	require.NoError(tw.t, err)
	return token
}

func TestMobile_ASlowUplinkDeliversItsBacklog(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		m := tw.start().mobile(kith.Options{}, func() time.Duration { return time.Second / 3 })
		for i := range 1000 {
			_, err := m.Fix(kith.Fix{Lat: latNorth(float64(i)), Lng: 13.4, TS: tw.now.now().UnixMilli() - int64(1000-i)*1000})
			require.NoError(t, err)
		}
		tw.wait(2 * time.Minute)
		require.EqualValues(t, 1000, m.Stats().Acked)
		require.Zero(t, m.closes.Load())
	})
}

func TestMobile_ATrickleIsClosed(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var slow atomic.Bool
		m := tw.start().mobile(kith.Options{}, func() time.Duration {
			if slow.Load() {
				return 20 * time.Second
			}
			return 0
		})
		tw.wait(time.Second)
		slow.Store(true)
		defer slow.Store(false)
		for range 500 {
			_, _ = m.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
		}
		tw.wait(70 * time.Second) // the granted ping_s, and the time for a pong
		require.Zero(t, tw.node.Hub.Len())
	})
}

func TestMobile_AStallAfterTheUpgradeIsRetried(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var writes atomic.Int32
		m := tw.start().mobile(kith.Options{}, func() time.Duration {
			if writes.Add(1) == 2 { // the connect message
				return lost
			}
			return 0
		})
		tw.wait(30 * time.Second)
		require.EqualValues(t, 1, m.closes.Load())
		require.EqualValues(t, 1, m.Stats().Connections)
	})
}

func TestMobile_ShortTokensAreRenewedOnceEach(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var calls atomic.Int32
		m := tw.start().mobile(kith.Options{Token: func(context.Context) (string, error) {
			calls.Add(1)
			return tw.tokenFor(time.Minute), nil
		}}, func() time.Duration { return 50 * time.Millisecond })
		tw.wait(5 * time.Minute)
		require.LessOrEqual(t, calls.Load(), int32(12))
		require.Zero(t, m.closes.Load())
	})
}

func TestMobile_AnSOSHasItsOwnAllowance(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		bob := tw.start().user("bob")
		for bob.request(msg{"type": "radius", "radius_m": 500})["type"] == "ok" {
		}
		require.Equal(t, "ok", bob.request(msg{"type": "sos", "on": true})["type"])
	})
}

func TestMobile_AnExpiredTokenIsRetried(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		expired := tw.start().tokenFor(time.Second)
		tw.later(10 * time.Minute)
		recovers := time.Now().Add(8 * time.Second)
		m := tw.mobile(kith.Options{Token: func(ctx context.Context) (string, error) {
			if time.Now().After(recovers) && kith.TokenRefused(ctx) {
				return tw.token("bob"), nil
			}
			return expired, nil
		}}, func() time.Duration { return 0 })
		tw.wait(time.Minute)
		require.EqualValues(t, 1, m.Stats().Connections)
	})
}
