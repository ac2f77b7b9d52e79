// Package leads stores and loads the record of each user's leading device.
package leads

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/task"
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

// Writer stores the newest record of each user's leading device in the background.
// Beyond maxQueuedLeads, records are dropped; the user's actor saves again periodically.
type Writer struct {
	store store.Leads
	wake  chan struct{}

	mu     sync.Mutex
	queued map[presence.UserID]*presence.Lead
}

// NewWriter returns a Writer that stores nothing until Run is called.
func NewWriter(db store.Leads) *Writer {
	return &Writer{store: db, wake: make(chan struct{}, 1), queued: map[presence.UserID]*presence.Lead{}}
}

// Save queues a record. It never blocks.
func (w *Writer) Save(l *presence.Lead) {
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

// Run writes queued records until ctx ends.
func (w *Writer) Run(ctx context.Context) {
	var retry <-chan time.Time
	for {
		select {
		case <-w.wake:
		case <-retry:
		case <-ctx.Done():
			return
		}
		pause := leadPause
		if w.Flush(ctx) != nil {
			pause, retry = leadRetry, time.After(leadRetry)
		}
		if !task.Pause(ctx, pause) {
			return
		}
	}
}

// Flush writes the queue. Records stay in it until they are stored.
func (w *Writer) Flush(ctx context.Context) error {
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

// Load decodes the record of a user's devices and, if there are several, reads their fixes.
func Load(ctx context.Context, db store.Store, id presence.UserID, state string) *presence.Lead {
	var devices []presence.LeadDevice
	if json.Unmarshal([]byte(state), &devices) != nil {
		devices = nil // missing or damaged; the actor writes a new one
	}
	if len(devices) > 1 {
		devices[0].Last = newestFix(ctx, db, id, devices[0].ID, devices[0].LastTS, 0)
		for i := range min(len(devices), loadedAnchors) {
			if d := &devices[i]; d.AnchorTS != 0 {
				d.Anchor = newestFix(ctx, db, id, d.ID, d.AnchorTS, d.AnchorTS+1)
			}
		}
	}
	return &presence.Lead{User: id, Devices: devices}
}

// newestFix returns the last precise fix of a device in [from, to), or nil. Unreadable
// history must not keep a user from their friends, so it counts as empty.
func newestFix(ctx context.Context, db store.Store, id presence.UserID, device presence.DeviceID, from, to presence.Millis) *presence.Fix {
	page, err := db.Query(ctx, store.HistoryQuery{User: id, From: from, To: to, Limit: leadRows})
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
