package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Times of a replay.
const (
	replayDial = 15 * time.Second // for the first connection
	// replayStall is how long a replay waits without progress. It exceeds the time that a
	// client needs to notice a silent node (60 s) and to back off (20 s).
	replayStall = 3 * time.Minute
	replayFlush = 5 * time.Second  // for the last acknowledgements after a signal
	logEvery    = 10 * time.Second // progress lines outside a terminal
	liveEvery   = 500 * time.Millisecond
)

// replay is one run of a recording.
type replay struct {
	rec     *recording
	speed   float64
	url     string
	radius  float64
	ttl     time.Duration
	auth    *edge.Auth
	console *console

	clients []*kith.Client
	began   time.Time

	mu      sync.Mutex
	sent    int
	open    int // tracks whose first connection has come about
	entered int
	gone    map[string]int // by reason
	errors  map[string]int // by code
	lost    []error        // why clients gave up
	changed chan struct{}  // closed and replaced when open or lost change
}

func (r *replay) run(ctx context.Context) error {
	r.gone, r.errors, r.changed = map[string]int{}, map[string]int{}, make(chan struct{})
	clientsCtx, hangUp := context.WithCancel(context.WithoutCancel(ctx))
	var clients sync.WaitGroup
	defer func() {
		hangUp()
		clients.Wait()
	}()
	sending, giveUp := context.WithCancel(ctx)
	defer giveUp()
	for _, t := range r.rec.tracks {
		c := r.client(t)
		r.clients = append(r.clients, c)
		clients.Go(func() {
			if err := c.Run(clientsCtx); err != nil {
				r.update(func() { r.lost = append(r.lost, fmt.Errorf("%s: %w", t.user, err)) })
				giveUp()
			}
		})
	}
	if err := r.connected(ctx); err != nil {
		return err
	}
	r.began = r.console.now()
	stopShowing := task.Start(ctx, r.show)
	var senders sync.WaitGroup
	for i, t := range r.rec.tracks {
		senders.Go(func() { r.send(sending, r.clients[i], t) })
	}
	senders.Wait()
	flushed := r.flush(sending)
	stopShowing()
	if ctx.Err() != nil {
		flushed = errors.Join(errors.New("interrupted by a signal"), flushed)
	}
	return errors.Join(r.report(), flushed)
}

func (r *replay) client(t track) *kith.Client {
	first, device := true, "replay"
	if t.device > 0 {
		device = fmt.Sprint("replay-", t.device+1)
	}
	return kith.New(kith.Options{
		URL: r.url, Device: device, Radius: r.radius, NoStills: true,
		Buffer: len(t.points), // an outage of any length drops nothing
		Token:  func(context.Context) (string, error) { return r.auth.Issue(t.user, r.ttl, r.console.now()) },
		OnConnected: func(kith.Connected) {
			if first {
				first = false
				r.update(func() { r.open++ })
			}
		},
		OnFriends: func(m kith.Friends) {
			r.mu.Lock()
			defer r.mu.Unlock()
			for _, n := range m.Near {
				if n.Entered {
					r.entered++
				}
			}
			for _, g := range m.Gone {
				r.gone[g.Reason]++
			}
		},
		OnError: func(e *kith.ServerError) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.errors[e.Code]++
		},
	})
}

func (r *replay) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
	close(r.changed)
	r.changed = make(chan struct{})
}

// connected waits for the first connection of every client.
func (r *replay) connected(ctx context.Context) error {
	for wait := replayDial; ; wait = replayStall {
		r.mu.Lock()
		open, lost, changed := r.open, r.lost, r.changed
		r.mu.Unlock()
		switch {
		case len(lost) > 0:
			return fmt.Errorf("a client was refused: %w", lost[0])
		case open == len(r.clients):
			return nil
		}
		select {
		case <-changed:
			continue
		case <-ctx.Done():
		case <-time.After(wait):
		}
		return fmt.Errorf("%d of %d clients connected to %s; check with kith status that the node is running", open, len(r.clients), r.url)
	}
}

// send sends one track, each position when its time has come.
func (r *replay) send(ctx context.Context, c *kith.Client, t track) {
	for _, p := range t.points {
		due := r.began.Add(time.Duration(float64(p.at) / r.speed))
		if !task.Pause(ctx, due.Sub(r.console.now())) {
			return
		}
		fix := p.fix
		fix.TS = due.UnixMilli()
		if _, err := c.Fix(fix); err == nil {
			r.mu.Lock()
			r.sent++
			r.mu.Unlock()
		}
	}
}

// flush waits for the acknowledgements of all that was sent, as long as they keep coming.
func (r *replay) flush(ctx context.Context) error {
	wait := func(ctx context.Context, d time.Duration) (pending int) {
		ctx, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		for _, c := range r.clients {
			_ = c.Flush(ctx) // what it leaves is counted below
		}
		return r.sum().Pending
	}
	for before := r.sum().Pending; before > 0; {
		left := wait(ctx, replayStall)
		if ctx.Err() != nil {
			left = wait(context.WithoutCancel(ctx), replayFlush)
		}
		if left == before || left > 0 && ctx.Err() != nil {
			return fmt.Errorf("%d fixes were not acknowledged; check the node's log and its database", left)
		}
		before = left
	}
	return nil
}

func (r *replay) sum() kith.Stats {
	var all kith.Stats
	for _, c := range r.clients {
		s := c.Stats()
		all.Connections += s.Connections
		all.Acked += s.Acked
		all.Refused += s.Refused
		all.Dropped += s.Dropped
		all.Pending += s.Pending
	}
	return all
}

// show keeps one line up to date in a terminal, and prints one now and then elsewhere.
func (r *replay) show(ctx context.Context) {
	every, erase, end := logEvery, "", "\n"
	if terminal(r.console.err) {
		every, erase, end = liveEvery, "\r\x1b[K", ""
	}
	for task.Pause(ctx, every) {
		fmt.Fprint(r.console.err, erase, r.line(), end)
	}
	fmt.Fprint(r.console.err, erase)
}

func (r *replay) line() string {
	total := time.Duration(float64(r.rec.length) / r.speed)
	near := 0
	for _, c := range r.clients {
		near += len(c.View())
	}
	acked := r.sum().Acked
	r.mu.Lock()
	defer r.mu.Unlock()
	return fmt.Sprintf("%v of %v  sent %d  acknowledged %d  near %d  entered %d  gone %d",
		r.console.now().Sub(r.began).Round(time.Second), total.Round(time.Second), r.sent, acked, near, r.entered, totalOf(r.gone))
}

func totalOf(counts map[string]int) int {
	n := 0
	for _, v := range counts {
		n += v
	}
	return n
}

// report prints what happened, and returns an error if not all went well.
func (r *replay) report() error {
	all := r.sum()
	r.mu.Lock()
	defer r.mu.Unlock()
	took := r.console.now().Sub(r.began)
	out := r.console.out
	fmt.Fprintf(out, "users          %d\n", r.rec.users)
	fmt.Fprintf(out, "duration       %v at %vx speed\n", took.Round(100*time.Millisecond), r.speed)
	fmt.Fprintf(out, "fixes          %d sent, %d acknowledged, %d refused, %d dropped\n", r.sent, all.Acked, all.Refused, all.Dropped)
	if r.rec.outliers > 0 {
		fmt.Fprintf(out, "outliers       %d skipped\n", r.rec.outliers)
	}
	fmt.Fprintf(out, "friends near   %d events\n", r.entered)
	fmt.Fprintf(out, "friends gone   %d events%s\n", totalOf(r.gone), byName(r.gone))
	fmt.Fprintf(out, "connections    %d%s\n", all.Connections, byName(r.errors))
	switch {
	case len(r.lost) > 0:
		return fmt.Errorf("%d clients gave up: %w", len(r.lost), r.lost[0])
	case all.Refused > 0 || all.Dropped > 0:
		return fmt.Errorf("%d fixes were refused and %d dropped", all.Refused, all.Dropped)
	}
	return nil
}

func byName(counts map[string]int) string {
	if len(counts) == 0 {
		return ""
	}
	parts := make([]string, 0, len(counts))
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s %d", name, counts[name]))
	}
	return " (" + strings.Join(parts, ", ") + ")"
}
