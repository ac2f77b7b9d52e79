package archive

import (
	"bytes"
	"context"
	"encoding/binary"
	"math"

	"github.com/parquet-go/parquet-go"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	groupRows = 32_768 // a query downloads whole row groups
	batchRows = 512    // encoded or decoded at a time
)

// Columns is the schema of an export. The columns are named as in the HTTP API.
type Columns struct {
	User     string   `parquet:"user,dict"`
	Device   string   `parquet:"device,dict"`
	Seq      uint64   `parquet:"seq"`
	TS       int64    `parquet:"ts,timestamp(millisecond)"`
	Sent     int64    `parquet:"sent,optional,timestamp(millisecond)"` // 0 is written as null
	Lat      float64  `parquet:"lat"`
	Lng      float64  `parquet:"lng"`
	Accuracy *float32 `parquet:"acc"`
	Altitude *float32 `parquet:"alt"`
	Speed    *float32 `parquet:"speed"`
	Heading  *float32 `parquet:"heading"`
	Battery  *float32 `parquet:"battery"`
	Mock     bool     `parquet:"mock"`
}

// record is the schema of an object. It adds the internal id, because a public id can
// pass to a new user before the rows of an erased one are removed.
type record struct {
	Columns
	UserID     int64 `parquet:"user_id"`
	DeviceTime bool  `parquet:"device_time"` // TS is the device's own time, so Sent is null
}

// Row is one fix with its owner.
type Row struct {
	User   presence.UserID
	Device model.DeviceID
	Fix    model.Fix
}

func (r *record) row() Row {
	orUnset := func(v *float32) float32 {
		if v == nil {
			return presence.Unset()
		}
		return *v
	}
	if r.DeviceTime {
		r.Sent = r.TS
	}
	return Row{User: presence.UserID(r.UserID), Device: model.DeviceID(r.Device), Fix: model.Fix{
		At:  geo.Point{Lat: int32(math.Round(r.Lat * 1e7)), Lng: int32(math.Round(r.Lng * 1e7))},
		Seq: r.Seq, TS: presence.Millis(r.TS), Sent: presence.Millis(r.Sent), Mock: r.Mock,
		Accuracy: orUnset(r.Accuracy), Altitude: orUnset(r.Altitude), Speed: orUnset(r.Speed), Heading: orUnset(r.Heading), Battery: orUnset(r.Battery),
	}}
}

// encoder is a parquet.GenericWriter. With that type in Writer, every package that can reach
// a Store would compile the library's generic types again.
type encoder interface {
	Write([]record) (int, error)
	Flush() error
	Close() error
}

// Writer creates an object. If it fails or is abandoned, Remove deletes what it has sent.
type Writer struct {
	upload  upload
	parquet encoder
	records []record
	floats  [batchRows][5]float32 // what the records point to

	rows      int
	encoded   bytes.Buffer // the current section
	checksums Checksums
}

// Create begins an object, which appears when Finish succeeds.
func (s *Store) Create(ctx context.Context, key string) *Writer {
	w := &Writer{upload: upload{s: s, ctx: ctx, key: key}}
	w.parquet = parquet.NewGenericWriter[record](&w.encoded, parquet.Compression(&parquet.Zstd), parquet.WriteBufferSize(0),
		parquet.PageBufferSize(64<<10), parquet.DefaultEncodingFor(parquet.Int64, &parquet.DeltaBinaryPacked))
	return w
}

// Add appends a row. Rows must be added in order of user and time.
func (w *Writer) Add(public presence.PublicID, r Row) error {
	f, floats := &r.Fix, &w.floats[len(w.records)]
	*floats = [...]float32{f.Accuracy, f.Altitude, f.Speed, f.Heading, f.Battery}
	orNull := func(i int) *float32 {
		if !presence.IsSet(floats[i]) {
			return nil
		}
		return &floats[i]
	}
	lat, lng := f.At.Degrees()
	sent, deviceTime := f.Sent, f.Sent != 0 && f.Sent == f.TS
	if deviceTime {
		sent = 0
	}
	w.records = append(w.records, record{UserID: int64(r.User), DeviceTime: deviceTime, Columns: Columns{
		User: string(public), Device: string(r.Device), Seq: f.Seq, TS: int64(f.TS), Sent: int64(sent),
		Lat: lat, Lng: lng, Mock: f.Mock,
		Accuracy: orNull(0), Altitude: orNull(1), Speed: orNull(2), Heading: orNull(3), Battery: orNull(4),
	}})
	if w.rows++; len(w.records) < batchRows {
		return nil
	}
	return w.flush(w.rows%groupRows == 0)
}

func (w *Writer) flush(endGroup bool) error {
	_, err := w.parquet.Write(w.records)
	if w.records = w.records[:0]; err != nil || !endGroup {
		return err
	}
	if err := w.parquet.Flush(); err != nil {
		return err
	}
	return w.send(w.encoded.Len())
}

// send uploads the next n encoded bytes as a section.
func (w *Writer) send(n int) error {
	section := w.encoded.Next(n)
	w.checksums = w.checksums.add(section)
	_, err := w.upload.Write(section)
	return err
}

// Finish stores the object, and returns what Scan needs to know about it.
func (w *Writer) Finish() (size int64, checksums Checksums, err error) {
	if err = w.flush(true); err == nil {
		err = w.parquet.Close()
	}
	if err != nil {
		return 0, nil, err
	}
	const trailer = 8 // the length of the footer, and the magic number
	end := w.encoded.Bytes()
	footer := trailer + int(binary.LittleEndian.Uint32(end[len(end)-trailer:]))
	for _, section := range [...]int{len(end) - footer, footer} {
		if err := w.send(section); err != nil {
			return 0, nil, err
		}
	}
	return w.upload.size, w.checksums, w.upload.finish()
}
