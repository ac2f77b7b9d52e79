package lastknown

import "golang.org/x/time/rate"

const (
	spareRate  = 5 // per second: every report of 150 moving users
	spareBurst = 50
)

// spareWrites is a node's allowance for saving positions before they are due. It is fixed, so the
// load on the database does not grow with the rate of fixes.
type spareWrites struct {
	positions *Positions
	limiter   *rate.Limiter
}

func (k *Positions) newSpareWrites() spareWrites {
	return spareWrites{k, rate.NewLimiter(spareRate, spareBurst)}
}

// Allow refuses while the store is behind, so that these writes never displace one that is due.
func (s spareWrites) Allow() bool {
	return s.positions.Queue.Len() < positionBatch && s.limiter.AllowN(s.positions.now(), 1)
}
