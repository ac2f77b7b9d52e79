package user

import (
	"math"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// friend is what a user keeps of one friend who is online, in 56 bytes. Most friends are
// kept in a smaller form, see dormant.
type friend struct {
	user              presence.UserID
	slot              slot // zero unless ranged
	at                geo.Point
	told              geo.Point
	rev, versionLow   uint32
	versionHigh, exit uint16 // exit: their exit radius in exitSteps, rounded up
	bits              bits
	rough             roughness
	node              mesh.Node // where they live
}

// exitStep is the unit of friend.exit, in metres. Rounding up keeps quiet zones
// exact: a radius taken too large only costs a message.
const exitStep = 2

type bits uint16

const (
	knows       bits = 1 << iota // at is where they told us they are
	follows                      // they tell us every fix
	hides                        // they do not share with us
	hasTold                      // told is where we told them we are
	toldFollows                  // we tell them every fix, and they have the newest
	toldHidden                   // we told them that we do not share
	near                         // they are in our view
	unseen                       // near, but no client has been told yet
	modeArea                     // our share with them is area…
	modeNone                     // …or none; neither = exact
	ranged                       // they have a slot
	spoke                        // version is set
	blurred                      // they are shown elsewhere than at
	fades                        // they hide, and are in our view until their slot's heard is stale
	jumped                       // at is an unconfirmed jump
	published                    // other services were last told that they are near
)

func (f *friend) has(b bits) bool { return f.bits&b != 0 }

func (f *friend) put(b bits, on bool) {
	if on {
		f.bits |= b
	} else {
		f.bits &^= b
	}
}

func (f *friend) id() presence.UserID { return f.user }

// address is where f's actor is.
func (f *friend) address() actors.Address {
	return actors.Address{Kind: protocol.UserKind, Node: f.node, ID: uint64(f.id())}
}

// newFriend returns an entry for id, which is at most presence.MaxUserID.
func newFriend(id presence.UserID) friend { return friend{user: id} }

// supersedes takes v as the last Version heard if it is later than that. The low
// 48 bits are kept and compared as serial numbers: a window of four years.
func (f *friend) supersedes(v model.Version) bool {
	known := uint64(f.versionHigh)<<32 | uint64(f.versionLow)
	if f.has(spoke) && int64((uint64(v)-known)<<16) <= 0 {
		return false
	}
	f.versionLow, f.versionHigh = uint32(v), uint16(v>>32)
	f.put(spoke, true)
	return true
}

// exitRadius is in metres; that of a friend who may be anywhere is infinite.
func (f *friend) exitRadius() float64 {
	if f.exit == 1<<16-1 {
		return math.Inf(1)
	}
	return exitStep * float64(f.exit)
}

func exitSteps(metres float32) uint16 {
	steps := int(metres/exitStep) + 1
	return uint16(min(max(steps, 0), 1<<16-1))
}

func (f *friend) mode() presence.Mode {
	switch {
	case f.has(modeNone):
		return presence.None
	case f.has(modeArea):
		return presence.Area
	}
	return presence.Exact
}

func (f *friend) setMode(m presence.Mode) {
	f.put(modeArea, m == presence.Area)
	f.put(modeNone, m == presence.None)
}

// slot is what a user keeps besides of a friend in range: one who follows, is
// followed or is near.
type slot struct {
	shown *presence.Position // nil until they told us where they are
	heard presence.Millis    // when they last reported
}

// tidySlot drops f's slot if nothing needs it any more.
func (f *friend) tidySlot() {
	if f.has(ranged) && !f.has(follows|toldFollows|near|published) {
		f.slot = slot{}
		f.put(ranged, false)
	}
}
