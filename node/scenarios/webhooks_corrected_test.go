package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/config"
)

func TestWebhooks_ACorrectedURLTakesTheQueue(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		typo, corrected := newBackend(tw), newBackend(tw)
		typo.refuse.Store(true)
		events := []string{wire.UserSOS, wire.FriendshipEnded}
		tw.start(typo.hooks, func(c *config.Config) { c.Webhooks[0].Events = events }).befriend("ana", "ben")
		tw.ask("ana", http.MethodPost, "/v1/me/sos", nil)
		tw.ask("ana", http.MethodDelete, "/v1/me/friends/ben", nil)
		tw.wait(5 * time.Minute)
		require.Positive(t, typo.tries.Load())

		corrected.hooks(&tw.cfg)
		tw.cfg.Webhooks[0].Events = events
		tw.restart()
		tw.wait(5 * time.Second)
		corrected.mu.Lock()
		defer corrected.mu.Unlock()
		var got []string
		for _, e := range corrected.all {
			got = append(got, e.Type)
		}
		require.ElementsMatch(t, events, got)
	})
}
