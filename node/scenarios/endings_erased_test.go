package scenarios

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestEndings_ListsSkipAnErasedUser(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		operator := tw.start().holder(nodetest.Key, anyNode)
		tw.importPair("kim", "max")
		tw.ask("kim", http.MethodDelete, "/v1/me", nil)

		tw.importPair("kim", "max")
		operator.expect(404, "GET /v1/users/kim", nil)
		require.NoError(t, tw.nodes()[0].SetCards(t.Context(), []model.Person{{User: "kim"}, {User: "sam"}}))
		operator.expect(200, "GET /v1/users/sam", nil)
		assert.Contains(t, operator.expect(200, "PUT /v1/users/max/friends", `{"friends":["kim"]}`), `"skipped":["kim"]`)
		assert.Contains(t, operator.expect(201, "POST /v1/users/max/invites?restore=true", `{"friends":["kim"]}`), `"erased":["kim"]`)
		operator.expect(410, "POST /v1/users/kim/invites", `{"bulk":true}`)
		operator.expect(404, "GET /v1/users/kim", nil)

		operator.expect(201, "PUT /v1/users/kim", nil)
		tw.importPair("kim", "max")
		assert.Contains(t, tw.ask("kim", http.MethodGet, "/v1/me", nil), `"max"`)
	})
}
