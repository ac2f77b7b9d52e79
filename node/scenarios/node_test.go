package scenarios

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

func quiet() node.Options { return node.Options{Log: slog.New(slog.DiscardHandler)} }

func TestNode_OpenAndClose(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		require.Empty(t, tw.start().node.Ready.NotReady())
		_, err := tw.openNode(t.Context(), tw.cfg, tw.opt)
		require.ErrorIs(t, err, sqlite.ErrLocked, "a database has one owner")
		tw.restart()
		require.Empty(t, tw.node.Ready.NotReady())
	})
}

// TestNode_AFailedOpenLeavesNothing lets each part fail that can, and looks at
// what is left.
func TestNode_AFailedOpenLeavesNothing(t *testing.T) {
	t.Parallel()
	const taken = "127.0.0.1:80"
	cases := map[string]func(t *testing.T, cfg *config.Config) error{
		"admin port taken":  func(_ *testing.T, cfg *config.Config) error { cfg.Node.Admin = taken; return nil },
		"public port taken": func(_ *testing.T, cfg *config.Config) error { cfg.Node.Listen = taken; return nil },
		"no secret":         func(_ *testing.T, cfg *config.Config) error { cfg.Auth.HS256Secret = ""; return nil },
		"data is a file": func(t *testing.T, cfg *config.Config) error {
			cfg.Node.Data = filepath.Join(t.TempDir(), "file")
			return os.WriteFile(cfg.Node.Data, nil, 0o600)
		},
		"not a database": func(_ *testing.T, cfg *config.Config) error {
			return os.WriteFile(filepath.Join(cfg.Node.Data, "kith.db"), []byte("no database at all"), 0o600)
		},
	}
	for name, change := range cases {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				_, err := tw.network.Listen(taken)
				require.NoError(t, err)
				cfg := tw.cfg
				require.NoError(t, change(t, &cfg))
				_, err = tw.openNode(t.Context(), cfg, tw.opt)
				require.Error(t, err)
				if name == "not a database" {
					require.ErrorIs(t, err, sqlite.ErrNotDB)
					return
				}
				tw.start() // neither the database nor a port is held
			})
		})
	}
}

// TestNode_EveryPartTakesTheExtremes opens nodes with the least and the most that
// config lets through.
func TestNode_EveryPartTakesTheExtremes(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		for _, change := range []func(*config.Config){
			func(c *config.Config) {
				c.Presence.RadiusM, c.Presence.MaxRadiusM, c.Presence.OfflineGrace = 100, 100, 0
				c.Presence.FixInterval, c.Presence.StaleAfter = 10*time.Millisecond, 20*time.Millisecond
				c.Gateway.MaxFrameBytes, c.Gateway.FixesPerS = 1024, 0.01
			},
			func(c *config.Config) {
				c.Presence.RadiusM, c.Presence.MaxRadiusM, c.Presence.OfflineGrace = 120_000, 120_000, time.Hour
				c.Presence.FixInterval, c.Presence.StaleAfter, c.Presence.MaxSpeedMPS = time.Hour, 24*time.Hour, 1e6
				c.Gateway.MaxFrameBytes, c.Gateway.FixesPerS, c.Store.Retention = 1<<20, 1000, time.Minute
			},
		} {
			tw.another().start(change).close()
		}
	})
}

func TestNode_CloseWithoutTimeIsQuick(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Node.DrainWithin = time.Hour })
		for _, name := range []string{"a", "b", "c"} {
			p := tw.person(name, "phone")
			_, err := p.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
			require.NoError(t, err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		began := time.Now()
		err := tw.swap(0, nil).Close(ctx)
		require.Less(t, time.Since(began), time.Second)
		if err != nil {
			require.ErrorIs(t, err, context.Canceled)
		}
	})
}

func TestNode_ABrokenListenerIsToldOf(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		n := tw.start().node
		require.NoError(t, n.Public.Close())
		select {
		case err := <-n.Failed():
			require.ErrorIs(t, err, net.ErrClosed)
		case <-time.After(patience):
			t.Fatal("nobody was told")
		}
		err := tw.swap(0, nil).Close(t.Context())
		require.True(t, err == nil || errors.Is(err, net.ErrClosed), err)
	})
}

// Nodes of one process that share nothing have users of the same names at different places.
// Each node knows only its own users, and continues when another is closed.
func TestOpen_ThreeNodesInOneProcess(t *testing.T) {
	onOneNode(t, func(_ *testing.T, tw *town) {
		towns := []*town{tw, tw.another(), tw.another()}
		for i, tw := range towns {
			tw.start().befriend("alice", "bob")
			tw.as("alice", 0).at(0)
			tw.as("bob", 0).at(float64(100 * (i + 1)))
		}
		for i := range towns {
			for k := i; k < len(towns); k++ {
				towns[k].as("alice", 0).sees(map[string]float64{"bob": float64(100 * (k + 1))})
			}
			towns[i].close()
		}
	})
}
