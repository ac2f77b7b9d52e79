package courier

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
)

// A program can adopt actors.Returns and geo.SavedPoint in a rolling deploy.
func TestReturnsAndSavedPointChangeNoMessage(t *testing.T) {
	before, err := appEncoder.Marshal(struct {
		actors.Msg
		Lat, Lng int32
	}{Lat: 1, Lng: 2})
	require.NoError(t, err)
	after, err := appEncoder.Marshal(struct {
		actors.Returns[bool]
		geo.SavedPoint
	}{SavedPoint: geo.SavedPoint{Lat: 1, Lng: 2}})
	require.NoError(t, err)
	require.Equal(t, before, after)
}
