package scenarios

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func TestRooms_ArePrivateUnlessCreatedOpen(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(often)
		ann, eve := tw.user("ann"), tw.user("eve")
		backend := tw.holder(nodetest.Key, anyNode)
		paths := map[string]func(room string, body msg){
			"socket": func(room string, body msg) {
				body["room"] = room
				ann.do("create", body)
			},
			"token": func(room string, body msg) {
				status, answer := tw.rest("ann", http.MethodPut, "/v1/rooms/"+room, body)
				require.Equal(t, http.StatusCreated, status, answer)
			},
			"key": func(room string, body msg) {
				body["owner"] = "ann"
				backend.ok(http.MethodPut, "/v1/rooms/"+room, body)
			},
			"embedded": func(room string, body msg) {
				settings := node.RoomSettings{Owner: "ann"}
				if open, given := body["open"].(bool); given {
					settings.Open = &open
				}
				_, err := tw.node.PutRoom(t.Context(), presence.RoomID(room), settings)
				require.NoError(t, err)
			},
		}
		for room, create := range paths {
			create(room, msg{})
			require.Contains(t, eve.refused("forbidden", "join", msg{"room": room})["message"], "You need an invite")
			eve.do("join", msg{"invite": ann.do("invite", msg{"room": room})["invite"]})

			open := room + "-open"
			create(open, msg{"open": true})
			backend.ok(http.MethodPut, "/v1/rooms/"+open, msg{"name": "An update keeps the setting"})
			eve.do("join", msg{"room": open})
		}
	})
}
