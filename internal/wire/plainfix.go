package wire

import (
	"bytes"
	"math"
	"strconv"
)

// plainFix decodes the usual form of a fix frame without the general scanner: no white
// space, escapes or exponents, and only the type and numeric members, each once. It
// returns false for everything else, so it never has to report an error.
func plainFix(b []byte, r *RawFix) bool {
	const fixType = `"type":"fix"`
	typed := false
	for separator := byte('{'); len(b) > 2 && b[0] == separator && b[1] == '"'; separator = ',' {
		if !typed && bytes.HasPrefix(b[1:], []byte(fixType)) {
			b, typed = b[1+len(fixType):], true
			continue
		}
		end := 2 + bytes.IndexByte(b[2:], '"')
		if end < 2 || end+1 == len(b) || b[end+1] != ':' {
			return false
		}
		field := fixFieldOf(b[2:end])
		b = b[end+2:]
		value, size := plainNumber(b)
		switch {
		case size == 0, field == 0, field == FixMock, r.Has&field != 0:
			return false
		case field == FixSeq:
			var ok bool
			if r.Seq, ok = digits(b[:size]); !ok || r.Seq > MaxSeq {
				return false
			}
		default:
			*r.number(field) = value
		}
		r.Has |= field
		b = b[size:]
	}
	return typed && string(b) == "}"
}

// plainNumber parses the JSON number without exponent that b begins with. The size is 0
// if there is none.
func plainNumber(b []byte) (value float64, size int) {
	var mantissa uint64
	run := func() (count int) {
		for ; size < len(b) && b[size]-'0' <= 9; size, count = size+1, count+1 {
			mantissa = mantissa*10 + uint64(b[size]-'0')
		}
		return count
	}
	sign := 1.0
	if len(b) > 0 && b[0] == '-' {
		sign, size = -1, 1
	}
	whole, decimals := run(), 0
	if whole == 0 || whole > 1 && b[size-whole] == '0' {
		return 0, 0
	}
	if size < len(b) && b[size] == '.' {
		size++
		if decimals = run(); decimals == 0 {
			return 0, 0
		}
	}
	switch {
	case size > MaxNumber:
		return 0, 0
	case whole+decimals <= 15: // both operands are exact, so the quotient is correctly rounded
		return sign * float64(mantissa) / math.Pow10(decimals), size
	}
	value, _ = strconv.ParseFloat(string(b[:size]), 64) // valid, and too short to overflow
	return value, size
}
