package user

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Two areas of the same five minutes have the same time.
func TestALastKnownAreaHasTheAccuracyOfTheLaterFix(t *testing.T) {
	var v farView
	v.last.byFriend = map[presence.UserID]*lastPin{}
	for _, accuracy := range []float32{1500, 10, 1500} {
		fix := &presence.Position{TS: 1_800_000_000_000, Accuracy: accuracy}
		v.setLastPin(model.Sighting{Friend: 2, Position: fix.AsArea()})
		require.Equal(t, fix.Coarse(), v.last.byFriend[2].offline.Coarse(), accuracy)
	}
}
