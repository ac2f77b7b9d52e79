package protocol

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Strangers meet through the actors of geohash cells. A user tells the cell of their
// told cell that they are there (Appear), and asks the mirror of their node who is
// around (LookAround). The mirror asks the cells (ShowCrowd), once for all its users.
//
//	user ──Appear, Disappear──► cell ◄──ShowCrowd── mirror ◄──LookAround── user
//	                              └───CrowdShown───►   └─────Surroundings────►

// Cell is the address of a geohash cell's actor. In a cluster, the host finds its node.
func Cell(id geo.Cell) actors.Address { return actors.Address{Kind: CellKind, ID: uint64(id)} }

// Mirror is the address of the actor that knows the cells for all users of a node.
var Mirror = actors.Address{Kind: MirrorKind, ID: 1}

// SeeStrangers says that a user wants to see strangers and be seen by them, or no more.
type SeeStrangers struct {
	actors.Msg
	model.Meeting // until 0: no more
}

// Appear says that a user is in a cell until the tick after the next. It is said again
// at each tick, and starts the cell's actor.
type Appear struct {
	actors.Msg
	User    presence.UserID
	Node    mesh.Node // where the user lives; set by the receiving node
	Session model.Session
	At      geo.Point // the centre of the told cell: nothing finer leaves a user's actor
	Name    string
	Seen    model.Lately
	Card    string `cbor:",omitempty"`

	// Guarded replaces User, At, Name, Seen and Card for a user that release 0.5 would list in
	// public or in the wrong grid. That release ignores the field.
	Guarded *Attendee `cbor:",omitempty"`
	Side    int       `cbor:",omitempty"` // of Guarded's privacy cell, metres
}

// NewAppear returns the announcement of a user in a privacy cell with a side in metres.
func NewAppear(session model.Session, side int, who Attendee) *Appear {
	if who.Pool != "" || side != model.FineSide {
		return &Appear{Session: session, Guarded: &who, Side: side}
	}
	return &Appear{Session: session, User: who.User, At: who.At, Name: who.Name, Seen: who.Seen, Card: who.Card}
}

// Attendee returns the arguments of NewAppear.
func (a *Appear) Attendee() (who Attendee, side int) {
	if a.Guarded != nil {
		return *a.Guarded, a.Side
	}
	return Attendee{User: a.User, At: a.At, Name: a.Name, Seen: a.Seen, Card: a.Card}, model.FineSide
}

func (a *Appear) String() string {
	who, _ := a.Attendee()
	return fmt.Sprintf("appear user=%d", who.User)
}

// Attendee is a user in a privacy cell.
type Attendee struct {
	User             presence.UserID
	At               geo.Point // the centre
	Name, Card, Pool string
	Seen             model.Lately
}

// ReadListed is a cell's Call for the people that the store lists in it at a tick. The
// result is a *Listed.
type ReadListed struct {
	Cell   geo.Cell
	Tick   int64
	Online bool                     // include those who do not linger, and were online at the tick
	Moving map[presence.UserID]bool // include these, even without Online
	Pool   *string                  // nil = all
}

// Format omits the cell for every verb.
func (r *ReadListed) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "read-listed tick=%d", r.Tick)
}

// Listed is the result of ReadListed.
type Listed struct {
	People []Attendee
	Mixed  bool // the nodes differ in the size of privacy cells, so nobody may be shown
}

// ReadLingering is a user's Call to learn whether the store still lists them. The result is a bool.
type ReadLingering struct{ User presence.UserID }

// The causes of an incomplete list, as clients get them.
const (
	CauseDatabase = "database" // a read failed
	CauseTimeout  = "timeout"  // a cell or the mirror did not answer in time
	CauseSettings = "settings" // the nodes differ in the size of privacy cells
)

// ListFailure is a Call without a result, which reports an incomplete list to the operator.
type ListFailure struct {
	Cause string
	Cell  geo.Cell // that is missing from the list; 0 = none in particular
	Late  bool     // the cell has been silent only briefly, as in a deploy or a burst of load
	Err   error
}

// Format omits the cell for every verb.
func (l ListFailure) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "list-failure ", l.Cause) }

// Disappear says that a user has left a cell. It counts at the next tick.
type Disappear struct {
	actors.Msg
	User    presence.UserID
	Session model.Session
	Moving  bool `cbor:",omitempty"` // the session goes on at another node, whose Appear may miss the tick
}

// LookAround asks who may be shown to a user who looks from a told cell. It starts the mirror.
type LookAround struct {
	actors.Msg
	User presence.UserID
	From geo.Point
	Pool string
}

func (l *LookAround) String() string { return fmt.Sprintf("look-around user=%d", l.User) }

// Surroundings is the answer to LookAround, the same for all who look from one cell.
type Surroundings struct {
	actors.Msg
	From    geo.Point
	Pool    string
	Tick    int64         // of which this is
	Crowds  []Surrounding // the one at From first, then by Bucket
	Failure string        // why Crowds are incomplete; "" = they are not
}

func (s *Surroundings) String() string { return fmt.Sprintf("surroundings crowds=%d", len(s.Crowds)) }

// Surrounding is a Crowd and how far it is.
type Surrounding struct {
	*Crowd
	Bucket model.Bucket
}

// Crowd is the people in one privacy cell and pool at a tick. In a CrowdShown it may be a part
// of them, or of their changes. It is never changed.
type Crowd struct {
	At     geo.Point         // the centre
	People []Passer          // in order of Place
	Pool   string            `cbor:",omitempty"`
	Gone   []presence.UserID `cbor:",omitempty"` // who have left or changed; People has the latter too
}

func (c *Crowd) String() string { return fmt.Sprintf("crowd people=%d", len(c.People)) }

// Passer is somebody in a Crowd. Thousands cross nodes at once, so its fields are numbered.
type Passer struct {
	Place uint64          `cbor:"1,keyasint"` // see model.Strangers.Place
	User  presence.UserID `cbor:"2,keyasint"`
	Name  string          `cbor:"3,keyasint,omitempty"`
	Seen  model.Lately    `cbor:"4,keyasint,omitempty"`
	Card  string          `cbor:"5,keyasint,omitempty"`
}

// ShowCrowd asks a geohash cell how the Crowds of a pool have changed since tick Since of
// its life Life.
type ShowCrowd struct {
	actors.Msg
	Node  mesh.Node // of the mirror that asks; set by the receiving node
	Cell  geo.Cell
	Life  presence.Millis
	Since int64
	Asked int64   // the tick at which it is asked
	Side  int     // of the mirror's privacy cells, metres
	Pool  *string // nil = the public pool
}

// Asker is the address of the mirror that asks.
func (s *ShowCrowd) Asker() actors.Address {
	return actors.Address{Kind: MirrorKind, Node: s.Node, ID: Mirror.ID}
}

// Nobody is the answer in the stead of an actor that is not there: so is no one else.
func (s *ShowCrowd) Nobody() (actors.Address, actors.Message) {
	return s.Asker(), &CrowdShown{Cell: s.Cell, Asked: s.Asked, Pool: s.Pool}
}

// CrowdShown is the answer to ShowCrowd, or a part of it.
type CrowdShown struct {
	actors.Msg
	Node   mesh.Node // of the cell; set by the receiving node
	Cell   geo.Cell
	Life   presence.Millis // when the cell's actor began; 0 = there is none
	Tick   int64
	Asked  int64 // what the question said
	Full   bool  // the answer has everybody, and not only the changes
	Crowds []*Crowd
	Side   int     // as in ShowCrowd
	Pool   *string // what the question said

	Part, LastPart int    `cbor:",omitempty"` // from 0
	Failure        string `cbor:",omitempty"` // why people may be missing; "" = nobody is
}

func (c *CrowdShown) String() string { return fmt.Sprintf("crowd-shown crowds=%d", len(c.Crowds)) }

// Estranged tells a user that somebody has become a stranger to them, or ceased to be.
type Estranged struct {
	actors.Msg
	Mine bool // by what the user has done
}

// Permitting asks whether a user may look at strangers from a told cell. Sure: more than
// one report says that they are there.
type Permitting struct {
	From geo.Point
	Sure bool
	Tick presence.Millis // of what the user is shown: who blocks them later is still there
}

// Format prints p without the place, whatever the verb.
func (p *Permitting) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "permitting(sure=%t)", p.Sure)
}

// Permitted is the answer to Permit.
type Permitted struct {
	actors.Msg
	From  geo.Point         // the cell from which the user may look
	Pool  string            // at which the user may look
	Limit bool              // the user's own cell would be one too many today
	None  bool              // there is none yet
	Apart []presence.UserID // who are no strangers to the user, or are not to be shown: in order
	Err   error
}

func (p *Permitted) String() string {
	return fmt.Sprintf("permitted none=%t apart=%d err=%t", p.None, len(p.Apart), p.Err != nil)
}
