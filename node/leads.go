package node

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	maxQueuedLeads = 1 << 16
	leadBatch      = 1000
	leadPause      = 100 * time.Millisecond // between writes, so that they come in groups
	leadRetry      = time.Second
	loadedAnchors  = 4    // devices of a user whose anchor is looked up in history
	leadRows       = 1000 // of history, per lookup
)

// leadWriter stores the newest record of each user's leading device in the background.
// Beyond maxQueuedLeads, records are dropped; the user's actor saves again periodically.
type leadWriter struct {
	store store.Leads
	wake  chan struct{}

	mu     sync.Mutex
	queued map[presence.UserID]*presence.Lead
}

func (n *Node) openLeads(context.Context) (func(context.Context) error, error) {
	w := &leadWriter{store: n.store, wake: make(chan struct{}, 1), queued: map[presence.UserID]*presence.Lead{}}
	n.leads = w
	ctx, stop := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { w.run(ctx) })
	return func(ctx context.Context) error {
		stop()
		work.Wait()
		if n.killed.Load() {
			return nil
		}
		if err := w.flush(ctx); err != nil {
			n.log.Warn("some changes of the leading device were not stored", "err", err)
		}
		return nil
	}, nil
}

// save queues a record. It never blocks.
func (w *leadWriter) save(l *presence.Lead) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queued[l.User] != nil || len(w.queued) < maxQueuedLeads {
		w.queued[l.User] = l
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *leadWriter) run(ctx context.Context) {
	var retry <-chan time.Time
	for {
		select {
		case <-w.wake:
		case <-retry:
		case <-ctx.Done():
			return
		}
		pause := leadPause
		if w.flush(ctx) != nil {
			pause, retry = leadRetry, time.After(leadRetry)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// flush writes the queue. Records stay in it until they are stored.
func (w *leadWriter) flush(ctx context.Context) error {
	w.mu.Lock()
	all := slices.Collect(maps.Values(w.queued))
	w.mu.Unlock()
	for some := range slices.Chunk(all, leadBatch) {
		rows := make([]store.Lead, len(some))
		for i, l := range some {
			state, err := json.Marshal(l.Devices)
			if err != nil {
				return err
			}
			rows[i] = store.Lead{User: l.User, Saved: l.Saved, State: string(state)}
		}
		if err := w.store.SaveLeads(ctx, rows); err != nil {
			return err
		}
		w.mu.Lock()
		for _, l := range some {
			if w.queued[l.User] == l {
				delete(w.queued, l.User)
			}
		}
		w.mu.Unlock()
	}
	return nil
}

// loadLead decodes the record of a user's devices and, if there are several, reads their fixes.
func (l Loader) loadLead(ctx context.Context, id presence.UserID, state string) *presence.Lead {
	var devices []presence.LeadDevice
	if json.Unmarshal([]byte(state), &devices) != nil {
		devices = nil // missing or damaged; the actor writes a new one
	}
	if len(devices) > 1 {
		devices[0].Last = l.newestFix(ctx, id, devices[0].ID, devices[0].LastTS, 0)
		for i := range min(len(devices), loadedAnchors) {
			if d := &devices[i]; d.AnchorTS != 0 {
				d.Anchor = l.newestFix(ctx, id, d.ID, d.AnchorTS, d.AnchorTS+1)
			}
		}
	}
	return &presence.Lead{User: id, Devices: devices}
}

// newestFix returns the last precise fix of a device in [from, to), or nil. Unreadable
// history must not keep a user from their friends, so it counts as empty.
func (l Loader) newestFix(ctx context.Context, id presence.UserID, device presence.DeviceID, from, to presence.Millis) *presence.Fix {
	page, err := l.Store.Query(ctx, store.HistoryQuery{User: id, From: from, To: to, Limit: leadRows})
	if err != nil {
		return nil
	}
	for _, row := range slices.Backward(page.Rows) {
		if row.Device == device && !row.Fix.Coarse() && !row.Fix.Nowhere() {
			return &row.Fix
		}
	}
	return nil
}
