package httpapi

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
)

// The iOS app deletes a message that gets any 4xx, and sends it again after a 5xx.
func TestHT9_OwnTracksKeepsItsQueueUntilItsTokenIsRepaired(t *testing.T) {
	b := newBench(t, nil)
	report := func(token string) *httptest.ResponseRecorder {
		r := newRequest("POST", "/owntracks", `{"_type":"location","lat":1,"lon":2,"tst":1799999990}`)
		r.SetBasicAuth("", token)
		return b.serve(r)
	}
	expired, err := b.auth.Issue("ann", time.Second, edgetest.Now.Add(-time.Hour))
	require.NoError(t, err)

	for reason, token := range map[string]string{"has expired": expired, "does not exist": b.token("nobody")} {
		w := report(token)
		require.Contains(t, edgetest.Problem(t, w, http.StatusServiceUnavailable, "unavailable").Detail, reason)
		require.NotEmpty(t, w.Header().Get("Retry-After"))
	}
	signature := len(expired) - 10
	require.Equal(t, http.StatusUnauthorized, report(expired[:signature]+"AAAAAAAAAA").Code, "a token that was never valid")
	require.Zero(t, b.reports)

	// Other clients get a new token after a 401.
	require.Equal(t, http.StatusUnauthorized, b.call("", "POST", "/v1/fixes", `{}`, "Authorization", "Bearer "+expired).Code)
	require.Equal(t, http.StatusNotFound, b.call("nobody", "POST", "/v1/fixes", `{}`).Code)
	require.Equal(t, http.StatusOK, report(b.token("ann")).Code)
}
