package wire

import (
	"bytes"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// PageEntries is how many friends one `friends` frame holds at most.
const PageEntries = 100

// AppendFriends appends one `friends` frame. More than PageEntries entries
// belong into several: see Pages.
func AppendFriends(b []byte, v uint64, full bool, near []model.Near, gone []model.Gone) []byte {
	b, s := reserve(b)
	n := s.count(s.text(s.text(0, `{"type":"friends`), `","v":`), v)
	if full {
		n = s.text(n, `,"full":true`)
	} else {
		n = s.text(n, `,"full":false`)
	}
	b = b[:len(b)+int(s.text(n, `,"near":[`))]
	for i := range near {
		if i > 0 {
			b = append(b, ',')
		}
		b = AppendNear(b, &near[i])
	}
	b = append(b, `],"gone":[`...)
	for i := range gone {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPlain(b, `{"user":"`, string(gone[i].User))
		b = appendPlain(b, `,"reason":"`, gone[i].Reason.String())
		b = append(b, '}')
	}
	return append(b, `]}`...)
}

// Pages calls yield with each frame's worth of c: at most PageEntries entries,
// only the first of a full change full.
func Pages(c *model.Change, yield func(full bool, near []model.Near, gone []model.Gone)) {
	near, gone := c.Near, c.Gone
	for first := true; first || len(near)+len(gone) > 0; first = false {
		n := min(len(near), PageEntries)
		g := min(len(gone), PageEntries-n)
		yield(c.Full && first, near[:n], gone[:g])
		near, gone = near[n:], gone[g:]
	}
}

// AppendNear appends one entry of a view: distance to 0.1 m, bearing and
// heading to 0.1°, accuracy to 0.1 m, speed and battery to 0.01. What is not
// known is left out.
func AppendNear(b []byte, n *model.Near) []byte {
	if p := n.Position; p.FewViewers {
		if length, ok := appendUsual(b, n); ok {
			if FirstEncoding(p) {
				p.Encoded.Store(notKept)
			}
			return b[:length]
		}
	}
	return appendEntry(b, n)
}

// appendEntry is AppendNear for any position. A new member also belongs into appendUsual.
func appendEntry(b []byte, n *model.Near) []byte {
	b, s := reserve(appendShared(b, n.Position))
	end := s.metres(s.text(0, `,"distance_m":`), rounded(float64(n.Distance)*10))
	end = s.tenths(s.text(end, `,"bearing_deg":`), tenths(n.Bearing))
	if n.Entered {
		end = s.text(end, `,"entered":true`)
	}
	return b[:len(b)+int(s.text(end, `}`))]
}

// FirstEncoding reports whether nobody has encoded p so far.
func FirstEncoding(p *presence.Position) bool { return p.Encoded.Load() == nil }

// appendShared appends the beginning of p's entry, the same for every receiver, without
// the closing brace. Two who encode at once do the work twice and store the same.
func appendShared(b []byte, p *presence.Position) []byte {
	cached := p.Encoded.Load()
	if cached != nil && cached != notKept {
		return append(b, *cached...)
	}
	from := len(b)
	b = appendPosition(b, p)
	if !p.FewViewers {
		p.Encoded.Store(keep(b[from:]))
	} else if cached == nil {
		p.Encoded.Store(notKept)
	}
	return b
}

// keep copies an encoding. One of the usual length follows its slice header in memory, which
// saves each reader a cache miss.
func keep(encoded []byte) *[]byte {
	const usual = 168
	if len(encoded) > usual {
		return new(bytes.Clone(encoded))
	}
	k := new(struct {
		header []byte
		bytes  [usual]byte
	})
	k.header = append(k.bytes[:0], encoded...)
	return &k.header
}

// notKept marks a Position that has been encoded without keeping the result.
var notKept = new([]byte)

func appendPosition(b []byte, p *presence.Position) []byte {
	b, s := reserve(append(append(b, `{"user":"`...), p.User...))
	n := s.measured(s.text(0, `",`), p)
	if p.Precision == presence.Exact {
		return b[:len(b)+int(s.text(s.text(n, `,"precision":"ex`), `act"`))]
	}
	return appendPlain(b[:len(b)+int(n)], `,"precision":"`, p.Precision.String())
}

// appendMeasured appends the members of p that come from its device.
func appendMeasured(b []byte, p *presence.Position) []byte {
	b, s := reserve(b)
	return b[:len(b)+int(s.measured(0, p))]
}

// measured writes at most 210 bytes.
func (s *spare) measured(n uint8, p *presence.Position) uint8 {
	n = s.coordinate(s.text(n, `"lat":`), p.At.Lat)
	n = s.coordinate(s.text(n, `,"lng":`), p.At.Lng)
	n = s.millis(s.text(n, `,"ts":`), int64(p.TS))
	if accuracy := p.Accuracy; accuracy > 0 {
		if accuracy > MaxAccuracy {
			accuracy = MaxAccuracy
		}
		n = s.tenths(s.text(n, `,"acc":`), rounded(float64(accuracy)*10))
	}
	if presence.IsSet(p.Speed) {
		n = s.hundredths(s.text(n, `,"speed":`), rounded(float64(p.Speed)*100))
	}
	if presence.IsSet(p.Heading) {
		n = s.tenths(s.text(n, `,"heading":`), tenths(p.Heading))
	}
	if presence.IsSet(p.Battery) {
		n = s.hundredths(s.text(n, `,"battery":`), rounded(float64(p.Battery)*100))
	}
	if p.State == presence.Live {
		return s.text(n, `,"state":"live"`)
	}
	return s.text(s.text(s.text(n, `,"state":"`), p.State.String()), `"`)
}
