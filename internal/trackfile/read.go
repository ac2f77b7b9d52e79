package trackfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/kith-nearby/kith/internal/table"
	"github.com/kith-nearby/kith/presence"
)

// Row is one imported fix.
type Row struct {
	Device presence.DeviceID
	Fix    presence.Fix
}

// Options says how times are read.
type Options struct {
	Zone *time.Location  // of times without an offset
	Now  presence.Millis // points from later than presence.Ahead after it are skipped
}

// Summary counts what a file holds.
type Summary struct {
	Fixes       int // rows that were passed on
	NoTime      int // points skipped for lack of a time
	NoPosition  int // points skipped for lack of a position, or at 0, 0
	BadTime     int // points skipped because they are from before 1973 or from the future
	Waypoints   int // GPX waypoints and route points, which are skipped
	Measurement int // optional values that were dropped from their fix as invalid
}

// reader turns the points of one file into rows.
type reader struct {
	Options
	Summary
	each    func(Row) error
	stopped error // what each returned
}

// Read detects the format of a file and passes its fixes to each, in the order of the file.
// It stops at the first fault, or at the first error of each, which it returns unchanged.
func Read(file io.Reader, opt Options, each func(Row) error) (Summary, error) {
	r, in := &reader{Options: opt, each: each}, &source{Reader: file}
	err := r.read(bufio.NewReaderSize(in, bufferSize))
	switch {
	case r.stopped != nil:
		err = r.stopped
	case in.err != nil:
		err = in.err
	}
	return r.Summary, err
}

// source remembers a failure to read, so that it is not reported as a syntax error.
type source struct {
	io.Reader
	err error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// otherFormats are the signatures of files that are likely to be tried.
var otherFormats = []struct{ prefix, advice string }{
	{"PK\x03\x04", "a ZIP archive or a workbook; extract the files and import each, or save the sheet as CSV"},
	{"\x1f\x8b", "compressed with gzip; decompress it first"},
	{"PAR1", "Parquet; export the user's history as CSV instead, with GET /v1/users/USER/history?format=csv"},
}

func (r *reader) read(raw *bufio.Reader) error {
	start, _ := raw.Peek(4) // source keeps the error
	for _, f := range otherFormats {
		if bytes.HasPrefix(start, []byte(f.prefix)) {
			return errors.New("the file is " + f.advice)
		}
	}
	in := bufio.NewReaderSize(table.Transcode(raw), bufferSize)
	start, _ = in.Peek(bufferSize)
	text := bytes.TrimLeft(start, " \t\r\n\ufeff")
	switch {
	case bytes.HasPrefix(text, []byte("<")):
		// Only ASCII matters in GPX, so any 8-bit encoding can be read as damaged UTF-8.
		return r.readGPX(unicode.UTF8BOM.NewDecoder().Reader(in))
	case bytes.HasPrefix(text, []byte("{")), bytes.HasPrefix(text, []byte("[")):
		_, _ = in.Discard(len(start) - len(text))
		return r.readJSON(in)
	}
	return r.readCSV(in)
}
