package presence

// Lead records which of a user's devices decides their position.
type Lead struct {
	User    UserID
	Saved   Millis
	Devices []LeadDevice // the leading device, then the others, most recently heard first
}

// LeadDevice is a device that has reported a position. Its JSON form is what the store
// keeps. That form refers to fixes by time, so positions stay in history and expire with it.
type LeadDevice struct {
	ID       DeviceID `json:"id"`
	AnchorTS Millis   `json:"anchor"`            // of the fix from which movement is measured; 0 = none
	Moved    bool     `json:"moved,omitempty"`   // that fix was a move
	LastTS   Millis   `json:"last"`              // of its newest fix
	Heard    Millis   `json:"heard"`             // when it last reported, by the server's clock
	Every    Millis   `json:"every,omitempty"`   // its usual interval
	Carried  bool     `json:"carried,omitempty"` // it has ever moved
	Guides   bool     `json:"guides,omitempty"`  // places follow it, although it does not lead

	Anchor *Fix `json:"-"` // nil = not loaded
	Last   *Fix `json:"-"` // of the leading device only; nil = not loaded
}

// Self is a user's own position, as the server has decided it.
type Self struct {
	Position *Position // nil = none, and the other fields are unset
	Device   DeviceID  // the leading device; "" = not known
	Here     bool      // the receiving connection belongs to that device
	Mock     bool
	Until    Millis // when the position becomes stale without another report
}
