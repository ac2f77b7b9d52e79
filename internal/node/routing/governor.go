package routing

import (
	"math"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
)

const (
	// The rate of a drain is a multiple of the rate at which its users arrive elsewhere. A limit on
	// the moves under way would instead fill up with the clients that never return.
	freeGain     = 1.6
	strainedGain = 0.8
	maxGrowth    = 1.25 // per step

	baseRate = 200.0 // moves per second even if nobody arrives
	minRate  = 50.0  // the same while the receivers are strained

	// arrivalMemory is the time constant of the rates of arrival.
	arrivalMemory = 500 * time.Millisecond
	// verdictLasts is how long a receiver's answer counts.
	verdictLasts = time.Second
	// strainedShare is the share of the arrivals that strained receivers must take to slow a drain.
	// Counting nodes would not do: with least connections, one empty node takes all arrivals.
	strainedShare = 0.25
	// idleWeight stands in for the arrivals of a receiver that has none, such as a silent one.
	idleWeight = 0.01
)

// governor chooses the rate at which a drain sends clients away (H5). It has no clock.
type governor struct {
	configured float64 // cluster.moves_per_s; 0 = adaptive
	rate       float64 // moves per second
	receivers  map[mesh.Node]*receiver
	turn       int // of the receivers that are asked in turn
}

// receiver is what a governor knows of a node that may take users.
type receiver struct {
	arriving float64 // users per second
	asked    bool    // its answer is outstanding
	strained bool    // its logins are queued, or it did not answer
	judgedAt time.Time
}

func newGovernor(configured int) *governor {
	g := &governor{configured: float64(configured), rate: baseRate, receivers: map[mesh.Node]*receiver{}}
	if configured > 0 {
		g.rate = g.configured
	}
	return g
}

func (g *governor) receiver(node mesh.Node) *receiver {
	if g.receivers[node] == nil {
		g.receivers[node] = &receiver{}
	}
	return g.receivers[node]
}

// arrived records how many users a node has taken during a step.
func (g *governor) arrived(node mesh.Node, users int64, step time.Duration) {
	r := g.receiver(node)
	weight := 1 - math.Exp(-step.Seconds()/arrivalMemory.Seconds())
	r.arriving += weight * (float64(users)/step.Seconds() - r.arriving)
}

// judged records the outcome of a question that toAsk has proposed.
func (g *governor) judged(node mesh.Node, strained bool, now time.Time) {
	r := g.receiver(node)
	r.asked, r.strained, r.judgedAt = false, strained, now
}

// toAsk returns the nodes to ask for their load in this step: the one that takes the most users,
// and two in turn. The number of calls thus does not depend on the number of nodes.
func (g *governor) toAsk(serving []mesh.Node) (nodes []mesh.Node) {
	if len(serving) == 0 {
		return nil
	}
	busiest := serving[0]
	for _, node := range serving {
		if g.receiver(node).arriving > g.receiver(busiest).arriving {
			busiest = node
		}
	}
	g.turn += 2
	for _, node := range []mesh.Node{busiest, serving[g.turn%len(serving)], serving[(g.turn+1)%len(serving)]} {
		if r := g.receiver(node); !r.asked {
			r.asked = true
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// step sets the next rate. needed is the rate that would just meet the deadline.
func (g *governor) step(needed float64, now time.Time) {
	var arriving, judged, strained float64
	for _, r := range g.receivers {
		arriving += r.arriving
		if now.Sub(r.judgedAt) > verdictLasts {
			continue
		}
		judged += r.arriving + idleWeight
		if r.strained {
			strained += r.arriving + idleWeight
		}
	}
	g.rate = min(freeGain*arriving+baseRate, maxGrowth*max(g.rate, minRate))
	if g.configured > 0 {
		g.rate = max(g.configured, min(g.rate, needed))
	}
	// The deadline does not overrule this, because refused logins only lower the rate of arrival.
	if strained > strainedShare*judged {
		g.rate = min(g.rate, max(strainedGain*arriving, minRate))
	}
}
