package cell

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// publish sends the people of a new tick to the location feed (C8).
func (s *State) publish(out *actors.Outbox) {
	for _, crowd := range s.crowds {
		if len(crowd.People) < s.rules.MinPeople {
			continue
		}
		for _, p := range crowd.People {
			out.Call(&presence.FeedPosition{
				User: p.User, Name: s.rules.FeedID(p.User, s.tick).String(), Cell: s.id,
				At: crowd.At, TS: s.rules.TickTime(s.tick), Precision: presence.Area, Seen: p.Seen,
			})
		}
	}
}
