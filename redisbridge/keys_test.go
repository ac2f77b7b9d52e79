package redisbridge

import (
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// spelt are all keys of liveness for one instance and room.
func spelt(k keys, i model.Instance, room presence.RoomID) []string {
	return append(k.all(room),
		k.registry(i.Name), k.instances(), k.epoch(), k.heartbeat(i), k.roomsOf(i), k.peersOf(i), k.leader(), k.term(), k.tombstones(), k.marker(),
		k.observed(i), k.left())
}

func TestRB6_keys_have_prefix_and_tag_and_differ(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := rapid.StringMatching(`[A-Za-z0-9._~@-]{1,64}`)
		k := newKeys(id.Draw(t, "stage"))
		i := model.Instance{Name: id.Draw(t, "name"), Epoch: rapid.Uint64Min(1).Draw(t, "epoch")}
		room := presence.RoomID(id.Draw(t, "room"))
		seen := map[string]bool{}
		for _, key := range spelt(k, i, room) {
			require.True(t, strings.HasPrefix(key, k.prefix+"{live}:"), key)
			require.False(t, seen[key], key)
			seen[key] = true
			matched, err := path.Match(strings.ReplaceAll(k.everything(), "/", "_"), strings.ReplaceAll(key, "/", "_"))
			require.NoError(t, err)
			require.True(t, matched)
		}
		user := k.user(presence.PublicID(rapid.StringMatching(`[A-Za-z0-9._~@|+:='-]{1,128}`).Draw(t, "user")))
		require.False(t, strings.HasPrefix(user, k.live))
		require.NotEqual(t, k.cacheShard(), user)
		require.NotEqual(t, k.cacheTrial(), user)
		for _, key := range k.all(room) {
			if key != k.pin(room) {
				require.Equal(t, found{room: room}, k.parse(key))
			}
		}
		require.Equal(t, found{name: i.Name}, k.parse(k.registry(i.Name)))
		require.Equal(t, found{index: i}, k.parse(k.roomsOf(i)))
		require.Equal(t, found{index: i}, k.parse(k.peersOf(i)))
		for _, key := range []string{k.heartbeat(i), k.leader(), k.marker(), k.instances(), k.pin(room), k.left(), k.observed(i), "other", ""} {
			require.Zero(t, k.parse(key), key)
		}
	})
}

func TestTheSweepFindsTheKeysOfAFollowLink(t *testing.T) {
	k, room := keys{live: "kith:test:"}, followlink.Room("0a1b")
	require.Equal(t, found{room: room}, k.parse(k.peers(room)))
}
