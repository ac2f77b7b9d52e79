package dart

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
)

const pubspec = `name: app
environment:
  sdk: ^3.8.0
dependencies:
  kith_client:
    git:
      url: file://%s
      path: sdk/dart
`

// buildApp compiles the example as a package of its own, which gets the client from a git repository.
func buildApp(t *testing.T, dart *servers.Dart) string {
	git := servers.Need(t, "git")
	repository, app := t.TempDir(), t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(repository, "sdk", "dart"), os.DirFS(".")))
	for _, args := range [][]string{{"init"}, {"add", "."}, {"-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "-m", "Add the client"}} {
		cmd := exec.CommandContext(t.Context(), git, args...)
		cmd.Dir, cmd.Env = repository, []string{"GIT_CONFIG_NOSYSTEM=1"}
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	require.NoError(t, os.CopyFS(app, os.DirFS("example")))
	require.NoError(t, os.WriteFile(filepath.Join(app, "pubspec.yaml"), fmt.Appendf(nil, pubspec, repository), 0o600))
	dart.Run(app, "pub", "get", "--offline")
	return dart.Compile(app, "track.dart")
}

// proxy forwards to a node. On each connection, it loses all that the node sends from the first
// occurrence of marker on. It returns its URL.
func proxy(t *testing.T, url, marker string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var all sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	all.Go(func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			server, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
			if !assert.NoError(t, err) {
				return
			}
			all.Go(func() {
				_, _ = io.Copy(server, client)
				_, _ = client.Close(), server.Close()
			})
			all.Go(func() {
				var seen []byte
				for buf := make([]byte, 4096); ; {
					n, err := server.Read(buf)
					if seen = append(seen, buf[:n]...); err != nil || bytes.Contains(seen, []byte(marker)) {
						return
					}
					_, _ = client.Write(buf[:n])
				}
			})
		}
	})
	return "http://" + l.Addr().String()
}

// latitudes returns those in the history of the token's user, in time order.
func latitudes(t require.TestingT, url, token string) (all []float64) {
	request, err := http.NewRequest(http.MethodGet, url+"/v1/history?limit=1000", nil)
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	var page struct{ Fixes []struct{ Lat float64 } }
	require.NoError(t, json.NewDecoder(response.Body).Decode(&page))
	for _, fix := range page.Fixes {
		all = append(all, fix.Lat)
	}
	return all
}

func TestD1_a_killed_app_delivers_each_fix_once(t *testing.T) {
	dart := needDart(t)
	app, queue := buildApp(t, dart), filepath.Join(t.TempDir(), "queue")
	url, issue := startNode(t)
	token := issue("alice")
	var reported []float64
	// run gives the app 20 more fixes, and kills it once it has printed a line and history has so many.
	run := func(through, line string, stored int) {
		ctx, kill := context.WithCancel(t.Context())
		var out nodetest.Buffer
		cmd := dart.Command(ctx, app, through, "alice", token, queue)
		cmd.Stdout, cmd.Stderr = &out, &out
		in, err := cmd.StdinPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		defer func() {
			kill()
			assert.EqualError(t, cmd.Wait(), "signal: killed")
		}()
		for range 20 {
			reported = append(reported, float64(len(reported)+1))
			_, err := fmt.Fprintln(in, len(reported), 13.4)
			require.NoError(t, err)
		}
		require.EventuallyWithT(t, func(t *assert.CollectT) {
			require.Contains(t, out.String(), "\n"+line+"\n")
			require.Len(t, latitudes(t, url, token), stored)
		}, 3*time.Minute, 300*time.Millisecond)
	}
	run(proxy(t, url, "HTTP"), "20 pending", 0)   // it never connects
	run(proxy(t, url, `"ack"`), "40 pending", 40) // the node stores all, but the app does not learn it
	run(url, "0 pending", 60)
	require.ElementsMatch(t, reported, latitudes(t, url, token))
}
