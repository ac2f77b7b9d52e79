package presence

// Role is what somebody may do in a room.
type Role uint8

// The roles, from least to most.
const (
	GuestRole Role = iota
	MemberRole
	OwnerRole
)

var roleNames = [...]string{GuestRole: "guest", MemberRole: "member", OwnerRole: "owner"}

func (r Role) String() string { return roleNames[r] }

// RoomPeer is one participant as another sees them.
type RoomPeer struct {
	User     PublicID
	Name     string // "" = none: the public id is shown
	Role     Role
	Position *Position // nil = not shown, or not known
	Card     *Card     `cbor:",omitempty"` // of an absent user, so that no connection has to read it; nil = not known
}

// RoomMessage is what somebody wrote in a room.
type RoomMessage struct {
	N    uint64
	User PublicID
	Name string // of a guest, who cannot be looked up after leaving
	TS   Millis
	Text string
	Data []byte // JSON, as it was sent; nil = none

	Author UserID `cbor:"-"` // 0 = somebody without an account
	Key    string `cbor:"-"` // by which a repeat is recognized; "" = none
	// About are the users whose erasure deletes this message of a room's actor.
	About []PublicID `cbor:"-"`
}

// Size is about how many bytes it takes.
func (m *RoomMessage) Size() int { return len(m.User) + len(m.Name) + len(m.Text) + len(m.Data) + 64 }

// Why somebody is in a room no more, or the room is.
type Why uint8

// The reasons.
const (
	WhyLeft    Why = iota // they said so
	WhyOffline            // they have hung up, and did not come back within the grace
	WhyKicked
	WhyClosed // by its owner
	WhyEnded  // its time is over
)

var whyNames = [...]string{WhyLeft: "left", WhyOffline: "offline", WhyKicked: "kicked", WhyClosed: "closed", WhyEnded: "ended"}

func (w Why) String() string { return whyNames[w] }

// Card is how a user is shown to others.
type Card struct {
	Name  string // at most MaxName characters; "" = none: the public id is shown
	Color string // "#rrggbb" in lower case; "" = none: the app chooses
}
