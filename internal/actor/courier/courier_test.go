package courier

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/leak"
	"github.com/kith-nearby/kith/presence"
)

func TestMain(m *testing.M) { os.Exit(leak.Check(m.Run, nil)) }

func says(from presence.UserID, v int) *protocol.Told {
	return &protocol.Told{From: from, Version: model.Version(v), Position: &presence.Position{}}
}

// heard is one message at one user.
type heard struct {
	to  presence.UserID
	msg actors.Message
}

func (o *outbox) list() (all []heard) {
	users := o.ids
	for _, p := range o.parcels {
		for _, id := range users[:p.n] {
			all = append(all, heard{presence.UserID(id), p.message})
		}
		users = users[p.n:]
	}
	return all
}

func TestC4_thin_keeps_the_newest_of_each_pair(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var o outbox
		var all []heard
		for v := range rapid.IntRange(0, 30).Draw(t, "messages") {
			var m actors.Message = &protocol.Resync{}
			if rapid.IntRange(0, 9).Draw(t, "resync") > 0 {
				x := says(presence.UserID(rapid.IntRange(1, 3).Draw(t, "from")), v)
				x.Answer = rapid.IntRange(0, 4).Draw(t, "answer") == 0
				x.Kind = protocol.ToldKind(max(0, rapid.IntRange(-5, 3).Draw(t, "kind")))
				m = x
			}
			for to := range 4 {
				if rapid.Bool().Draw(t, "to") {
					o.add(uint64(to), envelope{message: m})
					all = append(all, heard{presence.UserID(to), m})
				}
			}
		}
		require.Equal(t, all, o.list())
		var want []heard
		for i, one := range all {
			x, _ := one.msg.(*protocol.Told)
			old := x != nil && x.Kind == protocol.AtPosition && !x.Answer && slices.ContainsFunc(all[i+1:], func(later heard) bool {
				y, _ := later.msg.(*protocol.Told)
				return y != nil && later.to == one.to && y.From == x.From
			})
			if !old {
				want = append(want, one)
			}
		}
		require.Equal(t, len(all)-len(want), o.thin())
		require.Equal(t, want, o.list())
	})
}

// slow is a link that hands over a batch each time the test asks for one.
type slow struct {
	batches chan []byte
	ended   chan struct{}
	lost    []mesh.Node
}

func (s *slow) Send(_ mesh.Node, b []byte) error {
	select {
	case s.batches <- slices.Clone(b):
		return nil
	case <-s.ended:
		return errors.New("ended")
	}
}

func (s *slow) Lost(to mesh.Node) { s.lost = append(s.lost, to) }

func newCourier(t *testing.T, most int) (*Courier, *slow, *[]heard) {
	var got []heard
	cfg := Default()
	cfg.Most = most
	c, err := Open(cfg, func(d transit.Delivery) { got = append(got, heard{presence.UserID(d.To.ID), d.Message}) }, nil)
	require.NoError(t, err)
	link := &slow{batches: make(chan []byte), ended: make(chan struct{})}
	c.Use(link)
	return c, link, &got
}

func deliveries(node mesh.Node, m actors.Message, to ...presence.UserID) (all []transit.Delivery) {
	for _, id := range to {
		d := transit.Delivery{To: protocol.User(id), Message: m}
		d.To.Node = node
		all = append(all, d)
	}
	return all
}

func TestC5_what_several_friends_are_told_crosses_once(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, link, got := newCourier(t, 100)
		m := says(7, 1)
		var turn []transit.Delivery
		for id := range presence.UserID(10) { // friends at two nodes, in turn
			turn = append(turn, deliveries(mesh.Node(1+id%2), m, id+1)...)
		}
		c.Send(turn)
		first, second := <-link.batches, <-link.batches
		require.Equal(t, len(first), len(second))
		c.Receive(3, first)
		require.Len(t, *got, 5)
		require.Equal(t, mesh.Node(3), (*got)[0].msg.(*protocol.Told).Node)
		for _, one := range *got {
			require.Same(t, (*got)[0].msg, one.msg)
		}
		c.Close(context.Background())
		c.Send(deliveries(1, m, 1))
	})
}

func TestC6_a_node_that_takes_nothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, link, got := newCourier(t, 100)
		c.Send(deliveries(1, says(7, 0), 1))
		time.Sleep(time.Second) // the link has it, and waits
		for v := range 1000 {
			c.Send(deliveries(1, says(7, v), 1, 2))
		}
		require.LessOrEqual(t, len(c.nodes[1].waiting.ids), 100)
		c.Receive(2, <-link.batches)
		c.Receive(2, <-link.batches)
		last := (*got)[len(*got)-1]
		require.Equal(t, heard{2, last.msg}, last)
		require.Equal(t, model.Version(999), last.msg.(*protocol.Told).Version)
		require.Empty(t, link.lost)

		c.Send(deliveries(1, says(7, 0), 1))
		time.Sleep(time.Second)
		for from := range presence.UserID(150) { // each of them counts
			c.Send(deliveries(1, says(from+1, 0), 1))
		}
		<-link.batches
		require.Empty(t, <-link.batches, "the other node hears that something is missing")
		require.Equal(t, []mesh.Node{1}, link.lost)
		require.NotEmpty(t, <-link.batches)
		close(link.ended)
		c.Close(context.Background())
	})
}

func TestC7_batches_have_a_bound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, link, got := newCourier(t, 1<<20)
		var friends []presence.UserID
		for id := range presence.UserID(5000) {
			friends = append(friends, id+1)
		}
		for from := range presence.UserID(20) {
			c.Send(deliveries(1, says(from+1, 0), friends...))
		}
		for len(*got) < 20*len(friends) {
			b := <-link.batches
			require.LessOrEqual(t, len(b), batchSize)
			c.Receive(1, b)
		}
		c.Close(context.Background())
	})
}
