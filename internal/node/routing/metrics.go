package routing

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// The reasons for a move.
const (
	withSocket = "socket"
	byDrain    = "drain"
	afterDeath = "orphan"
)

type metrics struct {
	moves      *prometheus.CounterVec
	rebalanced prometheus.Counter
	greetings  prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		moves: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_moves_total", Help: "Sessions that this node took over from another, by reason.",
		}, []string{"reason"}),
		rebalanced: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_rebalanced_total", Help: "Clients asked to reconnect because this node has more than its share.",
		}),
		greetings: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_greetings_repeated_total", Help: "Greetings sent again because a friend did not answer.",
		}),
	}
	for _, reason := range []string{withSocket, byDrain, afterDeath} {
		m.moves.WithLabelValues(reason)
	}
	reg.MustRegister(m.moves, m.rebalanced, m.greetings)
	return m
}

// CountGreetings counts the greetings that a user has repeated.
func (d *Directory) CountGreetings(n protocol.GreetedAgain) {
	d.router.Load().metrics.greetings.Add(float64(n))
}
