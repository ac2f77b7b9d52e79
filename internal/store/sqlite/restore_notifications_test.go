package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

func TestRestore_SendsNoQueuedNotification(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann", "bob")
	s.do(store.Befriend, "ann", "bob")
	s.ok(s.AddPushSubscription(s.ctx, store.PushSubscription{ID: "a", User: s.id("ann")}, s.clock))
	webhooks := []store.Webhook{{Name: "w", Alerts: store.NotificationEvents}}
	queued := func() []int {
		s.ok(s.Subscribe(s.ctx, webhooks, s.clock))
		events, waiting, err := s.Waiting(s.ctx, 0, 10)
		s.ok(err)
		counts := []int{len(events), waiting}
		for _, sos := range []bool{false, true} {
			due, err := s.ClaimPush(s.ctx, store.PushClaim{Sender: 1, SOS: sos, Now: s.clock, PerService: 10, Limit: 10})
			s.ok(err)
			counts = append(counts, len(due))
		}
		return counts
	}
	require.Equal(t, []int{0, 0, 0, 0}, queued())
	s.ok(s.QueuePushTest(s.ctx, s.id("ann"), s.clock))
	s.ok(errorOf(s.SetSOS(s.ctx, &model.Observation{User: s.id("bob"), On: true}, store.AlertRules{Now: s.clock, Push: true})))
	require.Equal(t, []int{2, 2, 1, 1}, queued())
	s.restore(s.backup())
	require.Equal(t, []int{0, 0, 0, 0}, queued())
}
