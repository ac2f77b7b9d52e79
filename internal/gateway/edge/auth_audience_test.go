package edge_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

func TestAuth_CommasSeparateAudiences(t *testing.T) {
	withAudience := func(audience string) *edge.Auth {
		a, err := edge.NewAuth(edge.AuthConfig{HS256Secret: strings.Repeat("s", edge.MinSecret), Audience: audience})
		require.NoError(t, err)
		return a
	}
	const setting = "web-app, ios-app,"
	for aud, want := range map[string]bool{"web-app": true, "ios-app": true, setting: true, "app": false, "": false, " ": false} {
		token, err := withAudience(aud).Issue("ann", time.Hour, time.Now())
		require.NoError(t, err)
		_, err = withAudience(setting).User(token, time.Now())
		require.Equal(t, want, err == nil, "%q: %v", aud, err)
	}
}
