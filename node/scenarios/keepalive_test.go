package scenarios

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestK7_OnlyTrustedProxiesKeepIdleConnectionsLonger(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		proxies []string
		idle    time.Duration
	}{
		"a trusted proxy": {[]string{"127.0.0.0/8"}, 620 * time.Second},
		"another client":  {[]string{"192.0.2.0/24"}, 120 * time.Second},
		"no proxies":      {nil, 120 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.start(func(cfg *config.Config) { cfg.Gateway.TrustedProxies = c.proxies })
				conn, err := tw.dial(t.Context(), "tcp", tw.cfg.Node.Listen)
				require.NoError(t, err)
				defer conn.Close()
				reader := bufio.NewReader(conn)
				for _, pause := range []time.Duration{0, 100 * time.Second, 100 * time.Second} { // each request restarts the time
					time.Sleep(pause)
					fmt.Fprint(conn, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
					resp, err := http.ReadResponse(reader, nil)
					require.NoError(t, err)
					_, _ = io.Copy(io.Discard, resp.Body)
					require.NoError(t, resp.Body.Close())
				}
				began := time.Now()
				_, err = reader.ReadByte()
				require.Error(t, err)
				require.Equal(t, c.idle, time.Since(began).Round(time.Second))
			})
		})
	}
}
