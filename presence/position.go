package presence

import (
	"fmt"
	"math"
	"sync/atomic"

	"github.com/kith-nearby/kith/geo"
)

// Position is what a viewer may know of a user at one moment, reduced to the precision of the share.
// All of its receivers share one value, so it must not be changed.
type Position struct {
	User       PublicID
	At         geo.Point
	TS         Millis
	Accuracy   float32 // metres; NaN = unknown
	Speed      float32 // m/s; NaN = unknown
	Heading    float32 // degrees; NaN = unknown
	Battery    float32 // 0 to 1; NaN = unknown
	State      State
	Precision  Mode   // Exact or Area
	FewViewers bool   // encoding it for each viewer costs less than keeping it in Encoded
	Lasts      Millis // how long the last report of a slow device stays current
	Born       Micros // when the report reached the server, for latency figures

	// Encoded caches the wire form, which is the same for every receiver.
	Encoded atomic.Pointer[[]byte]
}

// Copy returns a Position that says the same, to be changed before it is shown
// to anybody.
func (p *Position) Copy() *Position {
	return &Position{
		User: p.User, At: p.At, TS: p.TS, Accuracy: p.Accuracy, Speed: p.Speed, Heading: p.Heading,
		Battery: p.Battery, State: p.State, Precision: p.Precision, FewViewers: p.FewViewers, Lasts: p.Lasts, Born: p.Born,
	}
}

// Coarse reports whether p is less accurate than CoarseAccuracy, like a phone's approximate location.
func (p *Position) Coarse() bool { return p.Accuracy > CoarseAccuracy }

// AsArea returns p reduced to its cell of AreaGrid. Only a coarse accuracy is kept, rounded
// up to whole kilometres.
func (p *Position) AsArea() *Position {
	area := &Position{
		User: p.User, At: AreaGrid.Snap(p.At), TS: Area.TimeFor(p.TS), Accuracy: Unset(), Speed: Unset(), Heading: Unset(),
		Battery: p.Battery, State: p.State, Precision: Area, Lasts: p.Lasts,
	}
	if p.Coarse() {
		area.Accuracy = float32(1000 * math.Ceil(float64(p.Accuracy)/1000))
	}
	return area
}

// Format prints p without its coordinates. String would not do, because fmt ignores it for some verbs.
func (p *Position) Format(s fmt.State, _ rune) {
	if p == nil {
		_, _ = fmt.Fprint(s, "position(nil)")
		return
	}
	_, _ = fmt.Fprintf(s, "position(user=%s %s %s)", p.User, p.State, p.Precision)
}

// State says how present a user is.
type State uint8

// The states, from most to least present.
const (
	Live    State = iota // the last report is a fix
	Idle                 // the last report is a still
	Stale                // no report for stale_after
	Offline              // no session
)

var stateNames = [...]string{Live: "live", Idle: "idle", Stale: "stale", Offline: "offline"}

func (s State) String() string { return stateNames[s] }

// Mode is how precisely a user lets a friend see them.
type Mode uint8

// The modes. Exact is the zero value: friends share mutually by default.
const (
	Exact Mode = iota
	Area       // snapped to AreaGrid before it leaves the user's actor
	None       // not seen at all
)

// AreaGrid is the metre grid of `area` sharing.
var AreaGrid = geo.NewGrid(1000)

var modeNames = [...]string{Exact: "exact", Area: "area", None: "none"}

func (m Mode) String() string { return modeNames[m] }

// AreaTick is how often what `area` shows of a user may change. A walker comes
// 400 m far meanwhile, so that the moment of a change does not tell where they are.
const AreaTick = Millis(5 * 60_000)

// TimeFor is at as precisely as somebody may know it to whom a user shares with m.
func (m Mode) TimeFor(at Millis) Millis {
	if m == Area {
		return at - at%AreaTick
	}
	return at
}

// Millis is a unix time in milliseconds.
type Millis int64

// Micros is a unix time in microseconds.
type Micros int64

// CoarseAccuracy is the accuracy in metres beyond which a fix is uncertain: it moves
// somebody into or out of a view only if the distance is clear despite that.
const CoarseAccuracy = 1000

// Unset is what a float field of a Position holds when the device did not send it.
func Unset() float32 { return float32(math.NaN()) }

// IsSet reports whether v was sent.
func IsSet(v float32) bool { return v == v }
