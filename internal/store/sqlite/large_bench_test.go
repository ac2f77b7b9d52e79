package sqlite

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// crowd is a store in which each of 10,000 users has 20 friends.
type crowd struct {
	*DB
	names []presence.PublicID
}

func newCrowd(b *testing.B) crowd {
	db, err := Open(b.Context(), filepath.Join(b.TempDir(), "kith.db"), Options{})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, db.Close()) })
	c := crowd{DB: db}
	for i := range 2 * store.MaxFriends {
		c.names = append(c.names, presence.PublicID(fmt.Sprint("user-", i)))
	}
	_, err = db.ImportFriends(b.Context(), func(yield func(store.Pair, error) bool) {
		for i := 0; i < 10*len(c.names); i++ {
			if !yield(store.Pair{A: c.names[i/10], B: c.names[(i/10+1+i%10)%len(c.names)]}, nil) {
				return
			}
		}
	}, 1, nil)
	require.NoError(b, err)
	return c
}

// befriend replaces the friends of the user "hub" with the first n of the crowd.
func (c crowd) befriend(b *testing.B, n int) presence.UserID {
	u, _, err := c.Ensure(b.Context(), "hub", 1)
	require.NoError(b, err)
	require.NoError(b, errorOf(c.ReplaceFriends(b.Context(), "hub", c.names[:n])))
	return u.ID
}

// fillRoom creates a room of 1,000 people, and returns its owner.
func (c crowd) fillRoom(b *testing.B) presence.UserID {
	u, _, err := c.Ensure(b.Context(), "hub", 1)
	require.NoError(b, err)
	_, _ = c.CloseRoom(b.Context(), "hall", store.Operator, 1) // the room of an erased owner remains
	_, _, err = c.CreateRoom(b.Context(), store.NewRoom{ID: "hall", Owner: u.ID, Open: true, Capacity: 1000, Until: 1 << 50, Here: true, Keep: true}, 1)
	require.NoError(b, err)
	for member := range presence.UserID(999) {
		_, _, err := c.Join(b.Context(), "hall", member+1, nil, 1)
		require.NoError(b, err)
	}
	return u.ID
}

// longestWait asks for the writer every millisecond during a call.
func (c crowd) longestWait(b *testing.B, call func() error) (longest time.Duration) {
	done := make(chan error, 1)
	go func() { done <- call() }()
	for {
		select {
		case err := <-done:
			require.NoError(b, err)
			return longest
		case <-time.After(time.Millisecond):
			began := time.Now()
			require.NoError(b, c.acquire(b.Context()))
			c.unlock()
			longest = max(longest, time.Since(began))
		}
	}
}

// BenchmarkLargeWrites measures the single transactions that grow with a user's friends or a room's
// people. Each holds the only writer, so an SOS or a hide of another user waits for it.
func BenchmarkLargeWrites(b *testing.B) {
	ctx := b.Context()
	listed := func(c crowd, b *testing.B) presence.UserID { return c.befriend(b, store.MaxFriends) }
	unlisted := func(c crowd, b *testing.B) presence.UserID { return c.befriend(b, 0) }
	replaceWith := func(from, to int) func(crowd, presence.UserID) error {
		return func(c crowd, _ presence.UserID) error { return errorOf(c.ReplaceFriends(ctx, "hub", c.names[from:to])) }
	}
	erase := func(c crowd, hub presence.UserID) error { return errorOf(c.Erase(ctx, hub)) }
	for _, w := range []struct {
		name    string
		prepare func(crowd, *testing.B) presence.UserID
		write   func(crowd, presence.UserID) error
	}{
		{"AddFriends", unlisted, replaceWith(0, store.MaxFriends)},
		{"RemoveFriends", listed, replaceWith(0, 0)},
		{"SwapFriends", listed, replaceWith(store.MaxFriends, 2*store.MaxFriends)},
		{"EraseWithFriends", listed, erase},
		{"Suspend", listed, func(c crowd, hub presence.UserID) error {
			return errors.Join(errorOf(c.Suspend(ctx, hub)), c.Unsuspend(ctx, hub))
		}},
		{"HideFromAll", listed, func(c crowd, hub presence.UserID) error {
			return errors.Join(errorOf(c.SetAll(ctx, hub, presence.None, 0, nil)), errorOf(c.SetAll(ctx, hub, presence.Exact, 0, nil)))
		}},
		{"CloseRoom", crowd.fillRoom, func(c crowd, hub presence.UserID) error { return errorOf(c.CloseRoom(ctx, "hall", hub, 1)) }},
		{"EraseWithRoom", crowd.fillRoom, erase},
	} {
		b.Run(w.name, func(b *testing.B) {
			c := newCrowd(b)
			var waited time.Duration
			for b.Loop() {
				b.StopTimer()
				hub := w.prepare(c, b)
				b.StartTimer()
				waited += c.longestWait(b, func() error { return w.write(c, hub) })
			}
			b.ReportMetric(waited.Seconds()*1000/float64(b.N), "ms-waited/op")
		})
	}
}
