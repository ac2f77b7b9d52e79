package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// scopedKey adds a key to the configuration.
func (tw *town) scopedKey(name string, scopes ...string) string {
	key := "a.scoped.key-for-" + name
	tw.cfg.Auth.ScopedKeys = append(tw.cfg.Auth.ScopedKeys, config.ScopedKey{Key: config.Secret(key), Scopes: scopes})
	return key
}

// assignedRoom is a kept room, "r", that an API key has created for ann, and in which its guest watches.
type assignedRoom struct {
	*town
	invite any
	guest  *rawClient
}

func (tw *town) assignRoom(key string) *assignedRoom {
	backend := tw.holder(key, anyNode)
	tw.operator(http.MethodPut, "/v1/users/ann", nil)
	backend.expect(http.StatusCreated, "PUT /v1/rooms/r", msg{"owner": "ann", "keep": true, "open": true})
	r := &assignedRoom{town: tw, invite: decodeAs[msg](tw.t, backend.expect(http.StatusCreated, "POST /v1/rooms/r/invites", nil))["invite"]}
	r.guest = tw.anonymous().guest(r.invite, "Sam")
	return r
}

// shows has ann's tracking app report, and returns whether the guest then has her position.
func (r *assignedRoom) shows() bool {
	r.wait(time.Second)
	r.as("ann", anyNode).at(0)
	r.wait(time.Second)
	state := r.guest.look("r")
	return peers(state)["ann"]["lat"] != nil || absent(state)["ann"]["lat"] != nil
}

func TestScopedKeys_TheOwnerOfTheirRoomIsHiddenUntilAsking(t *testing.T) {
	for name, ask := range map[string]func(*rawClient){
		"join":     func(ann *rawClient) { ann.do("join", msg{"room": "r", "key": "phone#9"}) },
		"position": func(ann *rawClient) { ann.do("position", msg{"room": "r", "on": true}) },
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				key := tw.scopedKey("rooms", "rooms")
				r := tw.start(often).assignRoom(key)
				require.False(t, r.shows(), "a tracking app")
				tw.holder(key, anyNode).expect(http.StatusOK, "PUT /v1/rooms/r", msg{"owner": "ann", "name": "Again"})
				tw.restart()
				r.guest = tw.anonymous().guest(r.invite, "Sam")
				require.False(t, r.shows(), "after a restart")

				ann := tw.anonymous().dial(msg{"token": tw.token("ann"), "rooms": true})
				require.Equal(t, true, ann.event("state")["hidden"])
				require.False(t, r.shows(), "a connection with rooms")
				ann.do("join", msg{"room": "r", "rooms": true})
				require.False(t, r.shows(), "the join that an SDK sends by itself")
				ann.do("join", msg{"room": "r", "key": "phone#1", "age_ms": 60_000})
				require.False(t, r.shows(), "a late join")

				ask(ann)
				require.True(t, r.shows())
				ann.do("position", msg{"room": "r", "on": false})
				require.Equal(t, true, ann.look("r")["hidden"])
				require.False(t, r.shows(), "a join after the owner's own hide")
			})
		})
	}
}

func TestScopedKeys_WhichKeysHideTheOwner(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		all := tw.scopedKey("everything", edge.AllScopes.Names()...)
		tw.start(often)
		for key, shown := range map[string]bool{all: false, nodetest.Key: true} {
			require.Equal(t, shown, tw.assignRoom(key).shows(), key)
			tw.operator(http.MethodDelete, "/v1/rooms/r", nil)
		}
	})
}

func TestScopedKeys_AJoinDoesNotUndoTheOwnersAnswer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		key := tw.scopedKey("rooms", "rooms")
		r := tw.start(often).assignRoom(key)
		ann := tw.user("ann")
		ann.do("position", msg{"room": "r", "on": false})
		ann.do("join", msg{"room": "r"})
		require.False(t, r.shows(), "the owner has confirmed the hide")

		ann.do("leave", msg{"room": "r"})
		ann.refused("forbidden", "join", msg{"room": "r", "rooms": true})
		require.False(t, r.shows(), "another device still had the room")

		tw.operator(http.MethodDelete, "/v1/rooms/r", nil)
		r = tw.assignRoom(key)
		require.False(t, r.shows(), "a new room with the same id")
		ann.do("join", msg{"room": "r"})
		require.True(t, r.shows(), "the hide was for the earlier room")
	})
}
