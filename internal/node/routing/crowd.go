package routing

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/task"
)

// crowdedCall says for how much longer the caller is crowded; a negative time has passed since.
// A client may be refused at any node, so all of them keep its user online.
const crowdedCall peer.Call[time.Duration, struct{}] = "crowded"

// crowdedEvery is how often that is announced.
const crowdedEvery = 2 * time.Second

func (r *Router) onCrowded(_ context.Context, d time.Duration) (struct{}, error) {
	r.Crowd.NoteRemote(d)
	return struct{}{}, nil
}

// announceCrowd repeats the call for as long as it matters, which makes up for a lost one.
func (r *Router) announceCrowd(ctx context.Context) {
	for task.Tick(ctx, crowdedEvery) {
		if own, _ := r.Crowd.Until(); time.Since(own) < r.cfg.Grace {
			crowdedCall.AskAll(ctx, r.Peers, time.Until(own))
		}
	}
}
