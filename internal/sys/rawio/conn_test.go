package rawio

import (
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func pair(t *testing.T) (a, b net.Conn, plainA *net.TCPConn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	a, err = net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	b, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = a.Close(), b.Close() })
	return Wrap(a), Wrap(b), a.(*net.TCPConn)
}

func TestWrap_carries_more_than_the_kernel_buffers(t *testing.T) {
	a, b, plain := pair(t)
	require.NoError(t, plain.SetWriteBuffer(64<<10))
	want := make([]byte, 2<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	go func() {
		n, err := a.Write(want)
		assert.NoError(t, err)
		assert.Equal(t, len(want), n)
		_ = a.Close()
	}()
	got, err := io.ReadAll(b)
	require.NoError(t, err)
	require.Equal(t, want, got)
}

func TestWrap_reports_deadlines_resets_and_closes(t *testing.T) {
	a, b, plain := pair(t)
	one := make([]byte, 1)
	require.NoError(t, a.SetDeadline(time.Now()))
	_, err := a.Read(one)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	var timeout net.Error // crypto/tls and net/http look at this
	require.ErrorAs(t, err, &timeout)
	require.True(t, timeout.Timeout())
	_, err = a.Write(one)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)

	require.NoError(t, plain.SetLinger(0))
	require.NoError(t, a.Close())
	_, err = a.Read(one)
	require.ErrorIs(t, err, net.ErrClosed)
	_, err = b.Read(one)
	require.ErrorAs(t, err, new(*net.OpError), "a reset is not the end of the stream")
	_, err = b.Write(one)
	require.Error(t, err)
}

// The PostgreSQL driver reads from two goroutines while it closes a connection.
func TestWrap_allows_concurrent_reads_and_writes(t *testing.T) {
	a, b, _ := pair(t)
	const size = 1000
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			_, err := io.ReadFull(b, make([]byte, size))
			assert.NoError(t, err)
		})
		all.Go(func() {
			n, err := a.Write(make([]byte, size))
			assert.NoError(t, err)
			assert.Equal(t, size, n)
		})
	}
	all.Wait()
}
