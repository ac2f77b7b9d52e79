package worlds

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// allowance is a number of spare writes.
type allowance int

func (a *allowance) Allow() bool {
	if *a == 0 {
		return false
	}
	*a--
	return true
}

func TestLastKnown_AMoveIsSavedEarlyWhileWritesAreSpare(t *testing.T) {
	t.Parallel()
	w, spare := newLastWorld(t, lastSQLite(t), 1, 2), allowance(2)
	w.cfg.SpareWrites = &spare
	bob := w.people[0]
	writesAt := func(km float64) int {
		w.saved = nil
		bob.fix(km)
		w.RunFor(10 * time.Second)
		return len(w.saved)
	}
	require.Equal(t, 1, writesAt(0), "the start of the session")
	require.Zero(t, writesAt(0.03))
	require.Equal(t, 1, writesAt(0.06), "short steps add up")

	bob.share("", presence.None, 0, nil)
	require.Zero(t, writesAt(1))
	bob.share("", presence.Exact, 0, nil)
	require.Empty(t, w.saved, "the hidden fix stays withheld")
	require.Equal(t, 1, writesAt(2), "the change of the share")
	require.EqualValues(t, 1, spare, "neither a hidden fix nor a write that is due uses the allowance")

	require.Equal(t, 1, writesAt(3))
	require.Zero(t, writesAt(4))
	w.RunFor(5 * time.Minute)
	require.Len(t, w.saved, 1, "a refused write is made when it is due")
}
