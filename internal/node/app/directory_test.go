package app

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

func TestTheLookupOfOneRoomMakesNoOtherBusy(t *testing.T) {
	d := &directory{lookups: map[presence.RoomID][]looker{"stuck": nil, "other": nil}} // both are running
	look := func(room string) (refusal error) {
		d.Look(actors.Name{Key: room}, func(err error) { refusal = err })
		return refusal
	}
	for range maxLookers {
		require.NoError(t, look("stuck"))
	}
	require.ErrorIs(t, look("stuck"), host.ErrBusy)
	require.NoError(t, look("other"))
}
