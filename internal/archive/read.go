package archive

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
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
func (s *Store) Scan(ctx context.Context, key string, size int64, checksums Checksums, f Filter) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		o := object{size: size, checksums: checksums, fetch: func(p []byte, offset int64) error { return s.readRange(ctx, key, p, offset, size) }}
		err := o.scan(f, func(r Row) bool { return yield(r, nil) })
		if err != nil && !errors.Is(err, errStop) {
			yield(Row{}, fmt.Errorf("read the archive object %s: %w", key, err))
		}
	}
}

var errStop = errors.New("no more rows are needed")

// extent is a range of an object in memory.
type extent struct {
	offset int64
	data   []byte
}

// slice returns nil unless the extent has all of a range.
func (e extent) slice(offset, length int64) []byte {
	if offset < e.offset || offset+length > e.offset+int64(len(e.data)) {
		return nil
	}
	return e.data[offset-e.offset:][:length]
}

// object reads an object one section at a time. The Parquet reader gets no byte that its checksum has not confirmed.
type object struct {
	size      int64
	checksums Checksums
	fetch     func(p []byte, offset int64) error

	tail, section extent
	failure       error // of fetch; every other error means damage
}

func (o *object) read(offset, length int64) (extent, error) {
	if data := o.tail.slice(offset, length); data != nil {
		return extent{offset, data}, nil
	}
	data := make([]byte, length)
	if err := o.fetch(data, offset); err != nil {
		o.failure = err
		return extent{}, err
	}
	return extent{offset, data}, nil
}

// load makes section include a range.
func (o *object) load(offset, length int64) error {
	if offset < 0 || length < 0 || length > o.size-offset {
		return errors.New("its footer points outside it")
	}
	if o.section.slice(offset, length) != nil {
		return nil
	}
	start, n, sum := o.checksums.find(offset)
	if len(o.checksums) == 0 {
		start, n = offset, length
	}
	section, err := o.read(start, n)
	if err != nil {
		return err
	}
	if len(o.checksums) > 0 && (section.slice(offset, length) == nil || crc32.Checksum(section.data, castagnoli) != sum) {
		return errors.New("a checksum differs")
	}
	o.section = section
	return nil
}

func (o *object) ReadAt(p []byte, offset int64) (int, error) {
	if err := o.load(offset, int64(len(p))); err != nil {
		return 0, err
	}
	return copy(p, o.section.slice(offset, int64(len(p)))), nil
}

func (o *object) scan(f Filter, yield func(Row) bool) (err error) {
	yielding := false
	defer func() {
		if !yielding && recover() != nil { // the library trusts its input
			err = errors.New("it cannot be decoded")
		}
		if o.failure != nil {
			err = o.failure
		} else if err != nil && !errors.Is(err, errStop) {
			err = fmt.Errorf("%w: %v", ErrDamaged, err)
		}
	}()
	if o.tail, err = o.read(max(0, o.size-tailBytes), min(o.size, tailBytes)); err != nil {
		return err
	}
	file, err := parquet.OpenFile(o, o.size, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err == nil {
		err = checkFooter(file)
	}
	var end int64
	for i := 0; err == nil && i < len(file.RowGroups()); i++ {
		meta := &file.Metadata().RowGroups[i]
		end = meta.FileOffset + meta.TotalCompressedSize
		err = o.scanGroup(file.RowGroups()[i], meta.FileOffset, end, f, func(r Row) bool {
			yielding = true
			more := yield(r)
			yielding = false
			return more
		})
	}
	if err == nil && f.User == 0 {
		return o.load(end, 1) // other programs read the page index
	}
	return err
}

func (o *object) scanGroup(group parquet.RowGroup, from, to int64, f Filter, yield func(Row) bool) (err error) {
	users, _ := schema.Lookup("user_id")
	times, _ := schema.Lookup("ts")
	ids := group.ColumnChunks()[users.ColumnIndex]
	idBounds, timeBounds := boundsOf(ids), boundsOf(group.ColumnChunks()[times.ColumnIndex])
	// Bounds without a checksum are trusted only where that saves a request.
	trusted := len(o.checksums) > 0 || from < o.tail.offset
	if f.User != 0 && trusted && !(idBounds.overlap(int64(f.User), int64(f.User)) && timeBounds.overlap(int64(f.First), int64(f.Last))) {
		return nil
	}
	if err := o.load(from, to-from); err != nil {
		return err
	}
	first, end := int64(0), group.NumRows()
	if f.User != 0 {
		if first, end, err = findUser(ids, int64(f.User)); err != nil {
			return err
		}
	}
	bounded := true
	err = readRows(group, first, end, func(r Row) bool {
		bounded = idBounds.overlap(int64(r.User), int64(r.User)) && timeBounds.overlap(int64(r.Fix.TS), int64(r.Fix.TS))
		return bounded && (f.User != 0 && r.Fix.TS < f.First || (f.User == 0 || r.Fix.TS <= f.Last) && yield(r))
	})
	if !bounded {
		return errors.New("a row contradicts the statistics in its footer")
	}
	return err
}

// bounds are the statistics of a column.
type bounds struct{ least, most int64 }

func boundsOf(column parquet.ColumnChunk) bounds {
	if lo, hi, ok := column.(*parquet.FileColumnChunk).Bounds(); ok {
		return bounds{lo.Int64(), hi.Int64()}
	}
	return bounds{math.MinInt64, math.MaxInt64}
}

func (b bounds) overlap(first, last int64) bool { return b.least <= last && b.most >= first }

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
