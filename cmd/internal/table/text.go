package table

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode reads UTF-8, or UTF-16 with a byte order mark, as UTF-8 without a mark. Invalid text is
// not an error, because it may be in a column that nobody reads. Check what is read with Garbled.
func Decode(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(unicode.UTF8.NewDecoder()))
}

// Garbled reports whether a field has an invalid byte, the replacement for one, or NUL.
func Garbled(field string) bool { return strings.ContainsAny(field, "\ufffd\x00") }

// ErrEncoding is the error for a field that is Garbled.
var ErrEncoding = errors.New(`the file is not UTF-8 text; save it as UTF-8 (in a spreadsheet, as "CSV UTF-8")`)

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
	return l.in.Text(), nil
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
