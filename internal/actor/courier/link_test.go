package courier

import (
	"bytes"
	"context"
	"math"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// loop is a courier whose batches the test hands back to it as those of node 1.
type loop struct {
	courier *Courier
	batches [][]byte
	got     []transit.Delivery
	losses  int
}

func withLoop(t *testing.T, test func(t *testing.T, l *loop)) {
	synctest.Test(t, func(t *testing.T) { test(t, newLoop(t, Default())) })
}

func newLoop(t *testing.T, cfg Config) *loop {
	l := &loop{}
	var err error
	l.courier, err = Open(cfg, func(d transit.Delivery) { l.got = append(l.got, d) }, nil)
	require.NoError(t, err)
	l.courier.Use(l)
	t.Cleanup(func() { l.courier.Close(context.Background()) })
	return l
}

func (l *loop) Send(_ mesh.Node, b []byte) error {
	l.batches = append(l.batches, slices.Clone(b))
	return nil
}

func (l *loop) Lost(with mesh.Node) {
	l.losses++
	l.courier.Resync(with)
}

// pack returns the batches that carry some deliveries.
func (l *loop) pack(all ...transit.Delivery) [][]byte {
	l.batches, all = nil, slices.Clone(all)
	for i := range all {
		all[i].To.Node = 1
	}
	l.courier.Send(all)
	time.Sleep(time.Second)
	synctest.Wait()
	return l.batches
}

// unpack returns what some batches deliver.
func (l *loop) unpack(batches [][]byte) []transit.Delivery {
	l.got = nil
	for _, b := range batches {
		l.courier.Receive(1, b)
	}
	time.Sleep(time.Second)
	synctest.Wait()
	return l.got
}

func TestC1_any_actor_is_reached_in_order(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		m := &protocol.Estranged{Mine: true}
		all := []transit.Delivery{
			{To: protocol.User(presence.FirstGuest + 5), Message: m},
			{To: protocol.User(5), Message: m},
			{To: protocol.Room(5), Message: m},
			{To: protocol.Room(5), Message: m, Start: true},
			{To: protocol.AllRooms, Message: m},
			{To: protocol.Cell(math.MaxUint64), Message: m},
		}
		require.Equal(t, all, l.unpack(l.pack(all...)))
	})
}

func TestC9_the_receiver_stamps_the_node(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		stamped := 0
		for _, m := range samples() {
			got := l.unpack(l.pack(deliveries(0, m, 1)...))[0].Message
			leaves("", reflect.ValueOf(got), func(name string, field reflect.Value) {
				if node, ok := field.Interface().(mesh.Node); ok {
					require.Equal(t, mesh.Node(1), node, name)
					stamped++
				}
			})
		}
		require.GreaterOrEqual(t, stamped, 5)
	})
}

// audience returns the deliveries of one message to count users.
func audience(first, count presence.UserID) (all []transit.Delivery) {
	m := &protocol.Estranged{}
	for id := range count {
		all = append(all, transit.Delivery{To: protocol.User(first + 1000*id), Message: m})
	}
	return all
}

func TestC5_repeated_recipients_cross_once(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		var sizes []int
		for _, all := range [][]transit.Delivery{audience(1, 10), audience(1, 1000)} {
			require.Equal(t, all, l.unpack(l.pack(all...)))
			again := l.pack(all...)
			require.Equal(t, all, l.unpack(again))
			sizes = append(sizes, len(slices.Concat(again...)))
		}
		require.Equal(t, sizes[0], sizes[1])

		for first := range presence.UserID(maxListed/MaxUsers + 2) {
			require.Len(t, l.unpack(l.pack(audience(first, MaxUsers)...)), MaxUsers)
		}
		require.LessOrEqual(t, l.courier.node(1).reader.lists.listed, maxListed)
		require.Equal(t, audience(1, 10), l.unpack(l.pack(audience(1, 10)...)), "both ends forget together")
		require.Zero(t, l.losses)
	})
}

func TestC8_a_lost_list_reaches_nobody_else(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		l.unpack(l.pack(audience(1, 10)...))
		l.courier.Resync(1)
		others := audience(2, 10)
		l.pack(others...) // lost; its list has the number of the first
		require.Empty(t, l.unpack(l.pack(others...)))
		require.Equal(t, 1, l.losses)
		require.Equal(t, others, l.unpack(l.pack(others...)))
	})
}

func signalOf(size int, fill byte) transit.Delivery {
	news := &model.RoomNews{Event: model.RoomSignal, Data: bytes.Repeat([]byte{fill}, size)}
	return transit.Delivery{To: protocol.User(1), Message: &protocol.News{News: news}}
}

func TestC8_large_messages(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		all := []transit.Delivery{signalOf(1, 1), signalOf(70<<10, 2), signalOf(200<<10, 3), signalOf(600<<10, 4), signalOf(600<<10, 5), signalOf(1, 6)}
		batches := l.pack(all...)
		for _, b := range batches {
			require.LessOrEqual(t, len(b), batchSize)
		}
		got := l.unpack(batches)
		require.Len(t, got, len(all))
		for i := range all {
			require.True(t, bytes.Equal(all[i].Message.(*protocol.News).News.Data, got[i].Message.(*protocol.News).News.Data), i)
		}
		require.Zero(t, l.losses)

		first, second := l.pack(all[3]), l.pack(all[4])
		require.Empty(t, l.unpack(slices.Concat(first[:1], second[1:])), "fragments of two messages are not joined")
		require.Positive(t, l.losses) // each fragment reports the loss, and the pump may merge the reports

		l.losses = 0
		require.Len(t, l.unpack(l.pack(all[0], signalOf(maxItem, 7), all[5])), 2)
		require.Equal(t, 1, l.losses, "a message over the limit is reported")
	})
}

// FuzzLink covers what a reader keeps between batches: lists and fragments.
func FuzzLink(f *testing.F) {
	var lists sentLists
	item := func() []byte {
		return appendItem(nil, now, envelope{message: &protocol.Resync{}, kind: protocol.RoomKind}, make([]uint64, shortestList), &lists)
	}
	f.Add(item(), item())
	for fragment := range fragments(appendFor(nil, now, []presence.UserID{1}, says(1, 1))) {
		f.Add(fragment, fragment)
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		r := reader{take: func(e envelope, ids []uint64) {
			require.LessOrEqual(t, len(ids), MaxUsers)
			require.False(t, refused(e.message), "an accepted message can be sent on")
		}}
		r.read(first, now)
		r.read(second, now)
		require.LessOrEqual(t, len(r.partial.bytes), len(first)+len(second))
	})
}

func TestC7_only_a_message_after_a_recent_batch_waits(t *testing.T) {
	withLoop(t, func(t *testing.T, l *loop) {
		send := func() int64 {
			l.courier.Send([]transit.Delivery{{To: actors.Address{Kind: protocol.UserKind, Node: 1, ID: 5}, Message: &protocol.Estranged{}}})
			synctest.Wait()
			return l.courier.Traffic(1).Sent
		}
		require.Equal(t, []int64{1, 1, 1}, []int64{send(), send(), send()})
		time.Sleep(2 * Default().Wait)
		require.EqualValues(t, 4, send())
		require.Len(t, l.batches, 3)
	})
}
