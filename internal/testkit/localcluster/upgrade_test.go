//go:build faults

package localcluster

import (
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

// TestFault_RollingUpgrade replaces the nodes of a past release one at a time, under load.
// The first new node migrates the schema. Old nodes must keep working after that, but none
// is restarted: releases up to 0.5 refuse a schema that is newer than their own.
func TestFault_RollingUpgrade(t *testing.T) {
	t.Parallel()
	for _, r := range releases {
		t.Run(r.commit, r.upgrade)
	}
}

var releases = []release{
	{"41e4a2b", Options{Archive: true, Settings: pushSettings}, prepareFamily},
	{"5602c1a", Options{Archive: true, Settings: pushSettings}, prepareFamily},
	{"bac7e9d", Options{}, prepareConversion},
}

// release is a commit from which a cluster must upgrade one node at a time.
type release struct {
	commit string
	opt    Options
	// prepare runs on the old cluster, and returns a check to run after each node's upgrade.
	prepare func(*testing.T, *Cluster) func(t *testing.T, upgraded *Node)
}

func (r release) upgrade(t *testing.T) {
	current := currentBinary(t)
	var err error
	r.opt.Binary, err = releaseBinary(t.Context(), r.commit)
	require.NoError(t, err)
	c := busyCrowd(t, r.opt)
	check := r.prepare(t, c.Cluster)
	c.opt.Binary = current
	first, last := c.Nodes[0], c.Nodes[len(c.Nodes)-1]
	for i, n := range c.Nodes {
		restart(t, n)
		if n == last {
			break
		}
		time.Sleep(2 * c.interval)
		mixed := c.friendsAcross(c.Nodes[:i+1])
		t.Logf("%s upgraded: %d pairs in range span both versions; views correct after %v at rest", n.Name, mixed, c.rest())
		if n != first { // the first node gets users only when the second one drains
			require.Positive(t, mixed)
		}
		check(t, n)
		t.Run("ChangesAfter_"+n.Name, func(t *testing.T) {
			var couples []*couple
			for _, change := range privacyChanges {
				couples = append(couples,
					newCouple(t, c.Cluster, "old-"+n.Name, change, last, n),
					newCouple(t, c.Cluster, "new-"+n.Name, change, n, last))
			}
			for _, p := range couples {
				require.NoError(t, p.withdraw(t.Context()), p.change)
			}
			assert.NoError(t, checkWithdrawn(t.Context(), couples))
			assert.Equal(t, "0", c.sql(t, wrongLists))
		})
	}
	c.verify()
	check(t, last)
	c.verify()
	assert.NoError(t, c.takeFalseEvents())
}

// TestFault_RollingUpgradeBesideADump starts the first new node while pg_dump holds its locks.
// The migrations from 0.4 need exclusive locks, so that node has to wait for the dump.
func TestFault_RollingUpgradeBesideADump(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"41e4a2b", "5602c1a"} {
		t.Run(commit, func(t *testing.T) {
			old, err := releaseBinary(t.Context(), commit)
			require.NoError(t, err)
			c := start(t, Options{Binary: old})
			c.opt.Binary = currentBinary(t)
			first := c.Nodes[0]
			first.Signal(syscall.SIGTERM)
			require.Eventually(t, first.Exited, patience, 20*time.Millisecond)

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
		})
	}
}

// wrongLists counts the users of couples whose friend list differs from the table.
const wrongLists = `SELECT count(*) FROM "user" u WHERE public ~ '-(subject|viewer)$' AND friend_entries(id) <>
	(SELECT coalesce(string_agg(entry, ',' ORDER BY friend), '') FROM friendship f, friend_entry(u.id, friend) entry WHERE f."user" = u.id)`

// prepareConversion returns a check that history is converted once no old node is left, and not before.
func prepareConversion(_ *testing.T, c *Cluster) func(*testing.T, *Node) {
	return func(t *testing.T, upgraded *Node) {
		if upgraded != c.Nodes[len(c.Nodes)-1] {
			out, err := c.Command("history", "compact").CombinedOutput()
			require.Error(t, err)
			require.Contains(t, string(out), "nodes of an earlier release use the database")
			return
		}
		eventually(t, 3*time.Minute, func() error { // the nodes convert history by themselves
			if scrape(upgraded).get(t, "kith_history_converting") != 0 {
				return errors.New("history is not converted")
			}
			return nil
		})
		c.compact(t)
	}
}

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
