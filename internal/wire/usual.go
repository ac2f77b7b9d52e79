package wire

import (
	"encoding/binary"
	"math"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The bounds of usual values, as the bits of a float32. The bits of NaN and of negative values
// are larger, so one comparison excludes those too.
const (
	usualDegrees = 0x43b3f333 // 359.9
	usualNumber  = 0x4479c000 // 999
	usualMetres  = 0x4973e580 // 999,000
)

// appendUsual writes what appendEntry does, for a live, exact position whose values are in
// their usual ranges. It is faster because it makes almost no calls. It returns the new length
// of b, or false for any other position or if b is short of capacity.
func appendUsual(b []byte, n *model.Near) (length int, ok bool) {
	p := n.Position
	start := len(b) + len(`{"user":"`) + len(p.User)
	if p.State != presence.Live || p.Precision != presence.Exact || uint64(p.TS-1e12) >= 9e12 || cap(b)-start < len(spare{}) ||
		math.Float32bits(n.Distance) >= usualMetres || math.Float32bits(n.Bearing) >= usualDegrees {
		return 0, false
	}
	room := b[len(b):cap(b)]
	*(*key)(room) = keys.user
	copy(room[len(`{"user":"`):], p.User)
	s := (*spare)(b[start:cap(b)])

	at, u := s.sign(s.key(0, &keys.lat, len(`","lat":`)), p.At.Lat)
	at = s.decimals(s.put(at, pieces.whole[u/1e7%1024]), eightDigits(u%1e7))
	at, u = s.sign(s.key(at, &keys.lng, len(`,"lng":`)), p.At.Lng)
	at = s.decimals(s.put(at, pieces.whole[u/1e7%1024]), eightDigits(u%1e7))

	high := uint32(uint64(p.TS) / 1e8)
	at = s.three(s.put(s.key(at, &keys.ts, len(`,"ts":`)), pieces.whole[high/1000%1024]), high%1000)
	binary.LittleEndian.PutUint64(s[at:int(at)+8], eightDigits(uint32(uint64(p.TS)%1e8))|asciiZeros)
	at += 8

	if v := p.Accuracy; v > 0 {
		if math.Float32bits(v) >= usualNumber {
			return 0, false
		}
		whole, rest := inTenths(v)
		at = s.put(s.put(s.key(at, &keys.acc, len(`,"acc":`)), pieces.whole[whole%1024]), pieces.fraction[rest%128])
	}
	if v := p.Speed; math.Float32bits(v) < usualNumber {
		whole, rest := inHundredths(v)
		at = s.put(s.put(s.key(at, &keys.speed, len(`,"speed":`)), pieces.whole[whole%1024]), pieces.fraction[rest%128])
	} else if presence.IsSet(v) {
		return 0, false
	}
	if v := p.Heading; math.Float32bits(v) < usualDegrees {
		whole, rest := inTenths(v)
		at = s.put(s.put(s.key(at, &keys.heading, len(`,"heading":`)), pieces.whole[whole%1024]), pieces.fraction[rest%128])
	} else if presence.IsSet(v) {
		return 0, false
	}
	if v := p.Battery; math.Float32bits(v) < usualNumber {
		whole, rest := inHundredths(v)
		at = s.put(s.put(s.key(at, &keys.battery, len(`,"battery":`)), pieces.whole[whole%1024]), pieces.fraction[rest%128])
	} else if presence.IsSet(v) {
		return 0, false
	}
	at = s.key(s.key(s.key(s.key(at, &keys.middle[0], 16), &keys.middle[1], 16), &keys.middle[2], 16), &keys.middle[3], len(middle)-48)
	whole, rest := inTenths(n.Distance)
	at = s.put(s.whole(at, whole), pieces.fraction[rest%128])
	whole, rest = inTenths(n.Bearing)
	at = s.put(s.put(s.key(at, &keys.bearing, len(`,"bearing_deg":`)), pieces.whole[whole%1024]), pieces.fraction[rest%128])
	if n.Entered {
		at = s.key(at, &keys.entered, len(`,"entered":true`))
	}
	s[at] = '}'
	return start + int(at) + 1, true
}

// A key is constant text, padded so that one instruction copies it.
type key [16]byte

func keyOf(text string) (k key) {
	copy(k[:], text)
	return k
}

const middle = `,"state":"live","precision":"exact","distance_m":`

var keys = struct {
	user, lat, lng, ts, acc, speed, heading, battery, bearing, entered key
	middle                                                             [4]key
}{
	keyOf(`{"user":"`), keyOf(`","lat":`), keyOf(`,"lng":`), keyOf(`,"ts":`), keyOf(`,"acc":`), keyOf(`,"speed":`),
	keyOf(`,"heading":`), keyOf(`,"battery":`), keyOf(`,"bearing_deg":`), keyOf(`,"entered":true`),
	[4]key{keyOf(middle), keyOf(middle[16:]), keyOf(middle[32:]), keyOf(middle[48:])},
}

func (s *spare) key(at uint8, k *key, length int) uint8 {
	*(*key)(s[at : int(at)+len(k)]) = *k
	return at + uint8(length)
}

// inTenths and inHundredths round v, and return its whole part and its hundredths.
func inTenths(v float32) (whole, rest uint32) {
	n := uint32(int64(float64(v)*10 + 0.5))
	return n / 10, n % 10 * 10
}

func inHundredths(v float32) (whole, rest uint32) {
	n := uint32(int64(float64(v)*100 + 0.5))
	return n / 100, n % 100
}
