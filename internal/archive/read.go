package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"

	"github.com/parquet-go/parquet-go"

	"github.com/kith-nearby/kith/presence"
)

// tailBytes is read from the end of an object at first. It holds most footers, and all of a small object.
const tailBytes = 128 << 10

// Filter selects rows of one user with First <= TS <= Last. The zero value selects all rows.
type Filter struct {
	User        presence.UserID
	First, Last presence.Millis
}

// Scan yields the selected rows of an object in order, and then at most one error.
func (s *Store) Scan(ctx context.Context, key string, size int64, f Filter) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		o := object{s: s, ctx: ctx, key: key}
		if err := o.scan(size, f, func(r Row) bool { return yield(r, nil) }); err != nil && !errors.Is(err, errStop) {
			yield(Row{}, fmt.Errorf("read the archive object %s: %w", key, err))
		}
	}
}

var errStop = errors.New("no more rows are needed")

// object reads an object through one buffered range.
type object struct {
	s      *Store
	ctx    context.Context
	key    string
	buffer []byte
	offset int64
}

func (o *object) load(offset, length int64) error {
	if offset >= o.offset && offset+length <= o.offset+int64(len(o.buffer)) {
		return nil
	}
	buffer := make([]byte, length)
	if err := o.s.readRange(o.ctx, o.key, buffer, offset); err != nil {
		return err
	}
	o.buffer, o.offset = buffer, offset
	return nil
}

func (o *object) ReadAt(p []byte, offset int64) (int, error) {
	if err := o.load(offset, int64(len(p))); err != nil {
		return 0, err
	}
	return copy(p, o.buffer[offset-o.offset:]), nil
}

func (o *object) scan(size int64, f Filter, yield func(Row) bool) error {
	if err := o.load(max(0, size-tailBytes), min(size, tailBytes)); err != nil {
		return err
	}
	file, err := parquet.OpenFile(o, size, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return err
	}
	users, hasUsers := file.Schema().Lookup("user_id")
	times, hasTimes := file.Schema().Lookup("ts")
	if !hasUsers || !hasTimes {
		return errors.New("it has other columns than Kith writes")
	}
	for i, group := range file.RowGroups() {
		ids := group.ColumnChunks()[users.ColumnIndex]
		if f.User != 0 && !(overlaps(ids, int64(f.User), int64(f.User)) && overlaps(group.ColumnChunks()[times.ColumnIndex], int64(f.First), int64(f.Last))) {
			continue
		}
		extent := &file.Metadata().RowGroups[i]
		if err := o.load(extent.FileOffset, min(extent.TotalCompressedSize, size)); err != nil {
			return err
		}
		first, end := int64(0), group.NumRows()
		if f.User != 0 {
			if first, end, err = findUser(ids, int64(f.User)); err != nil {
				return err
			}
		}
		if err := readRows(group, first, end, func(r Row) bool {
			return f.User != 0 && r.Fix.TS < f.First || (f.User == 0 || r.Fix.TS <= f.Last) && yield(r)
		}); err != nil {
			return err
		}
	}
	return nil
}

// overlaps reports whether the statistics of a column allow a value from first to last.
func overlaps(column parquet.ColumnChunk, first, last int64) bool {
	least, most := int64(math.MinInt64), int64(math.MaxInt64)
	if lo, hi, ok := column.(*parquet.FileColumnChunk).Bounds(); ok {
		least, most = lo.Int64(), hi.Int64()
	}
	return least <= last && most >= first
}

// findUser returns the range of rows that have a user's id in a sorted column.
func findUser(ids parquet.ColumnChunk, user int64) (first, end int64, err error) {
	reader := parquet.NewColumnChunkValueReader(ids)
	defer reader.Close()
	values := make([]parquet.Value, batchRows)
	for end < ids.NumValues() {
		n, err := reader.ReadValues(values)
		if n == 0 && err != nil {
			return 0, 0, err
		}
		for _, v := range values[:n] {
			if v.Int64() > user {
				return first, end, nil
			}
			if end++; v.Int64() < user {
				first = end
			}
		}
	}
	return first, end, nil
}

// readRows yields rows first to end-1 of a group, or fails.
func readRows(group parquet.RowGroup, first, end int64, yield func(Row) bool) error {
	if first == end {
		return nil
	}
	reader := parquet.NewGenericRowGroupReader[record](group)
	defer reader.Close()
	if err := reader.SeekToRow(first); err != nil {
		return err
	}
	records := make([]record, min(batchRows, end-first))
	for first < end {
		n, err := reader.Read(records[:min(batchRows, end-first)])
		if first += int64(n); err != nil && (first < end || !errors.Is(err, io.EOF)) {
			return err
		}
		for i := range n {
			if !yield(records[i].row()) {
				return errStop
			}
		}
	}
	return nil
}
