package redisbridge

import (
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// An entry in Redis is one flat JSON object, written without blanks and in this
// order:
//
//	{"lat":37.5665432,"lng":126.9780987,"ts":1800000000123,"acc":8.5,"node":"n1#17","s":1800000000000000}
//
// lat and lng have exactly seven decimals; they and ts are missing together, if
// where the user is is not known; acc is missing if it is not known. After it stands
// rested, of a user who has said that they have not moved since. In a cluster, r, until
// and lasts may follow, from which another node resumes the session. What other
// versions add is skipped. How it ends tells whose it is: lua/cache_drop.lua and
// the hot path of cache_batch.go compare that.

// maxEntry bounds a value, in bytes; a longer one is not ours.
const maxEntry = 512

// appendEntry appends e's value to b, and returns it with where in it the end
// begins that says whose it is.
func appendEntry(b []byte, e *model.Entry) (value []byte, tail int) {
	b = append(b, '{')
	if e.Located {
		b = append(b, `"lat":`...)
		b = appendUnits(b, e.At.Lat)
		b = append(b, `,"lng":`...)
		b = appendUnits(b, e.At.Lng)
		b = append(b, `,"ts":`...)
		b = strconv.AppendInt(b, int64(e.TS), 10)
		if e.Accuracy >= 0 && e.Accuracy <= math.MaxFloat32 {
			b = append(b, `,"acc":`...)
			b = strconv.AppendFloat(b, float64(e.Accuracy), 'f', -1, 32)
		}
		if e.Rested != 0 {
			b = append(b, `,"rested":`...)
			b = strconv.AppendInt(b, int64(e.Rested), 10)
		}
		b = append(b, ',')
	}
	if e.Radius > 0 {
		b = append(strconv.AppendFloat(append(b, `"r":`...), float64(e.Radius), 'f', -1, 32), ',')
	}
	if e.Until > 0 {
		b = append(strconv.AppendInt(append(b, `"until":`...), int64(e.Until), 10), ',')
	}
	if e.Until > 0 || e.Lasts > 0 { // it also tells the TTL with which the entry was written
		b = append(strconv.AppendInt(append(b, `"lasts":`...), int64(e.Lasts), 10), ',')
	}
	tail = len(b)
	b = append(b, `"node":"`...)
	b = appendEscaped(b, e.Node.Name)
	b = append(b, '#')
	b = strconv.AppendUint(b, e.Node.Epoch, 10)
	b = append(b, `","s":`...)
	b = strconv.AppendUint(b, uint64(e.Session), 10)
	return append(b, '}'), tail
}

// appendUnits writes units of 1e-7 degree as degrees, exactly.
func appendUnits(b []byte, units int32) []byte {
	n := int64(units)
	if n < 0 {
		b, n = append(b, '-'), -n
	}
	b = strconv.AppendInt(b, n/geo.Units, 10)
	b = append(b, '.')
	var digits [7]byte
	for i, rest := len(digits)-1, n%geo.Units; i >= 0; i-- {
		digits[i] = byte('0' + rest%10)
		rest /= 10
	}
	return append(b, digits[:]...)
}

const hexDigits = "0123456789abcdef"

// appendEscaped writes what stands between the quotes of a JSON string.
func appendEscaped(b []byte, s string) []byte {
	for i := range len(s) {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < 0x20:
			b = append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		default:
			b = append(b, c)
		}
	}
	return b
}

// decodeEntry reads a value into e, whose User and First it leaves alone, and
// reports whether it is one.
func decodeEntry(s string, e *model.Entry) bool {
	d := entryDecoder{s: s, acc: presence.Unset()}
	if len(s) > maxEntry || !d.object() || !d.complete() {
		return false
	}
	node, err := model.ParseInstance(d.node)
	if err != nil {
		return false
	}
	e.Node, e.Session = node, model.Session(d.session)
	e.Located = d.has&hasLat != 0
	e.At, e.TS, e.Accuracy = geo.Point{Lat: int32(d.lat), Lng: int32(d.lng)}, presence.Millis(d.ts), d.acc
	e.Rested, e.Radius, e.Until = presence.Millis(d.rested), d.radius, presence.Millis(d.until)
	e.Lasts = presence.Millis(d.lasts)
	return true
}

// What an entryDecoder has seen.
const (
	hasLat = 1 << iota
	hasLng
	hasTS
	hasAcc
	hasRested
	hasNode
	hasSession
	hasRadius
	hasUntil
	hasLasts
)

// entryDecoder reads one value. It knows nothing but flat objects without blanks.
type entryDecoder struct {
	s            string
	i            int
	has          int
	lat, lng     int64 // units
	ts, session  uint64
	rested       uint64
	until, lasts uint64
	acc, radius  float32
	node         string
}

// complete reports whether what must be there is, and is possible.
func (d *entryDecoder) complete() bool {
	const always, place = hasNode | hasSession, hasLat | hasLng | hasTS
	if d.has&always != always || d.session == 0 {
		return false
	}
	switch d.has & place {
	case 0:
		return d.has&(hasAcc|hasRested) == 0
	case place:
		// The bounds of geo.Point.Valid; int32 holds both.
		at := geo.Point{Lat: int32(d.lat), Lng: int32(d.lng)}
		return at.Valid()
	}
	return false
}

func (d *entryDecoder) eat(c byte) bool {
	if d.i < len(d.s) && d.s[d.i] == c {
		d.i++
		return true
	}
	return false
}

func (d *entryDecoder) object() bool {
	if !d.eat('{') {
		return false
	}
	for {
		key, ok := d.text()
		if !ok || !d.eat(':') || !d.member(key) {
			return false
		}
		if d.eat('}') {
			return d.i == len(d.s)
		}
		if !d.eat(',') {
			return false
		}
	}
}

func (d *entryDecoder) member(key string) (ok bool) {
	var bit int
	switch key {
	case "lat":
		bit = hasLat
		d.lat, ok = d.units()
	case "lng":
		bit = hasLng
		d.lng, ok = d.units()
	case "ts":
		bit = hasTS
		d.ts, ok = d.count()
	case "acc":
		bit = hasAcc
		d.acc, ok = d.metres()
	case "rested":
		bit = hasRested
		d.rested, ok = d.count()
	case "r":
		bit = hasRadius
		d.radius, ok = d.metres()
	case "until":
		bit = hasUntil
		d.until, ok = d.count()
	case "lasts":
		bit = hasLasts
		d.lasts, ok = d.count()
	case "node":
		bit = hasNode
		d.node, ok = d.text()
	case "s":
		bit = hasSession
		d.session, ok = d.count()
	default:
		return d.skip()
	}
	if !ok || d.has&bit != 0 {
		return false
	}
	d.has |= bit
	return true
}

// text reads a string.
func (d *entryDecoder) text() (string, bool) {
	if !d.eat('"') {
		return "", false
	}
	begin := d.i
	for ; d.i < len(d.s); d.i++ {
		switch c := d.s[d.i]; {
		case c == '"':
			d.i++
			return d.s[begin : d.i-1], true
		case c == '\\':
			return d.escaped(begin)
		case c < 0x20 || c >= 0x7f && !d.rune():
			return "", false
		}
	}
	return "", false
}

// rune checks the character of several bytes at i, and stays on its last.
func (d *entryDecoder) rune() bool {
	r, size := utf8.DecodeRuneInString(d.s[d.i:])
	d.i += size - 1
	return r != utf8.RuneError || size > 1
}

// escaped reads the rest of a string that has a backslash, from its beginning.
// Only the escapes that appendEscaped writes are known.
func (d *entryDecoder) escaped(begin int) (string, bool) {
	var b strings.Builder
	for d.i = begin; d.i < len(d.s); d.i++ {
		c := d.s[d.i]
		switch {
		case c == '"':
			d.i++
			return b.String(), true
		case c < 0x20:
			return "", false
		case c >= 0x7f:
			from := d.i
			if !d.rune() {
				return "", false
			}
			b.WriteString(d.s[from : d.i+1])
			continue
		case c != '\\':
			b.WriteByte(c)
			continue
		}
		switch rest := d.s[d.i+1:]; {
		case strings.HasPrefix(rest, `"`), strings.HasPrefix(rest, `\`):
			b.WriteByte(rest[0])
			d.i++
		case len(rest) >= 5 && strings.HasPrefix(rest, "u00"):
			n, err := strconv.ParseUint(rest[3:5], 16, 8)
			if err != nil || n >= 0x20 {
				return "", false
			}
			b.WriteByte(byte(n))
			d.i += 5
		default:
			return "", false
		}
	}
	return "", false
}

// number reads a JSON number and returns its text.
func (d *entryDecoder) number() (string, bool) {
	begin := d.i
	d.eat('-')
	if !d.eat('0') && !d.digits() {
		return "", false
	}
	if d.eat('.') && !d.digits() {
		return "", false
	}
	if d.eat('e') || d.eat('E') {
		if !d.eat('+') {
			d.eat('-')
		}
		if !d.digits() {
			return "", false
		}
	}
	return d.s[begin:d.i], true
}

func (d *entryDecoder) digits() bool {
	begin := d.i
	for d.i < len(d.s) && d.s[d.i] >= '0' && d.s[d.i] <= '9' {
		d.i++
	}
	return d.i > begin
}

// units reads degrees with at most seven decimals.
func (d *entryDecoder) units() (int64, bool) {
	negative := d.eat('-')
	n, ok := d.whole(3)
	if !ok {
		return 0, false
	}
	decimals := 0
	if d.eat('.') {
		for ; d.i < len(d.s) && d.s[d.i] >= '0' && d.s[d.i] <= '9'; d.i++ {
			n = n*10 + uint64(d.s[d.i]-'0')
			if decimals++; decimals > 7 {
				return 0, false
			}
		}
		if decimals == 0 {
			return 0, false
		}
	}
	for ; decimals < 7; decimals++ {
		n *= 10
	}
	switch {
	case n > 180*geo.Units: // what is less fits int32
		return 0, false
	case negative:
		return -int64(n), true
	}
	return int64(n), true
}

// whole reads a number of at most so many digits, and no more than 19.
func (d *entryDecoder) whole(digits int) (n uint64, ok bool) {
	begin := d.i
	for ; d.i < len(d.s) && d.s[d.i] >= '0' && d.s[d.i] <= '9'; d.i++ {
		if d.i-begin == digits {
			return 0, false
		}
		n = n*10 + uint64(d.s[d.i]-'0')
	}
	length := d.i - begin
	return n, length == 1 || length > 1 && d.s[begin] != '0'
}

// count reads a whole number that any JSON reader can hold exactly.
func (d *entryDecoder) count() (uint64, bool) {
	n, ok := d.whole(16)
	return n, ok && n < 1<<53
}

// metres reads an accuracy.
func (d *entryDecoder) metres() (float32, bool) {
	text, ok := d.number()
	if !ok {
		return 0, false
	}
	v, err := strconv.ParseFloat(text, 32)
	return float32(v), err == nil && v >= 0
}

// skip reads a value that this version does not know, unless it has parts.
func (d *entryDecoder) skip() bool {
	if d.i >= len(d.s) {
		return false
	}
	for _, word := range [...]string{"true", "false", "null"} {
		if strings.HasPrefix(d.s[d.i:], word) {
			d.i += len(word)
			return true
		}
	}
	if d.s[d.i] == '"' {
		_, ok := d.text()
		return ok
	}
	_, ok := d.number()
	return ok
}
