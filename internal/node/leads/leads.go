// Package leads stores and loads the record of each user's leading device.
package leads

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxQueuedLeads = 1 << 16
	leadBatch      = 1000
	leadPause      = 100 * time.Millisecond // between writes, so that they come in groups
	loadedAnchors  = 4                      // devices of a user whose anchor is looked up in history
	leadRows       = 1000                   // of history, per lookup
)

// Writer stores the newest record of each user's leading device in the background.
// Beyond maxQueuedLeads, records are dropped; the user's actor saves again periodically.
type Writer = backlog.Writer[*model.Lead]

// NewWriter returns a Writer that stores records in db.
func NewWriter(db store.Leads) *Writer {
	return backlog.New(backlog.Config[*model.Lead]{
		Name: "leads", Limit: maxQueuedLeads, Batch: leadBatch, Pause: leadPause,
		Key:   func(l *model.Lead) any { return l.User },
		Write: func(ctx context.Context, some []*model.Lead) error { return save(ctx, db, some) },
	})
}

// entry is an element of the stored array. The first also has the fields of the whole record, because
// the stored form is an array in all releases.
type entry struct {
	model.LeadDevice
	Horizon presence.Millis `json:"horizon,omitempty"`
	Rev     uint64          `json:"rev,omitempty"`
	Held    model.HeldFix   `json:"held,omitzero"`
}

func save(ctx context.Context, db store.Leads, some []*model.Lead) error {
	rows := make([]store.Lead, len(some))
	for i, l := range some {
		entries := make([]entry, len(l.Devices))
		for j := range entries {
			if entries[j].LeadDevice = l.Devices[j]; j == 0 {
				entries[j].Horizon, entries[j].Rev, entries[j].Held = l.Horizon, l.Rev, l.Held
			}
		}
		state, err := json.Marshal(entries)
		if err != nil {
			return err
		}
		rows[i] = store.Lead{User: l.User, Saved: l.Saved, State: string(state)}
	}
	return db.SaveLeads(ctx, rows)
}

// Load decodes the record of a user's devices and, if there are several, reads their fixes.
func Load(ctx context.Context, db store.Store, id presence.UserID, state string) *model.Lead {
	var entries []entry
	if json.Unmarshal([]byte(state), &entries) != nil || len(entries) == 0 {
		return &model.Lead{User: id} // missing or damaged; the actor writes a new one
	}
	devices := make([]model.LeadDevice, len(entries))
	for i := range entries {
		devices[i] = entries[i].LeadDevice
	}
	if len(devices) > 1 {
		devices[0].Last = newestFix(ctx, db, id, devices[0].ID, devices[0].LastTS, 0)
		for i := range min(len(devices), loadedAnchors) {
			if d := &devices[i]; d.AnchorTS != 0 {
				d.Anchor = anchorOf(ctx, db, id, d)
			}
		}
	}
	return &model.Lead{User: id, Devices: devices, Horizon: entries[0].Horizon, Rev: entries[0].Rev, Held: entries[0].Held}
}

// anchorOf returns the fix from which the movement of a device is measured, or nil.
func anchorOf(ctx context.Context, db store.Store, id presence.UserID, d *model.LeadDevice) *model.Fix {
	if fix := newestFix(ctx, db, id, d.ID, d.AnchorTS, d.AnchorTS+1); fix != nil {
		return fix
	}
	// The first still after a restriction gives the anchor its own time, which names no fix.
	// The last fix is at the same spot, unless the device is leaving it.
	last := d.Sighting.TS
	if last == 0 || d.Sighting.Leaving != 0 {
		return nil
	}
	fix := newestFix(ctx, db, id, d.ID, last, last+1)
	if fix == nil || fix.Coarse() {
		return nil
	}
	fix.TS = d.AnchorTS
	return fix
}

// newestFix returns the last fix of a device in [from, to), or nil. Unreadable
// history must not keep a user from their friends, so it counts as empty.
func newestFix(ctx context.Context, db store.Store, id presence.UserID, device model.DeviceID, from, to presence.Millis) *model.Fix {
	page, err := db.Query(ctx, store.HistoryQuery{User: id, From: from, To: to, Limit: leadRows})
	if err != nil {
		return nil
	}
	for _, row := range slices.Backward(page.Rows) {
		if row.Device == device && !row.Fix.Nowhere() {
			return &row.Fix
		}
	}
	return nil
}
