package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// withoutIssueTime returns the holder of a token that has no iat.
func (tw *town) withoutIssueTime(user string) *caller {
	claims := jwt.MapClaims{"sub": user, "exp": tw.now.now().Add(time.Hour).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(nodetest.Secret))
	require.NoError(tw.t, err)
	return tw.holder(token, anyNode)
}

func TestEndings_ATokenDoesNotOutliveAnErasure(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		operator := tw.start().holder(nodetest.Key, anyNode)
		for user, create := range map[string]func(user string){
			"created": func(user string) { operator.expect(201, "PUT /v1/users/"+user, nil) },
			"invited": func(user string) { tw.browserOf(user) },
			"arrived": func(string) { tw.wait(time.Second) },
		} {
			old, undated := tw.as(user, anyNode), tw.withoutIssueTime(user)
			old.ok(http.MethodDelete, "/v1/me", nil)
			refused := func() {
				old.expect(401, "GET /v1/history", nil)
				assert.Equal(t, presence.Unauthorized, old.dial(msg{"token": old.token}).closed(), user)
				assert.Contains(t, undated.expect(401, "GET /v1/me", nil), "get a token with iat")
			}
			refused()
			operator.expect(404, "GET /v1/users/"+user, nil)
			create(user)
			tw.as(user, anyNode).expect(200, "GET /v1/me", nil)
			refused()
		}
	})
}
