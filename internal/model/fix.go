package model

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Fix is one position report as it goes into history: checked, quantised, and
// immutable from then on. Fields that a device did not send are NaN (floats) or
// 0 (Sent).
type Fix struct {
	At       geo.Point
	Seq      uint64          // per device, rising
	TS       presence.Millis // the time that counts: Sent, or the server's if absent or ahead of it
	Sent     presence.Millis // the device's own time; 0 = it sent none
	Accuracy float32         // metres, radius of 68 %; NaN or 0 = unknown
	Altitude float32         // metres
	Speed    float32         // m/s
	Heading  float32         // degrees in [0, 360)
	Battery  float32         // 0 to 1
	Mock     bool            // the device says a program made this position up
}

// Stamp is the time that names f in history, together with user, device and Seq:
// the device's own if it sent one, which is the same however often it sends the
// fix, else TS.
func (f *Fix) Stamp() presence.Millis {
	if f.Sent != 0 {
		return f.Sent
	}
	return f.TS
}

// Ahead is how far ahead of the server's clock a device's may be, in ms. What says
// to be from later is taken at the server's time.
const Ahead = presence.Millis(60_000)

// FarAhead reports whether f is from later than Ahead, by its device.
func (f *Fix) FarAhead() bool { return f.Sent > f.TS }

// Coarse reports whether f is less accurate than presence.CoarseAccuracy.
func (f *Fix) Coarse() bool { return f.Accuracy > presence.CoarseAccuracy }

// MaxAccuracy is half the Earth's circumference in metres: a fix this inaccurate says
// nothing of where the device is. Phones say so of a position that is not valid.
const MaxAccuracy = 20_015_115

// Nowhere reports whether f does not tell where the device is. Broken receivers say 0, 0.
func (f *Fix) Nowhere() bool { return f.At == geo.Point{} || f.Accuracy >= MaxAccuracy }

// Batch is what one device reported in one message, on its way into history.
// It is immutable; Fixes are in rising Seq.
type Batch struct {
	User     presence.UserID
	Device   DeviceID
	Fixes    []Fix
	Conn     ConnID          // told once all of it is durable; 0 = nobody waits
	Received presence.Micros // when it reached the server
	// Rests is when the device said that it still is where the newest of Fixes says,
	// however old that is, by the server's clock; 0 = it did not say so.
	Rests presence.Millis
	Every presence.Millis // how often the app reports by itself; 0 = not known

	Region Region
	Power  Power
	More   bool // the device has newer fixes to send, so none of these is its current position

	CommitDelay uint16 // milliseconds for which the sender lets it wait for a group commit
}

// LastSeq is the highest Seq of the batch, the one that an ack names.
func (b *Batch) LastSeq() uint64 {
	if len(b.Fixes) == 0 {
		return 0
	}
	return b.Fixes[len(b.Fixes)-1].Seq
}
