package httpapi

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// droppedListed is how long dropped points alone keep a device in GET /v1/me, in ms.
const droppedListed = presence.Millis(day * 1000)

// DroppedBody describes the points of a device that were answered with 200 but not stored.
type DroppedBody struct {
	Count   int64           `json:"count" doc:"Number of points that were answered with 200 but not stored"`
	At      presence.Millis `json:"at" doc:"When the last one was dropped, in Unix milliseconds"`
	Code    string          `json:"code" example:"bad_time" doc:"Error code of the last one"`
	Message string          `json:"message" doc:"Why the last one was dropped; never contains a position"`
}

// drop counts the refused points of a request that succeeds. kind names its format in traces.
func (p *publicAPI) drop(ctx context.Context, device model.DeviceID, kind string, refused ...*wire.Error) {
	c := callerOf(ctx)
	for _, why := range refused {
		p.ports.Hub.RefusedFix(c.public, kind, why)
	}
	if len(refused) > 0 && p.ports.Phones != nil {
		last := refused[len(refused)-1]
		p.ports.Phones.AddDrop(ctx, c.id, model.Drop{
			Device: c.device(device), Count: int64(len(refused)), At: p.millis(), Code: last.Code.String(), Message: last.Message,
		})
	}
}

func (p *publicAPI) drops(ctx context.Context, user presence.UserID) ([]model.Drop, error) {
	if p.ports.Phones == nil {
		return nil, nil
	}
	return p.ports.Phones.Drops(ctx, user)
}

// droppedOf returns nil if device has no dropped points.
func droppedOf(all []model.Drop, device model.DeviceID) *DroppedBody {
	for _, d := range all {
		if d.Device == device {
			return &DroppedBody{Count: d.Count, At: d.At, Code: d.Code, Message: d.Message}
		}
	}
	return nil
}

// withDrops adds dropped points to the devices of GET /v1/me. It also adds the devices that the
// user's actor does not know because all their points were dropped.
func (p *publicAPI) withDrops(ctx context.Context, user presence.UserID, devices []MyDeviceBody) ([]MyDeviceBody, error) {
	all, err := p.drops(ctx, user)
	for _, d := range all {
		if p.millis()-d.At < droppedListed && !slices.ContainsFunc(devices, func(m MyDeviceBody) bool { return m.Device == d.Device }) {
			devices = append(devices, MyDeviceBody{Device: d.Device})
		}
	}
	for i := range devices {
		devices[i].Dropped = droppedOf(all, devices[i].Device)
	}
	return devices, err
}
