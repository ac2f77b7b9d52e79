package node

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/pushtest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestPushPort_NeedsAKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.Nil(t, openAlone(t, nodetest.Config(t)).pushPort())
		cfg := nodetest.Config(t)
		cfg.Push.PrivateKey = config.Secret(push.NewKey())
		require.NotNil(t, openAlone(t, cfg).pushPort())
	})
}

func TestPush_AnyProcessSends(t *testing.T) {
	t.Parallel()
	ctx, cfg := t.Context(), nodetest.Config(t)
	cfg.Store.URL, cfg.Push = pgtest.URL(t), config.Push{PrivateKey: config.Secret(push.NewKey()), Private: true}
	browser := pushtest.Start(t, push.PublicKey(cfg.Push.PrivateKey.Reveal())).NewBrowser()
	open := func() (c *backing.Parts, stop func()) {
		c, err := backing.Open(ctx, &cfg, slog.New(slog.DiscardHandler), nil, nil, nil)
		require.NoError(t, err)
		stop = sync.OnceFunc(func() { require.NoError(t, c.Close()) })
		t.Cleanup(stop)
		return c, stop
	}
	first, stopFirst := open()
	ann, _, err := first.Store.Ensure(ctx, "ann", 1)
	require.NoError(t, err)
	bob, _, err := first.Store.Ensure(ctx, "bob", 1)
	require.NoError(t, err)
	_, err = first.Store.Do(ctx, store.Befriend, ann.ID, bob.ID, 1)
	require.NoError(t, err)
	_, err = first.Push.Subscribe(ctx, ann.ID, browser.Subscription)
	require.NoError(t, err)
	delivers := func(ts int) {
		pgtest.Exec(t, cfg.Store.URL, fmt.Sprintf(`INSERT INTO push_message (subscription, about, body, at)
			SELECT id, %d, '{"Kind":3,"User":"bob","TS":%d}', created FROM push_subscription`, int64(bob.ID), ts))
		want := fmt.Sprintf(`{"type":"near","user":"bob","ts":%d}`, ts)
		for browser.Next().Payload != want { // a shutdown may repeat the previous message
			require.Equal(t, 3, ts)
		}
	}
	delivers(1)
	open()
	delivers(2)
	stopFirst()
	delivers(3)
}
