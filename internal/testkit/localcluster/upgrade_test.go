//go:build faults

package localcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
)

// The commits of the last release, and of the one before it.
const lastRelease, unsupportedRelease = "e6275f1a", "972a3b0b"

// TestFault_RollingUpgrade replaces the nodes of the last release one at a time, and then goes back
// in the same way. A crowd and kith sim report all the time, and users block and hide at every node.
func TestFault_RollingUpgrade(t *testing.T) {
	t.Parallel()
	current := currentBinary(t)
	old, err := releaseBinary(t.Context(), lastRelease)
	require.NoError(t, err)
	c := busyCrowd(t, Options{Binary: old, Archive: true, Settings: pushSettings + gatheringSettings})
	stopSim := c.simulate(t, current)
	checks := []func(*testing.T, *Node){
		prepareFamily(t, c.Cluster), prepareChoices(c.Cluster), prepareKeptRoom(t, c.Cluster), preparePool(t, c.Cluster, current), prepareLinks(c.Cluster),
		prepareDevices(c.Cluster), keepChoosing(t, c.Cluster),
	}
	// Of two nodes, the one whose name sorts first dials. The middle one therefore both accepts and dials a link.
	order := []*Node{c.Nodes[1], c.Nodes[0], c.Nodes[2]}
	for _, way := range []struct{ name, binary string }{{"up", current}, {"back", old}} {
		c.opt.Binary = way.binary
		for i, n := range order {
			restart(t, n)
			time.Sleep(2 * c.interval)
			mixed := c.friendsAcross(order[:i+1])
			t.Logf("%s, %s: %d pairs in range span both releases; views correct after %v at rest", way.name, n.Name, mixed, c.rest())
			if i == 1 { // the first node gets users only when the second one drains
				require.Positive(t, mixed)
			}
			for _, check := range checks {
				check(t, n)
			}
			if n != order[2] {
				t.Run(way.name+"_ChangesAfter_"+n.Name, func(t *testing.T) { c.checkChanges(t, way.name+"-"+n.Name, order[2], n) })
			}
		}
		c.verify()
	}
	assert.NoError(t, c.takeFalseEvents())
	stopSim()
}

// checkChanges makes each privacy change at either of two nodes, with the viewer at the other.
func (c *Cluster) checkChanges(t *testing.T, name string, a, b *Node) {
	var couples []*couple
	for _, change := range privacyChanges {
		couples = append(couples, newCouple(t, c, "a-"+name, change, a, b), newCouple(t, c, "b-"+name, change, b, a))
	}
	for _, p := range couples {
		require.NoError(t, p.withdraw(t.Context()), p.change)
	}
	assert.NoError(t, checkWithdrawn(t.Context(), couples))
	assert.Equal(t, "0", c.sql(t, wrongLists))
}

// simulate starts kith sim behind the load balancer. stop fails the test if it has found a fault.
func (c *Cluster) simulate(t *testing.T, binary string) (stop func()) {
	k := c.kith()
	k.Binary = binary
	// The last release has another rule for coarse fixes, and the oracle knows only this one's.
	cmd := k.Command(t.Context(), "sim", "--url", c.SocketURL(), "--city", "Berlin", "--users", "100", "--interval", "5s", "--coarse", "0", "--approximate", "0")
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	require.NoError(t, cmd.Start())
	return func() {
		require.NoError(t, cmd.Process.Signal(os.Interrupt))
		assert.NoError(t, cmd.Wait())
		t.Logf("kith sim: %s", out.Bytes()[max(0, out.Len()-2000):])
	}
}

// TestFault_RollingUpgradeSkipsNoRelease starts a node beside those of two releases ago: before the
// last release has migrated the database, after that, and once all nodes have stopped.
// A node of the old release must then be unable to return.
func TestFault_RollingUpgradeSkipsNoRelease(t *testing.T) {
	t.Parallel()
	oldest, err := releaseBinary(t.Context(), unsupportedRelease)
	require.NoError(t, err)
	last, err := releaseBinary(t.Context(), lastRelease)
	require.NoError(t, err)
	current := currentBinary(t)
	c := start(t, Options{Binary: oldest})
	first := c.Nodes[0]
	for _, previous := range []string{oldest, last} {
		c.opt.Binary = previous
		restart(t, first)
		stopNode(t, first)
		schema := c.sql(t, "SELECT max(version_id) FROM kith_version")
		c.opt.Binary = current
		require.ErrorContains(t, first.Start(t.Context()), "upgrade all nodes to Kith 0.12 first, or stop all of them")
		require.Equal(t, schema, c.sql(t, "SELECT max(version_id) FROM kith_version"))
		c.opt.Binary = previous
		require.NoError(t, first.Start(t.Context()))
	}
	for _, n := range c.Nodes {
		stopNode(t, n)
	}
	c.opt.Binary = current
	for _, n := range c.Nodes {
		require.NoError(t, n.Start(t.Context()))
	}
	c.checkChanges(t, "all", c.Nodes[0], c.Nodes[1])

	stopNode(t, first)
	c.opt.Binary = oldest
	// The refusal comes from the database if a migration needs 0.12, and otherwise from the other nodes.
	require.Regexp(t, `use (Kith )?0\.12 or later`, first.Start(t.Context()))
}

func stopNode(t *testing.T, n *Node) {
	n.Signal(syscall.SIGTERM)
	require.Eventually(t, n.Exited, patience, 20*time.Millisecond)
}

// TestFault_RollingUpgradeBesideADump starts the first new node while pg_dump holds its locks.
// The running nodes must keep working while that node starts. It waits for the dump only if it migrates.
func TestFault_RollingUpgradeBesideADump(t *testing.T) {
	t.Parallel()
	old, err := releaseBinary(t.Context(), lastRelease)
	require.NoError(t, err)
	c := start(t, Options{Binary: old})
	c.opt.Binary = currentBinary(t)
	first := c.Nodes[0]
	stopNode(t, first)

	finishDump := pgtest.HoldDump(t, c.primaryURL)
	started := make(chan error, 1)
	go func() { started <- first.Start(t.Context()) }()
	for round := 0; round < 40 || len(started) == 0; round++ {
		if round == 30 {
			finishDump()
		}
		n, user := c.Nodes[1+round%2], fmt.Sprint("user", round)
		require.NoError(t, call(t.Context(), http.MethodPut, "http://"+n.Public+"/v1/users/"+user, c.APIKey, nil, nil))
		d := c.connect(t, n, user, "")
		require.Eventually(t, func() bool { return d.Stats().Connections > 0 }, httpClient.Timeout, 10*time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), httpClient.Timeout)
		_, err := d.SetSOS(ctx, true)
		assert.NoError(t, errors.Join(err, d.Share(ctx, "", "none", 0)), "round %d", round)
		cancel()
		time.Sleep(200 * time.Millisecond)
	}
	require.NoError(t, <-started)
}

// wrongLists counts the users of couples whose friend list differs from the table.
const wrongLists = `SELECT count(*) FROM "user" u WHERE public ~ '-(subject|viewer)$' AND friend_entries(id) <>
	(SELECT coalesce(string_agg(entry, ',' ORDER BY friend), '') FROM friendship f, friend_entry(u.id, friend) entry WHERE f."user" = u.id)`

func (c *Cluster) compact(t *testing.T) {
	out, err := c.Command("history", "compact").CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// friendsAcross counts the pairs of friends in range that have exactly one member on these nodes.
func (c *crowd) friendsAcross(nodes []*Node) (pairs int) {
	inside := map[string]bool{}
	for user, home := range c.allHomes() {
		inside[user] = slices.ContainsFunc(nodes, func(n *Node) bool { return n.Name == home })
	}
	for _, p := range c.people {
		for _, f := range p.friends {
			if inside[p.Name] && !inside[f.Name] && alwaysNear(p, f) {
				pairs++
			}
		}
	}
	return pairs
}

// releaseBinary builds a release from git history, unless it is in bin/ already.
func releaseBinary(ctx context.Context, commit string) (string, error) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		return "", err
	}
	path := filepath.Join(root, "bin", "kith-"+commit)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	fmt.Println("building", path)
	source, err := os.MkdirTemp("", "kith-release-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	archive := filepath.Join(source, "source.tar")
	for _, args := range [][]string{
		{"git", "-C", root, "archive", "-o", archive, commit},
		{"tar", "-xf", archive},
		{"go", "build", "-buildvcs=false", "-trimpath", "-ldflags", "-s -w -X main.version=" + commit, "-o", path + ".tmp", "./cmd/kith"},
	} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Dir, cmd.Env = source, append(os.Environ(), "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("cannot build %s; run `git fetch --unshallow`, or copy that release's binary to %s: %s: %w\n%s", commit, path, args[0], err, out)
		}
	}
	return path, os.Rename(path+".tmp", path)
}
