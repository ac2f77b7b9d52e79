package lastknown

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

func TestShareChanges(t *testing.T) {
	const viewer, friend, other = 1, 2, 3
	var a shareChanges
	outdated := func(read presence.Millis) bool {
		return a.outdate(viewer, &protocol.HeldPositions{Read: read, Friends: []presence.UserID{friend}})
	}
	a.add(share{other, 0}, 10)
	a.add(share{friend, other}, 10)
	require.False(t, outdated(5))
	a.add(share{friend, viewer}, 20)
	require.True(t, outdated(20))
	require.False(t, outdated(21))
	a.add(share{friend, 0}, 30)
	for i := range presence.UserID(3 * maxShareChanges) {
		a.add(share{100 + i, 0}, 40)
		require.True(t, outdated(30), "a change that is forgotten still counts")
	}
	require.LessOrEqual(t, len(a.recent)+len(a.older), 2*maxShareChanges)
	require.False(t, outdated(41))
}
