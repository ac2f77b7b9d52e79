package trackers

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/store"
)

// roster is what a view means for the recovery of trackers.
type roster struct {
	self     store.Home
	running  []store.Home // including self
	from, to int          // the slots that fall to this node; none while it drains
}

// rosterOf divides the slots among the nodes that take users.
func rosterOf(view *cluster.View) roster {
	r := roster{self: homeOf(&view.Self)}
	r.running = []store.Home{r.self}
	rank, sharing := 0, 1
	for i := range view.Others {
		m := &view.Others[i]
		if !m.Here() {
			continue
		}
		r.running = append(r.running, homeOf(m))
		if m.Draining {
			continue
		}
		sharing++
		if m.Name < view.Self.Name {
			rank++
		}
	}
	if !view.Self.Draining {
		r.from, r.to = rank*trackerhome.Slots/sharing, (rank+1)*trackerhome.Slots/sharing
	}
	return r
}

func (r *roster) runs(home store.Home) bool { return slices.Contains(r.running, home) }

// schedule decides when a node looks for trackers without a home.
type schedule struct {
	roster  roster
	due     time.Time
	backoff time.Duration
}

// The pauses between sweeps while the members stay the same.
const (
	firstRestorePause = 500 * time.Millisecond
	maxRestorePause   = 5 * time.Second
	// recheckEvery finds a row that a delayed write has given to a node that had gone.
	recheckEvery = 30 * time.Second
)

// follow takes the roster of a new view. Any change of the members divides the slots anew.
func (s *schedule) follow(now time.Time, r roster) {
	anyGone := slices.ContainsFunc(s.roster.running, func(home store.Home) bool { return !r.runs(home) })
	shareChanged := r.from != s.roster.from || r.to != s.roster.to
	if !anyGone && !shareChanged {
		s.roster = r
		return
	}
	s.roster, s.due, s.backoff = r, now, 0
}

// swept plans the next sweep. left is true if a node that has gone still had trackers. They may
// be in the slots of a node that sees other members, or that is about to be declared dead.
func (s *schedule) swept(now time.Time, left bool, err error) {
	if err == nil && !left {
		s.due, s.backoff = now.Add(recheckEvery), 0
		return
	}
	s.backoff = min(max(2*s.backoff, firstRestorePause), maxRestorePause)
	s.due = now.Add(s.backoff)
}
