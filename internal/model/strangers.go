package model

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Strangers is how people are shown to each other who are no friends: the rules that
// all actors share. What a viewer is shown is a function of told cells, of ticks and of
// keyed hashes, and of nothing else.
type Strangers struct {
	Cells     *geo.Cells      // where they meet
	Radius    float64         // how far privacy cells may be apart, metres
	Tick      presence.Millis // how often what is shown changes
	Rotate    presence.Millis // how long somebody has the same StrangerID
	MinPeople int             // of a cell with fewer people nobody is shown
	Most      int             // how many people one viewer is shown
	Feed      bool            // cells publish their people to the location feed
	Wide      bool            // privacy cells have WideSide, not FineSide
	Stored    bool            // the host serves Listing, Looking and protocol.ReadListed

	key, idKey cipher.Block
}

// StrangerKeySize is the length of the key behind every StrangerID, in bytes.
const StrangerKeySize = 16

// NewStrangers returns the rules of a configuration. key has StrangerKeySize bytes and
// must not change over a restart, or who was shown before could be told from who is new.
func NewStrangers(radius float64, tick, rotate time.Duration, minPeople, most int, key []byte) (*Strangers, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("the key of the ids of strangers: %w", err)
	}
	return &Strangers{
		Cells: StrangerCells(radius), Radius: radius, Tick: presence.Millis(tick.Milliseconds()), Rotate: presence.Millis(rotate.Milliseconds()),
		MinPeople: minPeople, Most: most, key: block, idKey: idCipher(key),
	}, nil
}

// StrangerCells returns the geohash cells in which strangers meet, for a radius in metres.
func StrangerCells(radius float64) *geo.Cells { return geo.NewCells(radius + apartStep) }

// The sides that privacy cells can have, in metres.
const (
	FineSide = 1000
	WideSide = 4000
)

var wideGrid = geo.NewGrid(WideSide)

// Side is the side of a privacy cell, in metres.
func (s *Strangers) Side() int {
	if s.Wide {
		return WideSide
	}
	return FineSide
}

// Snap returns the centre of p's privacy cell. A wide cell consists of whole cells of AreaGrid,
// so it inherits their protection against noise, and the two together reveal no more than the smaller.
func (s *Strangers) Snap(p geo.Point) geo.Point {
	if p = presence.AreaGrid.Snap(p); s.Wide {
		return wideGrid.Snap(p)
	}
	return p
}

// Accuracy is that of the least accurate fix that decides a privacy cell, in metres.
func (s *Strangers) Accuracy() float32 {
	if s.Wide {
		return 3000
	}
	return presence.CoarseAccuracy
}

// Covers reports whether centre is that of a wide cell in which a coarse fix may have been taken.
func (s *Strangers) Covers(centre, at geo.Point, accuracy float32) bool {
	return wideGrid.Snap(centre) == centre && wideGrid.Beyond(centre, at) <= float64(accuracy)
}

// AreaTick is how often the told cell of a user may change who meets strangers.
func (s *Strangers) AreaTick() presence.Millis { return min(presence.AreaTick, s.Tick) }

// Collecting is how long after each tick users say in which cell they are. Then the
// cells are as they will be shown until the same time after the next.
func (s *Strangers) Collecting() presence.Millis { return AreaSpread(s.Tick) + AreaSpread(s.Tick)/4 }

// TickAt is the number of the tick of which the cells are shown at now.
func (s *Strangers) TickAt(now presence.Millis) int64 { return int64((now - s.Collecting()) / s.Tick) }

// TickTime is from when on the cells of tick n are shown.
func (s *Strangers) TickTime(n int64) presence.Millis {
	return presence.Millis(n)*s.Tick + s.Collecting()
}

// ThisTick is the start of the tick that is shown at now.
func (s *Strangers) ThisTick(now presence.Millis) presence.Millis { return s.TickTime(s.TickAt(now)) }

// NextTick is the start of the first tick after now.
func (s *Strangers) NextTick(now presence.Millis) presence.Millis { return s.ThisTick(now) + s.Tick }

// Looks is when a user is next shown what has changed: soon after the next tick, each
// user at another moment.
func (s *Strangers) Looks(user presence.UserID, now presence.Millis) presence.Millis {
	after := s.Tick/64 + presence.Millis(user)%(s.Tick/16+1)
	return s.TickTime(s.TickAt(now-after)+1) + after
}

// Appears is when a user next says in which cell they are: soon after each tick.
func (s *Strangers) Appears(user presence.UserID, now presence.Millis) presence.Millis {
	phase := presence.Millis(user) % AreaSpread(s.Tick)
	return now - (now-phase)%s.Tick + s.Tick
}

// Bucket says how far a stranger's cell is from the viewer's.
type Bucket uint8

// buckets have the farthest that is in each, in metres, of which only the tens count.
var buckets = [...]struct {
	last float64
	name string
}{{990, "<1"}, {2000, "1-2"}, {5000, "2-5"}, {math.Inf(1), "5-8"}, {4990, "<5"}, {math.Inf(1), "5-8"}}

// firstWideBucket begins the buckets of wide cells.
const firstWideBucket = 4

func (b Bucket) String() string { return buckets[b].name }

// apartStep is how exactly the distance of two cells counts, in metres.
const apartStep = 10

// Apart is the bucket of two privacy cells, by their centres, and whether people in
// the one are shown to people in the other. The grid's rows and columns are some metres
// more than a kilometre apart, which is not to count.
func (s *Strangers) Apart(a, b geo.Point) (bucket Bucket, near bool) {
	metres := math.Floor(geo.Distance(a, b)/apartStep) * apartStep
	if s.Wide {
		bucket = firstWideBucket
	}
	for metres > buckets[bucket].last {
		bucket++
	}
	return bucket, metres <= s.Radius
}

// Lately says when a stranger last reported.
type Lately uint8

var latelies = [...]struct {
	within presence.Millis
	name   string
}{{10 * 60_000, "10m"}, {3_600_000, "1h"}, {math.MaxInt64, "today"}}

func (l Lately) String() string { return latelies[l].name }

// LatelyAt is what is said of a report so long ago.
func LatelyAt(ago presence.Millis) (l Lately) {
	for ago >= latelies[l].within {
		l++
	}
	return l
}

// Epoch is the number of the time in which ids and places are as at a tick.
func (s *Strangers) Epoch(tick int64) int64 { return int64(s.TickTime(tick) / s.Rotate) }

// hash is a keyed hash of two users at a tick, another after each Rotate.
func (s *Strangers) hash(viewer, other presence.UserID, tick int64) (h [aes.BlockSize]byte) {
	binary.BigEndian.PutUint64(h[:8], uint64(viewer)<<24|uint64(other)>>16)
	binary.BigEndian.PutUint64(h[8:], uint64(other)<<48|uint64(s.Epoch(tick))&(1<<48-1))
	s.key.Encrypt(h[:], h[:])
	return h
}

// Place orders people at a tick, in a way that says nothing about them. Each viewer
// sees those whose places are next to the own one, so that of a crowd everybody is seen by
// as many as others are.
func (s *Strangers) Place(user presence.UserID, tick int64) uint64 {
	return s.PoolPlace(user, "", tick)
}

// PoolPlace is Place within a pool. Each pool has its own order, or page boundaries would match
// a person across pools.
func (s *Strangers) PoolPlace(user presence.UserID, pool string, tick int64) uint64 {
	var order presence.UserID
	if pool != "" {
		order = presence.MaxUserID - presence.UserID(s.poolTag(pool))
	}
	h := s.hash(order, user, tick)
	return binary.BigEndian.Uint64(h[:])
}

// Stranger is somebody whom a viewer is shown.
type Stranger struct {
	ID     StrangerID
	User   presence.UserID // for the server alone
	Name   string          // what they want to be called; "" = they have not said
	Card   string          // see Meeting
	Bucket Bucket
	Seen   Lately
}

// Lookout is all that a viewer is shown of strangers. It is never changed, since
// several connections have it.
type Lookout struct {
	On        bool       // false: the user has left, and is shown nobody
	Near      []Stranger // in order of Bucket and ID
	MinPeople int
	Next      presence.Millis // when it may change
	Until     presence.Millis // when the user leaves

	Status StrangerStatus
	Cause  string  // of StrangersUnavailable
	Side   int     // of privacy cells, metres
	Own    Meeting // the user's opt-in
	Pages  Pages   `cbor:"-"` // the whole list of a pool that has more people than Near; else nil
}

// Pages is a list of strangers in parts. It is safe for concurrent use.
type Pages interface {
	// Page returns the part with a number, from 0, and whether another follows.
	Page(n int) (near []Stranger, more bool)
	// Digest identifies the people before part n.
	Digest(n int) string
}

// Format prints l without anybody in it, whatever the verb.
func (l *Lookout) Format(f fmt.State, _ rune) {
	if l == nil {
		_, _ = fmt.Fprint(f, "lookout(nil)")
		return
	}
	_, _ = fmt.Fprintf(f, "lookout(on=%t near=%d)", l.On, len(l.Near))
}
