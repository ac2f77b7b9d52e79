package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
)

func TestToken_ListsPools(t *testing.T) {
	const secret = "a-secret-with-more-than-thirty-two-bytes"
	var out strings.Builder
	args := []string{"token", "ann", "--secret", secret, "--pool", "fair", "--pool", "Paris, day 2"}
	require.Zero(t, run(args, &console{out: &out, err: io.Discard, now: time.Now}))
	auth, err := edge.NewAuth(edge.AuthConfig{HS256Secret: secret})
	require.NoError(t, err)
	claims, err := auth.User(strings.TrimSpace(out.String()), time.Now())
	require.NoError(t, err)
	require.Equal(t, model.NewPools([]string{"fair", "Paris, day 2"}), claims.Pools)
}
