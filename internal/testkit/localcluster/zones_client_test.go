//go:build faults

package localcluster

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
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// zones is a cluster that runs zonenode.
type zones struct {
	*Cluster
	client *http.Client
	pause  time.Duration // between two requests of a client

	mu      sync.Mutex
	entries []zoneEntry // the nodes that take requests
}

type zoneEntry struct {
	*Node
	requests *sync.WaitGroup // in progress
}

// zoneOrder and zoneState mirror the types of zonenode.
type (
	zoneOrder struct {
		Count, Save, Stop bool
		HoldUntil         time.Time
	}
	zoneState struct {
		Count          int
		Held, Released time.Time
		Tenure         uint64
	}
)

const zoneProgram = "internal/testkit/localcluster/zonenode"

// buildZones builds zonenode with the module in a directory.
func buildZones(t *testing.T, module string) (program string) {
	program = filepath.Join(t.TempDir(), "zonenode")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-trimpath", "-o", program, "./"+zoneProgram)
	cmd.Dir = module
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

func buildZonesWithLastRelease(t *testing.T) (program string) {
	module := t.TempDir()
	archive := filepath.Join(module, "source.tar")
	run(t, "git", "-C", "../../..", "archive", "-o", archive, lastRelease)
	run(t, "tar", "-C", module, "-xf", archive)
	require.NoError(t, os.RemoveAll(filepath.Join(module, zoneProgram)))
	require.NoError(t, os.CopyFS(filepath.Join(module, zoneProgram), os.DirFS("zonenode")))
	return buildZones(t, module)
}

func startZones(t *testing.T, program string) *zones {
	opt := namespaces(t, 3)
	opt.Binary = program
	return zonesOf(t, start(t, opt), 30*time.Millisecond)
}

func zonesOf(t *testing.T, c *Cluster, pause time.Duration) *zones {
	z := &zones{Cluster: c, pause: pause}
	z.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		MaxIdleConnsPerHost: zoneCount,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			name, _, _ := net.SplitHostPort(address)
			return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(z.Dir, name, "zones.sock"))
		},
	}}
	for _, n := range z.Nodes {
		z.admit(t, n)
	}
	return z
}

func (z *zones) post(n *Node, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	resp, err := z.client.Post("http://"+n.Name+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s (%v)", n.Name, resp.Status, bytes.TrimSpace(text), err)
	}
	return json.Unmarshal(text, out)
}

func (z *zones) ask(n *Node, key string, o zoneOrder) (s zoneState, err error) {
	err = z.post(n, "/zones/"+key, o, &s)
	return s, err
}

func (z *zones) must(t *testing.T, n *Node, key string, o zoneOrder) zoneState {
	t.Helper()
	s, err := z.ask(n, key, o)
	require.NoError(t, err, key)
	return s
}

// setSkew also waits until the node takes requests.
func (z *zones) setSkew(t *testing.T, n *Node, skew time.Duration) {
	eventually(t, patience, func() error { return z.post(n, "/skew", skew, new(any)) })
}

// admit puts a node into use, once it takes requests.
func (z *zones) admit(t *testing.T, n *Node) {
	z.setSkew(t, n, 0)
	z.mu.Lock()
	defer z.mu.Unlock()
	z.entries = append(z.entries, zoneEntry{n, new(sync.WaitGroup)})
}

// withdraw takes a node out of use, as a load balancer would, and waits for its requests.
func (z *zones) withdraw(n *Node) {
	z.mu.Lock()
	i := slices.IndexFunc(z.entries, func(e zoneEntry) bool { return e.Node == n })
	requests := z.entries[i].requests
	z.entries = slices.Delete(z.entries, i, i+1)
	z.mu.Unlock()
	requests.Wait()
}

// askNext asks a zone through the node whose turn it is.
func (z *zones) askNext(turn int, key string, o zoneOrder) (zoneState, error) {
	z.mu.Lock()
	e := z.entries[turn%len(z.entries)]
	e.requests.Add(1)
	z.mu.Unlock()
	defer e.requests.Done()
	return z.ask(e.Node, key, o)
}

func (z *zones) stop(t *testing.T, n *Node) {
	z.withdraw(n)
	n.Signal(syscall.SIGTERM)
	assert.Zero(t, n.ExitWithin(patience), "exit code of %s", n.Name)
}

func (z *zones) resume(t *testing.T, n *Node) {
	require.NoError(t, n.Start(t.Context()))
	z.admit(t, n)
}

const zoneCount = 30

func zoneKeys(prefix string) (keys []string) {
	for i := range zoneCount {
		keys = append(keys, fmt.Sprint(prefix, i))
	}
	return keys
}

// tally is what the clients of a load have seen.
type tally struct {
	requests int
	failures []string
	losses   []string // counts that did not rise
	slowest  time.Duration
}

// under runs a fault while one client for each zone counts through the nodes in turn.
func (z *zones) under(prefix string, o zoneOrder, fault func()) (seen tally) {
	ctx, cancel := context.WithCancel(context.Background())
	var mu sync.Mutex
	var clients, begun sync.WaitGroup
	for i, key := range zoneKeys(prefix) {
		begun.Add(1)
		began := sync.OnceFunc(begun.Done)
		clients.Go(func() {
			for turn, last := i, 0; ctx.Err() == nil; turn++ {
				sent := time.Now()
				s, err := z.askNext(turn, key, o)
				mu.Lock()
				seen.requests, seen.slowest = seen.requests+1, max(seen.slowest, time.Since(sent))
				switch {
				case err != nil:
					seen.failures = append(seen.failures, fmt.Sprintf("%s: %v", key, err))
				case s.Count <= last:
					seen.losses = append(seen.losses, fmt.Sprintf("%s: %d after %d", key, s.Count, last))
					fallthrough
				default:
					last = s.Count
				}
				mu.Unlock()
				began()
				time.Sleep(z.pause)
			}
		})
	}
	defer cancel()
	begun.Wait()
	fault()
	time.Sleep(time.Second) // the last move is noticed by the next requests
	cancel()
	clients.Wait()
	return seen
}
