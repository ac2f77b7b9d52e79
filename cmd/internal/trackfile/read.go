package trackfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/presence"
)

// Row is one fix of a file.
type Row struct {
	User   string // as the file names the person; "" = it does not
	Line   int    // 0 in formats that have no rows
	Device presence.DeviceID
	Fix    presence.Fix
}

// Options says how the input is read.
type Options struct {
	Zone     *time.Location  // of times without an offset; nil = not given, which is UTC unless a title says otherwise
	Now      presence.Millis // points from later than presence.Ahead after it are skipped
	Only     string          // read only the points of this person
	Device   string          // of points that name none
	Ignore   []string        // columns and properties that are not read
	Columns  []Mapping
	Outliers bool // include points that are marked as outliers

	Separator rune // of a table; 0 = detect
	Skip      int  // lines at its top

	// Replay is for rows that are sent once instead of becoming history. It accepts several
	// people, times of any year and rounded ones, and skips rows that are cut off.
	Replay bool
	// Everyone is for a replay that takes its users from the input. A table must name them.
	Everyone bool
}

// reader turns the points of one pass over the input into rows.
type reader struct {
	Options
	Summary
	each    func(Row) error
	stopped error  // what each returned
	person  string // the first one named

	file         *file
	line, points int // in that file
	native       *layout
	layouts      map[string]*layout // of JSON objects, by their names
	unmapped     []Mapping          // those of Columns that have not occurred
	assumedSpeed bool
	zoneName     string // the last value of a zone column
	rowZone      *time.Location
}

// Read passes the fixes to each, in the order of the input, and reports the bytes read to
// progress. It stops at the first fault, or at the first error of each, which it returns unchanged.
//
// The first call checks the input. Battery levels are final only in later calls, because their
// unit can depend on the end of a file.
func (in *Input) Read(progress func(done int64), each func(Row) error) (Summary, error) {
	r := &reader{Options: in.opt, each: each, native: nativeLayout(), layouts: map[string]*layout{}, unmapped: slices.Clone(in.opt.Columns)}
	src := &source{meter: meter{progress: progress}}
	for _, f := range in.files {
		err := r.readFile(f, src)
		_, other := errors.AsType[notATrack](err)
		switch {
		case r.stopped != nil:
			return r.Summary, r.stopped
		case f.name == "" && err != nil:
			return r.Summary, err
		case f.name != "" && r.points == 0 && err == nil:
			r.Files.add(f.name + ": it has no positions")
		case other && r.points == 0:
			r.Files.add(f.name + ": " + withoutControls(err.Error()))
		case err != nil:
			return r.Summary, fmt.Errorf("%s: %w", f.name, err)
		}
		r.explainBattery()
	}
	for _, name := range in.others.Items {
		r.Files.add(name + ": not a type of file that is read")
	}
	r.Files.More = r.Files.More || in.others.More
	if r.Only != "" && r.Fixes == 0 && r.Others.Count > 0 {
		if len(r.People.Items) == 0 {
			return r.Summary, errors.New("the input does not name people; omit --only")
		}
		return r.Summary, fmt.Errorf("the input has no positions of the person in --only; it has %s", r.People)
	}
	return r.Summary, r.checkMapped()
}

// notATrack is the error for a file of another kind. In a folder or archive, such a file is skipped.
type notATrack struct{ error }

func (r *reader) readFile(f *file, src *source) error {
	r.file, r.line, r.points = f, 0, 0
	content, err := f.open()
	if err != nil {
		return err
	}
	defer content.Close()
	src.Reader = table.Decompress(io.TeeReader(content, &src.meter))
	if err = r.read(bufio.NewReaderSize(src, bufferSize)); src.err != nil {
		return src.err
	}
	return err
}

// source is the content of one file after another. It remembers a failure to read, so that it is
// not reported as a syntax error.
type source struct {
	io.Reader
	meter meter
	size  int64 // of all files so far, decompressed
	err   error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if s.size += int64(n); s.size > MaxSize {
		n, err = 0, errSize
	}
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// meter reports the number of bytes that are written to it.
type meter struct {
	done     int64
	progress func(int64)
}

func (m *meter) Write(p []byte) (int, error) {
	m.done += int64(len(p))
	m.progress(m.done)
	return len(p), nil
}

// jsonStart does not match a title in square brackets.
var jsonStart = regexp.MustCompile(`^(?:\{|\[(?:\s*[\[\]{"]|[\s\d.]*\]?\s*$))`)

func (r *reader) read(raw *bufio.Reader) error {
	if start, _ := raw.Peek(4); string(start) == "PAR1" { // source keeps the error
		return notATrack{errors.New("the file is Parquet; export the user's history as CSV instead, with GET /v1/users/USER/history?format=csv")}
	}
	in := bufio.NewReaderSize(table.Transcode(raw), bufferSize)
	start, _ := in.Peek(bufferSize)
	text := bytes.TrimLeft(start, " \t\r\n\ufeff")
	switch {
	case bytes.HasPrefix(text, []byte("<")):
		// Only ASCII matters in GPX, so any 8-bit encoding can be read as damaged UTF-8.
		return r.readGPX(unicode.UTF8BOM.NewDecoder().Reader(in))
	case jsonStart.Match(text):
		_, _ = in.Discard(len(start) - len(text))
		return r.readJSON(in)
	case recordingStart.Match(text):
		return r.readRecording(in)
	}
	return r.readCSV(in)
}
