package httpapi

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// trackerTransition makes an OwnTracks app show that a friend has arrived or left.
type trackerTransition struct {
	Type    string `json:"_type"`
	Event   string `json:"event"`
	Desc    string `json:"desc"`
	TID     string `json:"tid"`
	Topic   string `json:"topic"`
	Trigger string `json:"t"`
	TST     int64  `json:"tst"`
	WTST    int64  `json:"wtst"` // when the place was created

	// The Android app moves the friend's marker here. It is never the place's position.
	Lat degree `json:"lat"`
	Lon degree `json:"lon"`
	Acc *int64 `json:"acc,omitempty"`
}

// takeTransitions returns the transitions that a device has not had. A failure leaves them for
// its next report.
func (p *publicAPI) takeTransitions(ctx context.Context, device model.DeviceID) []model.PlaceTransition {
	if p.ports.Places == nil {
		return nil
	}
	all, err := p.ports.Places.TakeTransitions(ctx, callerOf(ctx).id, device)
	if err != nil {
		_ = p.fail(err) // logs an unexpected error
		return nil
	}
	return all
}

// trackerTransitions returns the messages for transitions. Each follows its friend's card,
// because the notification may show the name. Friends who are not visible are left out:
// without a position, the Android app would move their markers to 0, 0.
func trackerTransitions(all []model.PlaceTransition, near []model.Near, cards map[presence.PublicID]trackerCard) (list []any) {
	for _, t := range all {
		card, ok := cards[t.User]
		i := slices.IndexFunc(near, func(n model.Near) bool { return n.Position.User == t.User })
		if !ok || i < 0 {
			continue
		}
		shown := trackerLocation(near[i].Position, card.TID)
		m := trackerTransition{
			Type: "transition", Event: "leave", Desc: t.Name, TID: card.TID, Topic: trackerTopic(t.User) + "/event",
			Trigger: "c", TST: int64(t.TS / 1000), WTST: int64(t.Created / 1000), // c: a circular region
			Lat: shown.Lat, Lon: shown.Lon, Acc: shown.Acc,
		}
		if t.On {
			m.Event = "enter"
		}
		list = append(list, card, m)
	}
	return list
}
