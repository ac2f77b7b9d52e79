package holds

import (
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	// historyWait keeps a slow database from delaying an SOS.
	historyWait = 250 * time.Millisecond
	// laterRows is how many fixes after a withheld one are read from history.
	laterRows = 1000
)

// SOS is the port for SOS calls. An SOS ends a hold, and begins at the position that was withheld.
type SOS struct {
	alerts.Service
	table *Table
}

// SOS wraps s.
func (t *Table) SOS(s alerts.Service) SOS { return SOS{s, t} }

// PressSOS implements ports.SOS.
func (s SOS) PressSOS(ctx context.Context, user presence.UserID, device model.DeviceID, fixes ...model.Fix) (friends, reachable int, err error) {
	if len(fixes) == 0 {
		s.table.Gather(ctx, user)
		fixes = s.table.current(ctx, s.Store, user, device)
	}
	if friends, reachable, err = s.Service.PressSOS(ctx, user, device, fixes...); err == nil {
		s.table.publish(ctx, outcome{User: user, Made: s.table.now(), All: true})
	}
	s.table.observe(user, true, err)
	return friends, reachable, err
}

type history interface {
	Query(context.Context, store.HistoryQuery) (store.HistoryPage, error)
}

// current returns the newest fix of a device, or of the user if that device has sent none. It
// returns nothing if the actor has the fix, if it is stale, or if a fix from after the hold has replaced it.
func (t *Table) current(ctx context.Context, db history, user presence.UserID, device model.DeviceID) []model.Fix {
	h := t.find(user)
	if h == nil {
		return nil
	}
	t.mu.Lock()
	anyDevice, end := h.newest[device].TS == 0, h.end
	counts := func(id model.DeviceID) bool { return id == device || anyDevice }
	var best newestFix
	for id, f := range h.newest {
		if f.TS > best.TS && counts(id) {
			best = f
		}
	}
	t.mu.Unlock()
	if !best.Withheld || t.now()-max(best.TS, best.Rests) >= presence.Millis(t.StaleAfter.Milliseconds()) {
		return nil
	}
	if t.now() >= end {
		// The node that received a later fix may have died. If history cannot be read, none is known.
		ctx, cancel := context.WithTimeout(ctx, historyWait)
		defer cancel()
		later, _ := db.Query(ctx, store.HistoryQuery{User: user, From: max(end, best.TS+1), Limit: laterRows})
		if slices.ContainsFunc(later.Rows, func(r store.HistoryRow) bool { return counts(r.Device) && !r.Fix.Nowhere() }) {
			return nil
		}
	}
	return []model.Fix{best.Fix}
}
