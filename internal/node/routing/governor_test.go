package routing

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
)

// drainModel is a drain behind a load balancer. Each receiver has a queue of logins.
type drainModel struct {
	clients    float64
	capacities []float64 // logins per second; 0 = the node is silent
	configured int
	due        time.Duration
	reconnect  time.Duration
	lost       float64 // the share of the clients that never return
	onlyFirst  bool    // the balancer sends all clients to the first node
}

type drainOutcome struct {
	took        time.Duration // to send all clients away
	longestWait time.Duration // of a login
	calls       int
}

func (m drainModel) run() (o drainOutcome) {
	g, step := newGovernor(m.configured), governEvery.Seconds()
	var serving []mesh.Node
	for i := range m.capacities {
		serving = append(serving, mesh.Node(i))
	}
	queues, underWay := make([]float64, len(serving)), make([]float64, m.reconnect/governEvery)
	for now := time.Unix(0, 0); m.clients > 0; now, o.took = now.Add(governEvery), o.took+governEvery {
		m.clients -= g.rate * step
		underWay = append(underWay, g.rate*step*(1-m.lost))
		for i, capacity := range m.capacities {
			if !m.onlyFirst {
				queues[i] += underWay[0] / float64(len(serving))
			} else if i == 0 {
				queues[i] += underWay[0]
			}
			done := int64(min(queues[i], capacity*step))
			queues[i] -= float64(done)
			g.arrived(serving[i], done, governEvery)
			if capacity > 0 {
				o.longestWait = max(o.longestWait, time.Duration(queues[i]/capacity*float64(time.Second)))
			}
		}
		underWay = underWay[1:]
		g.step(m.clients/max(m.due-o.took, time.Millisecond).Seconds(), now)
		for _, node := range g.toAsk(serving) {
			g.judged(node, m.capacities[node] == 0 || queues[node] >= 32, now)
			o.calls++
		}
	}
	return o
}

func TestH5_ADrainRunsAsFastAsItsReceiversAllow(t *testing.T) {
	const loginWait = 3 * time.Second // after which a node refuses a login
	two, wide := []float64{600, 600}, slices.Repeat([]float64{600}, 39)
	for name, c := range map[string]struct {
		drainModel
		least, most time.Duration
	}{
		"two receivers":            {drainModel{clients: 15_000, capacities: two}, 0, 16 * time.Second},
		"slow clients":             {drainModel{clients: 15_000, capacities: two, reconnect: time.Second}, 0, 18 * time.Second},
		"a tenth never return":     {drainModel{clients: 15_000, capacities: two, lost: 0.1}, 0, 16 * time.Second},
		"a silent peer":            {drainModel{clients: 15_000, capacities: []float64{600, 600, 0}}, 0, 16 * time.Second},
		"forty nodes":              {drainModel{clients: 250_000, capacities: wide}, 0, 25 * time.Second},
		"least connections":        {drainModel{clients: 15_000, capacities: wide, onlyFirst: true}, 0, 30 * time.Second},
		"a configured rate":        {drainModel{clients: 6000, capacities: two, configured: 200, due: time.Minute}, 30 * time.Second, 31 * time.Second},
		"that is too low":          {drainModel{clients: 6000, capacities: two, configured: 200, due: 10 * time.Second}, 9 * time.Second, 10*time.Second + governEvery},
		"an overload":              {drainModel{clients: 6000, capacities: []float64{100, 100}, due: 10 * time.Second}, 25 * time.Second, 40 * time.Second},
		"with a configured rate":   {drainModel{clients: 6000, capacities: []float64{100, 100}, configured: 200, due: 10 * time.Second}, 25 * time.Second, 40 * time.Second},
		"with one that's too high": {drainModel{clients: 6000, capacities: []float64{100, 100}, configured: 1000, due: time.Minute}, 25 * time.Second, 40 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			c.reconnect = max(c.reconnect, 2*governEvery)
			o := c.run()
			require.GreaterOrEqual(t, o.took, c.least)
			require.LessOrEqual(t, o.took, c.most)
			require.Less(t, o.longestWait, loginWait)
			require.LessOrEqual(t, o.calls, 3*int(o.took/governEvery))
		})
	}
}
