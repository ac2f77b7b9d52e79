package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestDeviceListShowsDroppedPoints(t *testing.T) {
	servers.Integration(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"devices":[{"device":"tablet","kind":"app","created":1},
			{"device":"pixel","kind":"app","created":1,"dropped":{"count":3,"at":1790000000000,"code":"bad_time","message":"Check the clock."}}]}`)
	}))
	defer server.Close()
	out, err := exec.CommandContext(t.Context(), "kith", "device", "list", "anna", "--url", server.URL, "--set", "auth.api_keys="+nodetest.Key).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Regexp(t, `never\n\npixel: 3 points dropped, most recently at 2026-09-.* \(bad_time\)\.\n  Check the clock\.\n$`, string(out))
}
