package cell

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// publish sends the people who are online at a new tick to the location feed (C8).
func (s *State) publish(out *actors.Outbox) {
	for _, c := range s.crowdsOf("", nil) {
		if len(c.People) < s.rules.MinPeople {
			continue
		}
		for _, p := range c.People {
			out.Call(&model.FeedPosition{
				User: p.User, Name: s.rules.FeedID(p.User, s.tick).String(), Cell: s.id,
				At: c.At, TS: s.rules.TickTime(s.tick), Precision: presence.Area, Seen: p.Seen,
			})
		}
	}
}
