package scenarios

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// importPair imports one friendship, as a program that embeds a node does.
func (tw *town) importPair(a, b presence.PublicID) {
	require.NoError(tw.t, tw.nodes()[0].ImportFriends(tw.t.Context(), func(yield func(store.Pair, error) bool) {
		yield(store.Pair{A: a, B: b}, nil)
	}))
}

func TestEndings_TheOperatorRestoresAFriendshipOnlyOnPurpose(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		operator := tw.start().holder(nodetest.Key, anyNode)
		for i, path := range []struct {
			call, body    string
			refused, made int
			says          string
		}{
			{"PUT /v1/users/%s/friends/kim", "", 409, 204, "restore=true"},
			{"PUT /v1/users/%s/friends", `{"friends":["kim"]}`, 200, 200, `"skipped":["kim"]`},
			{"POST /v1/users/%s/invites", `{"friends":["kim"]}`, 201, 201, `"ended":["kim"]`},
		} {
			friend := fmt.Sprint("max", i)
			call := fmt.Sprintf(path.call, friend)
			friends := func() string { return operator.ok(http.MethodGet, "/v1/users/"+friend+"/friends", nil) }
			tw.befriend("kim", friend)
			tw.ask("kim", http.MethodDelete, "/v1/me/friends/"+friend, nil)
			operator.ok(http.MethodDelete, "/v1/users/kim/friends/"+friend, nil)

			assert.Contains(t, operator.expect(path.refused, call, path.body), path.says)
			tw.importPair("kim", presence.PublicID(friend))
			assert.NotContains(t, friends(), "kim", call)

			operator.expect(path.made, call+"?restore=true", path.body)
			assert.Contains(t, friends(), "kim", call)
			operator.ok(http.MethodDelete, "/v1/users/kim/friends/"+friend, nil)
			operator.expect(path.made, call, path.body)
			assert.Contains(t, friends(), "kim", "only the backend has ended it: %s", call)
		}
	})
}
