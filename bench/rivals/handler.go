package main

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
)

const (
	exitRadius = population.Radius * 1.05
	radians    = math.Pi / 180 / geo.Units
	// boxSide is exitRadius in units of latitude, rounded up.
	boxSide = exitRadius / 111_000 * geo.Units
)

// fix is what a phone reports. Erlang reads it in this layout.
type fix struct {
	User           int32
	At             geo.Point
	TS             int64
	Speed, Heading float32
}

// update is a published fix, with the part of the JSON that is the same for all receivers.
type update struct {
	user int32
	at   geo.Point
	json string
}

func (f *fix) appendJSON(b []byte) []byte {
	b = append(append(b, `{"user":"`...), population.Name(int(f.User))...)
	b = strconv.AppendFloat(append(b, `","lat":`...), float64(f.At.Lat)/geo.Units, 'f', -1, 64)
	b = strconv.AppendFloat(append(b, `,"lng":`...), float64(f.At.Lng)/geo.Units, 'f', -1, 64)
	b = strconv.AppendInt(append(b, `,"ts":`...), f.TS, 10)
	b = strconv.AppendFloat(append(b, `,"acc":8,"speed":`...), float64(f.Speed), 'f', -1, 32)
	b = appendTenths(append(b, `,"heading":`...), float64(f.Heading))
	return append(b, `,"battery":0.8,"state":"live","precision":"exact"`...)
}

func appendTenths(b []byte, v float64) []byte {
	n := int64(v*10 + 0.5)
	return append(strconv.AppendInt(b, n/10, 10), '.', byte('0'+n%10))
}

// handler is the state of one user in the rivals that are written in Go; rival.erl has the
// same logic. It keeps the last update of every friend, because the user's own move can
// bring a friend into range.
type handler struct {
	at      geo.Point
	cosLat  float64 // 0 before the first fix
	shown   uint64  // a bit per slot of friends
	version int64
	sampled bool
	frames  []byte // everything sent to a sampled user
	friends [population.Degree]update
}

// onFriend stores the update of the friend in a slot and pushes the change, if any.
func (h *handler) onFriend(slot int, u *update) {
	h.friends[slot] = *u
	if h.relevant(slot) {
		h.push(1 << slot)
	}
}

// onMove pushes the new distances and bearings after the user's own fix.
func (h *handler) onMove(at geo.Point) {
	h.at, h.cosLat = at, math.Cos(float64(at.Lat)*radians)
	var slots uint64
	for slot := range h.friends {
		if h.relevant(slot) {
			slots |= 1 << slot
		}
	}
	h.push(slots)
}

// relevant rules out far friends with a bounding box, which needs no trigonometry.
func (h *handler) relevant(slot int) bool {
	f := &h.friends[slot]
	return h.shown&(1<<slot) != 0 || h.cosLat != 0 && f.json != "" &&
		math.Abs(float64(f.at.Lat-h.at.Lat)) < boxSide && math.Abs(float64(f.at.Lng-h.at.Lng))*h.cosLat < boxSide
}

var buffers = sync.Pool{New: func() any { return new([16 << 10]byte) }}

// push encodes one frame about the friends in slots.
func (h *handler) push(slots uint64) {
	buffer := buffers.Get().(*[16 << 10]byte)
	defer buffers.Put(buffer)
	b := strconv.AppendInt(append(buffer[:0], `{"type":"friends","v":`...), h.version+1, 10)
	b = append(b, `,"full":false,"near":[`...)
	var gone []byte
	before := h.shown
	for rest := slots; rest != 0; rest &= rest - 1 {
		f, bit := &h.friends[bits.TrailingZeros64(rest)], rest&-rest
		switch d, was := actorbench.Haversine(h.at, f.at), before&bit != 0; {
		case d <= population.Radius || was && d <= exitRadius:
			h.shown |= bit
			b = appendTenths(append(append(b, f.json...), `,"distance_m":`...), d)
			b = append(appendTenths(append(b, `,"bearing_deg":`...), bearing(h.at, f.at)), "},"...)
		case was:
			h.shown &^= bit
			gone = fmt.Appendf(gone, `{"user":%q,"reason":"away"},`, population.Name(int(f.user)))
		}
	}
	if (before|h.shown)&slots == 0 {
		return
	}
	b = append(bytes.TrimRight(b, ","), `],"gone":[`...)
	b = append(append(b, bytes.TrimRight(gone, ",")...), "]}"...)
	h.version++
	if h.sampled {
		h.frames = append(h.frames, b...)
	}
}

// bearing is the textbook formula, in degrees.
func bearing(a, b geo.Point) float64 {
	sinA, cosA := math.Sincos(float64(a.Lat) * radians)
	sinB, cosB := math.Sincos(float64(b.Lat) * radians)
	sin, cos := math.Sincos(float64(b.Lng-a.Lng) * radians)
	return 180 + math.Atan2(-sin*cosB, sinA*cosB*cos-cosA*sinB)*180/math.Pi
}

// handlers are all users of a rival, and the count of the messages that they have handled.
type handlers struct {
	users  []handler
	counts [64]struct {
		atomic.Int64
		_ [56]byte // one counter per cache line
	}
}

func newHandlers(p *population.Population) *handlers {
	all := &handlers{users: make([]handler, p.Users)}
	for user := range sampled(p) {
		all.users[user].sampled = true
	}
	return all
}

func (all *handlers) count(stripe, n int) { all.counts[stripe%len(all.counts)].Add(int64(n)) }

func (all *handlers) handled() (sum int, _ error) {
	for i := range all.counts {
		sum += int(all.counts[i].Load())
	}
	return sum, nil
}

func (all *handlers) frames(user int) ([]byte, error) { return all.users[user].frames, nil }

// friendIDs are a user's friends. The index of each is its slot in the user's handler.
type friendIDs [population.Degree]int32

func friendsOf(p *population.Population, user int) (ids friendIDs) {
	for slot, friend := range p.Friends(user) {
		ids[slot] = int32(friend)
	}
	return ids
}
