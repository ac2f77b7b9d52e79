package presence

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/kith-nearby/kith/geo"
)

// Strangers is how people are shown to each other who are no friends: the rules that
// all actors share. What a viewer is shown is a function of told cells, of ticks and of
// keyed hashes, and of nothing else.
type Strangers struct {
	Cells     *geo.Cells // where they meet
	Radius    float64    // how far cells of AreaGrid may be apart, metres
	Tick      Millis     // how often what is shown changes
	Rotate    Millis     // how long somebody has the same StrangerID
	MinPeople int        // of a cell with fewer people nobody is shown
	Most      int        // how many people one viewer is shown
	Feed      bool       // cells publish their people to the location feed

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
		Cells: StrangerCells(radius), Radius: radius, Tick: Millis(tick.Milliseconds()), Rotate: Millis(rotate.Milliseconds()),
		MinPeople: minPeople, Most: most, key: block, idKey: idCipher(key),
	}, nil
}

// StrangerCells returns the geohash cells in which strangers meet, for a radius in metres.
func StrangerCells(radius float64) *geo.Cells { return geo.NewCells(radius + apartStep) }

// AreaTick is how often the told cell of a user may change who meets strangers.
func (s *Strangers) AreaTick() Millis { return min(AreaTick, s.Tick) }

// Collecting is how long after each tick users say in which cell they are. Then the
// cells are as they will be shown until the same time after the next.
func (s *Strangers) Collecting() Millis { return AreaSpread(s.Tick) + AreaSpread(s.Tick)/4 }

// TickAt is the number of the tick of which the cells are shown at now.
func (s *Strangers) TickAt(now Millis) int64 { return int64((now - s.Collecting()) / s.Tick) }

// TickTime is from when on the cells of tick n are shown.
func (s *Strangers) TickTime(n int64) Millis { return Millis(n)*s.Tick + s.Collecting() }

// Looks is when a user is next shown what has changed: soon after the next tick, each
// user at another moment.
func (s *Strangers) Looks(user UserID, now Millis) Millis {
	after := s.Tick/64 + Millis(user)%(s.Tick/16+1)
	return s.TickTime(s.TickAt(now-after)+1) + after
}

// Appears is when a user next says in which cell they are: soon after each tick.
func (s *Strangers) Appears(user UserID, now Millis) Millis {
	phase := Millis(user) % AreaSpread(s.Tick)
	return now - (now-phase)%s.Tick + s.Tick
}

// Meeting is that a user sees strangers, and is seen by them, for a time.
type Meeting struct {
	Until  Millis
	Name   string // what strangers are to call the user; "" = nothing
	Card   string // a JSON object that is shown with the name; "" = none
	Pool   string // only users of the same pool see each other; "" = the public
	Linger bool   // the user stays listed while offline
}

// Bucket says how far a stranger's cell is from the viewer's.
type Bucket uint8

// buckets have the farthest that is in each, in metres, of which only the tens count.
var buckets = [...]struct {
	last float64
	name string
}{{990, "<1"}, {2000, "1-2"}, {5000, "2-5"}, {math.Inf(1), "5-8"}}

func (b Bucket) String() string { return buckets[b].name }

// apartStep is how exactly the distance of two cells counts, in metres.
const apartStep = 10

// Apart is the bucket of two cells of AreaGrid, by their centres, and whether people in
// the one are shown to people in the other. The grid's rows and columns are some metres
// more than a kilometre apart, which is not to count.
func (s *Strangers) Apart(a, b geo.Point) (bucket Bucket, near bool) {
	metres := math.Floor(geo.Distance(a, b)/apartStep) * apartStep
	for metres > buckets[bucket].last {
		bucket++
	}
	return bucket, metres <= s.Radius
}

// Lately says when a stranger last reported.
type Lately uint8

var latelies = [...]struct {
	within Millis
	name   string
}{{10 * 60_000, "10m"}, {3_600_000, "1h"}, {math.MaxInt64, "today"}}

func (l Lately) String() string { return latelies[l].name }

// LatelyAt is what is said of a report so long ago.
func LatelyAt(ago Millis) (l Lately) {
	for ago >= latelies[l].within {
		l++
	}
	return l
}

// Epoch is the number of the time in which ids and places are as at a tick.
func (s *Strangers) Epoch(tick int64) int64 { return int64(s.TickTime(tick) / s.Rotate) }

// hash is a keyed hash of two users at a tick, another after each Rotate.
func (s *Strangers) hash(viewer, other UserID, tick int64) (h [aes.BlockSize]byte) {
	binary.BigEndian.PutUint64(h[:8], uint64(viewer)<<24|uint64(other)>>16)
	binary.BigEndian.PutUint64(h[8:], uint64(other)<<48|uint64(s.Epoch(tick))&(1<<48-1))
	s.key.Encrypt(h[:], h[:])
	return h
}

// Place orders people at a tick, in a way that says nothing about them. Each viewer
// sees those whose places follow the own one, so that of a crowd everybody is seen by
// as many as others are.
func (s *Strangers) Place(user UserID, tick int64) uint64 {
	h := s.hash(0, user, tick)
	return binary.BigEndian.Uint64(h[:])
}

// Stranger is somebody whom a viewer is shown.
type Stranger struct {
	ID     StrangerID
	User   UserID // for the server alone
	Name   string // what they want to be called; "" = they have not said
	Bucket Bucket
	Seen   Lately
}

// Lookout is all that a viewer is shown of strangers. It is never changed, since
// several connections have it.
type Lookout struct {
	On        bool       // false: the user has left, and is shown nobody
	Near      []Stranger // in order of Bucket and ID
	MinPeople int
	Next      Millis // when it may change
	Until     Millis // when the user leaves
}

// Format prints l without anybody in it, whatever the verb.
func (l *Lookout) Format(f fmt.State, _ rune) {
	if l == nil {
		_, _ = fmt.Fprint(f, "lookout(nil)")
		return
	}
	_, _ = fmt.Fprintf(f, "lookout(on=%t near=%d)", l.On, len(l.Near))
}
