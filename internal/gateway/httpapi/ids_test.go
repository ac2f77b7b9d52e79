package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/presence"
)

// awkwardIDs are legal ids of users that a URL, a header or a quotation may spoil.
var awkwardIDs = []presence.PublicID{
	"auth0|5f7c8ec7c33c6c004bbafe82", "anna+1@example.com", "o'neil", "urn:oid:2.5=x", "=1+1", "-", "~", ".", "..", "me", "'",
	presence.PublicID(strings.Repeat("|", presence.MaxPublicID)),
}

func TestAwkwardIDsOfUsersTravelWhole(t *testing.T) {
	b := newBench(t, nil)
	for _, user := range awkwardIDs {
		t.Run(string(user), func(t *testing.T) {
			path := "/v1/users/" + inPath(user)
			var made PutBody
			w := b.call("operator", http.MethodPut, path, "")
			require.Equal(t, http.StatusCreated, w.Code)
			require.NoError(t, json.Unmarshal(w.Body.Bytes(), &made))
			require.Equal(t, user, made.User)
			require.NotZero(t, b.ids[user])

			require.Equal(t, http.StatusNoContent, b.call("operator", http.MethodPut, path+"/friends/bob", "").Code)
			require.Contains(t, b.friends["bob"], user)
			ask, err := json.Marshal(map[string]any{"users": []presence.PublicID{user}})
			require.NoError(t, err)
			require.Contains(t, b.call("operator", http.MethodPost, "/v1/presence", string(ask)).Body.String(), string(mustJSON(user)))

			// As OwnTracks sends it, with the user's id as the name of Basic.
			r := newRequest(http.MethodPost, "/owntracks", `{"_type":"location","lat":1,"lon":2,"tst":1799999990}`)
			r.SetBasicAuth(string(user), b.token(user))
			require.Equal(t, http.StatusOK, b.serve(r).Code)

			w = b.call("operator", http.MethodGet, path+"/history?limit=1", "")
			require.Equal(t, http.StatusOK, w.Code)
			require.Contains(t, w.Body.String(), `"lat":1`)
			require.Equal(t, http.StatusNoContent, b.call("operator", http.MethodDelete, path, "").Code)
			require.Zero(t, b.ids[user])
		})
	}
}

// TestPathsAreDecodedOnce: a%2540b is the user a%40b, whom nobody can be.
func TestPathsAreDecodedOnce(t *testing.T) {
	b := newBench(t, nil)
	edgetest.Problem(t, b.call("operator", http.MethodPut, "/v1/users/a%2540b", ""), http.StatusBadRequest, "bad_field")
	require.Equal(t, http.StatusCreated, b.call("operator", http.MethodPut, "/v1/users/a+b", "").Code)
	require.Equal(t, http.StatusOK, b.call("operator", http.MethodPut, "/v1/users/a%2Bb", "").Code, "both are a+b")
}

func TestNoUserHasTheIDOfAGuestOrAStranger(t *testing.T) {
	b := newBench(t, nil)
	b.autoCreate = true
	for _, id := range []string{"guest~a", "s~a"} {
		path := "/v1/users/" + url.PathEscape(id)
		edgetest.Problem(t, b.call("operator", http.MethodPut, path, ""), http.StatusBadRequest, "bad_field")
		edgetest.Problem(t, b.call("operator", http.MethodPut, "/v1/users/ann/friends/"+id, ""), http.StatusBadRequest, "bad_field")
		edgetest.Problem(t, b.call("operator", http.MethodPost, "/v1/presence", fmt.Sprintf(`{"users":[%q]}`, id)), http.StatusBadRequest, "bad_field")
		_, err := b.auth.Issue(presence.PublicID(id), time.Hour, edgetest.Now)
		require.ErrorIs(t, err, presence.ErrPublicID)
		token := edgetest.Sign(t, jwt.SigningMethodHS256, []byte(edgetest.Secret), edgetest.Claims(jwt.MapClaims{"sub": id}), nil)
		edgetest.Problem(t, b.call("", http.MethodGet, "/v1/nearby", "", "Authorization", "Bearer "+token), http.StatusUnauthorized, "unauthorized")
		r := newRequest(http.MethodPost, "/owntracks", `{"_type":"location","lat":1,"lon":2,"tst":1799999990}`)
		r.SetBasicAuth(id, token)
		edgetest.Problem(t, b.serve(r), http.StatusUnauthorized, "unauthorized")
	}
	require.Len(t, b.ids, 2, "nobody was made")
}
