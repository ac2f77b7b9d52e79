package protocol_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// One outbox serves many users, so nothing of a Step may remain for the next.
func TestResetLeavesNothingBehind(t *testing.T) {
	var out actors.Outbox
	near, gone := []model.Near{{Position: &presence.Position{}}}, []model.Gone{{User: "ann"}}
	*protocol.ChangeOf(&out) = model.Change{Full: true, Near: near, Gone: gone, Self: &model.Self{}, Far: &model.Change{}}
	out.Send(protocol.User(1), &actors.Tick{})
	protocol.Push(&out, 7, protocol.ChangeOf(&out))
	out.Timer(time.Unix(1, 0))
	out.Reply(3, "answer")
	used := out.Effects

	out.Reset()
	require.Empty(t, out.Effects)
	require.Equal(t, make([]actors.Effect, 4), used)
	require.Equal(t, &model.Change{Near: near[:0], Gone: gone[:0]}, protocol.ChangeOf(&out))
	require.Nil(t, near[0].Position)
	require.Zero(t, gone[0])
}
