package alerts

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// longList is a store in which 100 friends have seen each SOS.
type longList struct {
	Database
	down atomic.Bool
	told atomic.Int32
}

func (*longList) MarkSOSSeen(context.Context, presence.UserID, presence.PublicID, store.AlertRules) (int, error) {
	return 100, nil
}

func (l *longList) TellSOSSeen(context.Context, presence.PublicID, store.AlertRules) error {
	if l.down.Load() {
		return store.ErrUnavailable
	}
	l.told.Add(1)
	return nil
}

func TestSOSSeen_ALongListIsSentLateButAlways(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 100 * delayPerName
		db := new(longList)
		s := Service{
			Recorder: &Recorder{c: Config{Now: time.Now, Log: slog.New(slog.DiscardHandler), Stored: func(context.Context) {}}},
			Store:    db, untold: &untoldLists{due: map[presence.PublicID]time.Time{}},
		}
		go s.TellSOSSeen(t.Context())
		see := func(sender presence.PublicID) { require.NoError(t, s.MarkSOSSeen(t.Context(), 1, sender)) }
		toldAfter := func(d time.Duration) int32 {
			synctest.Sleep(d)
			return db.told.Swap(0)
		}

		see("ann")
		require.Zero(t, toldAfter(delay-time.Second))
		see("ann")
		see("bob")
		require.EqualValues(t, 1, toldAfter(time.Second), "a further friend does not postpone it")
		require.EqualValues(t, 1, toldAfter(delay), "each sender has their own delay")

		db.down.Store(true)
		see("ann")
		require.Zero(t, toldAfter(time.Minute))
		db.down.Store(false)
		require.EqualValues(t, 1, toldAfter(time.Minute), "after an outage")

		see("ann")
		require.NoError(t, s.FlushSOSSeen(t.Context()))
		require.EqualValues(t, 1, toldAfter(0), "the node closes")
		require.Empty(t, s.untold.all())
	})
}
