package host

import (
	"bytes"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

const peerKind = toyKind + 1

// logText is a log that a test may read while the host writes it.
type logText struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// counters is a host whose toys and peers count the messages that are not scripts.
type counters struct {
	*Host
	log   logText
	count atomic.Int64
}

func openCounters(t *testing.T, toys, peers Spec, ports Ports) *counters {
	h := &counters{}
	toys.Kind, toys.Name, peers.Kind, peers.Name = toyKind, "toy", peerKind, "peer"
	toys.New = scripted(func(*toyCore, time.Time, actors.Message, *actors.Outbox) { h.count.Add(1) })
	peers.New = toys.New
	var err error
	h.Host, err = Open(testConfig(), ports, []Spec{toys, peers}, nil, slog.New(slog.NewTextHandler(&h.log, nil)))
	require.NoError(t, err)
	t.Cleanup(func() { closeHost(t, h.Host) })
	return h
}

func peer(id uint64) actors.Address { return actors.Address{Kind: peerKind, ID: id} }

// inAllPlacements runs a test for each placement of toys and of peers.
func inAllPlacements(t *testing.T, test func(t *testing.T, h *counters)) {
	names := [...]string{Dedicated: "dedicated", Sharded: "sharded"}
	for toys, first := range names {
		for peers, second := range names {
			t.Run(first+" and "+second, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					test(t, openCounters(t, Spec{Placement: Placement(toys)}, Spec{Placement: Placement(peers)}, Ports{}))
				})
			})
		}
	}
}

func sendMany(to actors.Address, n int) actors.Message {
	return effects(func(out *actors.Outbox) {
		for range n {
			out.Send(to, resync)
		}
	})
}

// lowerBounds lets a test reach the bounds of a kind without Spec.Mailbox with few messages.
func lowerBounds(t *testing.T) {
	was := life.Unbounded
	life.Unbounded = life.Bounds{Outside: 1000, Ceiling: 50_000}
	t.Cleanup(func() { life.Unbounded = was })
}

func TestH25_ABurstBeyondTheBoundArrives(t *testing.T) {
	lowerBounds(t)
	const n = 40_000
	inAllPlacements(t, func(t *testing.T, h *counters) {
		h.Start(peer(1), effects(func(*actors.Outbox) { time.Sleep(time.Second) }))
		h.Start(toyAddress(1), sendMany(peer(1), n))
		synctest.Sleep(time.Minute)
		require.EqualValues(t, n, h.count.Load())
		require.Contains(t, h.log.String(), "actor=peer:1")
		require.NotContains(t, h.log.String(), "dropped")
	})
}

func TestH25_MessagesToOneselfArrive(t *testing.T) {
	lowerBounds(t)
	inAllPlacements(t, func(t *testing.T, h *counters) {
		h.Start(toyAddress(1), sendMany(toyAddress(1), 40_000))
		synctest.Sleep(time.Minute)
		require.EqualValues(t, 40_000, h.count.Load())
	})
}

func TestH25_ManyWorkersMayAskOneActor(t *testing.T) {
	const workers = 20_000
	inAllPlacements(t, func(t *testing.T, h *counters) {
		var answered atomic.Int32
		answer := effects(func(out *actors.Outbox) {
			answered.Add(1)
			out.Reply(out.Asker, nil)
		})
		h.Start(peer(1), effects(func(*actors.Outbox) { time.Sleep(time.Second) }))
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			for range workers {
				out.Spawn(toyKind, effects(func(out *actors.Outbox) { out.Call(actors.Request{To: peer(1), Message: answer}) }))
			}
		}))
		synctest.Sleep(time.Minute)
		require.EqualValues(t, workers, answered.Load())
	})
}

func TestH25_OutsideMessagesAreBounded(t *testing.T) {
	lowerBounds(t)
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openCounters(t, spec, Spec{}, Ports{})
		h.Start(toyAddress(1), block(t))
		for range life.Unbounded.Outside - 1 {
			require.NoError(t, h.Post(transit.Delivery{To: toyAddress(1), Message: resync}))
		}
		require.ErrorIs(t, h.Post(transit.Delivery{To: toyAddress(1), Message: resync}), ErrBusy)
	})
}

func TestH25_TheCeilingRefusesAndLogsAnError(t *testing.T) {
	require.Greater(t, life.Unbounded.Ceiling, 10_000_000)
	lowerBounds(t)
	inAllPlacements(t, func(t *testing.T, h *counters) {
		h.Start(peer(1), block(t))
		synctest.Wait()
		h.Start(toyAddress(1), sendMany(peer(1), life.Unbounded.Ceiling+999))
		synctest.Sleep(time.Minute)
		require.Equal(t, 1000, h.droppedFor(boxFull))
		require.Contains(t, h.log.String(), `level=ERROR msg="message dropped"`)
	})
}

func TestH26_ARunawaySenderIsSlowed(t *testing.T) {
	lowerBounds(t)
	inAllPlacements(t, func(t *testing.T, h *counters) {
		var again actors.Message
		again = effects(func(out *actors.Outbox) {
			if t.Context().Err() == nil && h.droppedFor(boxFull) == 0 {
				out.Send(peer(1), resync)
				out.Send(out.Self, again)
			}
		})
		h.Start(peer(1), block(t))
		h.Start(toyAddress(1), again)
		synctest.Sleep(10 * time.Second)
		require.Less(t, h.kinds[peerKind].queued(), 25_000)
		require.Regexp(t, `far behind.*Spec.Mailbox.* actor=peer:1 .*sender=toy:1`, h.log.String())

		h.Start(toyAddress(1), resync)
		synctest.Sleep(10 * time.Millisecond)
		require.EqualValues(t, 1, h.count.Load(), "it still handles its other messages")
	})
}

func TestH27_AnAddressWorksAtOnce(t *testing.T) {
	const workers = 3000
	inAllPlacements(t, func(t *testing.T, h *counters) {
		for id := range uint64(8) {
			h.Start(peer(id), nothing())
			h.Start(toyAddress(id), nothing())
		}
		synctest.Wait()
		h.Start(toyAddress(0), effects(func(out *actors.Outbox) {
			for i := range uint64(workers) {
				greet := sendMany(out.Spawn(toyKind, nothing()), 1)
				out.Send(peer(i%8), greet)
				out.Send(toyAddress(i%8), greet)
				out.Spawn(peerKind, greet)
			}
		}))
		synctest.Wait()
		require.EqualValues(t, 3*workers, h.count.Load())
	})
}

// slowLink records messages, and lets others run while it takes a batch.
type slowLink struct {
	mu   sync.Mutex
	sent []transit.Delivery
}

func (l *slowLink) Send(all []transit.Delivery) {
	if all[0].Start {
		<-time.After(time.Millisecond)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sent = append(l.sent, all...)
}

func TestH27_AStartToAnotherNodeIsNotOvertaken(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		link, there := new(slowLink), actors.Address{Kind: toyKind, Node: 2, ID: 9}
		h := openCounters(t, spec, Spec{}, Ports{Remote: link})
		h.Start(peer(1), nothing())
		synctest.Wait()
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			out.Start(there, tick)
			out.Send(peer(1), sendMany(there, 1))
			out.Send(peer(1), nothing())
		}))
		synctest.Sleep(time.Second)
		require.Equal(t, []transit.Delivery{{To: there, Message: tick, Start: true}, {To: there, Message: resync}}, link.sent)
	})
}

func TestH1_ABurstOfLossesIsCounted(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Mailbox = 10
		h := openCounters(t, spec, Spec{}, Ports{})
		h.Start(toyAddress(7), block(t))
		synctest.Wait()
		h.Start(peer(1), sendMany(toyAddress(7), 3625))
		synctest.Sleep(2 * time.Second)
		require.Contains(t, h.log.String(), "actor=toy:7 setting=Spec.Mailbox limit=10 count=1\n")
		require.Contains(t, h.log.String(), "actor=toy:7 setting=Spec.Mailbox limit=10 count=3615\n")
	})
}

func TestH28_ABlockedStepIsLogged(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openCounters(t, spec, Spec{}, Ports{})
		h.Start(toyAddress(1), effects(func(*actors.Outbox) { time.Sleep(time.Second) }))
		synctest.Sleep(time.Minute)
		require.Empty(t, h.log.String())

		h.Start(toyAddress(1), block(t))
		synctest.Sleep(5 * time.Second)
		require.Regexp(t, `WARN msg="a Step has not returned.* kind=toy type=\*host.script .*stack=.*host.block`, h.log.String())
	})
}

func TestH29_NowIsFreshAfterALongStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openCounters(t, Spec{}, Spec{}, Ports{})
		var oldest time.Duration
		look := do(func(_ *toyCore, now time.Time, _ *actors.Outbox) { oldest = max(oldest, time.Since(now)) })
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			for i := range 5000 {
				if out.Send(out.Self, look); i%333 == 0 {
					out.Send(out.Self, effects(func(*actors.Outbox) { time.Sleep(time.Second) }))
				}
			}
		}))
		synctest.Sleep(time.Minute)
		require.Zero(t, oldest)
	})
}

func TestH29_ABlockedStepDelaysNoOtherActorForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openCounters(t, Spec{}, Spec{}, Ports{})
		var hop func(left int) actors.Message
		hop = func(left int) actors.Message {
			return effects(func(out *actors.Outbox) {
				if left > 0 {
					out.Start(toyAddress(uint64(left%2)), hop(left-1))
					return
				}
				out.Start(peer(0), block(t))
				for id := range uint64(10) {
					out.Start(peer(1+id), resync)
				}
			})
		}
		h.Start(toyAddress(0), hop(5000))
		synctest.Sleep(2 * time.Millisecond)
		require.EqualValues(t, 10, h.count.Load())
	})
}

type failing struct{ actors.Returns[int] }

var errRefused = errors.New("refused")

func TestNew_HasTheDefaultsOfANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logText
		defer slog.SetDefault(slog.Default())
		slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
		h, err := New(Spec{Kind: toyKind, New: scripted(func(_ *toyCore, _ time.Time, m actors.Message, out *actors.Outbox) {
			if m, ok := m.(failing); ok {
				m.Reply(out, 0, errRefused)
			}
		})})
		require.NoError(t, err)
		defer closeHost(t, h)
		h.Start(toyAddress(1), crash())
		synctest.Sleep(time.Second)
		require.Contains(t, log.String(), "msg=panic")

		_, err = Ask(t.Context(), h, toyAddress(1), failing{})
		require.ErrorIs(t, err, errRefused, "it has been restarted")
		_, err = h.Ask(t.Context(), toyAddress(1), func(actors.Ask) actors.Message { return failing{} })
		require.ErrorIs(t, err, errRefused)
	})
}

func TestH11_AnIdleHostHasNoTimers(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openCounters(t, spec, Spec{}, Ports{})
		h.Start(toyAddress(1), sendMany(toyAddress(1), 1000))
		synctest.Sleep(2 * watchEvery)
		require.EqualValues(t, 1000, h.count.Load())
		require.Zero(t, h.workers.lanes.Load())
		h.watchdog.mu.Lock()
		defer h.watchdog.mu.Unlock()
		require.False(t, h.watchdog.timer.Stop())
	})
}
