package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/https"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

// part starts one part of a node and returns how to end it.
type part func(ctx context.Context) (end closer, err error)

type closer = func(context.Context) error

// parts lists every part after the parts that it needs. Parts end in the opposite
// order. The admin port comes first, so that it answers until everything else has
// ended. The history writer comes after the parts that it does not need, so that it
// ends before them.
func (n *Node) parts() []part {
	return slices.Concat([]part{n.checkApp, n.openSite, n.bind(&n.admin, n.cfg.Node.Admin), n.openCommon, n.openHub}, n.mode.connect(), []part{
		n.bounded("the location feed", n.openFeed),
		n.openWriter,
		n.bounded("the leading devices", n.openLeads),
		n.bounded("the last known positions", n.openLastKnown),
		n.bounded("the cells of strangers", n.openListings),
		n.bounded("the positions in rooms", n.openRoomPositions),
		n.bounded("the alerts", n.openRecorder),
		n.openDurable,
		n.within(2, "the actors", n.openHost), // more time, for an application's Calls
		n.openStoredActors,
		n.openAccounts,
		n.openChanges,
		n.openFence,
		n.mode.openRouter,
		n.openTrackers,
		n.openAudit,
		n.openRooms,
		n.openAlerts,
		n.openStats,
		n.bounded("the public port", n.bind(&n.public, n.cfg.Node.Listen)),
		n.openHTTPS,
		n.bounded("the registry entry", n.mode.openInstance),
		func(ctx context.Context) (closer, error) { return stopping(n.tokens.Start(ctx)), nil },
		n.openHandlers,
		n.openApp,
		n.bounded("forwarding to moved actors", func(context.Context) (closer, error) { return n.flushing(func() {}, n.app.Linger), nil }),
		n.bounded("the position hook", n.openHook),
	})
}

// bounded limits the end of a part to its share of the time that is left. After that
// the next part ends, and what this one holds in Redis expires by itself.
func (n *Node) bounded(what string, open part) part { return n.within(task.EndShare, what, open) }

func (n *Node) within(share int, what string, open part) part {
	return func(ctx context.Context) (closer, error) {
		end, err := open(ctx)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			within, cancel := task.Share(ctx, share)
			defer cancel()
			err := end(within)
			if errors.Is(err, context.DeadlineExceeded) {
				n.log.Warn(what+" did not stop in time; shutdown continues without it", "err", err)
				return nil
			}
			return err
		}, nil
	}
}

func nothing(context.Context) error { return nil }

// stopping returns a closer that calls stop.
func stopping(stop func()) closer {
	return func(context.Context) error {
		stop()
		return nil
	}
}

// flushing returns a closer that calls stop and then, unless the node was killed, flush.
func (n *Node) flushing(stop func(), flush closer) closer {
	return func(ctx context.Context) error {
		if stop(); n.killed.Load() {
			return nil
		}
		return flush(ctx)
	}
}

// writing is queueing for a part with one queue, whose counter of dropped writes it registers.
func (n *Node) writing(dropped prometheus.Collector, flush closer, jobs ...func(context.Context)) closer {
	n.metrics.MustRegister(dropped)
	return n.queueing(flush, jobs...)
}

// queueing runs the jobs of a part with queues of background writes, and flushes them at the end.
func (n *Node) queueing(flush closer, jobs ...func(context.Context)) closer {
	return n.flushing(task.Start(context.Background(), jobs...), func(ctx context.Context) error {
		if err := flush(ctx); err != nil {
			n.log.Warn("some background writes were not stored", "err", err)
		}
		return nil
	})
}

func (n *Node) bind(l *listener, addr string) part {
	listen := n.opt.Listen
	if listen == nil {
		// Pings find dead clients. TCP's own probes would wake a resting phone every 15 s.
		tcp := net.ListenConfig{KeepAlive: -1}
		listen = func(addr string) (net.Listener, error) { return tcp.Listen(context.Background(), "tcp", addr) }
	}
	return func(context.Context) (_ closer, err error) {
		if l.Listener, err = listen(addr); err != nil {
			return nil, fmt.Errorf("%w; choose another address with node.listen or node.admin", err)
		}
		return l.end, nil
	}
}

func (n *Node) openHTTPS(context.Context) (_ closer, err error) {
	n.public.Listener, err = https.Add(n.public.Listener, &n.cfg.Node, n.log, n.metrics) // it ends with the public port
	return nothing, err
}

// end waits for running requests until ctx is over, and then closes their connections.
func (l *listener) end(ctx context.Context) error {
	if l.server == nil { // never served
		return l.Close()
	}
	if l.server.Shutdown(ctx) != nil {
		_ = l.server.Close()
	}
	l.serving.Wait()
	return nil
}

func (n *Node) serve(l *listener) {
	l.serving.Go(func() {
		if err := l.server.Serve(l.Listener); !errors.Is(err, http.ErrServerClosed) {
			n.failed <- fmt.Errorf("listen on %s: %w", l.Addr(), err)
		}
	})
}

func (n *Node) openHub(context.Context) (closer, error) {
	n.metrics.MustRegister(append(status.ProcessMetrics(n.opt.Command.Dropped), database.DiskMetrics(&n.cfg))...)
	c := socket.DefaultSocketConfig()
	c.Node = func() string { return n.Instance().String() }
	c.Origins = n.origins()
	c.MaxFrameBytes, c.FixesPerS = n.cfg.Gateway.MaxFrameBytes, n.cfg.Gateway.FixesPerS
	c.ConnectsPerS, c.IPConnects = n.cfg.Gateway.ConnectsPerS, n.cfg.Gateway.IPConnectsPerS
	c.MaxRadius, c.MaxPing = n.cfg.Presence.MaxRadiusM, cmp.Or(n.cfg.Gateway.MaxPing, c.MaxPing)
	c.FixInterval, c.StaleAfter = n.cfg.Presence.FixInterval, n.cfg.Presence.StaleAfter
	c.Now, c.ReadTick, c.NoPollers, c.Fence = n.now, n.mode.readTick(), n.opt.Machine != nil, n.fence
	var err error
	if c.Proxies, err = edge.ParseProxies(n.cfg.Gateway.TrustedProxies); err != nil {
		return nil, err
	}
	if n.hub, err = socket.NewHub(c, n.metrics, n.log); err != nil {
		return nil, err
	}
	return stopping(n.hub.Stop), nil
}

func (n *Node) origins() edge.Origins {
	return edge.NewOrigins(n.cfg.Gateway.Origins, n.opt.Command.Dev)
}

func (n *Node) openWriter(context.Context) (closer, error) {
	c := store.DefaultWriterConfig()
	c.Logger = n.log
	n.history = len(n.ends)
	var err error
	if n.writer, err = store.NewWriter(n.mode.wireHistory(n.ready.Work.History.Observe(database.Appender(&n.cfg, n.store))), n.hub, c, n.metrics); err != nil {
		return nil, err
	}
	n.histories = &database.Histories{DB: n.store, Writer: n.writer, Log: n.log, Now: n.now}
	return n.writer.Close, nil
}
