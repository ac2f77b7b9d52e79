package alerts

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// A friend from whom the sender of an SOS hides keeps its position for the grace period, as on the map.
// The sender may be offline, so the node that has stored the hide counts that time. If it stops first,
// RepairSOS withdraws the position.

func withdrawal(sender presence.UserID) *model.Observation {
	return &model.Observation{Kind: model.SOSAlert, User: sender, Withdraws: true}
}

// withdrawAfterGrace takes a changed share. The store ignores the withdrawal of a user without an SOS.
// At most maxQueued wait; a further one is recorded at once.
func (r *Recorder) withdrawAfterGrace(c *store.ShareChange) {
	hidesFromFriend := c.Friend.ID != 0 && c.Share.Mode == presence.None
	if !hidesFromFriend {
		return
	}
	o := withdrawal(c.User)
	if r.withdrawals.Load() >= maxQueued {
		r.add(o)
		return
	}
	r.withdrawals.Add(1)
	time.AfterFunc(r.c.Grace, func() {
		r.withdrawals.Add(-1)
		r.add(o)
	})
}
