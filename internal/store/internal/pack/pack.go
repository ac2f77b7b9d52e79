// Package pack encodes history rows compactly. Both databases store this format.
package pack

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A pack is rows in a few bytes each: about 24 for a row of a random user, 16
// where rows of one device follow each other.
//
//	version   1 byte
//	rows      each: flags, then what differs from the row before
//	checksum  CRC-32C of all before, 4 bytes little endian
//
// A row: flags (1 byte); user, ts, seq as differences (varint); device as
// number in the order of first use (uvarint), the first time followed by its
// length and bytes; lat, lng as differences if the user is the same, else 4 bytes
// each; sent as difference from ts if flagged; then the floats that are set.

const version = 1

// What the flags of a row say.
const (
	hasAccuracy = 1 << iota
	hasAltitude
	hasSpeed
	hasHeading
	hasBattery
	isMock
	hasSent    // Sent is not 0
	sentDiffer // and follows, being not TS
)

// ErrDamaged is returned for a pack that cannot be decoded.
var ErrDamaged = errors.New("store: a pack of history is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Row is one fix with its owner.
type Row struct {
	User   presence.UserID
	Device model.DeviceID
	Fix    model.Fix
}

// Writer builds a pack. Its zero value is ready.
type Writer struct {
	body    []byte
	devices map[model.DeviceID]uint64
	prev    Row
	rows    int
}

// Rows returns the number of rows in the unfinished pack.
func (p *Writer) Rows() int { return p.rows }

// Size returns the length of the unfinished pack in bytes.
func (p *Writer) Size() int { return len(p.body) }

// Add appends a row.
func (p *Writer) Add(r *Row) {
	if p.rows == 0 {
		p.body = append(p.body[:0], version)
		p.prev = Row{}
		if p.devices == nil {
			p.devices = make(map[model.DeviceID]uint64)
		}
	}
	f := &r.Fix
	p.rows++
	b := append(p.body, flagsOf(f))
	b = binary.AppendVarint(b, int64(r.User-p.prev.User))
	b = binary.AppendVarint(b, int64(f.TS-p.prev.Fix.TS))
	b = binary.AppendVarint(b, int64(f.Seq-p.prev.Fix.Seq))
	b = p.addDevice(b, r.Device)
	if r.User == p.prev.User {
		b = binary.AppendVarint(b, int64(f.At.Lat-p.prev.Fix.At.Lat))
		b = binary.AppendVarint(b, int64(f.At.Lng-p.prev.Fix.At.Lng))
	} else {
		b = binary.LittleEndian.AppendUint32(b, uint32(f.At.Lat))
		b = binary.LittleEndian.AppendUint32(b, uint32(f.At.Lng))
	}
	if f.Sent != 0 && f.Sent != f.TS {
		b = binary.AppendVarint(b, int64(f.Sent-f.TS))
	}
	for _, v := range [...]float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery} {
		if presence.IsSet(v) {
			b = binary.LittleEndian.AppendUint32(b, math.Float32bits(v))
		}
	}
	p.body = b
	p.prev = *r
}

func (p *Writer) addDevice(b []byte, d model.DeviceID) []byte {
	n, known := p.devices[d]
	if !known {
		n = uint64(len(p.devices))
		p.devices[d] = n
	}
	b = binary.AppendUvarint(b, n)
	if !known {
		b = binary.AppendUvarint(b, uint64(len(d)))
		b = append(b, d...)
	}
	return b
}

func flagsOf(f *model.Fix) byte {
	var flags byte
	for i, v := range [...]float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery} {
		if presence.IsSet(v) {
			flags |= hasAccuracy << i
		}
	}
	if f.Mock {
		flags |= isMock
	}
	if f.Sent != 0 {
		flags |= hasSent
		if f.Sent != f.TS {
			flags |= sentDiffer
		}
	}
	return flags
}

// Finish returns the pack. It is valid until the next Add, which begins anew.
func (p *Writer) Finish() []byte {
	body := binary.LittleEndian.AppendUint32(p.body, crc32.Checksum(p.body, castagnoli))
	p.body = body
	p.rows = 0
	clear(p.devices)
	return body
}

// Reader reads a pack row by row.
type Reader struct {
	rest    []byte
	devices []model.DeviceID
	Row     Row   // the row that Next read
	Err     error // nil or ErrDamaged
}

// Read begins to read body.
func Read(body []byte) Reader {
	if len(body) < 5 || body[0] != version {
		return Reader{Err: ErrDamaged}
	}
	end := len(body) - 4
	if crc32.Checksum(body[:end], castagnoli) != binary.LittleEndian.Uint32(body[end:]) {
		return Reader{Err: ErrDamaged}
	}
	return Reader{rest: body[1:end]}
}

// Reset is Read for a series of small packs: it reuses the memory of device names.
func (u *Reader) Reset(body []byte) {
	devices := u.devices[:0]
	*u = Read(body)
	u.devices = devices
}

// Next reads a row, and says whether there was one. At the end Err is nil.
func (u *Reader) Next() bool {
	if u.Err != nil || len(u.rest) == 0 {
		return false
	}
	flags := u.rest[0]
	u.rest = u.rest[1:]
	f := &u.Row.Fix
	user := u.Row.User
	u.Row.User += presence.UserID(u.varint())
	f.TS += presence.Millis(u.varint())
	f.Seq += uint64(u.varint())
	u.Row.Device = u.readDevice()
	if u.Row.User == user {
		f.At.Lat += int32(u.varint())
		f.At.Lng += int32(u.varint())
	} else {
		f.At = geo.Point{Lat: int32(u.word()), Lng: int32(u.word())}
	}
	f.Sent = 0
	if flags&hasSent != 0 {
		f.Sent = f.TS
	}
	if flags&sentDiffer != 0 {
		f.Sent += presence.Millis(u.varint())
	}
	for i, v := range [...]*float32{&f.Accuracy, &f.Altitude, &f.Speed, &f.Heading, &f.Battery} {
		*v = presence.Unset()
		if flags&(hasAccuracy<<i) != 0 {
			*v = math.Float32frombits(u.word())
		}
	}
	f.Mock = flags&isMock != 0
	if !f.At.Valid() {
		u.Err = ErrDamaged
	}
	return u.Err == nil
}

func (u *Reader) varint() int64 {
	v, n := binary.Varint(u.rest)
	return int64(u.took(uint64(v), n))
}

func (u *Reader) uvarint() uint64 {
	v, n := binary.Uvarint(u.rest)
	return u.took(v, n)
}

func (u *Reader) took(v uint64, n int) uint64 {
	if n <= 0 {
		u.Err, u.rest = ErrDamaged, nil
		return 0
	}
	u.rest = u.rest[n:]
	return v
}

func (u *Reader) word() uint32 {
	if len(u.rest) < 4 {
		u.Err, u.rest = ErrDamaged, nil
		return 0
	}
	v := binary.LittleEndian.Uint32(u.rest)
	u.rest = u.rest[4:]
	return v
}

func (u *Reader) readDevice() model.DeviceID {
	n := u.uvarint()
	if n < uint64(len(u.devices)) {
		return u.devices[n]
	}
	length := u.uvarint()
	if n != uint64(len(u.devices)) || length > uint64(len(u.rest)) {
		u.Err, u.rest = ErrDamaged, nil
		return ""
	}
	u.devices = slices.Grow(u.devices, 1)[:n+1]
	if name := u.rest[:length]; string(u.devices[n]) != string(name) {
		u.devices[n] = model.DeviceID(name)
	}
	u.rest = u.rest[length:]
	return u.devices[n]
}
