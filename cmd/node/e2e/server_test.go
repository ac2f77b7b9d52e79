package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	secret = "a secret of the end-to-end tests"
	apiKey = "an operator of the tests"
)

// server is a `kith serve` process, with its data. It may be stopped and
// started again on the same data and ports.
type server struct {
	t        testing.TB
	dir      string
	settings []string // key=value

	process *servers.Process // the latest
	http    string           // http://HOST:PORT of the public port
	admin   string
}

// serve starts a node with these settings, key=value each, besides those that
// all tests have. It is ended with the test.
func serve(t testing.TB, settings ...string) *server {
	t.Helper()
	s := prepare(t, settings...)
	s.start()
	return s
}

// prepare is serve without the start.
func prepare(t testing.TB, settings ...string) *server {
	t.Helper()
	servers.Integration(t)
	s := &server{t: t, dir: t.TempDir(), settings: settings}
	for _, url := range []*string{&s.http, &s.admin} {
		address, err := port.Spare() // it may be started again on them
		require.NoError(t, err)
		*url = "http://" + address
	}
	yaml := fmt.Sprintf("node: {data: data}\nauth: {hs256_secret: %q, api_keys: [%q], auto_create: true}\n"+
		"gateway: {fixes_per_s: 1000}\npresence: {max_speed_mps: 0}\n", secret, apiKey)
	require.NoError(t, os.WriteFile(s.file(), []byte(yaml), 0o600))
	t.Cleanup(func() {
		if s.process != nil {
			s.kill()
		}
	})
	return s
}

func (s *server) file() string { return filepath.Join(s.dir, "kith.yaml") }

func (s *server) kith() servers.Kith {
	public := strings.TrimPrefix(s.http, "http://")
	flags := []string{"--config", s.file(), "--set", "node.listen=" + public, "--set", "node.admin=" + strings.TrimPrefix(s.admin, "http://")}
	for _, kv := range s.settings {
		flags = append(flags, "--set", kv)
	}
	return servers.Kith{Binary: kith, Dir: s.dir, Flags: flags, Env: []string{longPause}, Public: public}
}

// longPause allows for a busy machine, which may stall a node.
const longPause = "KITH_NODE_MAX_PAUSE=1m"

func environment() []string { return append(servers.Environ(), longPause) }

// run runs a command of kith with this node's settings to its end.
func (s *server) run(command ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	out, err := s.kith().Command(ctx, command...).CombinedOutput()
	require.NoError(s.t, err, "kith %s: %s", strings.Join(command, " "), out)
	return string(out)
}

// launch starts the process and does not wait for it to serve.
func (s *server) launch() {
	s.t.Helper()
	var err error
	s.process, err = s.kith().Launch()
	require.NoError(s.t, err)
}

// start starts the process and waits until it serves.
func (s *server) start() {
	s.t.Helper()
	var err error
	s.process, err = s.kith().Serve(s.t.Context())
	require.NoError(s.t, err)
}

// kill ends the process with SIGKILL and waits for its end. It reports whether
// that is what ended it.
func (s *server) kill() bool {
	running := !s.process.Exited()
	s.process.Kill()
	return running && s.process.Wait() == -1
}

// signal sends a signal; exit waits for what follows.
func (s *server) signal(sig syscall.Signal) {
	s.t.Helper()
	s.alive()
	s.process.Signal(sig)
}

// exit waits for the end of the process and returns its exit code.
func (s *server) exit(within time.Duration) int {
	s.t.Helper()
	code := s.process.ExitWithin(within)
	require.NotEqual(s.t, -1, code, "the node did not exit by itself within %v:\n%s", within, s.process)
	return code
}

// alive fails the test if the process has ended.
func (s *server) alive() {
	s.t.Helper()
	require.False(s.t, s.process.Exited(), "the node has ended:\n%s", s.process)
}

func (s *server) pid() int { return s.process.PID() }
