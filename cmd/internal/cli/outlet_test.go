package cli

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// TestServers_GoOnWithoutAReader runs what serves with a pipe for both its outputs
// that is full and never emptied, and with one whose reader ends: each answers, notes
// what was lost, and ends in order at SIGTERM.
func TestServers_GoOnWithoutAReader(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	for name, pipe := range map[string]func(*testing.T) (*os.File, func()){"full": fullPipe, "closed": brokenPipe} {
		t.Run(name, func(t *testing.T) {
			cfg, file := stopped(t, 5*time.Second)
			public, admin := "http://"+cfg.Node.Listen, "http://"+cfg.Node.Admin
			serve, hush := startMute(t, pipe, "serve", "--config", file, "--log.level", "debug")
			awaitPage(t, public+"/readyz", "ready")
			hush()
			for range 20 { // a line each
				awaitPage(t, public+"/docs/openapi.json", "paths")
			}
			people, hush := startMute(t, pipe, "sim", "--config", file, "--users", "3", "--friends", "0", "--joins", "100", "--no-setup")
			hush()
			awaitPage(t, admin+"/metrics", `(?m)^kith_connections 3$`)
			if name == "closed" {
				awaitPage(t, admin+"/metrics", `(?m)^kith_log_dropped_total [1-9]`)
			}
			endMute(t, people)
			endMute(t, serve)

			port := nodetest.FreePort(t)
			dev, hush := startMute(t, pipe, "dev", "--people", "5", "--node.listen", port, "--node.admin", nodetest.FreePort(t), "--log.level", "debug")
			awaitPage(t, "http://"+port+"/readyz", "ready")
			hush()
			awaitPage(t, "http://"+port+"/docs/openapi.json", "paths")
			endMute(t, dev)
		})
	}
}

// startMute starts kith with both outputs into a pipe. hush makes that what the test
// is about, if it is not yet.
func startMute(t *testing.T, pipe func(*testing.T) (*os.File, func()), args ...string) (p *exec.Cmd, hush func()) {
	t.Helper()
	w, hush := pipe(t)
	p = exec.Command("kith", args...)
	p.Stdout, p.Stderr = w, w
	require.NoError(t, p.Start())
	require.NoError(t, w.Close())
	t.Cleanup(func() {
		if p.ProcessState == nil {
			_ = p.Process.Kill()
			_ = p.Wait()
		}
	})
	return p, hush
}

func endMute(t *testing.T, p *exec.Cmd) {
	t.Helper()
	require.NoError(t, p.Process.Signal(syscall.SIGTERM))
	over := make(chan error, 1)
	go func() { over <- p.Wait() }()
	select {
	case err := <-over:
		require.NoError(t, err, "%v", p.Args)
	case <-time.After(patience):
		_ = p.Process.Kill()
		<-over
		t.Fatalf("%v does not end", p.Args)
	}
}

// fullPipe takes nothing more, and its reader reads nothing.
func fullPipe(t *testing.T) (*os.File, func()) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { _ = r.Close() })
	for err == nil {
		require.NoError(t, w.SetWriteDeadline(time.Now().Add(poll)))
		_, err = w.Write(make([]byte, 4096))
	}
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
	return blocking(t, w), func() {}
}

// brokenPipe has a reader until it is told to end.
func brokenPipe(t *testing.T) (*os.File, func()) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	var over atomic.Bool
	read := make(chan struct{})
	go func() {
		defer close(read)
		_, _ = io.Copy(io.Discard, r)
	}()
	hush := func() {
		if over.CompareAndSwap(false, true) {
			_ = r.Close()
			<-read
		}
	}
	t.Cleanup(hush)
	return blocking(t, w), hush
}

// blocking makes writes wait, as those into a pipe of a shell or of systemd do.
func blocking(t *testing.T, w *os.File) *os.File {
	raw, err := w.SyscallConn()
	require.NoError(t, err)
	require.NoError(t, raw.Control(func(fd uintptr) { err = syscall.SetNonblock(int(fd), false) }))
	require.NoError(t, err)
	return w
}

// awaitPage asks until a page has what is looked for.
func awaitPage(t *testing.T, url, want string) {
	t.Helper()
	look := regexp.MustCompile(want)
	require.Eventually(t, func() bool {
		r, err := http.Get(url)
		if err != nil {
			return false
		}
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		return err == nil && r.StatusCode == http.StatusOK && look.Match(body)
	}, patience, 5*poll, "%s never has %s", url, want)
}

// stubborn writes nothing until it is let.
type stubborn struct {
	bytes.Buffer
	let  chan struct{}
	fail error
}

func (s *stubborn) Write(p []byte) (int, error) {
	<-s.let
	if s.fail != nil {
		return 0, s.fail
	}
	return s.Buffer.Write(p)
}

func TestOutlet_DropsWholeLinesAndSaysTheLast(t *testing.T) {
	to, dropped := &stubborn{let: make(chan struct{})}, new(atomic.Uint64)
	o := newOutlet(to, dropped)
	line, n := strings.Repeat("x", 1023)+"\n", 3*outletBytes/1024
	for range n {
		wrote, err := o.Write([]byte(line))
		require.NoError(t, err)
		require.Len(t, line, wrote)
	}
	lost := int(dropped.Load())
	require.GreaterOrEqual(t, lost, n/3, "at most one part under way and one that waits")
	o.end(time.Millisecond) // nobody reads: it does not wait for that
	close(to.let)
	<-o.done
	require.Equal(t, strings.Repeat(line, n-lost), to.String())

	to = &stubborn{let: make(chan struct{}), fail: errors.New("nobody reads")}
	close(to.let)
	dropped.Store(0)
	o = newOutlet(to, dropped)
	_, _ = o.Write([]byte("a\n"))
	_, _ = o.Write([]byte("b\n"))
	o.end(patience)
	require.EqualValues(t, 2, dropped.Load())
}
