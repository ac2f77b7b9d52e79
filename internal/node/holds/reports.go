package holds

import (
	"cmp"
	"context"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// newestFix is where a device last was. If the actor has not been told, a still does not mean
// the position that the actor has.
type newestFix struct {
	model.Fix
	Withheld bool
	Rests    presence.Millis // when a still repeated it; 0 = none has

	conn model.ConnID // that delivered it; 0 = one of another node
}

// allows reports whether a position that was taken at ts may be shown.
func (h *hold) allows(ts, now presence.Millis) bool {
	if ts%1000 == 0 { // many apps send whole seconds
		ts += 999
	}
	return min(ts, now) >= h.end
}

func (h *hold) note(device model.DeviceID, f newestFix) {
	if _, known := h.newest[device]; known || len(h.newest) < user.MaxDevices {
		h.newest[device] = f
	}
}

// Screen returns what the user's actor may be told of b. A report without fixes keeps the session.
func (t *Table) Screen(b *model.Batch) *model.Batch {
	h := t.find(b.User)
	if h == nil {
		return b
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	screened, newest := h.screen(b, t.now())
	if newest.TS != 0 {
		h.note(b.Device, newest)
	}
	if h.asked[b.Device] == b.Conn {
		delete(h.asked, b.Device)
	}
	return screened
}

// ScreenRecalled is Screen for fixes from history. It notes none of them, because history may lack later ones.
func (t *Table) ScreenRecalled(b *model.Batch) *model.Batch {
	h := t.find(b.User)
	if h == nil {
		return b
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	screened, _ := h.screen(b, t.now())
	return screened
}

// screen returns the part of b that may be shown, and the device's newest fix after b.
func (h *hold) screen(b *model.Batch, now presence.Millis) (*model.Batch, newestFix) {
	screened, newest := *b, h.newest[b.Device]
	if screened.Fixes = nil; !h.allows(b.Rests, now) {
		screened.Rests = 0
	}
	for i, fix := range b.Fixes {
		if screened.Rests != 0 && i == len(b.Fixes)-1 && !h.allows(fix.TS, now) {
			fix.TS = b.Rests // the device is still there, which is as good as a new fix
		}
		allowed := h.allows(fix.TS, now)
		if allowed {
			screened.Fixes = append(screened.Fixes, fix)
		}
		// A still has the fix's own time, although an earlier still may have given it a later one.
		if repeats := b.Rests != 0 && fix.At == newest.At; repeats && !allowed {
			fix.TS = max(fix.TS, newest.TS)
		}
		if !fix.Nowhere() && fix.TS >= newest.TS {
			newest = newestFix{Fix: fix, Withheld: !allowed, Rests: b.Rests, conn: b.Conn}
		}
	}
	// The actor must not take the fix that it has for the device's current position.
	screened.More = b.More || len(screened.Fixes) == 0 && newest.Withheld
	return &screened, newest
}

// ScreenForwarded is Screen for a report from the user's previous home, which may not know of the hold.
func (t *Table) ScreenForwarded(m *protocol.Report) *protocol.Report {
	whole := cmp.Or(m.Whole, m.Batch)
	b := t.Screen(whole)
	if b == whole {
		return m
	}
	screened := user.NewReport(b)
	screened.Heard = m.Heard
	return screened
}

// Loader keeps withheld fixes from a new session, which reads the leading device's last fix from history.
type Loader struct {
	builtin.Loader
	Table *Table
}

// LoadFriends implements builtin.Loader.
func (l Loader) LoadFriends(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded {
	m := l.Loader.LoadFriends(ctx, id)
	if h := l.Table.find(id); h != nil && m.Lead != nil && len(m.Lead.Devices) > 0 {
		l.Table.mu.Lock()
		defer l.Table.mu.Unlock()
		if d := &m.Lead.Devices[0]; d.Last != nil && d.Last.TS > d.LastTS && !h.allows(d.Last.TS, l.Table.now()) {
			d.Last = nil
		}
	}
	return m
}

// Withholds reports whether the user's actor may lack a report because of a hold.
func (t *Table) Withholds(user presence.UserID) bool {
	h := t.find(user)
	if h == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var newest newestFix
	for _, f := range h.newest {
		if f.TS > newest.TS {
			newest = f
		}
	}
	return t.now() < h.end || newest.Withheld
}
