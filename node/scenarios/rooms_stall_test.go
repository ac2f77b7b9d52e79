package scenarios

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// staller connects somebody who joins a room, and reads nothing more.
func (tw *town) staller(name, room string) {
	tw.t.Helper()
	c := tw.as(name, anyNode)
	p := &rawClient{t: tw.t, ws: c.openSocket()}
	p.send(msg{"type": "connect", "token": c.token})
	_, hello, err := p.ws.Read(tw.t.Context())
	require.NoError(tw.t, err)
	require.Equal(tw.t, "connected", typeOf(string(hello)))
	p.send(msg{"type": "room", "op": "join", "room": room})
}

// A peer who stops reading is closed, and all others get every message, in order.
func TestRoomWithAStalledPeer(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(often)
		const peers, each = 7, 12 // as many large messages as one may write at once
		data := strings.Repeat("x", 16_000)
		all := make([]*rawClient, peers)
		for i := range all {
			all[i] = n.user(fmt.Sprint("u", i))
			if i == 0 {
				all[0].do("create", msg{"room": "r", "open": true})
			}
			all[i].look("r")
		}
		n.staller("stalled", "r")
		began := time.Now()
		for k := range each {
			for _, p := range all {
				p.send(msg{"type": "room", "op": "send", "room": "r", "text": "x", "data": data})
			}
			var wait sync.WaitGroup
			for _, p := range all {
				wait.Go(func() {
					for i := range peers {
						if m := p.event("message"); m["n"] != float64(k*peers+i+1) {
							t.Errorf("%v in place of %d", m["n"], k*peers+i+1)
							return
						}
					}
				})
			}
			wait.Wait()
		}
		require.Less(t, time.Since(began), 100*time.Millisecond, "nobody waits for the stalled peer")
		stalled, err := n.node.Store.User(t.Context(), "stalled")
		require.NoError(t, err)
		require.Eventually(t, func() bool {
			s, _, err := n.node.Accounts.Inspect(t.Context(), stalled.ID, false)
			return err == nil && s.Connections == 0
		}, 2*patience, 200*time.Millisecond, "the one who does not read is closed")
		n.staller("stalled", "r") // and may come back
	})
}
