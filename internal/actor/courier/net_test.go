package courier

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/clustertest"
	"github.com/kith-nearby/kith/presence"
)

// end is a node of a net.
type end struct {
	*Courier
	got     []heard
	resyncs int
}

func (e *end) Resync(with mesh.Node) {
	e.resyncs++
	e.Courier.Resync(with)
}

// Two nodes over links in memory: what arrives, what is lost, and who hears of it.
func TestC6_losses_on_the_way(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := clustertest.New()
		var a, b end
		for node, e := range map[mesh.Node]*end{1: &a, 2: &b} {
			var err error
			e.Courier, err = Open(Default(), func(d transit.Delivery) { e.got = append(e.got, heard{presence.UserID(d.To.ID), d.Message}) }, nil)
			require.NoError(t, err)
			e.Use(net.Open(node, e))
		}
		require.Equal(t, []int{1, 1}, []int{a.resyncs, b.resyncs}, "they have met")
		way := clustertest.Way{From: 1, To: 2}
		send := func(v int) {
			all := deliveries(2, says(7, v), 9)
			a.Send(all)
			clear(all) // it is the shard's again
			time.Sleep(time.Second)
		}
		send(1)
		require.Equal(t, []clustertest.Way{way}, net.Busy())
		net.Deliver(way)
		require.Len(t, b.got, 1)
		net.Break(way)
		require.Equal(t, []int{1, 1}, []int{a.resyncs, b.resyncs}, "nothing was under way")
		send(2)
		net.Break(way)
		require.Equal(t, []int{2, 2}, []int{a.resyncs, b.resyncs})
		send(3)
		net.Deliver(way)
		require.Equal(t, model.Version(3), b.got[1].msg.(*protocol.Told).Version)
		require.Equal(t, []int{2, 2}, []int{a.resyncs, b.resyncs})
		net.Kill(2)
		send(4)
		require.Empty(t, net.Busy())
		a.Close(context.Background())
	})
}
