package httpapi

import (
	"context"
	"slices"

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
	Lat *degree `json:"lat,omitempty"`
	Lon *degree `json:"lon,omitempty"`
	Acc *int64  `json:"acc,omitempty"`
}

// takeTransitions returns the transitions that a device has not had, and cards extended by
// their users. Failures are not the app's: a retry would not bring taken transitions back.
func (p *publicAPI) takeTransitions(ctx context.Context, device presence.DeviceID, cards trackerCardSet) ([]presence.PlaceTransition, trackerCardSet) {
	if p.ports.Places == nil {
		return nil, cards
	}
	all, err := p.ports.Places.TakeTransitions(ctx, callerOf(ctx).id, device)
	if err != nil {
		_ = p.fail(err) // logs an unexpected error
		return nil, cards
	}
	var users []presence.PublicID
	for _, t := range all {
		if _, ok := cards[t.User]; !ok {
			users = append(users, t.User)
		}
	}
	if len(users) == 0 {
		return all, cards
	}
	for user := range cards {
		users = append(users, user)
	}
	if more, err := p.trackerCards(ctx, users); err == nil {
		cards = more
	}
	return all, cards
}

// trackerTransitions returns the messages for transitions. Each follows its friend's card,
// because the notification may show the name.
func trackerTransitions(all []presence.PlaceTransition, near []presence.Near, cards trackerCardSet) (list []any) {
	for _, t := range all {
		card, ok := cards[t.User]
		if !ok {
			continue
		}
		m := trackerTransition{
			Type: "transition", Event: "leave", Desc: t.Name, TID: card.TID, Topic: trackerTopic(t.User) + "/event",
			Trigger: "c", TST: int64(t.TS / 1000), WTST: int64(t.Created / 1000), // c: a circular region
		}
		if t.On {
			m.Event = "enter"
		}
		if i := slices.IndexFunc(near, func(n presence.Near) bool { return n.Position.User == t.User }); i >= 0 {
			shown := trackerLocation(near[i].Position, card.TID)
			m.Lat, m.Lon, m.Acc = &shown.Lat, &shown.Lon, shown.Acc
		}
		list = append(list, card, m)
	}
	return list
}
