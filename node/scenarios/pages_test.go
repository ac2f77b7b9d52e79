package scenarios

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/pages"
	"github.com/kith-nearby/kith/node/config"
)

// TestPages_InServe asks a node that is not for trying.
func TestPages_InServe(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		for _, enabled := range []bool{true, false} {
			tw := tw.another().start(func(c *config.Config) { c.UI.Enabled = enabled })
			code, body := tw.call(http.MethodGet, "/", "", nil)
			if enabled {
				require.Equal(t, http.StatusOK, code)
				require.Contains(t, body, "<html")
				require.Contains(t, body, `content="{&#34;radius&#34;:8047,&#34;maxRadius&#34;:50000}"`)
			} else {
				require.Equal(t, http.StatusNotFound, code)
			}
			code, _ = tw.call(http.MethodGet, pages.PersonasPath, "", nil)
			require.Equal(t, http.StatusNotFound, code)
		}
	})
}
