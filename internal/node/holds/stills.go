package holds

import (
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A bare still says that the device is at its last fix. A node knows which fix that is only if the same
// socket has delivered it, since a later one may have gone to another node. Any other socket must send the fix.

// AskForFix reports whether a new socket must send the device's fix before its bare stills count.
func (t *Table) AskForFix(id presence.UserID, conn model.ConnID, device model.DeviceID) bool {
	h := t.find(id)
	if h == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(h.asked, device)
	// Another node may have withheld a fix of which this one knows nothing.
	mayLackFix := t.peers != nil && !h.reportedSince(device, t.now())
	if !h.newest[device].Withheld && !mayLackFix {
		return false
	}
	if len(h.asked) >= user.MaxDevices {
		h.forgetOldestSocket()
	}
	h.asked[device] = conn
	return true
}

// forgetOldestSocket makes room in h.asked. The actor closes that socket too, if it is still open.
func (h *hold) forgetOldestSocket() {
	var oldest model.DeviceID
	for device, conn := range h.asked {
		if first, found := h.asked[oldest]; !found || conn < first {
			oldest = device
		}
	}
	delete(h.asked, oldest)
}

// reportedSince reports whether the device's newest fix is from after the hold.
func (h *hold) reportedSince(device model.DeviceID, now presence.Millis) bool {
	last := h.newest[device]
	return !last.Withheld && h.allows(last.TS, now)
}

// MustReconnect reports whether the hold is over, and the device's withheld fix has come another way
// than through conn, such as over HTTP. Only a new socket can be asked for it.
func (t *Table) MustReconnect(id presence.UserID, conn model.ConnID, device model.DeviceID) bool {
	h := t.find(id)
	if h == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	last := h.newest[device]
	return t.now() >= h.end && last.Withheld && last.conn != conn && h.asked[device] != conn
}

// Still reports whether the actor must not be told that a device has not moved. If conn has delivered the
// device's withheld fix and the hold is over, it also returns the report that says where the device rests.
func (t *Table) Still(id presence.UserID, conn model.ConnID, device model.DeviceID) (instead *model.Batch, withheld bool) {
	h := t.find(id)
	if h == nil {
		return nil, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now, last := t.now(), h.newest[device]
	owesFix := h.asked[device] == conn && !h.reportedSince(device, now)
	switch {
	case now < h.end, owesFix:
		return nil, true
	case !last.Withheld:
		return nil, false
	case last.conn != conn:
		return nil, true
	}
	last.TS, last.Withheld = now, false
	h.newest[device] = last
	return &model.Batch{User: id, Device: device, Conn: conn, Fixes: []model.Fix{last.Fix}, Received: presence.Micros(now) * 1000, Rests: now}, true
}
