//go:build faults

package localcluster

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestFault_Zones runs the scenarios of durable actors on the same three nodes.
func TestFault_Zones(t *testing.T) {
	z := startZones(t, buildZones(t, "../../.."))
	for _, scenario := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"Overdue", z.overdue},
		{"Restore", z.restore},
		{"FirstSave", z.firstSave},
		{"Deploys", z.deploys},
		{"Rooms", z.rooms},
		{"LastRelease", z.lastRelease},
		{"Renumbered", z.renumbered},
		{"Clock", z.clock},
	} {
		t.Run(scenario.name, scenario.run)
	}
}

func (z *zones) whileStopped(t *testing.T, do func()) {
	for _, n := range z.Nodes {
		z.stop(t, n)
	}
	do()
	for _, n := range z.Nodes {
		z.resume(t, n)
	}
}

// overdue asks zones whose deadline has passed before any node has woken them.
func (z *zones) overdue(t *testing.T) {
	keys := zoneKeys("overdue")
	for _, key := range keys {
		z.must(t, z.Nodes[0], key, zoneOrder{HoldUntil: time.Now().Add(time.Hour), Stop: true})
	}
	// The rows of durable_due stay in the future, so that the requests always come first.
	z.sql(t, "UPDATE durable_actor SET wake = wake - 110 * 60000 WHERE key LIKE 'overdue%'")
	for i, key := range keys {
		assert.Zero(t, z.must(t, z.Nodes[i%3], key, zoneOrder{}).Held, key)
	}
}

func (z *zones) restore(t *testing.T) {
	load := func(key string) uint64 { return z.must(t, z.Nodes[0], key, zoneOrder{Save: true, Stop: true}).Tenure }
	load("restored")
	dump := filepath.Join(t.TempDir(), "kith.dump")
	run(t, "pg_dump", "--format=custom", "--file="+dump, z.primaryURL)
	var last uint64
	for range 100 {
		last = load("restored")
	}
	z.whileStopped(t, func() {
		z.sql(t, "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
		run(t, "pg_restore", "--exit-on-error", "--no-owner", "--dbname="+z.primaryURL, dump)
		eventually(t, patience, func() error { // the restored leases must expire
			if out, err := z.Command("restore", "--in-place").CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
	})
	assert.Greater(t, load("restored"), last)
	assert.Greater(t, load("created-after-the-restore"), last)
}

func (z *zones) awaitMembers(t *testing.T, counts ...int) {
	eventually(t, patience, func() error {
		for i, n := range z.Nodes {
			if members := int(scrape(n)["kith_members"]); members != counts[i] {
				return fmt.Errorf("%s sees %d members", n.Name, members)
			}
		}
		return nil
	})
}

// firstSave lets both sides of a partition load zones that have no row.
func (z *zones) firstSave(t *testing.T) {
	a, b := z.Nodes[0], z.Nodes[1]
	heal := drop(t, a, addressesOf(b, z.Nodes[2]), inbound, outbound)
	defer z.awaitMembers(t, 3, 3, 3)
	defer heal()
	z.awaitMembers(t, 1, 2, 2)
	for _, key := range zoneKeys("first") {
		earlier, later := z.must(t, a, key, zoneOrder{}), z.must(t, b, key, zoneOrder{})
		require.Greater(t, later.Tenure, earlier.Tenure)
		_, err := z.ask(a, key, zoneOrder{Save: true})
		require.Error(t, err, "the earlier copy of %s has saved", key)
		require.Equal(t, later.Tenure, z.must(t, b, key, zoneOrder{Save: true}).Tenure)
	}
}

// deploys replaces each node twenty times, under counts that only Stopping saves.
func (z *zones) deploys(t *testing.T) {
	seen := z.under("deploy", zoneOrder{Count: true}, func() { z.deploy(t, 20) })
	seen.checkFlawless(t)
}

func (z *zones) deploy(t *testing.T, times int) {
	for range times {
		for _, n := range z.Nodes {
			z.stop(t, n)
			z.resume(t, n)
		}
	}
}

func (seen *tally) checkFlawless(t *testing.T) {
	assert.NoError(t, summary(seen.losses), "lost saves")
	assert.NoError(t, summary(seen.failures), "failed requests")
	assert.LessOrEqual(t, seen.slowest, 2*time.Second, "the longest unavailability of a zone")
	t.Logf("RESULT %s: %d requests, %d failed, %d counts lost; the slowest took %v", t.Name(), seen.requests, len(seen.failures), len(seen.losses), seen.slowest)
}

// rooms deploys under requests to room actors, whose answers wait for a save.
func (z *zones) rooms(t *testing.T) {
	for _, key := range zoneKeys("room") {
		require.NoError(t, call(t.Context(), http.MethodPut, z.URL+"/v1/users/owner-of-"+key, z.APIKey, struct{}{}, nil))
		require.NoError(t, z.post(z.Nodes[0], "/rooms", key, new(any)))
	}
	seen := z.under("room", zoneOrder{Count: true, Save: true}, func() { z.deploy(t, 3) })
	seen.checkFlawless(t)
}

// lastRelease deploys the last release, and then this one again.
func (z *zones) lastRelease(t *testing.T) {
	current := z.opt.Binary
	defer func() { z.opt.Binary = current }()
	for _, program := range []string{buildZonesWithLastRelease(t), current} {
		z.opt.Binary = program
		seen := z.under("mixed", zoneOrder{Count: true, Save: true}, func() {
			for _, n := range z.Nodes {
				z.stop(t, n)
				if program != current {
					z.resume(t, n)
					continue
				}
				joined := z.under("joined-"+n.Name, zoneOrder{Count: true}, func() { z.resume(t, n) })
				assert.NoError(t, summary(joined.losses), "%s waits for the copies on nodes of either release", n.Name)
			}
		})
		assert.NoError(t, summary(seen.losses), "lost saves")
		assert.NoError(t, summary(seen.failures), "failed requests")
		t.Logf("RESULT %s: %d requests, %d failed; the slowest took %v", t.Name(), seen.requests, len(seen.failures), seen.slowest)
	}
}

func (z *zones) renumbered(t *testing.T) {
	n := z.Nodes[2]
	seen := z.under("renumbered", zoneOrder{Count: true, Save: true}, func() {
		z.stop(t, n)
		z.opt.Env = []string{"ZONES_RENUMBER=1"}
		if err := n.Start(t.Context()); !assert.Error(t, err) {
			time.Sleep(time.Second)
			n.Kill()
		}
		log, err := os.ReadFile(filepath.Join(z.Dir, n.Name, "log"))
		assert.NoError(t, err)
		assert.Regexp(t, `garage\\?" \(Durable\) here and \\?"zone`, string(log[max(0, len(log)-2000):]))
		z.opt.Env = nil
		z.resume(t, n)
	})
	assert.NoError(t, summary(append(seen.losses, seen.failures...)))
	assert.Equal(t, "0", z.sql(t, "SELECT count(*) FROM durable_actor WHERE kind <> 'zone'"))
}

// clock sets one node's clock an hour ahead for ten seconds, while zones that are not running wait for their deadline.
func (z *zones) clock(t *testing.T) {
	keys, wake := zoneKeys("clock"), time.Now().Add(25*time.Second)
	for _, key := range keys {
		z.must(t, z.Nodes[0], key, zoneOrder{HoldUntil: wake, Stop: true})
	}
	z.setSkew(t, z.Nodes[1], time.Hour)
	time.Sleep(10 * time.Second)
	z.setSkew(t, z.Nodes[1], 0)
	assert.Equal(t, fmt.Sprint(len(keys)), z.sql(t, "SELECT count(*) FROM durable_due WHERE queue = 0 AND due = wake"), "unclaimed deadlines")
	eventually(t, time.Minute, func() error { // a request would load the zone, and so deliver the deadline
		if held := z.sql(t, "SELECT count(*) FROM durable_actor WHERE key LIKE 'clock%' AND wake <> 0"); held != "0" {
			return fmt.Errorf("%s zones are still held", held)
		}
		return nil
	})
	for _, key := range keys {
		assert.WithinRange(t, z.must(t, z.Nodes[0], key, zoneOrder{}).Released, wake, wake.Add(10*time.Second), key)
	}
}
