package cli

import (
	"bytes"
	"context"
	"net/http"
	"strings"

	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/node/config"
)

// ntfyFindings asks the node on this machine, whose gauge covers the whole cluster.
func ntfyFindings(ctx context.Context, cfg *config.Config) []doctor.Finding {
	var metrics []byte
	if strings.HasSuffix(cfg.Node.Admin, ":0") || portAt("", cfg.Node.Admin).call(ctx, http.MethodGet, "/metrics", &metrics, http.StatusOK) != nil ||
		!bytes.Contains(metrics, []byte("\nkith_push_ntfy_daily_reached 1\n")) {
		return nil
	}
	return []doctor.Finding{{
		Level: doctor.Unwise, What: "the limit is reached, so only SOS messages go to ntfy.sh until midnight UTC",
		Do: "raise it if you pay for more messages, or use your own ntfy server",
	}}
}
