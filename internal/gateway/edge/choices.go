package edge

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Befriending is how often a user may send `friend` messages. A new user asks many friends
// at once, and few later.
var Befriending = Quota{PerS: 1. / 6, Burst: 100}

// Protective reports whether f may be a protective choice. If it is late, the store decides.
func Protective(f *wire.Frame) bool {
	switch f.Type {
	case wire.Share:
		return f.Mode != presence.Exact || f.Until != 0
	case wire.Friend:
		return f.Op == string(ports.OpRemove) || f.Op == string(ports.OpBlock)
	case wire.Room:
		return f.Op == "leave" || f.Op == "position" && !f.On
	case wire.Strangers:
		return !f.On
	case wire.SOS:
		return f.On
	case wire.Link:
		return true
	}
	return false
}

// WithChoice adds what f states about itself to the command of ctx.
func WithChoice(ctx context.Context, f *wire.Frame, now time.Time) context.Context {
	return fence.WithChoice(ctx, fence.Choice{Key: f.Call.Key, Age: f.Age, Awaited: f.Awaited, Read: now})
}

// StrangerCall returns the call for a `friend` frame without a user.
func StrangerCall(f *wire.Frame) ports.StrangerCall {
	return ports.StrangerCall{Op: ports.FriendOp(f.Op), ID: f.Stranger, Greeter: f.Greeter, Text: f.Call.Text}
}

// transit is how much later than its age says a choice may have been made, since the age excludes
// its time in the network.
const transit = 30 * time.Second

// CheckUntil refuses a share that had ended when the user chose it. One that has ended while it
// waited still concerns the fixes of that time.
func CheckUntil(f *wire.Frame, now time.Time) *wire.Error {
	if f.Age > 0 {
		now = now.Add(-f.Age - transit)
	}
	if f.Until != 0 && f.Until <= Millis(now) {
		return wire.NewError(wire.BadTime, "until", "until is in the past.")
	}
	return nil
}
