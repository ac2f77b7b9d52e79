package cell

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// publish sends the people who are online at a new tick to the location feed (C8).
func (s *State) publish(out *actors.Outbox) {
	for sq, people := range s.group(s.online) {
		if sq.pool != "" || len(people) < s.rules.MinPeople {
			continue
		}
		for _, p := range people {
			out.Call(&presence.FeedPosition{
				User: p.User, Name: s.rules.FeedID(p.User, s.tick).String(), Cell: s.id,
				At: sq.at, TS: s.rules.TickTime(s.tick), Precision: presence.Area, Seen: p.Seen,
			})
		}
	}
}
