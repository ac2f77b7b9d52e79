package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

// exampleBackend runs examples/backend. do sends it a command, if any, and waits for a new line of output.
func exampleBackend(t *testing.T, env []string) (do func(command, want string), stop func()) {
	const program = examples + "/backend/backend.mjs"
	_, err := os.Stat(program) // makes the test cache depend on the file
	require.NoError(t, err)
	out, cmd := &nodetest.Buffer{}, exec.Command("node", program)
	cmd.Env, cmd.Stdout, cmd.Stderr = env, out, out
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	stop = func() { _, _ = cmd.Process.Kill(), cmd.Wait() }
	t.Cleanup(stop)
	seen := 0
	return func(command, want string) {
		t.Helper()
		if command != "" {
			_, err := fmt.Fprintln(in, command)
			require.NoError(t, err)
		}
		require.Eventually(t, func() bool { return strings.Contains(out.String()[seen:], want) }, 2*time.Minute, 20*time.Millisecond, "no %s in:\n%s", want, out)
		seen += strings.Index(out.String()[seen:], want) + len(want)
	}, stop
}

// relay forwards requests to target, unless before returns false.
func relay(t *testing.T, target string, before func(*http.Request) bool) string {
	to, err := url.Parse(target)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(to)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if before(r) {
			proxy.ServeHTTP(w, r)
		} else {
			w.WriteHeader(http.StatusTooManyRequests) // uses up no retry
		}
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestE8_BackendExampleKeepsTheRemovalsOfUsers(t *testing.T) {
	servers.Need(t, "node", "openssl")
	t.Parallel()
	receiver, err := port.Spare()
	require.NoError(t, err)
	var delayed atomic.Bool
	hook := relay(t, "http://"+receiver, func(*http.Request) bool { return !delayed.Load() })
	settings := strings.ReplaceAll(shellBlocks(t, examples+"/backend/README.md")[0], "http://127.0.0.1:8071", hook)
	v := strings.Split(shell(t, ".", settings+`printf '%s|' "$KEY" "$SECRET" "$KITH_AUTH_CLIENT_FRIENDS" "$KITH_AUTH_SCOPED_KEYS" "$KITH_WEBHOOKS"`), "|")
	s := serve(t, "auth.client_friends="+v[2], "auth.scoped_keys="+v[3], "webhooks="+v[4])

	var beforePut atomic.Pointer[func()]
	api := relay(t, s.http, func(r *http.Request) bool {
		if f := beforePut.Load(); f != nil && r.Method == http.MethodPut {
			(*f)()
		}
		return true
	})
	_, number, _ := strings.Cut(receiver, ":")
	env := append(environment(), "KEY="+v[0], "SECRET="+v[1], "SERVER="+api, "PORT="+number, "TABLE="+filepath.Join(s.dir, "table.json"))
	do, stop := exampleBackend(t, env)
	do("", "listening")
	for _, friend := range []string{"bob", "carol", "dave", "erin"} {
		do("add alice "+friend, friend+"] added 0, removed 0, skipped []")
	}
	do("remove alice erin", "alice: [bob,carol,dave] added 0, removed 1")
	s.connect("erin", "phone").refused(obj{"type": "friend", "op": "request", "user": "alice"}, "forbidden", "")

	remove := obj{"type": "friend", "op": "remove", "user": "alice"}
	s.connect("bob", "phone").accepted(remove)
	do("", "friendship.ended: bob alice")
	do("sync alice", "alice: [carol,dave] added 0, removed 0")

	// The backend restarts and synchronizes before the event arrives.
	stop()
	delayed.Store(true)
	s.connect("carol", "phone").accepted(remove)
	do, _ = exampleBackend(t, env)
	do("", "listening")
	do("sync alice", "alice: [carol,dave] added 0, removed 0, skipped [carol]")
	delayed.Store(false)
	do("", "friendship.ended: carol alice")

	// The removal falls between the backend's read of its table and the arrival of its list.
	read, removed := make(chan struct{}), make(chan struct{})
	beforePut.Store(new(func() {
		beforePut.Store(nil)
		close(read)
		select {
		case <-removed:
		case <-t.Context().Done():
		}
	}))
	do("sync alice", "")
	select {
	case <-read:
	case <-time.After(patience):
		t.Fatal("the backend does not send the list")
	}
	s.connect("dave", "phone").accepted(remove)
	close(removed)
	do("", "alice: [dave] added 0, removed 0, skipped [dave]")
	do("", "friendship.ended: dave alice")
	do("sync alice", "alice: [] added 0, removed 0")
	do("add alice dave", "alice: [dave] added 0, removed 0, skipped []")
	require.Equal(t, http.StatusUnauthorized, request(t, "POST", "http://"+receiver, nil, `{"type":"friendship.ended"}`).status)
}
