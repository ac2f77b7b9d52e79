package scenarios

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// festival is a cell on one node and a mirror on another, with the courier between them.
type festival struct {
	t      *testing.T
	rules  *model.Strangers
	at     geo.Point
	tick   int64
	cell   *cell.State
	mirror *cell.Mirror
	stored []protocol.Attendee

	receiver *courier.Courier
	bytes    int64 // on the link
	largest  int64 // message since the last look
	seen     *protocol.Surroundings
}

func newFestival(t *testing.T) *festival {
	rules, err := model.NewStrangers(2000, time.Minute, 24*time.Hour, 3, 100, make([]byte, model.StrangerKeySize))
	require.NoError(t, err)
	rules.Stored = true
	f := &festival{t: t, rules: rules, at: presence.AreaGrid.Snap(point(t, 37.5, 127)), tick: 100, mirror: cell.NewMirror(rules)}
	f.cell = cell.New(rules, rules.Cells.At(f.at), f.now())
	return f
}

func (f *festival) now() time.Time { return time.UnixMilli(int64(f.rules.TickTime(f.tick))) }

// linger adds people with the longest alias and card to a pool.
func (f *festival) linger(people int, pool string) *festival {
	name, card := strings.Repeat("😀", 64), `{"t":"`+strings.Repeat("x", model.MaxStrangerCard-8)+`"}`
	for range people {
		f.stored = append(f.stored, protocol.Attendee{User: presence.UserID(len(f.stored) + 1), At: f.at, Name: name, Card: card, Pool: pool})
	}
	return f
}

// Send implements courier.Link.
func (f *festival) Send(_ mesh.Node, batch []byte) error {
	f.bytes += int64(len(batch))
	f.receiver.Receive(1, batch)
	return nil
}

// Lost implements courier.Link.
func (f *festival) Lost(mesh.Node) {}

// cross carries a message over the link, and returns what arrives.
func (f *festival) cross(to actors.Address, m actors.Message) (arrived []actors.Message) {
	sender, err := courier.Open(courier.Default(), nil, nil)
	require.NoError(f.t, err)
	f.receiver, err = courier.Open(courier.Default(), func(d transit.Delivery) { arrived = append(arrived, d.Message) }, nil)
	require.NoError(f.t, err)
	before := f.bytes
	sender.Use(f)
	to.Node = 2
	sender.Send([]transit.Delivery{{To: to, Message: m}})
	sender.Close(f.t.Context())
	f.largest = max(f.largest, f.bytes-before)
	return arrived
}

func (f *festival) step(core actors.Core, m actors.Message) {
	var out actors.Outbox
	core.Step(f.now(), m, &out)
	for _, e := range out.Effects {
		if read, ok := e.Value.(*protocol.ReadListed); ok {
			f.step(core, &actors.Result{Request: read, Value: &protocol.Listed{People: f.stored}})
		}
		switch m := e.Message.(type) {
		case *protocol.ShowCrowd:
			if m.Cell != f.rules.Cells.At(f.at) {
				_, answer := m.Nobody()
				f.step(f.mirror, answer)
				continue
			}
			f.step(f.cell, f.cross(e.To, m)[0])
		case *protocol.CrowdShown:
			for _, m := range f.cross(e.To, m) {
				f.step(f.mirror, m)
			}
		case *protocol.Surroundings:
			f.seen = m
		}
	}
}

// look begins the next tick, and returns how many people of a pool the mirror's node lists.
func (f *festival) look(pool string) (listed int) {
	f.tick++
	f.largest, f.seen = 0, &protocol.Surroundings{}
	f.step(f.mirror, &protocol.LookAround{User: 1, From: f.at, Pool: pool})
	for _, c := range f.seen.Crowds {
		listed += len(c.People)
	}
	return listed
}

// festivalCrowd lingers in one cell, beside four people in public. At ten times its size, it exceeds
// the 16 MiB of one message.
func festivalCrowd(g *growth, size int) []operation {
	f := newFestival(g.t).linger(size, "festival").linger(4, "")
	var largest int64
	g.counters["link bytes"] = func() int64 { return f.bytes }
	g.counters["largest message"] = func() int64 { return largest }
	optOut := func() { f.stored, size = f.stored[1:], size-1 }
	return []operation{
		{name: "an opt-out in a pool that nobody views", do: func(int) { optOut(); require.Equal(g.t, 4, f.look("")) }},
		{name: "a node's first list", exempt: "link bytes", do: func(int) {
			f.mirror = cell.NewMirror(f.rules)
			require.Equal(g.t, size, f.look("festival"))
			largest += f.largest
		}},
		{name: "an opt-out in a viewed pool", do: func(int) { optOut(); require.Equal(g.t, size, f.look("festival")) }},
	}
}

// lingerCrowd lingers in one pool, in the cell of a pool of four.
func lingerCrowd(g *growth, size int) []operation {
	g.populate(size + 3)
	rules, now := g.node.Strangers, g.now.now().UnixMilli()
	at := rules.Snap(point(g.t, 52.5, 13.4))
	g.seed(`INSERT INTO meeting (user, until, name, pool, linger, chosen) SELECT id, ?1, '', iif(id <= 3, 'small', 'large'), 1, ?2 FROM user`,
		-(now + 86_400_000), now)
	g.seed(`INSERT INTO listing (user, since, cell, lat, lng, heard) SELECT id, ?1, ?2, ?3, ?4, ?1 FROM user`, now, int64(rules.Cells.At(at)), at.Lat, at.Lng)
	g.wait(3 * g.cfg.Strangers.Tick) // until the sweep has reviewed these rows
	viewer := g.inPools("viewer", "small")
	viewer.ok(http.MethodPut, "/v1/me/strangers", msg{"pool": "small"})
	return []operation{
		{name: "the idle sweep", do: func(int) { g.wait(time.Minute) }},
		{name: "a tick of a pool of four", do: func(int) {
			viewer.at(0)
			g.wait(g.cfg.Strangers.Tick)
			require.Len(g.t, viewer.listPages()[0].Near, 3)
		}},
	}
}
