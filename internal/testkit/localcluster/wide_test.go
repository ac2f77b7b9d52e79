//go:build faults

package localcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/work/task"
)

const wideNodes = 12

// wide is the textbook population on twelve nodes. A third of the people report over HTTP, and the
// simulator's oracle judges the views. The nodes also serve rooms, strangers and durable actors.
type wide struct {
	*stage
	zones  *zones
	party  *party
	sim    *sim.Sim
	finish func() sim.Result
	named  int // nodes so far
}

func TestFault_Wide(t *testing.T) {
	program := buildZones(t, "../../..")
	t.Run("Nginx", func(t *testing.T) {
		w := startWide(t, "", Options{Binary: program})
		cost := w.deploy(1, w.oldFirst)
		assert.LessOrEqual(t, cost.moves, 1.5, "moves per user")
		assert.LessOrEqual(t, cost.peak, 1.5, "the fullest node")

		w.add(wideNodes / 2)
		w.settle("adding nodes")
		newest := w.meter[w.Nodes[len(w.Nodes)-1].Process][userActors]
		assert.GreaterOrEqual(t, newest, 0.5*w.read()[userActors]/float64(len(w.Nodes)), "users of a new node")

		one := w.lose(1)
		third := w.lose(len(w.Nodes) / 3)
		t.Logf("RESULT one death is declared after %v, those of a third of the nodes after %v", one, third)
		assert.LessOrEqual(t, third, 2*one, "until all deaths are declared")

		redis(t, w.Cluster, "FLUSHALL")
		w.settle("emptying Redis")
		w.judge()
	})
	t.Run("RoundRobin", func(t *testing.T) {
		w := startWide(t, "", Options{Binary: program, RoundRobin: true})
		assert.LessOrEqual(t, w.deploy(1, w.oldFirst).peak, 1.5, "the fullest node")
		w.judge()
	})
	t.Run("Waves", func(t *testing.T) { startWide(t, "", Options{Binary: program}).compareWaves() })
	t.Run("WavesRoundRobin", func(t *testing.T) { startWide(t, "", Options{Binary: program, RoundRobin: true}).compareWaves() })
	t.Run("KillInWave", func(t *testing.T) { startWide(t, "", Options{Binary: program}).killInWaves() })
	t.Run("UpgradeInWaves", func(t *testing.T) {
		release, err := releaseBinary(t.Context(), lastRelease)
		require.NoError(t, err)
		old := buildZonesWithLastRelease(t)
		startWide(t, release, Options{Binary: old}).upgradeInWaves(program, old)
	})
}

// startWide fills the database with release, which is a past release's binary or "".
func startWide(t *testing.T, release string, opt Options) *wide {
	people := textbookPeople(setting(t, "USERS", 1200))
	opt.Nodes, opt.Servers.Template = wideNodes, textbookDatabase(t, release, people)
	opt.Settings = "strangers: {tick: 30s}\n"
	for i := range people {
		slices.Sort(people[i].Friends)
	}
	w := &wide{stage: &stage{crowd: &crowd{Cluster: start(t, opt), t: t}, meter: meter{}}, named: wideNodes}
	cfg := sim.Default()
	cfg.URL, cfg.Token, cfg.People = w.SocketURL(), w.Token, &sim.Population{People: people}
	cfg.Trackers, cfg.Dropouts = 1.0/3, 0
	if release != "" { // it has another rule for coarse fixes, and the oracle knows only this tree's
		cfg.Flaws.Coarse, cfg.Flaws.Approximate = 0, 0
	}
	cfg.Strangers = func(user string) (string, bool) { return user, true }
	var err error
	w.sim, err = sim.New(cfg)
	require.NoError(t, err)
	var result sim.Result
	stop := task.Start(context.Background(), func(ctx context.Context) { result = w.sim.Run(ctx) })
	w.finish = sync.OnceValue(func() sim.Result {
		stop()
		return result
	})
	t.Cleanup(func() { w.finish() })
	eventually(t, patience, func() error {
		if online := int(w.read()[userActors]); online < len(people) {
			return fmt.Errorf("%d of %d people are online", online, len(people))
		}
		return nil
	})
	w.zones, w.party = zonesOf(t, w.Cluster, 300*time.Millisecond), startParty(t, w.Cluster)
	return w
}

// add starts nodes with new names and addresses, and gives nginx the present list.
func (w *wide) add(nodes int) {
	listed := len(w.Nodes)
	for range nodes {
		n, err := w.newNode()
		require.NoError(w.t, err)
		w.named++
		n.Name = fmt.Sprint("n", w.named)
	}
	w.startAll(w.Nodes[listed:])
	w.reloadNginx(w.t)
}

// startAll starts nodes at the same time.
func (w *wide) startAll(nodes []*Node) {
	errs := make([]error, len(nodes))
	var starts sync.WaitGroup
	for i, n := range nodes {
		starts.Go(func() { errs[i] = n.Start(w.t.Context()) })
	}
	starts.Wait()
	require.NoError(w.t, errors.Join(errs...))
	for _, n := range nodes {
		w.zones.admit(w.t, n)
	}
}

// settle lets the offline grace pass, so that the oracle sees who has been lost.
func (w *wide) settle(after string) {
	time.Sleep(time.Minute)
	eventually(w.t, 10*time.Second, w.party.complete)
	result := w.sim.Result()
	w.t.Logf("after %s, at %v: %d nodes, the fullest at %.2f times the mean, faults %v", after, result.Took.Round(time.Second), len(w.Nodes), w.fullest(), result.Faults)
}

// fullest returns the users of the fullest node, as a multiple of the mean.
func (w *wide) fullest() float64 {
	all, most := w.read().get(w.t, userActors), 0.0
	for _, n := range w.Nodes {
		if !n.Exited() {
			most = max(most, w.meter[n.Process][userActors])
		}
	}
	return most * float64(len(w.Nodes)) / all
}

// lose kills nodes at once, and starts as many new ones. It returns how long it takes until
// all survivors have declared all of them dead.
func (w *wide) lose(nodes int) (declared time.Duration) {
	dead, survivors := w.Nodes[:nodes], slices.Clone(w.Nodes[nodes:])
	for _, n := range dead {
		w.zones.withdraw(n)
		n.Kill()
	}
	w.Nodes = w.Nodes[nodes:]
	waiting := slices.Clone(survivors)
	declared = eventually(w.t, patience, func() error {
		for len(waiting) > 0 && scrape(waiting[0])["kith_members"] == float64(len(survivors)) {
			waiting = waiting[1:]
		}
		if len(waiting) > 0 {
			return fmt.Errorf("%s has not declared all deaths", waiting[0].Name)
		}
		return nil
	})
	w.add(nodes) // while the survivors are taking over the phones
	w.settle(fmt.Sprintf("losing %d nodes", nodes))
	return declared
}

func (w *wide) judge() {
	result := w.finish()
	w.t.Logf("RESULT %d people, %d fixes, %d judgements; errors %v", result.Users, result.Fixes, result.Pairs, result.Errors)
	assert.NoError(w.t, result.Err(), "%v", result.Examples)
	assert.Positive(w.t, result.Near)
	w.party.checkHistory()
}
