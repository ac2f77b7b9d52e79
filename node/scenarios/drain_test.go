package scenarios

import (
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// way is a way to a server that can be cut: then it takes all, and brings nothing.
type way struct {
	net.Listener
	to    string
	cut   chan struct{} // closed: nothing passes
	carry sync.WaitGroup

	mu    sync.Mutex
	conns []net.Conn
}

func newWay(t *testing.T, to string) *way {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	w := &way{Listener: ln, to: to, cut: make(chan struct{})}
	w.carry.Go(w.serve)
	t.Cleanup(func() {
		_ = ln.Close()
		w.mu.Lock()
		for _, c := range w.conns {
			_ = c.Close()
		}
		w.mu.Unlock()
		w.carry.Wait()
	})
	return w
}

func (w *way) serve() {
	for {
		here, err := w.Accept()
		if err != nil {
			return
		}
		there, err := net.Dial("tcp", w.to)
		if err != nil {
			_ = here.Close()
			continue
		}
		w.mu.Lock()
		w.conns = append(w.conns, here, there)
		w.mu.Unlock()
		for _, ends := range [][2]net.Conn{{here, there}, {there, here}} {
			w.carry.Go(func() {
				_, _ = io.Copy(writerFunc(func(b []byte) (int, error) {
					select {
					case <-w.cut:
						return len(b), nil
					default:
						return ends[1].Write(b)
					}
				}), ends[0])
				select {
				case <-w.cut:
				default:
					_ = ends[1].Close()
				}
			})
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// timeLeft is, after Close, the time that each part had for its end.
func (n *Node) timeLeft() []time.Duration {
	left := make([]time.Duration, len(n.Ends))
	for i, end := range n.Ends {
		n.Ends[i] = func(ctx context.Context) error {
			over, _ := ctx.Deadline()
			left[i] = time.Until(over)
			return end(ctx)
		}
	}
	return left
}

// TestNode_ADrainLosesNothingThoughRedisHangs: under load, with searches and writes
// under way that get no answer, what was acknowledged is in the store, its writer had
// its time, and the drain ends in its own and as it should.
func TestNode_ADrainLosesNothingThoughRedisHangs(t *testing.T) {
	t.Parallel()
	for name, hang := range map[string][2]bool{"redis": {true, false}, "cache": {false, true}, "both": {true, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			redis, cache := newWay(t, miniredis.RunT(t).Addr()), newWay(t, miniredis.RunT(t).Addr())
			tw := newTown(t, func(c *config.Config) {
				c.Node.Listen, c.Gateway.FixesPerS = nodetest.FreePort(t), 1000
				c.Node.DrainWithin = 3 * time.Second // paces the clients only; Close gets its own deadline
				c.Redis.URL, c.Redis.CacheURLs = "redis://"+redis.Addr().String(), []string{"redis://" + cache.Addr().String()}
			})
			const users = 5
			names := []string{"offline"} // somebody to search for
			for i := range users {
				names = append(names, fmt.Sprintf("user%d", i))
			}
			tw.befriend(names...)
			c := nodetest.NewCrowd(t, &tw.cfg, users, 5*time.Millisecond)
			eventually(t, func() bool { return c.Acked() > 100 })
			for i, w := range []*way{redis, cache} {
				if hang[i] {
					close(w.cut)
				}
			}
			before := make([]uint64, users)
			for i, p := range c.Clients { // by now, with a slow disk, all that the crowd sends may be acknowledged
				before[i] = p.Stats().Acked
				for range 20 {
					_, err := p.Fix(kith.Fix{Lat: 52.5, Lng: 13.4})
					require.NoError(t, err)
				}
			}
			for i, p := range c.Clients {
				eventually(t, func() bool { return p.Stats().Acked >= before[i]+20 }, "fixes are acknowledged without Redis")
			}

			const within = time.Minute // leaves 20 s for stalls of a busy machine
			n := tw.node
			left := n.timeLeft()
			n.Host.Resync(0) // everybody searches
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			began := time.Now()
			require.NoError(t, n.Close(ctx))
			took := time.Since(began)
			require.Less(t, took, within)
			require.GreaterOrEqual(t, left[n.History], within/2)
			for i := range left {
				require.Positive(t, left[i], "no part costs another all of its time: %d", i)
			}
			_, rows := n.Writer.Lag()
			require.Zero(t, rows)
			c.Hang()
			for i, p := range c.Clients {
				acked := int(p.Stats().Acked)
				require.Positive(t, acked)
				require.GreaterOrEqual(t, nodetest.History(t, &tw.cfg, presence.PublicID(fmt.Sprintf("user%d", i))), acked)
			}
			t.Logf("%s hangs: the drain took %v, history had %v", name, took, left[n.History])
		})
	}
}

// Clients that never answer the close frame leave time for every part that ends after them.
func TestNode_SilentClientsLeaveTimeForTheRestOfTheDrain(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		for i := range 30 {
			ws := tw.holder("", anyNode).openSocket()
			hello := fmt.Appendf(nil, `{"type":"connect","token":%q}`, tw.token(fmt.Sprintf("user%d", i)))
			require.NoError(t, ws.Write(t.Context(), websocket.MessageText, hello))
			_, _, err := ws.Read(t.Context())
			require.NoError(t, err) // connected; it reads nothing more
			// The first ping is due at a random time. A frame postpones it until after the drain.
			require.NoError(t, ws.Write(t.Context(), websocket.MessageText, []byte(`{"type":"pong"}`)))
		}
		within := tw.cfg.Node.DrainWithin
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		left := tw.node.timeLeft()
		require.NoError(t, tw.node.Close(ctx))
		require.Equal(t, within/2/task.EndShare, slices.Min(left))
	})
}
