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
	// away is locked while a node takes no requests. Those in progress hold it for reading.
	away map[*Node]*sync.RWMutex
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
	z := &zones{Cluster: start(t, opt), away: map[*Node]*sync.RWMutex{}}
	z.client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		MaxIdleConnsPerHost: zoneCount,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			name, _, _ := net.SplitHostPort(address)
			return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(z.Dir, name, "zones.sock"))
		},
	}}
	for _, n := range z.Nodes {
		z.away[n] = new(sync.RWMutex)
		z.setSkew(t, n, 0)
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

// stop takes a node out of use, as a load balancer would, and drains it.
func (z *zones) stop(t *testing.T, n *Node) {
	z.away[n].Lock()
	n.Signal(syscall.SIGTERM)
	assert.Zero(t, n.ExitWithin(patience), "exit code of %s", n.Name)
}

func (z *zones) resume(t *testing.T, n *Node) {
	require.NoError(t, n.Start(t.Context()))
	z.setSkew(t, n, 0)
	z.away[n].Unlock()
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
				n := z.Nodes[turn%len(z.Nodes)]
				if !z.away[n].TryRLock() {
					continue
				}
				sent := time.Now()
				s, err := z.ask(n, key, o)
				z.away[n].RUnlock()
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
				time.Sleep(30 * time.Millisecond)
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
