package archive

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// Checksums has the length and CRC-32C of each section of an object: the row groups, the page
// index and the footer. Parquet's own checksums omit the footer and the headers of pages.
// It is empty for an object of an earlier release.
type Checksums []byte

const checksumBytes = 8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (c Checksums) add(section []byte) Checksums {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(c, uint32(len(section))), crc32.Checksum(section, castagnoli))
}

// find returns the section that has the byte at an offset. Its length is 0 if there is none.
func (c Checksums) find(offset int64) (start, length int64, sum uint32) {
	for ; len(c) >= checksumBytes; c = c[checksumBytes:] {
		if length = int64(binary.BigEndian.Uint32(c)); offset < start+length {
			return start, length, binary.BigEndian.Uint32(c[4:])
		}
		start += length
	}
	return 0, 0, 0
}

var schema = parquet.SchemaOf(record{})

// checkFooter compares the redundant parts of a footer, which protects objects without checksums.
func checkFooter(file *parquet.File) error {
	if !parquet.EqualNodes(file.Schema(), schema) {
		return errors.New("it has other columns than Kith writes")
	}
	rows, offset, consistent := int64(0), int64(len("PAR1")), true
	for _, group := range file.Metadata().RowGroups {
		rows += group.NumRows
		consistent = consistent && group.FileOffset == offset
		for i := range group.Columns {
			c := &group.Columns[i].MetaData
			start := c.DataPageOffset
			if c.DictionaryPageOffset != 0 {
				start = c.DictionaryPageOffset
			}
			consistent = consistent && start == offset && c.NumValues == group.NumRows && c.Codec == format.Zstd
			offset += c.TotalCompressedSize
		}
		consistent = consistent && group.FileOffset+group.TotalCompressedSize == offset
	}
	if !consistent || rows == 0 || rows != file.NumRows() || offset > file.Size() {
		return errors.New("its footer is inconsistent")
	}
	return nil
}
