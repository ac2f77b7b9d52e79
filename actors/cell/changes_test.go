package cell_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// pair is a mirror and the one cell that has people.
type pair struct {
	*storedCell
	mirror *cell.Mirror
	stored []protocol.Attendee
}

func newPair(t *testing.T) *pair {
	c := newStoredCell(t)
	return &pair{storedCell: c, mirror: cell.NewMirror(c.rules)}
}

// deliver steps a Core and all that its messages reach, and returns the people that a viewer is sent.
func (p *pair) deliver(tick int64, core actors.Core, m actors.Message) (seen []protocol.Attendee) {
	var out actors.Outbox
	core.Step(time.UnixMilli(int64(p.rules.TickTime(tick))), m, &out)
	for _, e := range out.Effects {
		if read, ok := e.Value.(*protocol.ReadListed); ok {
			seen = append(seen, p.deliver(tick, core, &actors.Result{Request: read, Value: &protocol.Listed{People: p.stored}})...)
		}
		switch m := e.Message.(type) {
		case *protocol.ShowCrowd:
			if m.Cell != p.rules.Cells.At(p.at) {
				_, answer := m.Nobody()
				seen = append(seen, p.deliver(tick, p.mirror, answer)...)
				continue
			}
			seen = append(seen, p.deliver(tick, p.State, m)...)
		case *protocol.CrowdShown:
			seen = append(seen, p.deliver(tick, p.mirror, m)...)
		case *protocol.Surroundings:
			for _, c := range m.Crowds {
				for _, who := range c.People {
					seen = append(seen, protocol.Attendee{User: who.User, At: c.At, Name: who.Name, Pool: c.Pool})
				}
			}
		}
	}
	slices.SortFunc(seen, func(a, b protocol.Attendee) int { return int(a.User) - int(b.User) })
	return seen
}

// The mirror follows arrivals, departures, moves and new aliases, across skipped ticks and a new
// order of places.
func TestC4_ChangesAddUpToTheStoredPeople(t *testing.T) {
	random, p := rand.New(rand.NewPCG(1, 1)), newPair(t)
	squares, pools := []geo.Point{p.at, presence.AreaGrid.Snap(geo.Offset(p.at, 1000, 0))}, []string{"", "fair"}
	people := make([]*protocol.Attendee, 1500)
	for tick := int64(100); tick < 200; tick += 1 + int64(random.IntN(8)/7) {
		for range []int{0, 3, 2000}[random.IntN(3)] {
			i := random.IntN(len(people))
			people[i] = &protocol.Attendee{User: presence.UserID(i + 1), At: squares[random.IntN(2)], Name: "ab"[:random.IntN(3)], Pool: pools[random.IntN(2)]}
			if random.IntN(4) == 0 {
				people[i] = nil
			}
		}
		if random.IntN(20) == 0 {
			clear(people)
		}
		want := map[string][]protocol.Attendee{}
		p.stored = nil
		for _, who := range people {
			if who != nil {
				p.stored, want[who.Pool] = append(p.stored, *who), append(want[who.Pool], *who)
			}
		}
		for _, pool := range pools {
			require.Equal(t, want[pool], p.deliver(tick, p.mirror, &protocol.LookAround{User: 1, From: p.at, Pool: pool}), "tick %d", tick)
		}
	}
}
