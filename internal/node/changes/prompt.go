package changes

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
)

// promptCall makes a node read the change log before its next poll. A lost call only leaves it to that poll.
const promptCall peer.Call[struct{}, struct{}] = "read-changes"

const (
	promptTimeout = task.Grid             // every node has polled by then
	promptPause   = 10 * time.Millisecond // between two rounds of calls, which limits their rate
)

// Prompter hastens urgent changes to the other nodes. The zero value is ready to use.
type Prompter struct{ wanted job.Signal }

// Prompt asks the other nodes to read the change log. It never blocks, and does nothing before Start.
func (p *Prompter) Prompt() { p.wanted.Notify() }

// Start sends this node's prompts until stop is called, and answers those of the others.
func (p *Prompter) Start(peers *peer.Net, log *changelog.Follower) (stop func()) {
	promptCall.Handle(peers, func(context.Context, struct{}) (struct{}, error) {
		log.Wake()
		return struct{}{}, nil
	})
	wanted := p.wanted.Next()
	return task.Start(context.Background(), func(ctx context.Context) {
		for {
			select {
			case <-wanted:
			case <-ctx.Done():
				return
			}
			wanted = p.wanted.Next() // before the calls, which may precede a later commit
			within, cancel := context.WithTimeout(ctx, promptTimeout)
			promptCall.AskAll(within, peers, struct{}{})
			cancel()
			task.Pause(ctx, promptPause)
		}
	})
}
