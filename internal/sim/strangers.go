package sim

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// meet has the person meet strangers from its first connection on.
func (p *person) meet(ctx context.Context) {
	name, meets := p.sim.cfg.Strangers(p.name())
	if !meets {
		return
	}
	again := time.NewTicker(time.Second)
	defer again.Stop()
	for {
		select {
		case <-again.C:
		case <-ctx.Done():
			return
		}
		err := p.optIn(ctx, name)
		refused, answered := errors.AsType[*kith.ServerError](err)
		if answered {
			p.sim.tally.count(p.sim.tally.errors, refused.Code)
		}
		if err == nil || answered && !refused.Temporary {
			return
		}
	}
}

func (p *person) optIn(ctx context.Context, name string) error {
	const length = 24 * time.Hour
	if card := p.sim.cfg.StrangerCard; card != nil {
		return p.client.MeetStrangersAs(context.WithValue(ctx, requestKey{}, true), length, kith.Listing{Name: name, Card: card(p.name())})
	}
	return p.client.MeetStrangers(ctx, length, name)
}

// kilometres are where each bucket begins and ends. awry is how far a distance may be
// outside: each of the two is up to 900 m from the middle of the 1 km cell that counts.
var kilometres = map[string][2]float64{"<1": {0, 1}, "1-2": {1, 2}, "2-5": {2, 5}, "<5": {0, 5}, "5-8": {5, 8}}

const awry = 1.8

// onStrangers judges who is shown to the person as a stranger: nobody who is a friend,
// and of those who stay nobody who is elsewhere. Their names are their ids.
func (p *person) onStrangers(m kith.Strangers) {
	t := p.sim.tally
	t.strangers.Add(int64(len(m.Near)))
	if !p.sim.cfg.Judge {
		return
	}
	o, now := p.sim.oracle, p.sim.now()
	people, slack := o.people.People, awry*max(m.CellM/1000, 1)
	for _, s := range m.Near {
		other, known := o.index[s.Name]
		if !known {
			continue
		}
		_, friends := slices.BinarySearch(people[p.number].Friends, other)
		if friends || other == p.number {
			o.fault(ghost, "is wrongly shown as a stranger", p.number, s.Name, now)
			continue
		}
		if p.phone.way.gait != staying || p.sim.people[other].phone.way.gait != staying {
			continue
		}
		a, b := spotAt(people[p.number].Lat, people[p.number].Lng).vector(), spotAt(people[other].Lat, people[other].Lng).vector()
		far, bucket := metres(&a, &b)/1000, kilometres[s.Bucket]
		if far < bucket[0]-slack || far > bucket[1]+slack {
			o.fault(wrong, "is wrongly shown as "+s.Bucket+" km away", p.number, s.Name, now)
		}
	}
}
