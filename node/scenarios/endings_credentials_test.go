package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/nodetest"
)

// withoutIssueTime returns the holder of a token that has no iat.
func (tw *town) withoutIssueTime(user string) *caller {
	claims := jwt.MapClaims{"sub": user, "exp": tw.now.now().Add(time.Hour).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(nodetest.Secret))
	require.NoError(tw.t, err)
	return tw.holder(token, anyNode)
}

func TestEndings_TheOperatorEndsEveryCredential(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		operator := tw.start().holder(nodetest.Key, anyNode)
		for user, call := range map[string]struct{ method, path string }{
			"ann": {http.MethodPost, "/disconnect"},
			"bob": {http.MethodDelete, "/devices?all=true"},
		} {
			token, browser := tw.as(user, anyNode), tw.browserOf(user)
			app := tw.holder(tw.pixelKey(anyNode, user), anyNode)
			socket := token.connect("phone")
			operator.ok(call.method, "/v1/users/"+user+call.path, nil)
			for _, ended := range []*caller{token, browser, app} {
				ended.expect(401, "GET /v1/nearby", nil)
			}
			assert.Equal(t, model.Unauthorized, socket.closed())
			assert.Contains(t, tw.withoutIssueTime(user).expect(401, "GET /v1/me", nil), "get a token with iat")
			tw.as(user, anyNode).expect(200, "GET /v1/me", nil)
		}
	})
}

func TestEndings_SigningOutTheOthersSparesTheCaller(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		operator := tw.start().holder(nodetest.Key, anyNode)
		for user, signIn := range map[string]func(string) *caller{
			"browser": tw.browserOf,
			"token":   func(user string) *caller { return tw.as(user, anyNode) },
			"undated": tw.withoutIssueTime,
		} {
			lost := tw.as(user, anyNode)
			tw.wait(time.Second) // or the two tokens would be the same
			laptop := signIn(user)
			lostSocket, socket := lost.connect("phone"), laptop.connect("laptop")
			laptop.expect(200, "DELETE /v1/me/devices?all=true", nil)

			lost.expect(401, "GET /v1/history", nil)
			assert.Equal(t, model.Unauthorized, lostSocket.closed(), user)
			laptop.expect(204, "PUT /v1/me", `{"name":"Kim"}`)
			assert.Equal(t, "ok", socket.request(msg{"type": "share", "mode": "area"})["type"], user)
			laptop.connect("tablet").hangUp()

			operator.ok(http.MethodPost, "/v1/users/"+user+"/disconnect", nil)
			laptop.expect(401, "GET /v1/me", nil)
			assert.Equal(t, model.Unauthorized, socket.closed(), user)
		}
	})
}

func TestEndings_ARenewedTokenSparesItsSocket(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		socket := tw.start().user("kim")
		for range 2 {
			tw.wait(time.Second)
			renewed := tw.as("kim", anyNode)
			require.Equal(t, "ok", socket.request(msg{"type": "token", "token": renewed.token})["type"])
			require.Equal(t, "ok", socket.request(msg{"type": "share", "mode": "exact"})["type"])
			renewed.expect(200, "DELETE /v1/me/devices?all=true", nil)
			require.Equal(t, "ok", socket.request(msg{"type": "share", "mode": "area"})["type"])
		}
	})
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
				assert.Equal(t, model.Unauthorized, old.dial(msg{"token": old.token}).closed(), user)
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
