package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/account"
)

// These methods serve the tests of package node_test.

func (n *Node) Accounts() *account.Accounts { return n.accounts }

func (n *Node) CutLinks() { n.clustered().others.Links.Kill() }

func (n *Node) SyncChanges(t *testing.T) { require.NoError(t, n.common.changes.Sync(t.Context())) }

func (n *Node) StopChanges() { n.common.changes.Close() }

func (n *Node) clustered() *clusterMode { return n.mode.(*clusterMode) }
