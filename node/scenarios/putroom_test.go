package scenarios

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/presence"
)

func TestPutRoom_IsThePutOfTheAPI(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start().befriend("ann", "bob")
		until := time.Now().Add(time.Hour)
		settings := node.RoomSettings{Owner: "ann", Name: new("Ride"), Open: new(false), Capacity: 5, Until: until, Keep: true, Kind: "witness"}
		for _, want := range []bool{true, false} {
			created, err := tw.node.PutRoom(t.Context(), "r", settings)
			require.NoError(t, err)
			require.Equal(t, want, created)
		}
		j.adds("r began")
		_, err := tw.node.PutRoom(t.Context(), "r", node.RoomSettings{Capacity: 7})
		require.NoError(t, err)
		_, room := tw.rest("operator", "GET", "/v1/rooms/r", nil)
		require.Subset(t, room, msg{"owner": "ann", "name": "Ride", "open": false, "capacity": 7.0, "until": float64(until.UnixMilli()), "keep": true, "kind": "witness"})

		for _, c := range []struct {
			room     presence.RoomID
			settings node.RoomSettings
			body     msg
		}{
			{"a:b", node.RoomSettings{Owner: "ann"}, msg{"owner": "ann"}},
			{"new", node.RoomSettings{}, msg{}},
			{"new", node.RoomSettings{Owner: "nobody"}, msg{"owner": "nobody"}},
			{"new", node.RoomSettings{Owner: "ann", Kind: "other"}, msg{"owner": "ann", "kind": "other"}},
			{"r", node.RoomSettings{Owner: "bob"}, msg{"owner": "bob"}},
			{"r", node.RoomSettings{Kind: "other"}, msg{"kind": "other"}},
			{"r", node.RoomSettings{Capacity: -1}, msg{"capacity": -1}},
			{"r", node.RoomSettings{Name: new(strings.Repeat("x", 65))}, msg{"name": strings.Repeat("x", 65)}},
			{"r", node.RoomSettings{Until: time.UnixMilli(in(-time.Hour))}, msg{"until": in(-time.Hour)}},
		} {
			status, problem := tw.rest("operator", "PUT", "/v1/rooms/"+string(c.room), c.body)
			_, err := tw.node.PutRoom(t.Context(), c.room, c.settings)
			require.EqualError(t, err, problem["detail"].(string), c.body)
			require.Equal(t, status, statusOfError(t, err))
		}

		over, cancel := context.WithCancel(t.Context())
		cancel()
		_, err = tw.node.PutRoom(over, "late", node.RoomSettings{Owner: "ann"})
		require.ErrorIs(t, err, context.Canceled)
		require.GreaterOrEqual(t, statusOfError(t, err), http.StatusInternalServerError)
	})
}

func statusOfError(t *testing.T, err error) int {
	var problem interface{ GetStatus() int }
	require.True(t, errors.As(err, &problem), err)
	return problem.GetStatus()
}
