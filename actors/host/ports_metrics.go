package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
)

// counted says as which metric a counter of Cores appears.
type counted struct {
	name, help, label, value string
}

func countedMetrics() map[actors.Counter]counted {
	const (
		fixes      = "Fixes on the live path, by outcome."
		deliveries = "Updates for friends: sent, or avoided by a quiet zone."
		told       = "Updates between users that were ignored, by reason."
	)
	all := map[actors.Counter]counted{
		actors.Entered:         {name: "near_total", help: "Friends who entered a view."},
		actors.Owed:            {"deliveries_total", deliveries, "kind", "owed"},
		actors.Avoided:         {"deliveries_total", deliveries, "kind", "avoided"},
		actors.FixLive:         {"fixes_total", fixes, "outcome", "live"},
		actors.FixLate:         {"fixes_total", fixes, "outcome", "late"},
		actors.FixDuplicate:    {"fixes_total", fixes, "outcome", "duplicate"},
		actors.FixHeld:         {"fixes_total", fixes, "outcome", "held"},
		actors.FixCoarse:       {"fixes_total", fixes, "outcome", "coarse"},
		actors.FixFuture:       {"fixes_total", fixes, "outcome", "future"},
		actors.ToldLate:        {"told_ignored_total", told, "reason", "late"},
		actors.ToldUnknown:     {"told_ignored_total", told, "reason", "unknown"},
		actors.PendingFull:     {"told_ignored_total", told, "reason", "pending_full"},
		actors.RoomWaitingFull: {name: "room_waiting_full_total", help: "Messages to rooms refused because too many were waiting for the store."},
		actors.Unhandled:       {name: "messages_unhandled_total", help: "Messages of a type that the receiving Core does not handle."},
	}
	for _, r := range model.Reasons() {
		all[actors.GoneFor(r)] = counted{"gone_total", "Friends who left a view, by reason.", "reason", r.String()}
	}
	return all
}
