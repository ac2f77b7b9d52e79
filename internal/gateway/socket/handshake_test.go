package socket

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
)

func TestHandshake_FollowsRFC6455(t *testing.T) {
	const (
		upgrade    = "Upgrade: websocket\r\n"
		connection = "Connection: Upgrade\r\n"
		key        = "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
	)
	s := newStage(t, nil)
	for name, row := range map[string]struct {
		headers string
		want    int
	}{
		"Upgrade in the second Connection line": {upgrade + "Connection: keep-alive\r\n" + connection + key, 101},
		"Upgrade in the first Connection line":  {upgrade + connection + "Connection: keep-alive\r\n" + key, 101},
		"Upgrade in no Connection line":         {upgrade + "Connection: keep-alive\r\nConnection: TE\r\n" + key, 400},
		"websocket in a list":                   {"Upgrade: h2c, WebSocket\r\n" + connection + key, 101},
		"websocket in the second Upgrade line":  {"Upgrade: h2c\r\n" + upgrade + connection + key, 101},
		"another protocol":                      {"Upgrade: h2c\r\n" + connection + key, 400},
		"a key that is not base64":              {upgrade + connection + "Sec-WebSocket-Key: !!!!!!!!!!!!!!!!!!!!!!==\r\n", 400},
		"a key of 18 bytes":                     {upgrade + connection + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAAAA\r\n", 400},
		"two keys":                              {upgrade + connection + key + key, 400},
		"no key":                                {upgrade + connection, 400},
		"an empty list of subprotocols":         {upgrade + connection + key + "Sec-WebSocket-Protocol:\r\n", 101},
		"only empty subprotocols":               {upgrade + connection + key + "Sec-WebSocket-Protocol: , ,\r\n", 101},
		"ours after an empty line":              {upgrade + connection + key + "Sec-WebSocket-Protocol:\r\nSec-WebSocket-Protocol: " + Subprotocol + "\r\n", 101},
		"an empty list of extensions":           {upgrade + connection + key + "Sec-WebSocket-Extensions:\r\n", 101},
	} {
		t.Run(name, func(t *testing.T) {
			nc, err := net.Dial("tcp", s.address())
			require.NoError(t, err)
			defer func() { _ = nc.Close() }()
			require.NoError(t, nc.SetDeadline(time.Now().Add(edgetest.Patience)))
			_, err = fmt.Fprintf(nc, "GET /v1/ws HTTP/1.1\r\nHost: test\r\n%sSec-WebSocket-Version: 13\r\n\r\n", row.headers)
			require.NoError(t, err)
			answer, err := http.ReadResponse(bufio.NewReader(nc), nil)
			require.NoError(t, err)
			require.Equal(t, row.want, answer.StatusCode)
			require.Equal(t, strings.Contains(row.headers, Subprotocol), answer.Header.Get("Sec-WebSocket-Protocol") == Subprotocol)
		})
	}
}

func TestClose_IsAnsweredAfterAHalfClose(t *testing.T) {
	s := newStage(t, func(c *SocketConfig) { c.ConnectsPerS = 0 })
	for want, frame := range map[int][]byte{1000: masked(finBit|closeOp, []byte{3, 232}), 1002: masked(finBit|3, nil)} {
		for range 10 { // the writer races with the reader that finds the end of input
			nc := s.rawDial(nil)
			_, err := nc.Write(frame)
			require.NoError(t, err)
			require.NoError(t, nc.(interface{ CloseWrite() error }).CloseWrite())
			require.Equal(t, want, closeCode(t, nc))
		}
	}
	s.eventually("all ended", func() bool { return s.hub.Len() == 0 })
}
