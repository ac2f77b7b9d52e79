package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// received returns the frames that the test has not read.
func (s *rawClient) received() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.unread, "\n")
}

func TestATypedIDRevealsNoName(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		tw.start().befriend("kim", "max")
		tw.befriend("t1042", "max")
		kim, lee := tw.as("kim", anyNode), tw.as("t1042", anyNode)
		lee.ok(http.MethodPut, "/v1/me", msg{"name": "Secret", "color": "#123456"})
		phone, tablet := kim.connect("phone"), kim.connect("tablet")
		for _, op := range []string{"request", "block", "request"} {
			require.Equal(t, "ok", phone.request(msg{"type": "friend", "op": op, "user": "t1042"})["type"])
			lee.ok(http.MethodPut, "/v1/me", msg{"name": "Secret " + op})
			tw.wait(time.Second)
			for _, got := range []string{kim.ok(http.MethodGet, "/v1/me", nil), tablet.received()} {
				require.Contains(t, got, `{"user":"t1042"}`, op)
				require.NotRegexp(t, "Secret|#123456", got, op)
			}
		}

		lee.expect(204, "PUT /v1/me/friends/kim", nil)
		require.Equal(t, []any{map[string]any{"user": "t1042", "name": "Secret request", "color": "#123456"}}, tablet.await("people", nil)["people"])
		require.Contains(t, kim.ok(http.MethodGet, "/v1/me", nil), "Secret request")
	})
}

func TestAnIntroducedRequestKeepsTheName(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann := tw.start(memberInvites).browserOf("ann")
		tw.befriend("ann", "ben")
		tw.befriend("ann", "dora")
		ben, dora := tw.as("ben", anyNode), tw.as("dora", anyNode)
		dora.ok(http.MethodPut, "/v1/me", msg{"name": "Dora"})
		ann.expect(204, "POST /v1/me/introductions", msg{"a": "ben", "b": "dora"})
		phone := ben.connect("phone")
		ben.expect(204, "PUT /v1/me/friends/dora", nil)
		dora.ok(http.MethodPut, "/v1/me", msg{"name": "Dorothea"})
		tw.wait(time.Second)
		require.Regexp(t, `(?s)"name":"Dora".*"asked":\[\{"user":"dora"\}\].*"name":"Dorothea"`, phone.received())
		require.Contains(t, ben.ok(http.MethodGet, "/v1/me", nil), `"asked":[{"user":"dora","name":"Dorothea"}]`)
	})
}
