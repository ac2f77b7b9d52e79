package table

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// otherFormats are the signatures of files that are mistaken for CSV.
var otherFormats = []struct{ prefix, advice string }{
	{"PK\x03\x04", "a workbook (xlsx, ods) or a ZIP archive; save the sheet as CSV"},
	{"\xd0\xcf\x11\xe0", "an Excel workbook; save the sheet as CSV"},
	{gzipSignature, "compressed twice; decompress it first"},
	{"BZh91AY&SY", "compressed with bzip2; decompress it first, or use gzip"},
	{"\xfd7zXZ\x00", "compressed with xz; decompress it first, or use gzip"},
	{"\x28\xb5\x2f\xfd", "compressed with zstd; decompress it first, or use gzip"},
	{"<", "XML, GPX or HTML; convert it to CSV"},
	{"{", "JSON; convert it to CSV"},
	{"[{", "JSON; convert it to CSV"},
	{"[\n", "JSON; convert it to CSV"},
}

const tarOffset, tarSignature = 257, "ustar"

// decode refuses other formats, and converts UTF-16 and UTF-32 to UTF-8.
func decode(r io.Reader) (io.Reader, error) {
	in := bufio.NewReaderSize(r, 64<<10)
	start, err := in.Peek(tarOffset + len(tarSignature))
	if err != nil && err != io.EOF {
		return nil, err
	}
	begins := func(prefix string) bool { return bytes.HasPrefix(start, []byte(prefix)) }
	for _, f := range otherFormats {
		if begins(f.prefix) {
			return nil, errors.New("the file is " + f.advice)
		}
	}
	if len(start) > tarOffset && start[tarOffset-1] == 0 && string(start[tarOffset:]) == tarSignature {
		return nil, errors.New("the file is a tar archive; extract it first")
	}
	return Transcode(in), nil
}

// Transcode converts UTF-16 and UTF-32 to UTF-8, and leaves other text as it is.
func Transcode(in *bufio.Reader) io.Reader {
	start, _ := in.Peek(4) // a failure recurs when the text is read
	begins := func(prefix string) bool { return bytes.HasPrefix(start, []byte(prefix)) }
	switch {
	case len(start) < 2:
	case begins("\xff\xfe\x00\x00"), begins("\x00\x00\xfe\xff"):
		return utf32.UTF32(utf32.BigEndian, utf32.UseBOM).NewDecoder().Reader(in)
	case begins("\xff\xfe"), start[1] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder().Reader(in)
	case begins("\xfe\xff"), start[0] == 0:
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder().Reader(in)
	}
	return in
}

// lines reads lines of at most MaxRow bytes that end in LF, CRLF or CR.
type lines struct {
	in     *bufio.Scanner
	number int // of the last line read
}

func newLines(r io.Reader) *lines {
	in := bufio.NewScanner(r)
	in.Buffer(make([]byte, 64<<10), MaxRow)
	in.Split(splitLine)
	return &lines{in: in}
}

func (l *lines) next() (string, error) {
	more := l.in.Scan()
	switch err := l.in.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return "", fmt.Errorf("line %d is longer than the limit of 1 MiB; check that the file is CSV with one row per line", l.number+1)
	case err != nil:
		return "", err
	case !more:
		return "", io.EOF
	}
	l.number++
	// Concatenated files have byte order marks inside, and DOS tools end a file with Ctrl-Z.
	line := strings.TrimSuffix(strings.TrimPrefix(l.in.Text(), "\ufeff"), "\x1a")
	if !utf8.ValidString(line) {
		return charmap.Windows1252.NewDecoder().String(line)
	}
	return line, nil
}

func splitLine(data []byte, atEOF bool) (int, []byte, error) {
	i := bytes.IndexAny(data, "\r\n")
	switch {
	case i < 0 && atEOF && len(data) > 0:
		return len(data), data, nil
	case i < 0, data[i] == '\r' && i+1 == len(data) && !atEOF:
		return 0, nil, nil
	case bytes.HasPrefix(data[i:], []byte("\r\n")):
		return i + 2, data[:i], nil
	}
	return i + 1, data[:i], nil
}
