package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestOpen_NamesAClusterNodeAfterItsAddress(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 3, nil).configure(onPostgres(t))
	loaded, _, err := config.Load(config.Sources{})
	require.NoError(t, err)
	configured, _, err := config.Load(config.Sources{Env: []string{"KITH_NODE_NAME=n1"}})
	require.NoError(t, err)
	open := func(name string) (*Node, error) {
		cfg := tw.cfg
		cfg.Node.Name = name
		return tw.openNode(t.Context(), cfg, tw.opt)
	}
	for i, name := range []string{config.Default().Node.Name, loaded.Node.Name, "n1"} {
		n, err := open(name)
		require.NoError(t, err)
		tw.swap(i, n)
	}
	tw.converge()
	require.Regexp(t, `^n-127-0-0-1-`, tw.slots[0].Instance().Name)
	require.Regexp(t, `^n-127-0-0-1-`, tw.slots[1].Instance().Name)
	require.Equal(t, "n1", tw.slots[2].Instance().Name, "the program has chosen this name")
	_, err = open(configured.Node.Name)
	require.ErrorContains(t, err, "a node named n1 is already running")
}

func TestOpen_ASingleNodeKeepsTheDefaultName(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		require.Equal(t, "n1", tw.start().node.Instance().Name)
	})
}
