package scenarios

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// kotlinExample is the compiled examples/kotlin.
type kotlinExample struct {
	java, classPath string
}

func compileKotlin(t *testing.T) kotlinExample {
	kotlinc := servers.Need(t, "kotlinc", "okhttp.jar", "json.jar")
	sources := []string{"../../examples/kotlin/KithClient.kt", "../../examples/kotlin/Main.kt"}
	for _, file := range sources {
		require.FileExists(t, file) // makes the test cache depend on it
	}
	okhttp, bin, jar := servers.Find("okhttp.jar"), filepath.Dir(kotlinc), filepath.Join(t.TempDir(), "client.jar")
	jars := strings.Join([]string{okhttp, filepath.Join(filepath.Dir(okhttp), "okio.jar"), servers.Find("json.jar")}, ":")
	cmd := exec.CommandContext(t.Context(), kotlinc, append([]string{"-J-XX:TieredStopAtLevel=1", "-Werror", "-cp", jars, "-include-runtime", "-d", jar}, sources...)...)
	// conda-forge's script expects an activated environment.
	cmd.Env = append(os.Environ(), "CONDA_PREFIX="+filepath.Dir(bin), "PATH="+bin+":"+os.Getenv("PATH"), "JAVA_HOME=")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	java, err := exec.LookPath(filepath.Join(bin, "java"))
	if err != nil {
		java = "java"
	}
	return kotlinExample{java, jar + ":" + jars}
}

// kotlinRun is one process of the example.
type kotlinRun struct {
	t     *testing.T
	cmd   *exec.Cmd
	input io.Writer
	out   nodetest.Buffer
	read  int // how much of out has been matched
}

func (k kotlinExample) run(t *testing.T, url, token, outbox string) *kotlinRun {
	r := &kotlinRun{t: t, cmd: exec.CommandContext(t.Context(), k.java, "-XX:TieredStopAtLevel=1", "-cp", k.classPath, "MainKt", socketURL(url), token, outbox)}
	var err error
	r.input, err = r.cmd.StdinPipe()
	require.NoError(t, err)
	r.cmd.Stdout, r.cmd.Stderr = &r.out, &r.out
	require.NoError(t, r.cmd.Start())
	t.Cleanup(r.kill)
	return r
}

func (r *kotlinRun) kill() {
	_ = r.cmd.Process.Kill()
	_ = r.cmd.Wait()
}

func (r *kotlinRun) enter(lines ...string) {
	_, err := io.WriteString(r.input, strings.Join(lines, "\n")+"\n")
	require.NoError(r.t, err)
}

func (r *kotlinRun) prints(text string) {
	r.t.Helper()
	eventually(r.t, func() bool {
		before, _, found := strings.Cut(r.out.String()[r.read:], text)
		if found {
			r.read += len(before) + len(text)
		}
		return found
	}, "%q in %s", text, &r.out)
}

func kotlinFix(metres float64) string { return fmt.Sprintf("fix %.7f 13.4", latNorth(metres)) }

func TestKotlinExample(t *testing.T) {
	servers.Integration(t)
	t.Parallel()
	example := compileKotlin(t)

	t.Run("a hide outlasts an outage and the end of the process", func(t *testing.T) {
		tw, outbox := newTown(t), filepath.Join(t.TempDir(), "outbox.json")
		tw.befriend("ann", "bob")
		bob, ann := tw.user("bob").at(0), example.run(t, tw.url, tw.token("ann"), outbox)
		ann.enter(kotlinFix(100))
		bob.sees("ann", 100)
		ann.prints("near: bob ")

		tw.close()
		ann.prints("near: \n")
		ann.enter("hide", "show")
		ann.prints("sharing: exact, waiting: 1")
		ann.prints("error: not connected")
		ann.kill()

		tw.open()
		bob, ann = tw.user("bob").at(0), example.run(t, tw.url, tw.token("ann"), outbox)
		ann.enter(kotlinFix(150))
		ann.prints("sharing: none, waiting: 0")
		eventually(t, func() bool { return strings.Count(tw.ask("ann", http.MethodGet, "/v1/history", nil), `"lat"`) == 2 })
		ann.enter("show")
		ann.prints("sharing: exact, waiting: 0")
		ann.enter(kotlinFix(200))
		bob.sees("ann", 200)
		require.False(t, bob.saw("ann", 150))
	})

	t.Run("without a socket, a hide uses HTTP and a backlog waits", func(t *testing.T) {
		tw := newTown(t)
		tw.befriend("ann")
		var admitted, answered atomic.Bool
		node := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(tw.url, "http://")
		}}
		front := tw.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/ws" && !admitted.Load() || r.Method == http.MethodPost && !answered.Swap(true) {
				http.Error(w, "{}", http.StatusForbidden)
			} else {
				node.ServeHTTP(w, r)
			}
		}))
		ann := example.run(t, front, tw.token("ann"), filepath.Join(t.TempDir(), "outbox.json"))
		ann.enter(append(slices.Repeat([]string{"fix 52.5123456 13.4123456"}, 1000), "hide")...)
		ann.prints("waiting: 1")
		t.Run("the hide", func(t *testing.T) {
			eventually(t, func() bool { return strings.Contains(ann.out.String(), "sharing: none, waiting: 0") })
			require.Equal(t, presence.None, tw.shareOf("ann"))
		})
		admitted.Store(true)
		eventually(t, func() bool {
			return strings.Count(tw.ask("ann", http.MethodGet, "/v1/history?limit=1000", nil), `"lat"`) == 1000
		}, "the backlog needs two frames")
	})

	t.Run("fixes wait until a refused hide has been sent again", func(t *testing.T) {
		frames, refusals := make(chan msg, 100), make(chan bool, 1)
		refusals <- true
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ws, err := websocket.Accept(w, r, nil)
			if err != nil { // a call over HTTP
				return
			}
			defer ws.CloseNow()
			for frame := (msg{}); wsjson.Read(r.Context(), ws, &frame) == nil; frame = (msg{}) {
				answer := msg{"type": "ok", "id": frame["id"]}
				if frame["type"] == "connect" {
					answer = msg{"type": "connected", "now": time.Now().Add(time.Hour).UnixMilli(), "config": msg{"max_frame_bytes": 1024}}
				} else if frames <- frame; len(refusals) > 0 && <-refusals {
					answer = msg{"type": "error", "id": frame["id"], "message": "Try again.", "temporary": true}
				}
				_ = wsjson.Write(r.Context(), ws, answer)
			}
		}))
		t.Cleanup(server.Close)
		example.run(t, server.URL, "token", filepath.Join(t.TempDir(), "outbox.json")).enter("hide 0.5", kotlinFix(0))
		eventually(t, func() bool { return len(frames) >= 3 })
		first, second, third := <-frames, <-frames, <-frames
		require.Equal(t, []any{"share", "none", first["key"], "fixes"}, []any{second["type"], second["mode"], second["key"], third["type"]})
		require.Greater(t, second["age_ms"], 500.0, "the hide has expired, and is sent all the same")
		require.InDelta(t, time.Now().Add(time.Hour).UnixMilli(), second["until"], float64(10*time.Minute/time.Millisecond), "by the server's clock")
	})
}
