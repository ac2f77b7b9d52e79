package routing

import (
	"context"
	"math"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

const (
	// maxIntake is how many times its own rate of rebalancing a node takes from all others together.
	maxIntake = 5
	// searchFactor bounds the users that are inspected for each phone that is to move.
	searchFactor = 16
)

// phoneBalancer decides how many users without a socket a node gives to each other node. Unlike
// clients, they can be sent to a chosen node, so every move has an effect. It has no clock.
type phoneBalancer struct{ active bool }

// plan returns the shares of the other nodes in this round, which add up to at most most. Each node
// fills the same fraction of every deficit, so together they do not overfill one.
func (b *phoneBalancer) plan(loads map[mesh.Node]load, most int) map[mesh.Node]int {
	counts, mean := phoneCounts(loads), 0.0
	for _, n := range counts {
		mean += float64(n) / float64(len(counts))
	}
	var gap, surplus float64
	for _, n := range counts {
		gap = max(gap, math.Abs(float64(n)-mean))
		surplus += max(float64(n)-mean, 0)
	}
	// A phone's first report goes to a random node, which leaves a standard deviation of about √mean.
	// Second devices add noise to the estimate, which grows with the clients.
	tolerance := max(0.15*mean, 3*math.Sqrt(max(mean, 0)), 1.5*math.Sqrt(float64(loads[0].Clients)), 10)
	if b.active {
		tolerance /= 2
	}
	b.active = gap > tolerance
	own := float64(counts[0]) - mean
	if !b.active || own < 1 {
		return nil
	}
	fraction := min(own, float64(most)) / surplus
	shares, owed := map[mesh.Node]int{}, 0.0
	for node, n := range counts {
		deficit := max(mean-float64(n), 0)
		owed += min(fraction*deficit, own/surplus*float64(maxIntake*most))
		if share := int(math.Round(owed)); share > 0 {
			shares[node], owed = share, owed-float64(share)
		}
	}
	return shares
}

// shedPhones gives users without a socket to other nodes.
func (r *Router) shedPhones(ctx context.Context, shares map[mesh.Node]int, pace *pacer) {
	n := 0
	for _, share := range shares {
		n += share
	}
	if n > 0 {
		r.giveAway(ctx, r.findPhones(ctx, n), shares, pace) // the next round makes up for a failure
	}
}

// findPhones returns up to n random users who report over HTTP and have no socket.
func (r *Router) findPhones(ctx context.Context, n int) (phones []presence.UserID) {
	candidates, _ := r.Host.Sample(ctx, searchFactor*n)
	for _, id := range slices.DeleteFunc(candidates, presence.UserID.Guest) {
		answer, _ := r.Host.Ask(ctx, protocol.User(id), func(ask actors.Ask) actors.Message { return &protocol.Inspect{Ask: ask} })
		// A user who is not tracked has lost a socket, and moves with the next one.
		if s, _ := answer.(user.Snapshot); s.Tracked && s.Connections == 0 {
			phones = append(phones, id)
		}
		if len(phones) == n {
			break
		}
	}
	return phones
}
