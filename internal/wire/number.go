package wire

import (
	"encoding/binary"
	"math/bits"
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
	if cap(b)-len(b) < len(spare{}) {
		b = append(b, make([]byte, len(spare{}))...)[:len(b)]
	}
	return b, (*spare)(b[len(b):cap(b)])
}

// text writes up to 16 bytes.
func (s *spare) text(at uint8, text string) uint8 {
	copy(s[at:int(at)+len(text)], text)
	return at + uint8(len(text))
}

// A piece is up to three characters, the first in the lowest byte, and their number in the highest.
type piece uint32

func pieceOf(text string) piece {
	var b [4]byte
	b[3] = byte(copy(b[:3], text))
	return piece(binary.LittleEndian.Uint32(b[:]))
}

// pieceTables holds the numbers below 1,000 with and without leading zeros, and the hundredths
// below 1 from the point on. The lengths are powers of two, which spares bounds checks.
type pieceTables struct {
	padded, whole [1024]piece
	fraction      [128]piece
}

var pieces = func() (all pieceTables) {
	for n := range 1000 {
		all.padded[n], all.whole[n] = pieceOf(strconv.Itoa(1000 + n)[1:]), pieceOf(strconv.Itoa(n))
	}
	for n := range int64(100) {
		all.fraction[n] = pieceOf(string(appendScaled(nil, n, 2)[1:]))
	}
	return all
}()

func (s *spare) put(at uint8, p piece) uint8 {
	binary.LittleEndian.PutUint32(s[at:int(at)+4], uint32(p))
	return at + uint8(p>>24)
}

// three writes n, which is below 1,000, with leading zeros.
func (s *spare) three(at uint8, n uint32) uint8 {
	s.put(at, pieces.padded[n%1024])
	return at + 3
}

// whole writes n, which is below a million. Its length is unpredictable, so it selects
// pieces instead of branching.
func (s *spare) whole(at uint8, n uint32) uint8 {
	thousands := n / 1000
	rest := (n - thousands*1000) % 1024
	high, low, alone := pieces.whole[thousands%1024], pieces.padded[rest], pieces.whole[rest]
	if thousands == 0 {
		high, low = 0, alone
	}
	return s.put(s.put(at, high), low)
}

func (s *spare) scaled(at uint8, n int64, decimals int) uint8 {
	return uint8(len(appendScaled(s[:at], n, decimals)))
}

// tenths writes n / 10, and is fastest below 1,000.
func (s *spare) tenths(at uint8, n int64) uint8 {
	if uint64(n) >= 1e4 {
		return s.metres(at, n)
	}
	whole := uint32(n) / 10
	return s.put(s.put(at, pieces.whole[whole%1024]), pieces.fraction[(uint32(n)-whole*10)*10%128])
}

// metres writes n / 10, and is equally fast for all distances in a view.
func (s *spare) metres(at uint8, n int64) uint8 {
	if uint64(n) >= 1e7 {
		return s.scaled(at, n, 1)
	}
	whole := uint32(n) / 10
	return s.put(s.whole(at, whole), pieces.fraction[(uint32(n)-whole*10)*10%128])
}

func (s *spare) hundredths(at uint8, n int64) uint8 {
	if uint64(n) >= 1e5 {
		return s.scaled(at, n, 2)
	}
	whole := uint32(n) / 100
	return s.put(s.put(at, pieces.whole[whole%1024]), pieces.fraction[(uint32(n)-whole*100)%128])
}

// count writes n.
func (s *spare) count(at uint8, n uint64) uint8 {
	if n >= 1e6 {
		return uint8(len(strconv.AppendUint(s[:at], n, 10)))
	}
	return s.whole(at, uint32(n))
}

// coordinate writes n / 1e7.
func (s *spare) coordinate(at uint8, n int32) uint8 {
	at, u := s.sign(at, n)
	return s.decimals(s.put(at, pieces.whole[u/1e7%1024]), eightDigits(u%1e7))
}

// sign writes a minus sign if n is negative, and also returns the magnitude of n.
func (s *spare) sign(at uint8, n int32) (uint8, uint32) {
	s[at] = '-'
	return at + uint8(uint32(n)>>31), uint32(max(n, -n))
}

// decimals writes a point in place of the first of eight digits, which must be 0, and then
// the others without zeros at the end. If all are 0, it writes nothing.
func (s *spare) decimals(at uint8, digits uint64) uint8 {
	binary.LittleEndian.PutUint64(s[at:int(at)+8], digits|(asciiZeros-'0'+'.'))
	return at + uint8((bits.Len64(digits)+7)>>3)
}

const asciiZeros = 0x3030303030303030

// eightDigits returns the decimal digits of n, which is below 1e8, one in each byte and the
// first in the lowest. It divides two parts at once by 100, and then four by 10.
func eightDigits(n uint32) uint64 {
	x := uint64(n/1e4) | uint64(n%1e4)<<32
	high := x * 10486 >> 20 & 0x0000007f0000007f
	x = (x-high*100)<<16 | high
	high = x * 103 >> 10 & 0x000f000f000f000f
	return (x-high*10)<<8 | high
}

// millis writes a Unix time in milliseconds.
func (s *spare) millis(at uint8, n int64) uint8 {
	u := uint64(n)
	if u < 1e12 || u >= 1e13 {
		return s.scaled(at, n, 0)
	}
	high := uint32(u / 1e8)
	at = s.three(s.put(at, pieces.whole[high/1000%1024]), high%1000)
	binary.LittleEndian.PutUint64(s[at:int(at)+8], eightDigits(uint32(u-uint64(high)*1e8))|asciiZeros)
	return at + 8
}
