package room

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

func TestKick_DropsMessagesThatAreBeingSaved(t *testing.T) {
	s, step := stand(t)
	step(&protocol.Say{Ask: 1, User: 7, Room: "r", Text: "published"})
	s.room.Keep = true
	step(&protocol.Say{Ask: 2, User: 7, Room: "r", Text: "being saved"})
	saving := &protocol.RoomWish{What: protocol.SaveMessages, Messages: []*presence.RoomMessage{s.unsaved[0]}}
	step(&protocol.Forget{User: "ann", Kicked: true})
	step(&protocol.Consulted{Wish: saving, Tenure: 1})
	require.Empty(t, s.messages)
	require.Zero(t, s.bytes)
	require.EqualValues(t, 2, s.n, "a state must close the gap")
}
