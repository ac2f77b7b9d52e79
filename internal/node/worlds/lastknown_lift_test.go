package worlds

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

// A cell is live for longer than its fix, so in between the actor has only a cell to save.
func TestLastKnown_AnAreaForOneFriendLeavesTheOthersExact(t *testing.T) {
	t.Parallel()
	for _, earlier := range []presence.Mode{presence.Exact, presence.Area, presence.None} {
		w := newLastWorld(t, lastSQLite(t), 1, 3)
		ann, bob, cy := w.people[0], w.people[1], w.people[2]
		bob.share("", earlier, 0, nil)
		bob.fix(1)
		w.RunFor(time.Second)
		bob.share("", presence.Exact, 0, nil)
		w.RunFor(time.Second)
		at := bob.fix(2)
		w.RunFor(w.cfg.StaleAfter + time.Second)
		bob.share(cy.name, presence.Area, 0, nil)
		w.RunFor(time.Second)

		stored, err := w.db.LastKnown(t.Context(), ann.id, 0, w.now())
		require.NoError(t, err)
		require.Len(t, stored, 1)
		require.Equal(t, at, stored[0].Position.At, "after a share of %v", earlier)
	}
}

// These worlds follow no change log.
func TestLastKnown_AHiddenFixIsNotSavedWhenTheHideEnds(t *testing.T) {
	t.Parallel()
	for _, fromAll := range []bool{true, false} {
		w := newLastWorld(t, lastSQLite(t), 1, 2)
		ann, bob := w.people[0], w.people[1]
		from := ann.name
		if fromAll {
			from = ""
		}
		shown := bob.fix(1)
		bob.share(from, presence.None, 0, nil)
		w.RunFor(time.Minute)
		bob.fix(2)
		w.RunFor(time.Minute)
		bob.share(from, presence.Exact, 0, nil)
		bob.disconnect()
		w.RunFor(time.Minute)

		stored, err := w.db.LastKnown(t.Context(), ann.id, 0, w.now())
		require.NoError(t, err)
		require.Len(t, stored, 1)
		require.Equal(t, shown, stored[0].Position.At, "hidden from all: %t", fromAll)
	}
}
