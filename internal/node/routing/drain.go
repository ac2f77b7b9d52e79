package routing

import (
	"cmp"
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// reconnectTime is how long a client is expected to take to reconnect.
	reconnectTime = 2 * time.Second
	// lastClientsTime is how long a drain waits for the next of its last few clients.
	lastClientsTime = 300 * time.Millisecond
	progressEvery   = 2 * time.Second
	drainPoll       = 20 * time.Millisecond

	// longestDrain is the largest value of node.drain_within.
	longestDrain = time.Hour
	// shutdownTime is the most that a drain leaves for deregistering and for history.
	shutdownTime = 10 * time.Second
	// usualRate is the moves per second that adviseDrain expects of an adaptive drain.
	usualRate = 1000
)

// BeginDrain makes this node take no more users, and reports whether another node can.
func (r *Router) BeginDrain() (others bool) {
	r.draining.Store(true)
	return r.Fallback(0) != 0
}

// Drain sends the clients to other nodes, and then hands over the users who are left: phones
// without a socket, and clients that have not reconnected (H5). Of the time until the deadline of
// ctx, it leaves a third, and at most shutdownTime, for the rest of the shutdown.
func (r *Router) Drain(ctx context.Context, reason string) {
	within := r.cfg.DrainWithin
	if end, limited := ctx.Deadline(); limited {
		within = time.Until(end)
	}
	within -= min(within/3, shutdownTime)
	end := time.Now().Add(within)
	ctx, stop := context.WithDeadline(ctx, end)
	defer stop()
	r.work.Go(func() { r.reportDrain(ctx) })

	if r.cfg.MovesPerS > 0 {
		moves := max(r.Sockets.Clients(), r.Host.Users())
		if need, has := time.Duration(moves)*time.Second/time.Duration(r.cfg.MovesPerS), pacedShare(end); need > has {
			r.cfg.Log.Warn("this drain must exceed cluster.moves_per_s; raise node.drain_within", "users", moves, "needs", need, "has", has.Round(time.Millisecond))
		}
	}
	if r.cfg.Rebalance {
		announcing, cancel := task.Share(ctx, 10)
		r.announceDrain(announcing, end)
		cancel()
	}
	if err := r.moveAll(ctx, r.Sockets.DrainBy, reason); err != nil {
		r.cfg.Log.Warn("some users were not handed over; other nodes resume them from the location cache", "users", r.Host.Users(), "err", err)
	}
	for r.Host.Count(protocol.RoomKind) > 0 { // they are storing their messages for the next owners
		if !task.Pause(ctx, drainPoll) {
			r.cfg.Log.Warn("some rooms may lose their recent messages; check the database, or raise node.drain_within", "rooms", r.Host.Count(protocol.RoomKind))
			return
		}
	}
}

// adviseDrain warns while there is still time to change the settings. The node cannot extend its
// drain by itself, because the service manager would kill it. The advice counts on half of
// node.drain_within, and leaves room for a quarter more users.
func (r *Router) adviseDrain(users int) {
	rate := cmp.Or(r.cfg.MovesPerS, usualRate)
	if users <= max(r.advised, int(r.cfg.DrainWithin.Seconds()/2*float64(rate))) {
		return
	}
	r.advised = users + users/4
	rate = max(rate, 2*r.advised/int(longestDrain.Seconds())+1)
	within := time.Duration((2*r.advised+rate-1)/rate) * time.Second
	if r.cfg.MovesPerS == 0 {
		r.cfg.Log.Warn("a drain of this many users may show some as offline; set node.drain_within to this value, "+
			"and the service manager's stop timeout higher", "users", users, "drain_within", within)
		return
	}
	r.cfg.Log.Warn("a drain of this many users may show some as offline; set node.drain_within and cluster.moves_per_s to these values, "+
		"and the service manager's stop timeout higher", "users", users, "drain_within", within, "moves_per_s", rate)
}

// pacedShare is the time that clients and phones share. A tenth is kept for stragglers.
func pacedShare(end time.Time) time.Duration { return time.Until(end) * 9 / 10 }

// closeSockets is Sockets.DrainBy or Sockets.SendAway.
type closeSockets func(ctx context.Context, next func(left int) bool, reason string)

// moveAll moves all users away by the deadline of ctx, which must have one.
func (r *Router) moveAll(ctx context.Context, closeAll closeSockets, reason string) error {
	end, _ := ctx.Deadline()
	due, before := time.Now().Add(pacedShare(end)), r.released.Load()
	sent := r.sendClients(ctx, due, closeAll, reason)
	r.awaitArrivals(ctx, before, sent)
	err := r.evacuate(ctx, due)
	if node := r.Fallback(0); node != 0 {
		r.passAlerts(ctx, node, 0) // of users who have gone offline
	}
	return err
}

// awaitArrivals waits while the clients that were sent away keep arriving elsewhere, for at most
// a quarter of the time that is left. Their users would otherwise move twice.
func (r *Router) awaitArrivals(ctx context.Context, before int64, sent int) {
	ctx, cancel := task.Share(ctx, 4)
	defer cancel()
	for arrived, lastArrival := 0, time.Now(); arrived < sent && r.Host.Users() > 0; {
		patience := reconnectTime
		if almostAll := sent-arrived <= sent/50; almostAll { // some clients never return
			patience = lastClientsTime
		}
		if time.Since(lastArrival) >= patience || !task.Pause(ctx, drainPoll) {
			return
		}
		if n := int(r.released.Load() - before); n > arrived {
			arrived, lastArrival = n, time.Now()
		}
	}
}

// sendClients closes all sockets at the governor's rate, early enough for the phones to follow
// by due. It returns how many it has paced; the others are told to return over some time.
func (r *Router) sendClients(ctx context.Context, due time.Time, closeAll closeSockets, reason string) (sent int) {
	clients := r.Sockets.Clients()
	phoneShare := 1 - float64(clients)/float64(max(clients, r.Host.Users(), 1))
	phoneTime := time.Duration(phoneShare * float64(time.Until(due)))
	cutoff := due.Add(-phoneTime / 2) // a phone moves without a login, so it takes less time if it must

	f := &feedback{router: r, due: due.Add(-phoneTime), governor: newGovernor(r.cfg.MovesPerS)}
	defer task.Start(ctx, f.run)()
	pace := pacer{perSecond: f.rate}
	pacing, stopPacing := context.WithDeadline(ctx, cutoff)
	defer stopPacing()
	end, _ := ctx.Deadline()
	closing, stopClosing := context.WithDeadline(ctx, cutoff.Add(end.Sub(due)/4)) // some clients never close
	defer stopClosing()
	closeAll(closing, func(left int) bool {
		f.left.Store(int64(left - 1))
		if !pace.wait(pacing, 1) {
			return false
		}
		sent++
		return true
	}, reason)
	return sent
}

func (r *Router) reportDrain(ctx context.Context) {
	for task.Pause(ctx, progressEvery) {
		r.cfg.Log.Info("moving users to other nodes", "clients_left", r.Sockets.Clients(), "users_left", r.Host.Users())
	}
}
