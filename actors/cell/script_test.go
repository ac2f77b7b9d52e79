package cell_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/scripttest"
	"github.com/kith-nearby/kith/presence"
)

var rewrite = flag.Bool("rewrite", false, "write the actual output into testdata")

// Scripts named mirror_… run a mirror, the others a cell. A tick lasts one minute, and
// each script begins as tick 100 is first shown. Squares 0 and 1 are two neighbouring
// privacy cells. The other geohash cells around them are empty and answer at once.
func TestScripts(t *testing.T) {
	rules, err := model.NewStrangers(2000, time.Minute, 24*time.Hour, 3, 50, make([]byte, model.StrangerKeySize))
	require.NoError(t, err)
	first := presence.AreaGrid.Snap(geo.Point{Lat: 375e6, Lng: 127e7})
	squares := []geo.Point{first, presence.AreaGrid.Snap(geo.Offset(first, 1000, 0))}
	scripttest.Run(t, *rewrite, func(t *testing.T) func(string) string {
		s := &script{t: t, squares: squares, id: rules.Cells.At(first), life: rules.TickTime(100)}
		s.now = time.UnixMilli(int64(s.life))
		s.core = cell.New(rules, s.id, s.now)
		if strings.Contains(t.Name(), "/mirror_") {
			s.core = cell.NewMirror(rules)
		}
		return func(line string) string {
			c := scripttest.ParseCommand(t, line)
			s.now = s.now.Add(c.After)
			return s.step(s.message(c))
		}
	})
}

type script struct {
	t       *testing.T
	core    actors.Core
	now     time.Time
	id      geo.Cell
	life    presence.Millis
	squares []geo.Point
}

func (s *script) message(c scripttest.Command) actors.Message {
	user, session := presence.UserID(c.Number("user")), model.Session(c.Number("session"))
	node, square, tick := mesh.Node(c.Number("node")), s.squares[c.Number("square")], int64(c.Number("tick"))
	switch c.Verb {
	case "appear":
		return &protocol.Appear{User: user, Node: node, Session: session, At: square}
	case "disappear":
		return &protocol.Disappear{User: user, Session: session}
	case "broke":
		m := &protocol.LinksBroke{}
		m.With.Add(node)
		return m
	case "show":
		m := &protocol.ShowCrowd{Node: node, Cell: s.id, Since: int64(c.Number("since")), Asked: tick, Side: model.FineSide, Pool: new("")}
		if m.Since != 0 {
			m.Life = s.life
		}
		return m
	case "look":
		return &protocol.LookAround{User: user, From: square}
	case "all", "changes":
		crowd := &protocol.Crowd{At: square}
		for _, id := range c.Numbers("users") {
			crowd.People = append(crowd.People, protocol.Passer{User: presence.UserID(id)})
		}
		for _, id := range c.Numbers("gone") {
			crowd.Gone = append(crowd.Gone, presence.UserID(id))
		}
		return &protocol.CrowdShown{
			Pool: new(""), Part: int(c.Number("part")), LastPart: int(c.Number("last")), Node: node, Cell: s.id, Life: s.life, Asked: tick, Tick: tick - int64(c.Number("behind")),
			Full: c.Verb == "all", Crowds: []*protocol.Crowd{crowd},
		}
	case "tick":
		return &actors.Tick{}
	}
	s.t.Fatalf("no such message: %q", c.Verb)
	return nil
}

// step returns the effects of m, with the people that Effect.String hides.
func (s *script) step(m actors.Message) string {
	var out actors.Outbox
	var text strings.Builder
	s.core.Step(s.now, m, &out)
	for i := range out.Effects {
		e := &out.Effects[i]
		switch m := e.Message.(type) {
		case *protocol.ShowCrowd:
			if m.Cell == s.id {
				fmt.Fprintf(&text, "ask tick=%d full=%t\n", m.Asked, m.Life == 0)
				continue
			}
			_, answer := m.Nobody()
			text.WriteString(s.step(answer))
		case *protocol.CrowdShown:
			fmt.Fprintf(&text, "send %v tick=%d full=%t %s\n", protocol.AddressText(e.To), m.Tick, m.Full, s.people(m.Crowds))
		case *protocol.Surroundings:
			var crowds []*protocol.Crowd
			for _, c := range m.Crowds {
				crowds = append(crowds, c.Crowd)
			}
			fmt.Fprintln(&text, strings.TrimSpace(fmt.Sprintf("send %v tick=%d %s %s", protocol.AddressText(e.To), m.Tick, s.people(crowds), m.Failure)))
		default:
			fmt.Fprintln(&text, protocol.EffectText(e))
		}
	}
	return text.String()
}

// people lists the users of each square. Those who are gone are negative.
func (s *script) people(crowds []*protocol.Crowd) string {
	bySquare := map[int][]int{}
	for _, c := range crowds {
		var users []int
		for _, p := range c.People {
			users = append(users, int(p.User))
		}
		for _, id := range c.Gone {
			users = append(users, -int(id))
		}
		slices.Sort(users)
		bySquare[slices.Index(s.squares, c.At)] = users
	}
	return "squares=" + strings.TrimPrefix(fmt.Sprint(bySquare), "map")
}
