package holds

import (
	"context"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/presence"
)

// A fix is screened at the user's home of that moment, so another node may have withheld a later
// one than this node. The nodes are therefore asked before an SOS shows a withheld fix.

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

// Gather adds the newest fixes of the other nodes that answer in time.
func (t *Table) Gather(ctx context.Context, user presence.UserID) {
	h := t.find(user)
	if h == nil || t.peers == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gatherWait)
	defer cancel()
	replies, _ := newestCall.AskAll(ctx, t.peers, user)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, data := range replies {
		var theirs map[model.DeviceID]newestFix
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
