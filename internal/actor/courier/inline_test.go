package courier

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// inlineLoop is a loop that senders can write to, unless it is busy.
type inlineLoop struct {
	*loop
	mu                sync.Mutex
	busy              bool
	enqueued, flushed int
}

func withInlineLoop(t *testing.T, test func(t *testing.T, l *inlineLoop)) {
	synctest.Test(t, func(t *testing.T) {
		l := &inlineLoop{}
		l.loop, _ = appLoop(t, testTypes)
		l.courier.Use(l)
		test(t, l)
		require.Equal(t, l.enqueued, l.flushed)
	})
}

func (l *inlineLoop) Send(to mesh.Node, b []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.loop.Send(to, b)
}

func (l *inlineLoop) Enqueue(to mesh.Node, b []byte) bool {
	if !l.busy {
		l.enqueued++
		_ = l.Send(to, b)
	}
	return !l.busy
}

func (l *inlineLoop) Flush(mesh.Node) { l.flushed++ }

func (l *inlineLoop) sendNote(words ...string) transit.Delivery {
	d := toApp(note{Words: words})[0]
	there := d
	there.To.Node = 1
	l.courier.Send([]transit.Delivery{there})
	return d
}

func TestC12_a_sender_writes_only_what_is_small(t *testing.T) {
	withInlineLoop(t, func(t *testing.T, l *inlineLoop) {
		for i, c := range []struct {
			all    []transit.Delivery
			inline bool
		}{
			{deliveries(0, says(7, 1), 1, 2), true},
			{toApp(note{}), true},
			{toApp(note{Words: make([]string, 2*inlineBytes)}), false},
			{[]transit.Delivery{signalOf(1, 1)}, false},
			{deliveries(0, says(7, 1), make([]presence.UserID, inlineMost+1)...), false},
			{deliveries(0, says(7, 1), 1), false}, // more may follow, as the last time
			{deliveries(0, says(7, 1), 1), true},
		} {
			before := l.enqueued
			require.Len(t, l.unpack(l.pack(c.all...)), len(c.all), i)
			require.Equal(t, c.inline, l.enqueued > before, i)
		}
		require.Equal(t, Traffic{Sent: 7, Received: 7}, l.courier.Traffic(1))
	})
}

func TestC12_an_exchange_is_written_inline_and_a_burst_is_not(t *testing.T) {
	withInlineLoop(t, func(t *testing.T, l *inlineLoop) {
		for range 10 {
			l.sendNote()
			l.courier.Receive(1, l.batches[0])
		}
		require.Equal(t, 10, l.enqueued)
		for range 1000 {
			l.sendNote()
		}
		synctest.Wait()
		require.Equal(t, 11, l.enqueued)
		require.Len(t, l.unpack(l.batches), 1010)
	})
}

func TestC12_order_is_kept_between_senders_and_the_pump(t *testing.T) {
	withInlineLoop(t, func(t *testing.T, l *inlineLoop) {
		var want []transit.Delivery
		for i := range 600 {
			l.busy = i%7 == 0
			want = append(want, l.sendNote(make([]string, i+1)...))
			if l.courier.Receive(1, nil); i%3 == 0 {
				time.Sleep(time.Millisecond)
			}
		}
		synctest.Wait()
		require.Equal(t, want, l.unpack(l.batches))
		require.Positive(t, l.enqueued)
	})
}
