package cli

import (
	"io"

	"github.com/parquet-go/parquet-go"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

// parquetGroupRows bounds memory: the writer holds one compressed row group.
const parquetGroupRows = 50_000

// parquetRow is the schema of an export. The columns are named as in the HTTP API.
type parquetRow struct {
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

// parquetWriter writes fixes as Parquet. The file is valid only after Close.
type parquetWriter struct {
	*parquet.GenericWriter[parquetRow]
	rows []parquetRow // reused
}

func newParquetWriter(w io.Writer) *parquetWriter {
	return &parquetWriter{GenericWriter: parquet.NewGenericWriter[parquetRow](w,
		parquet.Compression(&parquet.Snappy), parquet.PageBufferSize(64<<10), parquet.MaxRowsPerRowGroup(parquetGroupRows))}
}

func (w *parquetWriter) write(user presence.PublicID, fixes []httpapi.RowBody) error {
	w.rows = w.rows[:0]
	for i := range fixes {
		f := &fixes[i]
		w.rows = append(w.rows, parquetRow{
			User: string(user), Device: string(f.Device), Seq: f.Seq, TS: int64(f.TS), Sent: int64(f.Sent), Lat: f.Lat, Lng: f.Lng,
			Accuracy: f.Accuracy, Altitude: f.Altitude, Speed: f.Speed, Heading: f.Heading, Battery: f.Battery, Mock: f.Mock,
		})
	}
	_, err := w.Write(w.rows)
	return err
}
