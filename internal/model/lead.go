package model

import "github.com/kith-nearby/kith/presence"

// Lead records which of a user's devices decides their position.
type Lead struct {
	User    presence.UserID
	Saved   presence.Millis
	Devices []LeadDevice // the leading device, then the others, most recently heard first

	// Every friendship with a revision up to Rev began before Horizon. Horizon 0 = not known.
	Horizon presence.Millis
	Rev     uint64

	Held HeldFix // zero unless the last session has ended in order, with a restricted position
}

// HeldFix names the fix that was a user's position when their session ended.
type HeldFix struct {
	Device DeviceID        `json:"device,omitempty"`
	TS     presence.Millis `json:"ts,omitempty"`
	Until  presence.Millis `json:"until"` // when it goes stale
}

// LeadDevice is a device that has reported a position. Its JSON form is what the store
// keeps. That form refers to fixes by time, so positions stay in history and expire with it.
type LeadDevice struct {
	ID       DeviceID        `json:"id"`
	AnchorTS presence.Millis `json:"anchor"`            // of the fix from which movement is measured; 0 = none
	Moved    bool            `json:"moved,omitempty"`   // that fix was a move
	LastTS   presence.Millis `json:"last"`              // of its newest fix
	Heard    presence.Millis `json:"heard"`             // when it last reported, by the server's clock
	Every    presence.Millis `json:"every,omitempty"`   // its usual interval
	Carried  bool            `json:"carried,omitempty"` // it has ever moved
	Guides   bool            `json:"guides,omitempty"`  // places follow it, although it does not lead

	Sighting DeviceSighting `json:"sighting,omitzero"` // zero in a record of release 0.8

	Anchor *Fix `json:"-"` // nil = not loaded
	Last   *Fix `json:"-"` // of the leading device only; nil = not loaded
}

// DeviceSighting is what Kith knows about the newest fix of a device, apart from its position.
type DeviceSighting struct {
	TS       presence.Millis `json:"ts,omitempty"`       // the time that it is shown with
	Vouched  presence.Millis `json:"vouched,omitempty"`  // when the device last said that it holds
	Heard    presence.Millis `json:"heard,omitempty"`    // the time from which it goes stale
	Since    presence.Millis `json:"since,omitempty"`    // from when the device has reported this spot
	Departed presence.Millis `json:"departed,omitempty"` // when it was last at its previous spot
	Leaving  presence.Millis `json:"leaving,omitempty"`  // the same for a move that is not proven yet

	Still  bool `json:"still,omitempty"`
	Late   bool `json:"late,omitempty"`   // it was too old to be live when it arrived
	Behind bool `json:"behind,omitempty"` // the user has gone elsewhere without the device
	Chosen bool `json:"chosen,omitempty"` // the device leads at the user's request
	Closed bool `json:"closed,omitempty"` // its socket has closed
}

// Self is a user's own position, as the server has decided it.
type Self struct {
	Position *presence.Position // nil = none, and the other fields are unset
	Device   DeviceID           // the leading device; "" = not known
	Here     bool               // the receiving connection belongs to that device
	Mock     bool
	Until    presence.Millis // when the position becomes stale without another report
}
