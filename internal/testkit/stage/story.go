package stage

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// Story is what became of one life. Times count from the start; 0 = never.
type Story struct {
	registry.Life
	Beat       time.Duration // the last
	Died       time.Duration // with its process, or for another life of that
	Superseded time.Duration
	Claimed    time.Duration
	Gone       time.Duration // no key named it any more, to a tenth of a second; with Exact only
}

// Stories are those of all lives, in the order in which they were registered.
func (s *Stage) Stories() []Story {
	var all []Story
	since := func(at time.Time) time.Duration {
		if at.IsZero() {
			return 0
		}
		return at.Sub(start)
	}
	for _, f := range s.judge.order {
		all = append(all, Story{f.life, since(f.beat), since(f.died), since(f.superseded), since(f.claimed), since(f.gone)})
	}
	return all
}

// Leaderless is the longest time for which nobody led although somebody could.
func (s *Stage) Leaderless() time.Duration { return s.judge.leaderless }

// tenth looks which lives are gone.
func (s *Stage) tenth() {
	named := map[model.Instance]bool{}
	for x := range s.Redis.Named() {
		named[x] = true
	}
	for _, f := range s.judge.order {
		if named[f.life.Instance] {
			f.gone = time.Time{}
		} else if f.gone.IsZero() {
			f.gone = s.World.Now
		}
	}
	s.World.After(100*time.Millisecond, s.tenth)
}
