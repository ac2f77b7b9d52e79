package wire

import (
	"encoding/binary"
	"math/bits"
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

// appendScaled appends n / 10^decimals, without zeros at the end. It writes eight digits at
// a time and then cuts the slice, because most of a view's encoding time is spent here.
func appendScaled(b []byte, n int64, decimals int) []byte {
	const zeros = 0x3030303030303030
	u, places := uint64(n), uint(decimals)&7
	if n < 0 {
		b, u = append(b, '-'), -u
	}
	var d uint64
	var skip uint // leading zeros
	if u < 1e8 {
		d = eightDigits(u)
		skip = uint(bits.TrailingZeros64(d|1<<56>>(8*places))) / 8
	} else {
		b, d = appendScaled(b, int64(u/1e8), 0), eightDigits(u%1e8)
	}
	end := len(b) + int(8-places-skip)
	b = binary.LittleEndian.AppendUint64(b, (d|zeros)>>(8*skip&63))[:end]
	fraction := d >> ((56 - 8*places) & 63) &^ 0xff // its first byte is for the point
	end += (bits.Len64(fraction) + 7) >> 3
	return binary.LittleEndian.AppendUint64(b, fraction|zeros&^0xff|'.')[:end]
}

// eightDigits returns the decimal digits of u < 1e8, one per byte, the first in the lowest.
// It halves them three times, dividing all lanes of a word with one multiplication.
func eightDigits(u uint64) uint64 {
	high := u * (1<<40/10_000 + 1) >> 40
	u = high | (u-high*10_000)<<32
	high = u * (1<<20/100 + 1) >> 20 & 0x7f_0000007f
	u = high | (u-high*100)<<16
	high = u * (1<<10/10 + 1) >> 10 & 0xf_000f_000f_000f
	return high | (u-high*10)<<8
}

// tenths rounds degrees in [0, 360) to tenths, never 3600.
func tenths(deg float32) int64 {
	if n := rounded(float64(deg) * 10); n < 3600 {
		return n
	}
	return 0
}
