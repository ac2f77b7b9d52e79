package resolve

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
)

// A stream fails exactly if a packet with the same message would, however it is split.
func FuzzStrictStream(f *testing.F) {
	for _, code := range []dnsmessage.RCode{dnsmessage.RCodeSuccess, dnsmessage.RCodeNameError, dnsmessage.RCodeRefused} {
		message, err := (&dnsmessage.Message{Header: dnsmessage.Header{Response: true, RecursionAvailable: true, RCode: code}}).Pack()
		require.NoError(f, err)
		require.Equal(f, code == dnsmessage.RCodeRefused, inconclusive(message))
		f.Add(message, uint8(0))
		f.Add(message, uint8(100))
	}
	f.Fuzz(func(t *testing.T, message []byte, split uint8) {
		client, server := net.Pipe()
		defer client.Close()
		go func() {
			defer server.Close()
			stream := append([]byte{byte(len(message) >> 8), byte(len(message))}, message...)
			at := min(int(split)+1, len(stream))
			_, _ = (&net.Buffers{stream[:at], stream[at:]}).WriteTo(server)
		}()
		_, err := io.ReadAll(&strictStream{Conn: client})
		require.Equal(t, inconclusive(message), err != nil)
	})
}
