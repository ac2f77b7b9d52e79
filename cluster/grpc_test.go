package cluster

import (
	"encoding/json"
	"path"
	"reflect"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestGRPC repeats the tests of the link's invariants with nodes that accept only gRPC.
func TestGRPC(t *testing.T) {
	accepted = []string{grpcProtocol, connProtocol}
	defer func() { accepted = nil }()
	for _, test := range []func(*testing.T){
		TestL1_batches_arrive_in_order_both_ways, TestL1_the_largest_batch_arrives,
		TestL2_a_loss_is_told_to_both, TestL2_a_dropped_batch_is_reported_across_a_break, TestL2_a_node_that_was_given_up_resyncs,
		TestL3_who_takes_nothing_is_waited_for, TestL4_another_secret_or_life_gets_no_stream, TestL5_a_new_life_begins_new_streams,
		TestL6_close_delivers_and_kill_cuts, TestL7_a_broken_stream_loses_nothing, TestL7_batches_arrive_once_across_many_breaks,
		TestL9_a_silent_node_loses_its_stream, TestL10_enqueue_and_flush_never_wait, TestL11_blocked_turns_stop_neither_the_link_nor_kill,
		TestDial_LastsAsLongAsTheProcessIsAMember,
	} {
		t.Run(path.Ext(runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name())[1:], test)
	}
}

// oldStream dials b as a node that has only gRPC, and does not acknowledge.
func oldStream(t *testing.T, a, b *Streams, count Count) *stream {
	secure, err := dial(t.Context(), a.keys, b.Address(), grpcProtocol)
	require.NoError(t, err)
	s, err := a.dialGRPC(t.Context(), own(t.Context(), secure))
	require.NoError(t, err)
	t.Cleanup(s.abort)
	text, err := json.Marshal(map[string]any{"From": member("a", 1).Life, "To": member("b", 1).Life, "Count": count})
	require.NoError(t, err)
	require.NoError(t, s.send(encode(0, text)))
	_, err = s.receiveHello()
	require.NoError(t, err)
	return s
}

func TestL8_a_node_without_acknowledgements_gets_no_resend(t *testing.T) {
	var eb ear
	a, b := open(t, secret, &ear{}), open(t, secret, &eb)
	old := alive("a", 1, 2)
	old.Link = a.Address()
	b.Follow(&View{Self: alive("b", 1, 0), Others: []Member{old}})
	count := NewCount()
	count.Expect = 1
	stream := oldStream(t, a, b, NewCount())
	exchange := func() {
		require.NoError(t, stream.send(encode(count.Out(), make([]byte, MaxBatch))))
		require.NoError(t, b.Send(2, make([]byte, MaxBatch)))
		f, err := stream.receive()
		require.NoError(t, err)
		require.False(t, count.In(f.number), "frame %d", f.number)
	}
	reconnect := func() {
		soon(t, "all arrive", func() bool { got, _ := eb.heard(); return len(got) == int(count.Next-1) })
		stream.abort()
		stream = oldStream(t, a, b, count)
	}
	for range 3 {
		exchange()
	}
	reconnect()
	exchange()
	_, resyncs := eb.heard()
	require.Equal(t, 1, resyncs, "nothing was under way")

	require.NoError(t, b.Send(2, []byte("never read")))
	reconnect()
	count.Expect++
	exchange()
	soon(t, "the loss is reported", eb.synced(2))
}
