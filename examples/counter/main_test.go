package main

import (
	"context"
	"log/slog"
	"os"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func Example() {
	main()
	// Output: 2 <nil>
}

func TestTheProgramIsShort(t *testing.T) {
	text, err := os.ReadFile("main.go")
	require.NoError(t, err)
	require.LessOrEqual(t, len(regexp.MustCompile(`(?m)^.+$`).FindAll(text, -1)), 25, "lines that are not blank")
}

func TestTheActorRunsOnANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spec := host.Spec{Kind: 32, Name: "counter", New: func(uint64, time.Time) actors.Core { return &counter{} }}
		c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			return node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler), Machine: m, Kinds: []node.Kind{{Spec: spec}}})
		})
		c.Start(0)
		visits := actors.Address{Kind: 32, ID: 1}
		require.NoError(t, c.Node(0).Start(visits, next{}))
		n, err := node.Ask(t.Context(), c.Node(0), visits, next{})
		require.NoError(t, err)
		require.Equal(t, 2, n)
	})
}
