package registry

import (
	"errors"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Command is a request to Redis, gossip or a peer. Redis carries out each in one step, by
// its own clock, unless its comment says "paged". Each command has one type of Reply. An
// error in place of the reply means only that nobody knows whether the command was carried
// out. It never means that something does not exist.
type Command interface{ command() }

// Reply answers a Command.
type Reply interface{ reply() }

// ErrUnreachable stands for every failure of Redis: no answer in time, a broken
// connection, LOADING, READONLY, CLUSTERDOWN, and all others.
var ErrUnreachable = errors.New("redis did not answer")

// Code is the outcome of a command that may change something.
type Code uint8

// The outcomes.
const (
	OK        Code = iota
	NotLeader      // the caller does not hold the lease: nothing was changed
	Changed        // the present value is not the expected one: nothing was changed
	Denied         // Fenced: the caller's life is over
	Missing        // there is no such entry
	Busy           // something else must go first
	Held           // it belongs to another instance
)

var codeNames = [...]string{OK: "ok", NotLeader: "notleader", Changed: "changed", Denied: "fenced", Missing: "gone", Busy: "busy", Held: "held"}

func (c Code) String() string { return codeNames[c] }

// ParseCode returns the outcome called s, as scripts spell it.
func ParseCode(s string) (Code, bool) {
	for i, name := range codeNames {
		if s == name {
			return Code(i), true
		}
	}
	return OK, false
}

// Token is a term of the lease: "name#epoch:" and 16 random hex digits.
type Token string

// Instance is whose term it is; false if the lease holds something else.
func (t Token) Instance() (model.Instance, bool) {
	name, _, ok := strings.Cut(string(t), ":")
	i, err := model.ParseInstance(name)
	return i, ok && err == nil
}

// Cursor is where a paged reading goes on: "" at the start and at the end.
type Cursor string

// Commands of an instance about itself.
type (
	// Register makes an instance. Its epoch is max(stored + 1, After + 1, TIME in
	// ms), and one more while that has a tombstone. Stored is the greatest epoch
	// that any instance, of whatever name, was registered or re-asserted with, or
	// any room pinned: the
	// entry of a name may be gone, and TIME may step back or stand still, yet an
	// epoch that rows or an older process still have must not come again. Said again with the same Boot
	// it is the same instance, if that is still live or draining, and counts as a
	// beat. What other epochs of the name left stays, for the reaper. Reply: Done
	// with Epoch.
	Register struct {
		Name      string
		Boot      Boot
		After     uint64
		Addresses Addresses
	}
	// Beat says that Life lives. Denied if the registry has a later epoch or another
	// boot, if it is being reaped, or if it has a tombstone; else Missing if the
	// registry has no entry, or one of an earlier epoch: then its data is older than
	// Life. Denied because another process has the name (a later epoch, or
	// this one with another boot), Done.Epoch is the registry's epoch; else 0. It
	// makes the instance live or draining, unless that has said goodbye. Reply: Done
	// with Seq.
	Beat struct {
		Life
		Draining bool
		// Marker is written if there is none and the beat is OK. The reply has the one
		// that stands; "" = none.
		Marker string
	}
	// Reassert registers Life again after Redis has lost it. Denied as Beat is, and
	// if TIME is Window or more after LastAck, the time of the last acknowledged
	// beat: it may have been reaped, and the tombstone lost too. Counts as a beat,
	// and writes no marker. Reply: Done.
	Reassert struct {
		Life
		Addresses Addresses
		Draining  bool
		LastAck   presence.Millis
		Window    presence.Millis
	}
	// Leave says goodbye: no new rooms, rows are being deleted. Denied and Missing
	// as Beat. Reply: Done.
	Leave struct{ Life }
	// Deregister ends Life and gives it a tombstone. Busy if an index set of it is
	// not empty: rows are left. Denied and Missing as Beat; Denied also if it has
	// been carried out before. Reply: Done.
	Deregister struct{ Life }
)

// Commands about the lease.
type (
	// Acquire takes the lease if it is free; its term is max(stored + 1, TIME in ms).
	// One that is Token's already is prolonged, and its term stays. A lease without
	// a time to live gets one, also if it stays another's (Done.Repaired). A holder
	// that is an older epoch of the caller's name, or has a tombstone, holds no more.
	// Else Held, with Holder. Reply: Done with Epoch, the term, which only rises.
	Acquire struct {
		Life
		Token Token
	}
	// Renew prolongs it. NotLeader if it is not Token's. Reply: Done.
	Renew struct{ Token Token }
	// Resign gives it back. NotLeader if it is not Token's. Reply: Done.
	Resign struct{ Token Token }
)

// Commands that read. None changes anything.
type (
	// List reads every instance that has a heartbeat entry (paged inside). Reply:
	// Listing.
	List struct{}
	// Votes reads what these instances have published of gossip, at most
	// MaxInstances. Reply: Voted.
	Votes struct{ Of []model.Instance }
	// Sweep reads a part of all keys of rooms and instances. Reply: Swept.
	Sweep struct{ From Cursor }
	// LookRooms reads the stamps of at most MaxPage rooms. Reply: Stamps.
	LookRooms struct{ Rooms []presence.RoomID }
	// ScanPeers reads the stamps of about MaxPage peers of a room. Reply: Page.
	ScanPeers struct {
		Room presence.RoomID
		From Cursor
	}
	// ScanIndex reads about MaxPage entries of an instance's index of rooms, or of
	// peers. Reply: Page, with the stamp of the index, and what the rows have under
	// it a moment later.
	ScanIndex struct {
		Instance model.Instance
		Peers    bool
		From     Cursor
	}
	// Buried says which of at most MaxPage instances have a tombstone. Reply:
	// Tombstones.
	Buried struct{ Instances []model.Instance }
)

// Commands of the reaper that change something. Each compares Token with the
// lease inside Redis, and is NotLeader if they differ.
type (
	// Claim makes the verdict durable: a tombstone, and state Reaping. OK also if it
	// was claimed before, by whomever. Changed if the registry has another State
	// than expected (Absent: it has not this epoch), or another Seq; or, where
	// Absent is expected, if the heartbeat entry is not as Beat says; or if
	// Superseded and the registry has no later epoch.
	Claim struct {
		Token      Token
		Instance   model.Instance
		Expect     State // Absent, Live, Draining or Gone
		Seq        uint64
		Beat       presence.Millis // Expect Absent: Row.Beat of its heartbeat entry; 0 = it has none
		Superseded bool            // the registry's epoch of the name is later: Expect, Seq and Beat do not count
	}
	// Reap deletes at most MaxPage rows stamped Instance, each in its own step: the
	// peer's departure is written, then the row with what hangs on it goes, then the
	// index entry. A room with peers, whosesoever, loses its owner and stays (Busy).
	// Changed: another stamp stands there, only the index entry was removed.
	// Missing: there was no row, only the index entry was removed. A zero Instance
	// means rooms without an owner; those are deleted only if nobody is in them and
	// they have been without for Age (Busy if not, and nothing was changed).
	// Instance must have a tombstone (Changed if not, and nothing was changed).
	// Reply: Codes, one for each, or fewer and NotLeader the last.
	Reap struct {
		Token    Token
		Instance model.Instance
		Items    []Item
		Age      presence.Millis
	}
	// Mend makes index entries of Instance agree with rows, each in its own step: it
	// adds one whose row is stamped Instance, and removes one whose row is not.
	// Reply: Codes as of Reap; OK = it agreed, Changed = it did not.
	Mend struct {
		Token    Token
		Instance model.Instance
		Items    []Item
	}
	// Finish removes the last of a claimed instance: heartbeat, what it published,
	// and the registry entry if that has its epoch. Busy if an index set is not
	// empty, Changed if it has no tombstone. OK also if there is nothing left.
	// Reply: Done.
	Finish struct {
		Token    Token
		Instance model.Instance
	}
	// Bury drops at most MaxPage tombstones from before TIME - Age. Reply: Done.
	Bury struct {
		Token Token
		Age   presence.Millis
	}
	// Publish says what an instance's gossip shows, for leaders to read; it lapses
	// after TTL. It needs no lease, but Life (Denied, Missing as Beat). Reply: Done.
	Publish struct {
		Life
		Seen []Seen
		TTL  presence.Millis
	}
)

// Commands to gossip and to peers; they do not reach Redis.
type (
	// Look asks what gossip shows. Reply: View.
	Look struct{}
	// Join tells gossip to try an address. Reply: Done.
	Join struct{ Address string }
	// Nudge tells an instance over gossip to look after its connection to Redis.
	// Reply: Done.
	Nudge struct{ Life }
	// Probe asks an instance directly whether it lives. Reply: Probed.
	Probe struct {
		Life
		Address string
	}
)

// Item is an index entry: a room, or a peer of a room.
type Item struct {
	Room presence.RoomID
	Peer model.PeerID // "" = the room itself
}

func (Register) command()   {}
func (Beat) command()       {}
func (Reassert) command()   {}
func (Leave) command()      {}
func (Deregister) command() {}
func (Acquire) command()    {}
func (Renew) command()      {}
func (Resign) command()     {}
func (List) command()       {}
func (Votes) command()      {}
func (Sweep) command()      {}
func (LookRooms) command()  {}
func (ScanPeers) command()  {}
func (ScanIndex) command()  {}
func (Buried) command()     {}
func (Claim) command()      {}
func (Reap) command()       {}
func (Mend) command()       {}
func (Finish) command()     {}
func (Bury) command()       {}
func (Publish) command()    {}
func (Look) command()       {}
func (Join) command()       {}
func (Nudge) command()      {}
func (Probe) command()      {}
