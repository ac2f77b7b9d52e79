package sqlite

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkEvents is what an event costs the store: made of a transition, read, and taken,
// fifty at a time.
func BenchmarkEvents(b *testing.B) {
	const people, group = 100, 50
	db, err := Open(b.Context(), b.TempDir()+"/kith.db", Options{})
	require.NoError(b, err)
	defer db.Close()
	for i := range people {
		_, _, err := db.Ensure(b.Context(), presence.PublicID("user"+string(rune('A'+i/26))+string(rune('a'+i%26))), 1)
		require.NoError(b, err)
	}
	require.NoError(b, db.Subscribe(b.Context(), []store.Webhook{{Name: "x", Near: true, Gone: true}}, 1))
	transitions := make([]*model.Transition, group)
	cpu := func() int64 {
		var use syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &use))
		return (use.Utime.Nano() + use.Stime.Nano()) / 1000
	}
	n, before := 0, cpu()
	for b.Loop() {
		for i := range transitions {
			pair := n % (people * (people - 1))
			transitions[i] = &model.Transition{User: presence.UserID(1 + pair%people), Friend: presence.UserID(1 + (pair%people+1+pair/people)%people), Near: n/(people*(people-1))%2 == 0, Distance: 10, At: presence.Millis(n)}
			n++
		}
		made, err := db.Publish(b.Context(), transitions, 1_000_000)
		require.NoError(b, err)
		require.Equal(b, group, made)
		events, _, err := db.Waiting(b.Context(), 0, 2*group)
		require.NoError(b, err)
		require.NoError(b, db.Settle(b.Context(), 0, events, nil))
	}
	b.ReportMetric(float64(cpu()-before)/float64(n), "cpu-us/event")
}
