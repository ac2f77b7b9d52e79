package host

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// locator is a Locator that does what a func says, and notes what it was asked.
type locator struct {
	self  presence.UserID
	ids   []presence.UserID
	names []presence.PublicID
	do    func() *protocol.Located
	calls int
}

func (l *locator) Locate(_ context.Context, self presence.UserID, ids []presence.UserID, names []presence.PublicID) *protocol.Located {
	l.self, l.ids, l.names = self, ids, names
	l.calls++
	return l.do()
}

// locatorFunc is a Locator that does what it says.
type locatorFunc func(context.Context) *protocol.Located

func (f locatorFunc) Locate(ctx context.Context, _ presence.UserID, _ []presence.UserID, _ []presence.PublicID) *protocol.Located {
	return f(ctx)
}

// TestH10_LocatorIsAskedForOthers: users 8 and 9 are here.
func TestH10_LocatorIsAskedForOthers(t *testing.T) {
	asked := []presence.UserID{5, 8, 6, 9, 7}
	named := do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
		protocol.LocateNamed(out, asked, []presence.PublicID{"e", "h", "f", "i", "g"})
	})
	here := []presence.UserID{8, 9}
	for name, c := range map[string]struct {
		do      func() *protocol.Located
		online  []presence.UserID
		partial bool
	}{
		"finds":   {func() *protocol.Located { return &protocol.Located{Online: []presence.UserID{7, 5}} }, []presence.UserID{5, 8, 9, 7}, false},
		"nobody":  {func() *protocol.Located { return &protocol.Located{} }, here, false},
		"some":    {func() *protocol.Located { return &protocol.Located{Online: []presence.UserID{6}, Partial: true} }, []presence.UserID{8, 6, 9}, true},
		"fails":   {func() *protocol.Located { return &protocol.Located{Err: errors.New("away")} }, here, true},
		"nothing": {func() *protocol.Located { return nil }, here, true},
		"panics":  {func() *protocol.Located { panic("secret") }, here, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l listeners
				ports, there := &fakePorts{}, &locator{do: c.do}
				h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Locator: there}), l.factories(), nil, nil)
				require.NoError(t, err)
				defer closeHost(t, h)
				h.Start(user(8), nothing())
				h.Start(user(9), nothing())
				synctest.Wait()
				h.Start(user(1), named)
				require.Equal(t, []actors.Message{&protocol.Located{Asked: asked, Online: c.online, Partial: c.partial}}, l.heard(protocol.UserKind))
				require.Equal(t, presence.UserID(1), there.self)
				require.Equal(t, []presence.UserID{5, 6, 7}, there.ids)
				require.Equal(t, []presence.PublicID{"e", "f", "g"}, there.names)
				partials := 0.0
				if c.partial {
					partials = 1
				}
				require.EqualValues(t, partials, h.metric(t, "kith_locates_partial_total"))

				h.Send(user(1), locateAll(8, 9))
				require.Len(t, l.heard(protocol.UserKind), 2)
				require.Equal(t, 1, there.calls, "all of them are here")
				h.Send(user(1), locateAll(4))
				require.Len(t, l.heard(protocol.UserKind), 3)
				require.Nil(t, there.names, "not known")
			})
		})
	}
}

// TestH10_FullQueueIsAnswered: by who is here; the actor is to ask again.
func TestH10_FullQueueIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig()
		cfg.LoadWorkers, cfg.LoadQueue = 1, 1
		var l listeners
		ports, slow := &fakePorts{}, &locator{do: func() *protocol.Located {
			time.Sleep(time.Second)
			return &protocol.Located{}
		}}
		h, err := openKinds(cfg, serving(builtin.Ports{Clients: ports, Loader: ports, Locator: slow}), l.factories(), nil, nil)
		require.NoError(t, err)
		defer closeHost(t, h)
		h.Start(user(1), locateAll(5))
		synctest.Wait()
		h.Send(user(1), locateAll(6))
		h.Send(user(1), locateAll(7))
		refused := l.heard(protocol.UserKind)
		require.Len(t, refused, 1)
		require.Equal(t, []presence.UserID{7}, refused[0].(*protocol.Located).Asked)
		require.NoError(t, refused[0].(*protocol.Located).Err)
		require.True(t, refused[0].(*protocol.Located).Partial)
	})
}

// TestH10_ALocatorThatHangsDelaysNobody longer than LocateTimeout, who is here and
// who is last in the queue too. Once it answers again, it is asked again.
func TestH10_ALocatorThatHangsDelaysNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig()
		cfg.LoadWorkers = 3
		var hanging atomic.Bool
		hanging.Store(true)
		var calls atomic.Int64
		beyond := locatorFunc(func(ctx context.Context) *protocol.Located {
			calls.Add(1)
			if hanging.Load() {
				<-ctx.Done()
				return &protocol.Located{Err: ctx.Err()}
			}
			return &protocol.Located{Online: []presence.UserID{500}}
		})
		const users = 200
		var mu sync.Mutex
		type answer struct {
			*protocol.Located
			after time.Duration
		}
		answers, asked := map[uint64]answer{}, map[uint64]time.Time{}
		heard := func() map[uint64]answer {
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			all := answers
			answers = map[uint64]answer{}
			return all
		}
		ask := func(c *toyCore, now time.Time, out *actors.Outbox) {
			mu.Lock()
			defer mu.Unlock()
			asked[c.id] = now
			protocol.Locate(out, []presence.UserID{presence.UserID((c.id + 1) % users), 500})
		}
		factory := scripted(func(c *toyCore, now time.Time, m actors.Message, _ *actors.Outbox) {
			mu.Lock()
			defer mu.Unlock()
			if found, ok := m.(*protocol.Located); ok {
				answers[c.id] = answer{found, now.Sub(asked[c.id])}
			}
		})
		ports := &fakePorts{}
		h, err := openKinds(cfg, serving(builtin.Ports{Clients: ports, Loader: ports, Locator: beyond}), map[actors.Kind]Factory{protocol.UserKind: factory}, nil, nil)
		require.NoError(t, err)
		defer closeHost(t, h)
		started(h, 0, users)
		for _, pace := range []time.Duration{0, 7 * time.Millisecond} {
			calls.Store(0)
			for id := range uint64(users) {
				h.Send(user(id), do(ask))
				time.Sleep(pace)
			}
			time.Sleep(builtin.Default().LocateTimeout)
			all := heard()
			require.Len(t, all, users)
			for id, found := range all {
				require.Equal(t, []presence.UserID{presence.UserID((id + 1) % users)}, found.Online)
				require.True(t, found.Partial)
				require.LessOrEqual(t, found.after, builtin.Default().LocateTimeout)
			}
			if pace == 0 {
				require.EqualValues(t, cfg.LoadWorkers, calls.Load(), "the time of the others was over at their turn")
			}
		}

		hanging.Store(false)
		for id := range uint64(users) {
			h.Send(user(id), do(ask))
		}
		all := heard()
		require.Len(t, all, users)
		for _, found := range all {
			require.False(t, found.Partial)
			require.Len(t, found.Online, 2)
			require.Zero(t, found.after)
		}
	})
}

// TestH10_LocatorSaysWhere: user 8 is here, also if the Locator says otherwise.
func TestH10_LocatorSaysWhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l listeners
		ports := &fakePorts{}
		there := &locator{do: func() *protocol.Located {
			return &protocol.Located{Online: []presence.UserID{7, 8, 5}, Nodes: []mesh.Node{3, 4, 200}}
		}}
		h, err := openKinds(testConfig(), serving(builtin.Ports{Clients: ports, Loader: ports, Locator: there}), l.factories(), nil, nil)
		require.NoError(t, err)
		defer closeHost(t, h)
		h.Start(user(8), nothing())
		synctest.Wait()
		asked := []presence.UserID{5, 8, 6, 7}
		h.Start(user(1), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { protocol.Locate(out, asked) }))
		require.Equal(t, []actors.Message{&protocol.Located{
			Asked: asked, Online: []presence.UserID{5, 8, 7}, Nodes: []mesh.Node{200, 0, 3},
		}}, l.heard(protocol.UserKind))
	})
}

// Lookups arrive at twice the rate at which the Locator can answer them.
func TestH10_AnOverloadedLocatorStillAnswersAtItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes, asked = 20 * time.Millisecond, 1000
		cfg := testConfig()
		cfg.LoadWorkers = 1
		var answered atomic.Int64
		var hanging atomic.Bool
		beyond := locatorFunc(func(ctx context.Context) *protocol.Located {
			if hanging.Load() {
				<-ctx.Done()
			}
			select {
			case <-ctx.Done():
				return &protocol.Located{Partial: true}
			case <-time.After(takes):
				answered.Add(1)
				return &protocol.Located{}
			}
		})
		var l listeners
		ports := &fakePorts{}
		h, err := openKinds(cfg, serving(builtin.Ports{Clients: ports, Loader: ports, Locator: beyond}), l.factories(), nil, nil)
		require.NoError(t, err)
		defer closeHost(t, h)
		ask := func() {
			for range asked {
				h.Start(user(1), locateAll(500))
				time.Sleep(takes / 2)
			}
		}
		ask()
		require.InDelta(t, asked/2, answered.Load(), 5)
		require.Greater(t, h.server().QueuedLogins(), 40)

		hanging.Store(true)
		ask()
		require.Zero(t, h.server().QueuedLogins(), "logins must not wait for a Locator that hangs")
	})
}
