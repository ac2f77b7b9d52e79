package holds

import (
	"context"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/node/internal/peer"
	"github.com/kith-nearby/kith/presence"
)

// A fix is screened at the user's home of that moment, so another node may have withheld a later
// one than this node. The nodes are therefore asked before a withheld fix is shown as the current one.

// gatherWait keeps a silent node from delaying an SOS.
const gatherWait = 250 * time.Millisecond

// newestCall returns a node's hold.newest as CBOR, because JSON cannot hold the NaN of an absent measurement.
const newestCall peer.Call[presence.UserID, []byte] = "hold-newest"

func (t *Table) encodeNewest(_ context.Context, user presence.UserID) ([]byte, error) {
	h := t.find(user)
	if h == nil {
		return nil, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return cbor.Marshal(h.newest)
}

// MustGather reports whether Gather must precede a device's Still.
func (t *Table) MustGather(user presence.UserID, device presence.DeviceID) bool {
	h := t.find(user)
	if h == nil || t.peers == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// A withheld fix is about to be shown, or this node may not know of one.
	inDoubt := h.newest[device].Withheld || t.mayLackFix(h, device)
	return inDoubt && t.now() >= h.end
}

// mayLackFix reports whether another node may have withheld a later fix of the device than this one has.
func (t *Table) mayLackFix(h *hold, device presence.DeviceID) bool {
	last := h.newest[device]
	reportedSince := !last.Withheld && h.allows(last.TS, t.now())
	return t.peers != nil && !h.gathered && !reportedSince
}

// Gather adds the newest fixes of the other nodes that answer in time.
func (t *Table) Gather(ctx context.Context, user presence.UserID) {
	h := t.find(user)
	if h == nil || t.peers == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gatherWait)
	defer cancel()
	replies, silent := newestCall.AskAll(ctx, t.peers, user)
	t.mu.Lock()
	defer t.mu.Unlock()
	h.gathered = len(silent) == 0 && t.now() >= h.end
	for _, data := range replies {
		var theirs map[presence.DeviceID]newestFix
		if cbor.Unmarshal(data, &theirs) != nil { // that node has no hold
			continue
		}
		for device, f := range theirs {
			if f.TS > h.newest[device].TS {
				h.note(device, f)
			}
		}
	}
}
