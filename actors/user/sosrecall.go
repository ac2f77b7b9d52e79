package user

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// RecallPosition answers an AskPosition for an SOS whose user has no actor that can. It runs a
// session on stored data and discards its effects, so it needs no home and tells nobody anything.
//
// reports are the user's last ones from history, oldest first. loaded may have an error.
// sender is the device of a new SOS, or "". sent is as in AskPosition.
func RecallPosition(cfg *Config, id presence.UserID, now time.Time, loaded *protocol.FriendsLoaded, reports []*model.Batch,
	sender model.DeviceID, sent *model.Fix,
) protocol.OwnPosition {
	s, out := New(cfg, id, 1), new(actors.Outbox)
	step := func(at time.Time, m actors.Message) {
		s.Step(at, m, out)
		out.Reset()
	}
	t := turn{State: s, now: presence.Millis(now.UnixMilli()), out: out, replaying: true}
	if loaded.Err != nil || loaded.Gone {
		return t.ownPosition(sent)
	}
	t.sync()
	if sharesArea(loaded) { // jumps must be judged by cells (P6), before loaded sets the real share
		s.all = presence.Area
	}
	for _, b := range reports {
		step(time.UnixMicro(int64(b.Received)), NewReport(b))
	}
	step(now, loaded)
	if sender != "" {
		step(now, &protocol.TakeLead{Device: sender, SOS: true})
	}
	t.loadHeldFix(loaded.Lead) // the steps have dropped it, because they take the reports for new ones
	return t.ownPosition(sent)
}
