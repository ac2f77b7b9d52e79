package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestStartingNode_GetsNoCallsOfUsers(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start()
		var users []string // enough that each node is the fallback of some
		for i := range 6 {
			users = append(users, fmt.Sprint("user", i))
			tw.befriend(users[i], "friend")
		}
		tw.drain(2)
		tw.cluster.Await()
		tw.cluster.Block(nodetest.LinkTCP, []int{2}, nil) // gossip shows it, but it cannot finish its start
		var starting sync.WaitGroup
		starting.Go(func() { tw.startVirtual(2) })
		defer starting.Wait()
		defer tw.cluster.Heal()

		var newcomer cluster.Member
		eventually(t, func() bool {
			for _, m := range tw.node.Others.Members.View().Others {
				if m.Name == "n2" && m.Here() {
					newcomer = m
				}
			}
			return newcomer.Here()
		})
		began := time.Now()
		for _, user := range users {
			for path, body := range map[string]msg{"/v1/me/choices": {"choice": msg{"type": "share", "mode": "none"}}, "/v1/me/sos": {}} {
				resp, answer := tw.as(user, 0).do(http.MethodPost, path, body)
				require.Equal(t, http.StatusOK, resp.StatusCode, "%s of %s: %s", path, user, answer)
			}
		}
		require.Less(t, time.Since(began), 2*time.Second, "later, the node counts as draining")

		// A node of the last release still sends calls there.
		call, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://kith/v1/me/sos", nil)
		require.NoError(t, err)
		resp, err := peer.Route{Net: tw.node.Others.Peers, Node: newcomer.Node}.RoundTrip(call)
		require.NoError(t, err)
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusServiceUnavailable, resp.StatusCode)
		require.Contains(t, string(answer), "is starting")
	})
}
