package wire

import (
	"strconv"
	"unicode/utf8"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Settings is what `connected` tells a client of the server's configuration.
type Settings struct {
	RadiusM       float64 // metres
	ExitRadiusM   float64 // metres
	FixS          float64 // seconds between fixes
	StaleS        float64 // seconds until a friend without a report disappears
	PingS         float64 // seconds of silence before a ping
	MaxFrameBytes int
	Strangers     bool // whether users can meet strangers here
	Far           bool // whether friends are visible at any distance
	CellM         int  // the side of privacy cells for strangers; 0 = 1000
}

// Connected answers connect.
type Connected struct {
	ID       string
	User     presence.PublicID
	Node     string
	Session  model.Session
	Now      presence.Millis
	Share    model.Share // with everyone
	Card     presence.Card
	Settings Settings
	Room     presence.RoomID // of a guest
	Token    string          // of a guest, by which they come back
}

// AppendConnected appends a `connected` frame; metres and seconds to 0.001.
func AppendConnected(b []byte, c *Connected) []byte {
	b = append(b, `{"type":"connected"`...)
	b = appendID(b, c.ID)
	b = appendPlain(b, `,"user":"`, string(c.User))
	b = append(b, `,"node":`...)
	b = appendString(b, c.Node)
	b = append(b, `,"session":`...)
	b = strconv.AppendUint(b, uint64(c.Session), 10)
	b = append(b, `,"now":`...)
	b = strconv.AppendInt(b, int64(c.Now), 10)
	b = appendShare(b, c.Share)
	b = appendCard(b, c.Card)
	if c.Room != "" {
		b = appendPlain(b, `,"room":"`, string(c.Room))
		b = appendPlain(b, `,"token":"`, c.Token)
	}
	b = appendNumber(b, `,"config":{"radius_m":`, c.Settings.RadiusM, 3)
	b = appendNumber(b, `,"exit_radius_m":`, c.Settings.ExitRadiusM, 3)
	b = appendNumber(b, `,"fix_s":`, c.Settings.FixS, 3)
	b = appendNumber(b, `,"stale_s":`, c.Settings.StaleS, 3)
	b = appendNumber(b, `,"ping_s":`, c.Settings.PingS, 3)
	b = append(b, `,"max_frame_bytes":`...)
	b = strconv.AppendInt(b, int64(c.Settings.MaxFrameBytes), 10)
	if c.Settings.Far {
		b = append(b, `,"far":true`...)
	}
	if c.Settings.Strangers {
		b = append(b, `,"strangers":true`...)
		b = appendSide(b, c.Settings.CellM)
	}
	return append(b, `}}`...)
}

// AppendAck appends an `ack`; nextS is in seconds, to 0.001.
func AppendAck(b []byte, seq uint64, nextS float64) []byte {
	b = append(b, `{"type":"ack","seq":`...)
	b = strconv.AppendUint(b, seq, 10)
	b = appendNumber(b, `,"next_s":`, nextS, 3)
	return append(b, '}')
}

// AppendOK appends an `ok` for the message with this id.
func AppendOK(b []byte, id string) []byte {
	return append(appendID(append(b, `{"type":"ok"`...), id), '}')
}

// AppendError appends an `error`.
func AppendError(b []byte, e *Error) []byte {
	b = appendPlain(b, `{"type":"error","code":"`, e.Code.String())
	b = append(b, `,"message":`...)
	b = appendString(b, e.Message)
	b = appendOptional(b, `,"field":`, e.Field)
	if e.Room != "" {
		b = appendPlain(b, `,"room":"`, string(e.Room))
	}
	b = appendID(b, e.ID)
	if e.HasSeq {
		b = append(b, `,"seq":`...)
		b = strconv.AppendUint(b, e.Seq, 10)
	}
	b = append(b, `,"temporary":`...)
	b = strconv.AppendBool(b, e.Temporary)
	return append(b, '}')
}

// AppendNotice appends a `request` or `friend` frame.
func AppendNotice(b []byte, n model.Notice) []byte {
	op := ""
	switch n.Kind {
	case model.Requested:
		b = appendPlain(b, `{"type":"request","user":"`, string(n.User))
		if n.Stranger {
			b = appendGreeting(b, n.Greeting)
		} else if n.Via != "" {
			b = appendPlain(b, `,"via":"`, string(n.Via))
		}
		return append(b, '}')
	case model.Accepted:
		op = "accepted"
	case model.Removed:
		op = "removed"
	}
	b = appendPlain(b, `{"type":"friend","user":"`, string(n.User))
	b = appendPlain(b, `,"op":"`, op)
	return append(b, '}')
}

// AppendPing appends a `ping`.
func AppendPing(b []byte) []byte { return append(b, `{"type":"ping"}`...) }

// AppendExpiring appends an `expiring`.
func AppendExpiring(b []byte) []byte { return append(b, `{"type":"expiring"}`...) }

// AppendDrain appends a `drain`: come back after that many milliseconds.
func AppendDrain(b []byte, retryAfterMS int64, reason string) []byte {
	b = append(b, `{"type":"drain","retry_after_ms":`...)
	b = strconv.AppendInt(b, retryAfterMS, 10)
	b = append(b, `,"reason":`...)
	b = appendString(b, reason)
	return append(b, '}')
}

func appendID(b []byte, id string) []byte { return appendOptional(b, `,"id":`, id) }

// appendOptional appends a prefix and a JSON string, or nothing if text is empty.
func appendOptional(b []byte, prefix, text string) []byte {
	if text == "" {
		return b
	}
	return appendString(append(b, prefix...), text)
}

// appendArray appends a prefix and a JSON array.
func appendArray[T any](b []byte, prefix string, all []T, appendOne func([]byte, *T) []byte) []byte {
	b = append(append(b, prefix...), '[')
	for i := range all {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendOne(b, &all[i])
	}
	return append(b, ']')
}

// appendPlain appends a prefix that ends with a quote, then a text that needs
// no escaping (an id, a name of ours), then the closing quote.
func appendPlain(b []byte, prefix, text string) []byte {
	b = append(b, prefix...)
	b = append(b, text...)
	return append(b, '"')
}

func appendNumber(b []byte, prefix string, v float64, decimals int) []byte {
	return appendDecimal(append(b, prefix...), v, decimals)
}

const hexDigits = "0123456789abcdef"

// appendString appends s as a JSON string (RFC 8259, 7). Bytes that are no
// UTF-8 become U+FFFD.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := 0; i < len(s); {
		c := s[i]
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < 0x20:
			b = append(b, `\u00`...)
			b = append(b, hexDigits[c>>4], hexDigits[c&15])
		case c < utf8.RuneSelf:
			b = append(b, c)
		default:
			r, size := utf8.DecodeRuneInString(s[i:])
			b = utf8.AppendRune(b, r)
			i += size
			continue
		}
		i++
	}
	return append(b, '"')
}

// coordinateDecimals is how many decimals a geo.Point holds.
const coordinateDecimals = 7

var _ = [1]struct{}{}[geo.Units-1e7] // coordinateDecimals follows from geo.Units
