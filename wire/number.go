package wire

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"
)

var pow10 = [...]int64{1, 10, 100, 1000, 10_000, 100_000, 1_000_000, 10_000_000}

// appendDecimal appends v rounded to so many decimals, without zeros at the
// end. What no int64 can hold is appended as 0; callers bound their values.
func appendDecimal(b []byte, v float64, decimals int) []byte {
	return appendScaled(b, rounded(v*float64(pow10[decimals])), decimals)
}

// rounded rounds half away from zero. It returns 0 for NaN and beyond 2^62.
func rounded(v float64) int64 {
	switch {
	case v >= 0 && v < 1<<62:
		return int64(v + 0.5)
	case v < 0 && v > -1<<62:
		return int64(v - 0.5)
	}
	return 0
}

// tenths rounds degrees in [0, 360) to tenths, never 3600.
func tenths(deg float32) int64 {
	if n := rounded(float64(deg) * 10); n < 3600 {
		return n
	}
	return 0
}

// appendScaled appends n / 10^decimals, without zeros at the end.
func appendScaled(b []byte, n int64, decimals int) []byte {
	if n < 0 {
		b = append(b, '-')
		n = -n
	}
	unit := pow10[decimals]
	b = strconv.AppendInt(b, n/unit, 10)
	rest := n % unit
	if rest == 0 {
		return b
	}
	b = append(b, '.')
	for unit /= 10; rest > 0; unit /= 10 {
		b = append(b, byte('0'+rest/unit))
		rest %= unit
	}
	return b
}

// spare is unused capacity of a frame, for up to 255 bytes of a view's entry. Every fix is
// encoded several times, so its methods are appendScaled for the usual ranges, without bounds
// checks or loops. Each takes the offset to write at, returns the offset after it, and may
// overwrite a few bytes beyond.
type spare [256 + 16]byte

// reserve returns b with enough capacity, and that capacity.
func reserve(b []byte) ([]byte, *spare) {
	b = slices.Grow(b, len(spare{}))
	return b, (*spare)(b[len(b):cap(b)])
}

// text writes up to 16 bytes.
func (s *spare) text(at uint8, text string) uint8 {
	copy(s[at:int(at)+len(text)], text)
	return at + uint8(len(text))
}

// put writes the first n bytes of a word.
func (s *spare) put(at uint8, word uint64, n uint8) uint8 {
	binary.LittleEndian.PutUint64(s[at:int(at)+8], word)
	return at + n
}

const zeros = 0x3030303030303030 // "00000000"

// triples holds the three digits of each index, one per byte, the first in the lowest.
var triples = func() (all [1024]uint32) {
	for n := range uint32(1000) {
		all[n] = n/100 | n/10%10<<8 | n%10<<16
	}
	return all
}()

func three(n uint32) uint64 { return uint64(triples[n%1024]) }

func six(n uint32) uint64 { return three(n/1000) | three(n%1000)<<24 }

// whole writes n digits without leading zeros.
func (s *spare) whole(at uint8, digits uint64, n uint8) uint8 {
	skip := uint8(bits.TrailingZeros64(digits|1<<(8*n-8))) & 56
	return s.put(at, (digits|zeros)>>skip, n-skip/8)
}

// fraction writes a point and up to seven digits without trailing zeros, or nothing.
func (s *spare) fraction(at uint8, digits uint64) uint8 {
	return s.put(at, (digits|zeros)<<8|'.', uint8(bits.Len64(digits<<8)+7)/8)
}

func (s *spare) scaled(at uint8, n int64, decimals int) uint8 {
	return uint8(len(appendScaled(s[:at], n, decimals)))
}

func (s *spare) tenths(at uint8, n int64) uint8 {
	if uint64(n) >= 1e6 {
		return s.scaled(at, n, 1)
	}
	digits := six(uint32(n))
	return s.fraction(s.whole(at, digits, 5), digits>>40)
}

func (s *spare) hundredths(at uint8, n int64) uint8 {
	if uint64(n) >= 1e6 {
		return s.scaled(at, n, 2)
	}
	digits := six(uint32(n))
	return s.fraction(s.whole(at, digits, 4), digits>>32)
}

// coordinate writes n / 1e7.
func (s *spare) coordinate(at uint8, n int32) uint8 {
	s[at] = '-'
	at += uint8(uint32(n) >> 31)
	u := uint32(max(n, -n))
	high := six(u / 1e6)
	return s.fraction(s.whole(at, high, 5), high>>40|six(u%1e6)<<8)
}

// millis writes a Unix time in milliseconds.
func (s *spare) millis(at uint8, n int64) uint8 {
	u := uint64(n)
	if u < 1e12 || u >= 1e13 {
		return s.scaled(at, n, 0)
	}
	high := uint32(u / 1e6)
	at = s.put(at, uint64(high/1e6)|six(high%1e6)<<8|zeros, 7)
	return s.put(at, six(uint32(u%1e6))|zeros, 6)
}
