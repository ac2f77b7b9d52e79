package trackers

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	// heartbeatGap separates heartbeats from immediate retries and from the rows of a backlog.
	heartbeatGap = 5 * time.Second
	// wholeSeconds exceeds the tolerance with which a time in whole seconds counts as after a restriction.
	wholeSeconds = presence.Millis(2000)
	// History can only be read forwards, so a device's last fix is searched in windows that go
	// back in time. Each is four times as long as the one before.
	firstWindow    = presence.Millis(5 * 60_000)
	lastFixQueries = 16
)

func unavailableIf(err error) error {
	if err != nil {
		return errors.Join(ports.ErrUnavailable, err)
	}
	return nil
}

// LastFix implements ports.Phones. It usually needs one query of history.
func (t *Trackers) LastFix(ctx context.Context, user presence.UserID, device model.DeviceID) (model.Fix, error) {
	if t.NoHistory {
		return model.Fix{}, ports.ErrNotFound
	}
	previous, err := t.previous(ctx, user)
	if err != nil {
		return model.Fix{}, unavailableIf(err)
	}
	q := store.HistoryQuery{User: user, From: presence.Millis(t.now().UnixMilli()) - firstWindow, Limit: trackedBatch}
	if previous.Device == device {
		q.From = previous.TS
	}
	var last *model.Fix
	for window, i := firstWindow, 0; i < lastFixQueries && q.From > 0; i++ {
		page, err := t.store.Query(ctx, q)
		if err != nil {
			return model.Fix{}, unavailableIf(err)
		}
		if i == 0 && previous.Device == device && page.Next == "" && !slices.ContainsFunc(page.Rows, func(r store.HistoryRow) bool { return r.Device == device }) {
			break // its last fix has been deleted, and an older one would move the user
		}
		if fix := lastOf(page.Rows, device); fix != nil {
			last = fix
		}
		if q.Cursor = page.Next; q.Cursor != "" {
			continue
		}
		if last != nil && previous.Device != device {
			return *last, t.sinceRestore(ctx, last)
		}
		if last != nil {
			return *last, nil
		}
		window *= 4
		q.From, q.To = q.From-window, q.From
	}
	return model.Fix{}, ports.ErrNotFound
}

// sinceRestore returns ports.ErrNotFound for a fix from a restored backup, which may lack later ones.
func (t *Trackers) sinceRestore(ctx context.Context, fix *model.Fix) error {
	if t.restored.Load() == nil { // no node runs during a restore
		at, err := t.store.Raise(ctx, "restored", 0)
		if err != nil {
			return unavailableIf(err)
		}
		t.restored.Store(new(presence.Millis(at)))
	}
	if fix.TS < *t.restored.Load() {
		return ports.ErrNotFound
	}
	return nil
}

// lastOf returns the last fix in rows that says where device is, or nil.
func lastOf(rows []store.HistoryRow, device model.DeviceID) *model.Fix {
	for i := len(rows) - 1; i >= 0; i-- {
		if rows[i].Device == device && !rows[i].Fix.Nowhere() {
			return &rows[i].Fix
		}
	}
	return nil
}

// Repeats implements ports.Phones. A fresh fix costs no query.
func (t *Trackers) Repeats(ctx context.Context, user presence.UserID, device model.DeviceID, fix *model.Fix) (bool, error) {
	now, stale := presence.Millis(t.now().UnixMilli()), presence.Millis(t.stale.Milliseconds())
	gap := t.gap()
	if now-fix.TS < gap {
		return false, nil
	}
	previous, err := t.previous(ctx, user)
	if err != nil {
		return false, unavailableIf(err)
	}
	wasCurrent := previous.Heard-max(previous.TS, previous.Rests) < stale
	inBacklog := !wasCurrent && now-previous.Heard < gap
	if inBacklog || previous.Device == device && previous.TS != fix.TS {
		return false, nil
	}
	if t.NoHistory {
		return previous.Device == device, nil
	}
	page, err := t.store.Query(ctx, store.HistoryQuery{User: user, From: fix.TS, Limit: trackedBatch})
	last := lastOf(page.Rows, device)
	return last != nil && last.TS == fix.TS, unavailableIf(err)
}

// DateHeartbeat returns the time up to which a heartbeat may say that the device is still at fix.
// That is now, unless the fix may be withheld. The first heartbeat after a restriction can be a retry, or precede
// queued points that are elsewhere, so it is dated within the restriction and reveals nothing.
func (t *Trackers) DateHeartbeat(ctx context.Context, user presence.UserID, fix *model.Fix) (presence.Millis, error) {
	now := presence.Millis(t.now().UnixMilli())
	end, err := t.store.LastRestrictionEnd(ctx, user, now)
	if err != nil || fix.TS >= end {
		return now, unavailableIf(err)
	}
	previous, err := t.previous(ctx, user)
	if err != nil {
		return now, unavailableIf(err)
	}
	// An app that had later points would have sent them after the previous repetition.
	repeatedSinceEnd := previous.Rests != 0 && previous.Heard >= end
	if repeatedSinceEnd && now-previous.Heard >= t.gap() {
		return now, nil
	}
	return max(fix.TS, end-wholeSeconds), nil
}

// LastFixMayBeWithheld implements ports.Phones.
func (t *Trackers) LastFixMayBeWithheld(ctx context.Context, user presence.UserID) (bool, error) {
	end, err := t.store.LastRestrictionEnd(ctx, user, presence.Millis(t.now().UnixMilli()))
	if err != nil || end == 0 {
		return false, unavailableIf(err)
	}
	previous, err := t.previous(ctx, user)
	return previous.TS < end, unavailableIf(err)
}

// gap is heartbeatGap, unless users go stale so soon that heartbeats must be more frequent.
func (t *Trackers) gap() presence.Millis {
	return presence.Millis(min(heartbeatGap, t.stale/4).Milliseconds())
}
