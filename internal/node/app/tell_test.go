package app

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// tellingHost has a durable kind whose actors never answer, and knows one other host as node 1.
type tellingHost struct {
	*host.Host
	other  *tellingHost
	owns   atomic.Bool // all actors, in its own view
	onSend func()

	mu             sync.Mutex
	sent, received int
}

func (h *tellingHost) Durable() bool       { return true }
func (h *tellingHost) Refuses(uint64) bool { return !h.owns.Load() }

func (h *tellingHost) Owner(uint64) mesh.Node {
	if h.owns.Load() {
		return 0
	}
	return 1
}

func (h *tellingHost) Send(all []transit.Delivery) {
	if h.onSend != nil {
		h.onSend()
	}
	for _, d := range all {
		q, ok := d.Message.(*transit.Question)
		if !ok {
			continue
		}
		q.Node, d.To.Node = 1, 0
		h.mu.Lock()
		h.sent++
		h.mu.Unlock()
		h.other.Deliver(d)
	}
}

func (h *tellingHost) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := m.(*life.Keyed); ok {
		h.received++
	}
}

func twoTellingHosts(t *testing.T) (a, b *tellingHost) {
	a, b = &tellingHost{}, &tellingHost{}
	a.other, b.other = b, a
	for _, h := range []*tellingHost{a, b} {
		cfg := host.Default()
		cfg.Asks, cfg.AppAsks = 10, 10
		spec := host.Spec{Kind: workerKind, Name: "worker", Placer: h, New: func(uint64, time.Time) actors.Core { return h }}
		var err error
		h.Host, err = host.Open(cfg, host.Ports{Remote: h}, []host.Spec{spec}, nil, nil)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, h.Close(context.Background())) })
	}
	return a, b
}

func (h *tellingHost) tell(t *testing.T) {
	to := life.AddressOf(actors.Name{Kind: workerKind, Key: "k"})
	require.NoError(t, h.Post(transit.Delivery{To: to, Message: &life.Keyed{Key: "k", Message: order{}}, Start: true}))
}

func (h *tellingHost) counts() (sent, received int) {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sent, h.received
}

func TestTell_LeavesNoQuestionOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := twoTellingHosts(t)
		b.owns.Store(true)
		for range 100 { // ten times the limit of open questions
			a.tell(t)
		}
		_, received := b.counts()
		require.Equal(t, 100, received)
	})
}

func TestTell_FollowsAnActorThatHasMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := twoTellingHosts(t)
		a.onSend = func() { a.owns.Store(true) }
		a.tell(t)
		sent, received := a.counts()
		require.Equal(t, 1, sent)
		require.Equal(t, 1, received)
	})
}

func TestTell_DoesNotCircleWhileNodesDisagree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := twoTellingHosts(t)
		a.tell(t)
		time.Sleep(5 * time.Minute)
		fromA, _ := a.counts()
		fromB, _ := b.counts()
		require.Equal(t, 5, fromA+fromB, "it is sent once and forwarded four times")
	})
}
