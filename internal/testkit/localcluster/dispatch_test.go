//go:build faults

package localcluster

import (
	"context"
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
)

const (
	// dispatchOutage is long enough for gossip to declare a node dead, and for the others to work without it.
	dispatchOutage = 18 * time.Second
	// dispatchSettle is the time in which actors move back to a node that has returned.
	dispatchSettle = 4 * time.Second
)

// dispatcher is a cluster that runs examples/dispatch.
type dispatcher struct {
	*Cluster
	program string
	shifts  int
}

// TestFault_Dispatch runs each scenario during a shift of its own, on the same three nodes.
func TestFault_Dispatch(t *testing.T) {
	opt := namespaces(t, 3)
	program, err := buildDispatch(t.Context(), t.TempDir())
	require.NoError(t, err)
	opt.Binary, opt.Cluster, opt.Env = program, noRebalancing, []string{"DISPATCH_LISTEN=:" + dispatchPort}
	d := &dispatcher{Cluster: start(t, opt), program: opt.Binary}
	d.sql(t, recordCommits)
	for _, scenario := range []struct {
		name   string
		inject func(*shift)
		limit  time.Duration // of a city's unavailability; 0 = none is promised
	}{
		{"Deploy", (*shift).deploy, 2 * time.Second},
		{"Kill", (*shift).kill, 15 * time.Second},
		{"Freeze", (*shift).freeze, 0},
		{"Partition", (*shift).partition, 0},
		{"Database", (*shift).stopDatabase, 0},
		{"LastRelease", (*shift).runLastRelease, 0},
	} {
		t.Run(scenario.name, func(t *testing.T) {
			s := d.beginShift(t)
			scenario.inject(s)
			if unavailable := s.end(); scenario.limit != 0 {
				assert.LessOrEqual(t, unavailable, scenario.limit, "the longest unavailability of a city")
			}
			for _, n := range d.Nodes {
				require.False(t, n.Exited(), "%s has exited", n.Name)
				assert.Zero(t, scrape(n).get(t, "kith_actor_panics_total"), "panics of actors on %s", n.Name)
			}
		})
	}
}

// buildDispatch builds the example in dir.
func buildDispatch(ctx context.Context, dir string) (program string, err error) {
	program = filepath.Join(dir, "dispatch")
	// In a workspace, the example shares the compiled packages of this module.
	for _, args := range [][]string{{"work", "init", ".", "../.."}, {"build", "-buildvcs=false", "-o", program, "."}} {
		cmd := exec.CommandContext(ctx, "go", args...)
		cmd.Dir, cmd.Env = "../../../examples/dispatch", append(os.Environ(), "GOWORK="+filepath.Join(dir, "go.work"))
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("building examples/dispatch: %w\n%s", err, out)
		}
	}
	return program, nil
}

// downloadDispatch fills the module cache for buildDispatch. Its workspace needs modules that this one does not.
func downloadDispatch(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "kith-dispatch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	_, err = buildDispatch(ctx, dir)
	return err
}

// without keeps the clients away from a node during a fault, as a load balancer would.
func (s *shift) without(n *Node, fault func()) {
	s.avoided.Store(n)
	fault()
	s.avoided.Store(nil)
	time.Sleep(dispatchSettle)
}

// victim returns the node that runs the most cities.
func (s *shift) victim() *Node {
	cities := func(n *Node) int { return int(scrape(n)[`kith_actors{kind="city"}`]) }
	n := slices.MaxFunc(s.Nodes, func(a, b *Node) int { return cities(a) - cities(b) })
	require.Positive(s.t, cities(n))
	s.t.Logf("%s runs %d of the cities", n.Name, cities(n))
	return n
}

func (s *shift) deploy() {
	for _, n := range s.Nodes {
		s.without(n, func() { restart(s.t, n) })
	}
}

func (s *shift) kill() {
	n := s.victim()
	s.without(n, func() {
		n.Kill()
		time.Sleep(dispatchOutage)
		require.NoError(s.t, n.Start(s.t.Context()))
	})
}

func (s *shift) freeze() {
	n := s.victim()
	s.without(n, func() {
		n.Signal(syscall.SIGSTOP)
		time.Sleep(dispatchOutage)
		n.Signal(syscall.SIGCONT)
	})
}

// partition leaves both sides their clients and the database, so each runs a copy of every city.
func (s *shift) partition() {
	fenced := func() (total float64) {
		for _, n := range s.Nodes {
			total += scrape(n).get(s.t, `kith_durable_operations_total{result="fenced"}`)
		}
		return total
	}
	before := fenced()
	heal := drop(s.t, s.Nodes[0], addressesOf(s.Nodes[1], s.Nodes[2]), inbound, outbound)
	time.Sleep(dispatchOutage)
	heal()
	eventually(s.t, patience, func() error {
		for _, n := range s.Nodes {
			if members := scrape(n)["kith_members"]; int(members) != len(s.Nodes) {
				return fmt.Errorf("%s sees %.0f members", n.Name, members)
			}
		}
		return nil
	})
	time.Sleep(dispatchSettle)
	stale := fenced() - before
	assert.Positive(s.t, stale, "the partition has produced stale copies")
	s.t.Logf("RESULT %s: the database refused %.0f operations of stale copies", s.t.Name(), stale)
}

func (s *shift) stopDatabase() {
	s.Postgres.Signal(syscall.SIGQUIT) // the next start is a crash recovery
	s.Postgres.Wait()
	time.Sleep(10 * time.Second)
	var err error
	s.Postgres, err = s.Postgres.Restart(s.t.Context())
	require.NoError(s.t, err)
	time.Sleep(dispatchSettle)
}

// runLastRelease replaces a node with one that has none of the durable kinds, and erases users through it.
func (s *shift) runLastRelease() {
	old, err := releaseBinary(s.t.Context(), lastRelease)
	require.NoError(s.t, err)
	n := s.victim()
	s.without(n, func() {
		s.opt.Binary = old
		restart(s.t, n)
		s.opt.Binary = s.program
		s.checkErasure(n)
		finished := s.finished.Load()
		time.Sleep(dispatchSettle)
		assert.Greater(s.t, s.finished.Load(), finished, "orders finish beside the last release")
		require.False(s.t, n.Exited(), "the node of the last release has exited")
		assert.Zero(s.t, scrape(n).get(s.t, "kith_actor_panics_total"))
		restart(s.t, n)
	})
}

// checkErasure erases the rider of a finished order, and then a driver during a ride.
func (s *shift) checkErasure(at *Node) {
	const city, driver, first, second = "erasure", "driver:erasure:leaver", "leaver-1", "leaver-2"
	t, ctx := s.t, s.t.Context()
	for _, rider := range []string{first, second} {
		s.createUser(rider)
		eventually(t, patience, func() error { return s.place(ctx, "of-"+rider, city, rider) })
		eventually(t, patience, func() error {
			s.locate(ctx, driver)
			return s.advance(ctx, "of-"+rider, "accept", driver)
		})
		if rider == first {
			eventually(t, patience, func() error { return s.advance(ctx, "of-"+rider, "finish", driver) })
		}
	}
	erase := func(user string) time.Duration {
		rows := fmt.Sprintf(`SELECT count(*) FROM durable_actor a WHERE position('%s' IN state) > 0
			OR EXISTS (SELECT FROM durable_user WHERE actor = a.id AND public = '%[1]s')`, user)
		require.NotEqual(t, "0", s.sql(t, rows))
		require.NoError(t, call(ctx, http.MethodDelete, "http://"+at.Public+"/v1/users/"+user, s.APIKey, nil, nil))
		return eventually(t, time.Minute, func() error {
			if n := s.sql(t, rows); n != "0" {
				return fmt.Errorf("%s rows still name %s", n, user)
			}
			return nil
		})
	}
	riderGone := erase(first)
	_, err := s.status(ctx, "of-"+first)
	assert.True(t, hasStatus(err, http.StatusNotFound), "the order of an erased rider is deleted: %v", err)
	driverGone := erase(driver)
	order, err := s.status(ctx, "of-"+second)
	require.NoError(t, err)
	assert.Equal(t, orderStatus{Order: "of-" + second, Phase: "searching"}, order)
	erase(second)
	t.Logf("RESULT %s: an erased rider left the rows after %v, and a driver after %v", t.Name(), riderGone, driverGone)
}
