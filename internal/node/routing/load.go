package routing

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/node/peer"
)

const (
	// loadCall asks a node how many clients and users it has.
	loadCall peer.Call[struct{}, load] = "load"
	// surveyCall asks a node for the loads of all nodes, by name.
	surveyCall peer.Call[struct{}, map[string]load] = "survey"
)

const (
	// promptAnswer is how long a drain waits for a node's load. A slower node is busy or silent.
	promptAnswer = 500 * time.Millisecond
	// surveyLasts is how long a node answers with the same survey.
	surveyLasts = shedRound
)

var errIncompleteSurvey = errors.New("a node did not report its load")

type load struct {
	Clients  int
	Users    int
	Ready    bool
	Draining bool
	Busy     bool // logins are queued
	Resting  bool // see rollout.resting
}

// phones estimates the users without a socket. Second devices lower it, but on all nodes alike.
func (l load) phones() int { return l.Users - l.Clients }

func (r *Router) load(context.Context, struct{}) (load, error) {
	return load{
		Clients: r.Sockets.Clients(), Users: r.Host.Users(), Ready: r.Ready(), Draining: r.draining.Load(), Busy: r.Busy(),
		Resting: r.rollout.resting(r.Members.View(), time.Now()),
	}, nil
}

// promptLoads returns the loads of the other nodes that answer promptly.
func (r *Router) promptLoads(ctx context.Context) map[mesh.Node]load {
	ctx, cancel := context.WithTimeout(ctx, promptAnswer)
	defer cancel()
	loads, _ := loadCall.AskAll(ctx, r.Peers, struct{}{})
	return loads
}

// receivers returns the other nodes that take users.
func (r *Router) receivers() (nodes []mesh.Node) {
	for _, m := range r.Members.View().Others {
		if m.Here() && !m.Draining {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// survey returns the loads of all nodes. The node with the lowest name collects them for the
// others, so a round of rebalancing costs two calls per node instead of one per pair.
func (r *Router) survey(ctx context.Context) (map[string]load, error) {
	view := r.Members.View()
	collector := &view.Self
	for i := range view.Others {
		if m := &view.Others[i]; m.Here() && m.Name < collector.Name {
			collector = m
		}
	}
	if collector != &view.Self {
		return surveyCall.Ask(ctx, r.Peers, collector.Node, struct{}{})
	}
	return r.answerSurvey(ctx, struct{}{})
}

// sharedSurvey is the latest survey that a node has begun.
type sharedSurvey struct {
	at    time.Time
	done  chan struct{} // closed when loads and err are set
	loads map[string]load
	err   error
}

func (r *Router) answerSurvey(ctx context.Context, _ struct{}) (map[string]load, error) {
	r.mu.Lock()
	s := r.surveyed
	outdated := s == nil || time.Since(s.at) >= surveyLasts
	if outdated {
		s = &sharedSurvey{at: time.Now(), done: make(chan struct{})}
		r.surveyed = s
	}
	r.mu.Unlock()
	if outdated {
		s.loads, s.err = r.collectLoads(ctx)
		close(s.done)
	}
	select {
	case <-s.done:
		return s.loads, s.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (r *Router) collectLoads(ctx context.Context) (map[string]load, error) {
	replies, silent := loadCall.AskAll(ctx, r.Peers, struct{}{})
	if len(silent) > 0 {
		return nil, errIncompleteSurvey
	}
	own, _ := r.load(ctx, struct{}{})
	loads, view := map[string]load{r.cfg.Name: own}, r.Members.View()
	for node, l := range replies {
		if m := view.Find(node); m != nil {
			loads[m.Name] = l
		}
	}
	return loads, nil
}
