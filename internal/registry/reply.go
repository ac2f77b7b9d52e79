package registry

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Done answers a command that changes one thing.
type Done struct {
	Code Code
	Now  presence.Millis // Redis TIME
	// Marker and Server say which data on which server answered (Register, Beat,
	// Reassert). If either changes, what was written before may be lost.
	Marker, Server string
	Epoch          uint64 // Register: of the instance; Acquire: of the term; Denied: of whoever has the name now
	Seq            uint64 // Beat: the count of beats
	Holder         Token  // Acquire, Held: whose it is
	Repaired       bool   // Acquire: the lease had no time to live
}

// Row is an instance with a heartbeat entry. If the registry has another epoch
// of that name, or none, State is Absent, and Latest says which.
type Row struct {
	model.Instance
	Beat      presence.Millis // of the last beat, by Redis TIME
	Boot      Boot
	State     State
	Seq       uint64
	Addresses Addresses
	Latest    uint64 // the registry's epoch of that name; 0 = none
	Buried    bool   // has a tombstone
}

// Listing answers List.
type Listing struct {
	Now            presence.Millis
	Marker, Server string
	Rows           []Row // by instance
	Holder         Token // of the lease; "" = nobody
}

// Voted answers Votes: those who have published, with what.
type Voted struct{ Votes []Vote }

// Vote is what one instance's gossip shows.
type Vote struct {
	By   model.Instance
	Seen []Seen
}

// Swept answers Sweep. Nothing in it need still be so, and one thing may come
// twice, but what was there from the first page to the last is in one of them.
type Swept struct {
	Now     presence.Millis
	Next    Cursor // "" = that was all
	Rooms   []presence.RoomID
	Names   []string         // of the registry
	Rows    []Row            // what the registry has under Names, in that order; Beat 0 = no heartbeat entry
	Indexes []model.Instance // that have an index set
}

// Stamp is the owner of a room; zero = it has none.
type Stamp struct {
	Room     presence.RoomID
	Exists   bool
	Owner    model.Instance
	Peers    int
	Released presence.Millis // since when it has no owner; 0 = it has one
}

// Stamps answers LookRooms, in the order asked for.
type Stamps struct{ Rooms []Stamp }

// Page answers ScanPeers and ScanIndex.
type Page struct {
	Next  Cursor // "" = that was all
	Items []Stamped
}

// Stamped is an entry and the owner that stands in it: for a peer, in its row;
// for an entry of an index, whose index it is.
type Stamped struct {
	Item
	Owner model.Instance
	// Mark says which of the owner's it is to a command that gives it up: of a room,
	// the epoch of the tenure, of a peer, the Version. 0 = the owner has no such row.
	Mark uint64
}

// Tombstones answers Buried, in the order asked for.
type Tombstones struct{ Buried []bool }

// Codes answers commands with items, in the order given. If there are fewer,
// the rest was not carried out.
type Codes struct{ Codes []Code }

// View answers Look. Everything in it is this process's own gossip.
type View struct {
	On     bool   // false: there is no gossip
	Health int    // memberlist's score: 0 is well
	Seen   []Seen // members now (Alive), and those who died or left since the last Look
}

// Probed answers Probe: whether that very life answered.
type Probed struct{ Alive bool }

func (Done) reply()       {}
func (Listing) reply()    {}
func (Voted) reply()      {}
func (Swept) reply()      {}
func (Stamps) reply()     {}
func (Page) reply()       {}
func (Tombstones) reply() {}
func (Codes) reply()      {}
func (View) reply()       {}
func (Probed) reply()     {}
