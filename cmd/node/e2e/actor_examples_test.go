package e2e

import (
	"context"
	"crypto/rand"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/port"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node/nodetest"
	sdk "github.com/kith-nearby/kith/sdk/go/kith"
)

const look = 100 * time.Millisecond

// buildExample builds one of the Go modules in examples, and runs its own tests.
func buildExample(t *testing.T, name string) (program string) {
	servers.Integration(t)
	dir := filepath.Join(examples, name)
	sources, err := filepath.Glob(dir + "/*.go")
	require.NoError(t, err)
	for _, file := range sources {
		text, err := os.ReadFile(file) // reading tells the test cache
		require.NoError(t, err)
		if _, main, found := strings.Cut(string(text), "func main() {"); found {
			require.LessOrEqual(t, strings.Count(main, "\n"), 10)
		}
	}
	out := t.TempDir()
	run := func(workspace string, args ...string) {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK="+workspace)
		text, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", text)
	}
	run("off", "list", "-buildvcs=false", "-deps", "-test", ".") // its go.mod and go.sum are complete
	// In a workspace, the example shares the compiled packages of this module, also with -trimpath.
	workspace, program := filepath.Join(out, "go.work"), filepath.Join(out, name)
	run(workspace, "work", "init", ".", "../..")
	run(workspace, "build", "-o", program, "-buildvcs=false", "-ldflags=-s -w", ".")
	run(workspace, "test", "-vet=off", "-buildvcs=false", "-ldflags=-s -w", ".")
	return program
}

func spare(t *testing.T) string {
	address, err := port.Spare()
	require.NoError(t, err)
	return address
}

func endWithTest(t *testing.T, p *servers.Process) {
	t.Cleanup(func() {
		if p.Kill(); t.Failed() {
			t.Log(p)
		}
	})
}

// exampleDemo is the dev command of an example.
type exampleDemo struct {
	*servers.Process
	t      *testing.T
	public string // HOST:PORT
}

// startExampleDemo runs a README's "go run . dev" on other ports, and waits for the link to the room.
func startExampleDemo(t *testing.T, program, block string, env ...string) *exampleDemo {
	return startDemoUntil(t, `Four cyclists share the room "`+filepath.Base(program)+`"`, program, block, env...)
}

// startDemoUntil is startExampleDemo, but waits for the demo to print a text.
func startDemoUntil(t *testing.T, text, program, block string, env ...string) *exampleDemo {
	arguments, found := strings.CutPrefix(block, "go run . ")
	require.True(t, found, block)
	d, dir := &exampleDemo{t: t, public: spare(t)}, t.TempDir()
	cmd := exec.Command(program, append(strings.Fields(arguments), "--people", "20", "--tokens")...)
	cmd.Env = slices.Concat(environment(), env, []string{"TMPDIR=" + dir, "KITH_NODE_LISTEN=" + d.public, "KITH_NODE_ADMIN=127.0.0.1:0"})
	var err error
	d.Process, err = servers.Launch(cmd, dir)
	require.NoError(t, err)
	endWithTest(t, d.Process)
	require.NoError(t, d.Ready(t.Context(), func() bool { return strings.Contains(d.String(), text) }))
	return d
}

// printed returns the token or the key that the demo has printed under this name.
func (d *exampleDemo) printed(name string) string {
	found := regexp.MustCompile(`(?m)^  ` + name + ` +(\S+)$`).FindStringSubmatch(d.String())
	require.NotNil(d.t, found, name)
	return found[1]
}

// reader joins a room, and returns a function that waits for a message of its actor.
func (d *exampleDemo) reader(user, room string) (await func(text string)) {
	t, token := d.t, d.printed(user)
	client := sdk.New(sdk.Options{URL: "ws://" + d.public + "/v1/ws", Token: func(context.Context) (string, error) { return token, nil }})
	done := make(chan error, 1)
	go func() { done <- client.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	require.Eventually(t, func() bool {
		_, err := client.Room(t.Context(), "join", map[string]any{"room": room})
		return err == nil
	}, patience, look)
	return func(text string) {
		t.Helper()
		require.Eventually(t, func() bool {
			return slices.ContainsFunc(client.Rooms()[room].Messages, func(m sdk.RoomMessage) bool { return strings.HasPrefix(m.User, "#") && m.Text == text })
		}, patience, look, text)
	}
}

func (d *exampleDemo) interrupt() {
	d.Signal(syscall.SIGINT)
	require.Zero(d.t, d.ExitWithin(patience))
}

func TestE8_TripExample(t *testing.T) {
	servers.Need(t, "curl")
	t.Parallel()
	program := buildExample(t, "trip")
	blocks := shellBlocks(t, examples+"/trip/README.md")
	require.Len(t, blocks, 3)
	// plan repeats a command of the README until it succeeds, which it does silently.
	plan := func(t *testing.T, block, address string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			out, err := exec.CommandContext(t.Context(), "sh", "-ec", strings.ReplaceAll(block, "127.0.0.1:8081", address)).CombinedOutput()
			require.NoError(c, err)
			require.Empty(c, string(out))
		}, patience, look)
	}

	t.Run("README", func(t *testing.T) {
		plans := spare(t)
		d := startExampleDemo(t, program, blocks[0], "TRIP_LISTEN="+plans)
		chat := d.reader("bob", "trip")
		chat("Waiting for a courier.")
		plan(t, blocks[1], plans)
		chat("The courier is five minutes away.")
		chat("The courier is late.")
		plan(t, blocks[2], plans)
		d.reader("alice", "order-17")("The courier is late.")
		d.interrupt()
	})

	t.Run("its endpoint survives a node of the demo", func(t *testing.T) {
		plans := spare(t)
		d := startExampleDemo(t, program, blocks[0]+" --nodes 3", "TRIP_LISTEN="+plans)
		plan(t, blocks[1], plans)
		d.reader("bob", "trip")("The courier is five minutes away.")
		require.Equal(t, http.StatusNoContent, request(t, http.MethodPost, "http://"+d.public+"/dev/nodes/n1/kill", nil, nil).status)
		plan(t, blocks[2], plans)
		d.interrupt()
	})

	t.Run("it is operated like kith", func(t *testing.T) { operateTrip(t, program) })
}

func TestE8_ConvoyExample(t *testing.T) {
	servers.Need(t, "node")
	t.Parallel()
	program, dir := buildExample(t, "convoy"), examples+"/convoy"
	_, err := os.Stat(dir + "/vote.mjs") // makes the test cache depend on the file
	require.NoError(t, err)
	blocks := shellBlocks(t, dir+"/README.md")
	require.Len(t, blocks, 3)
	d := startExampleDemo(t, program, blocks[0])
	chat := d.reader("bob", "convoy")
	chat("Luis is more than 300 m from the leader.")

	terminal := "ALICE=" + d.printed("alice") + " BOB=" + d.printed("bob") + " KEY=" + d.printed("backend") + "\nexport KITH_NODE_LISTEN=" + d.public + "\n"
	here := strings.NewReplacer("127.0.0.1:8080", d.public, "go run .", program)
	require.Equal(t, "1 of 2 votes.\n2 of 2 votes.\n", shell(t, dir, terminal+here.Replace(blocks[1])))
	chat("Luis was voted out.")
	require.Regexp(t, `\nkind +convoy\nactor +running\nnode +n1\n`, shell(t, dir, terminal+here.Replace(blocks[2])))
	d.interrupt()
}

func TestE8_DispatchExample(t *testing.T) {
	servers.Need(t, "curl")
	t.Parallel()
	program, dir, api := buildExample(t, "dispatch"), examples+"/dispatch", spare(t)
	blocks := shellBlocks(t, dir+"/README.md")
	require.Len(t, blocks, 4)
	d := startDemoUntil(t, "Order demo-1: finished", program, blocks[0], "DISPATCH_LISTEN="+api)
	require.Regexp(t, `(?s)Order demo-1: offered to \S+\n.*Order demo-1: accepted by `, d.String())

	here := strings.NewReplacer("127.0.0.1:8080", d.public, "127.0.0.1:8081", api)
	// Each request may be repeated. On a slow machine an offer expires, and is made again.
	repeatUntil := func(want, script string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			out, err := exec.CommandContext(t.Context(), "sh", "-ec", "BOB="+d.printed("bob")+"\n"+here.Replace(script)).CombinedOutput()
			require.NoError(c, err, "%s", out)
			require.Contains(c, string(out), want)
		}, patience, 5*look)
	}
	repeatUntil(`{"order":"order-17","phase":"offered","driver":"bob",`, blocks[1])
	repeatUntil(`{"order":"order-17","phase":"finished","driver":"bob",`, blocks[2])
	d.interrupt()
}

// operateTrip takes the program from init to a cluster of three nodes without names.
func operateTrip(t *testing.T, program string) {
	dir := t.TempDir()
	operator := servers.Kith{Binary: program, Dir: dir, Flags: []string{"--config", filepath.Join(dir, "kith.yaml")}}
	run := func(t require.TestingT, k servers.Kith, args ...string) string {
		out, err := k.Command(context.Background(), args...).CombinedOutput()
		require.NoError(t, err, "%v: %s", args, out)
		return string(out)
	}
	require.Contains(t, run(t, operator, "init"), "Start the server with: trip serve")
	operator.Env = []string{
		longPause, "KITH_STORE_URL=" + nodetest.Postgres(t), "KITH_AUTH_AUTO_CREATE=true", "KITH_CLUSTER_SECRET=" + secret, "KITH_NODE_DRAIN_WITHIN=2m",
		"KITH_REDIS_URL=" + servers.Shared(t, servers.RedisVariable), "KITH_REDIS_STAGE=trip-" + strings.ToLower(rand.Text()[:12]),
	}
	run(t, operator, "migrate")

	var nodes [3]servers.Kith
	var processes [3]*servers.Process
	plans := []string{spare(t), spare(t), spare(t)}
	for i, level := range []string{"info", "info", "error"} {
		k := operator
		k.Dir, k.Public = t.TempDir(), spare(t)
		k.Env = append(slices.Clone(k.Env), "KITH_LOG_LEVEL="+level, "TRIP_LISTEN="+plans[i], "KITH_NODE_LISTEN="+k.Public,
			"KITH_NODE_ADMIN="+spare(t), "KITH_CLUSTER_GOSSIP="+spare(t), "KITH_CLUSTER_LINK="+spare(t))
		p, err := k.Serve(t.Context())
		require.NoError(t, err)
		endWithTest(t, p)
		nodes[i], processes[i] = k, p
	}
	processes[0].Signal(syscall.SIGHUP)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.Len(c, regexp.MustCompile(`(?m)^n-127-0-0-1-\d+#\d+ +live +\d+ +http:`).FindAllString(run(c, nodes[0], "status"), -1), 3)
		require.Contains(c, run(c, nodes[0], "doctor"), "all values are valid")
	}, patience, look)

	ann := http.Header{"Authorization": {"Bearer " + strings.TrimSpace(run(t, operator, "token", "ann"))}}
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		for _, call := range [][3]string{
			{http.MethodGet, nodes[1].Public + "/v1/me", ""},
			{http.MethodPut, plans[1] + "/trips/order-17", `{"customer":"ann","courier":"carl","lat":47.14,"lng":9.52,"due":"` + time.Now().Add(time.Hour).Format(time.RFC3339) + `"}`},
		} {
			a, err := tryRequest(call[0], "http://"+call[1], ann, call[2])
			require.NoError(c, err)
			require.Less(c, a.status, 300, "%s", a.body)
		}
		shown := run(c, nodes[2], "room", "show", "order-17")
		require.Regexp(c, `\nkind +trip\nactor +running\nnode +n-127-0-0-1-\d+\ndeadline +20.*\nstate +\d+ bytes\n`, shown)
		require.NotRegexp(c, `carl|47\.14`, shown+run(c, nodes[2], "room", "show", "order-17", "--json"))
	}, patience, look)

	taken := nodes[0] // by the first node's endpoint
	taken.Dir = t.TempDir()
	taken.Env = []string{"TRIP_LISTEN=" + plans[0], "KITH_NODE_LISTEN=127.0.0.1:0", "KITH_NODE_ADMIN=127.0.0.1:0"}
	failing, err := taken.Launch()
	require.NoError(t, err)
	require.Equal(t, 1, failing.ExitWithin(patience))
	require.Regexp(t, `\ntrip: listen tcp .*address already in use`, failing.String())

	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGTERM} {
		processes[i].Signal(signal)
		require.Zero(t, processes[i].ExitWithin(2*patience))
	}
	require.Contains(t, processes[0].String(), `"level":"INFO","msg":"draining","signal":"terminated"`)
	require.NotContains(t, processes[2].String(), `"INFO"`)
}
