package cli

import (
	"io"

	"github.com/parquet-go/parquet-go"

	"github.com/kith-nearby/kith/internal/archive"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

// parquetGroupRows bounds memory: the writer holds one compressed row group.
const parquetGroupRows = 50_000

type parquetRow = archive.Columns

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
