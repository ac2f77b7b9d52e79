package trackfile

import (
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Row is one fix of a file.
type Row struct {
	User   string // as the file names the person; "" = it does not
	Line   int    // 0 in formats that have no rows
	Device model.DeviceID
	Fix    model.Fix
}

// Options says how the input is read.
type Options struct {
	Zone     *time.Location  // of times without an offset; nil = not given, which is UTC unless a title says otherwise
	Now      presence.Millis // points from later than model.Ahead after it are skipped
	Oldest   presence.Millis // earlier fixes are counted as expired
	Only     string          // read only the points of this person, track or device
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

	fileState
	nested  int // entries of all KMZ files
	ofFiles overlap[*file]

	checked   bool  // an earlier pass has read the whole input
	revisions int   // files and tracks that this pass has excluded after it passed on their rows
	fault     error // of the first file that was skipped for one

	native       *layout
	layouts      map[string]*layout // of JSON objects, by their names
	unmapped     []Mapping          // those of Columns that have not occurred
	assumedSpeed bool
	assumedUTC   bool
	zoneName     string // the last value of a zone column
	rowZone      *time.Location
}

// fileState is the part of a reader that is reset for each file.
type fileState struct {
	file                 *file
	src                  *source
	line, points, tracks int
	records              int           // JSON records that are no points
	locate               func() string // names the current place in a format without rows; may be nil
	flaws                flaws

	track    *track // of the next point; nil = none
	label    string // the name of that point
	ofTracks overlap[*track]
	devices  devices
}

// Read passes the fixes to each, in the order of the input, and reports the bytes read to
// progress. It stops at a fault that costs the whole input, or at the first error of each, which it
// returns unchanged.
//
// The first call checks the input. Its Summary is exact, but only later calls pass on the final
// rows: the end of a file can change the unit of its battery levels, or show that it is damaged or virtual.
func (in *Input) Read(progress func(done int64), each func(Row) error) (Summary, error) {
	for {
		r := &reader{Options: in.opt, each: each, checked: in.checked, native: nativeLayout(), layouts: map[string]*layout{}, unmapped: slices.Clone(in.opt.Columns)}
		r.Files.Groups = slices.Clone(in.others.Groups)
		src := &source{meter: meter{progress: progress}}
		for _, f := range in.files {
			if err := r.account(f, src); err != nil {
				return r.Summary, err
			}
		}
		if r.revisions == 0 {
			in.checked = true
			err := r.checkInput(in.packed)
			return r.Summary, err
		}
	}
}

func (r *reader) checkInput(packed error) error {
	r.checkFiles()
	switch {
	case r.Fixes > 0:
	case r.Only == "" || r.Others.Count == 0:
		return cmp.Or(packed, r.fault, r.checkMapped())
	case len(r.People.Items) > 0:
		return fmt.Errorf("the input has no positions of the person in --only; it has %s", r.People)
	case slices.ContainsFunc(r.TrackNames.Items, table.Garbled):
		return fmt.Errorf("the track in --only was not found, and %w", table.ErrEncoding)
	case len(r.TrackNames.Items) > 0:
		return fmt.Errorf("the input has no positions of the track in --only; it has %s", r.TrackNames)
	default:
		return errors.New("the input does not name people or tracks; omit --only")
	}
	return r.checkMapped()
}

var errChanged = errors.New("the file changed while it was being read")

// account reads a file. If a file of a folder or archive gives no fix, it records the reason.
func (r *reader) account(f *file, src *source) error {
	if f.fault != nil {
		r.skipFile(f.name, f.fault)
		return nil
	}
	before, others, routes, virtual, revisions := r.Fixes, r.Others.Count, r.Waypoints.Count, r.Virtual.Count, r.revisions
	err := r.readFile(f, src)
	fixes := r.Fixes - before
	switch {
	case r.stopped != nil:
		return r.stopped
	case r.checked && (fixes != f.fixes || r.revisions > 0):
		return f.named(cmp.Or(err, errChanged))
	case r.revisions > revisions && (err == nil || is[damage](err)):
		return nil // the next pass judges what remains
	case err == nil, is[damage](err) && fixes > 0:
		err = r.judge(fixes, err)
	}
	if f.fixes = fixes; r.points > 0 && err == nil || f.name == "" { // otherwise the whole file is counted
		r.Records.Count += r.records
	}
	switch {
	case err != nil && (f.name == "" || is[refusal](err)):
		return f.named(err)
	case err != nil && fixes > 0:
		f.fault = err
		r.revisions++
	case err != nil:
		r.skipFile(f.name, err)
	case f.name == "":
	case fixes > 0:
		r.FilesRead++
	case r.points > 0:
		r.Files.add(f.name, "", whyNothing(r.Others.Count-others, r.Virtual.Count > virtual))
	case r.Waypoints.Count > routes:
		r.Files.add(f.name, "", "it has only waypoints or planned routes")
	default:
		r.Files.add(f.name, "", "it has no positions")
	}
	r.explainBattery()
	return nil
}

// judge decides whether the fixes of a file are kept. cut is the damage that ended it, or nil.
func (r *reader) judge(fixes int, cut error) error {
	err := r.checkFlaws(fixes)
	if err == nil {
		err = cmp.Or(r.checkTracks(), r.checkDevices())
	}
	if err == nil && cut != nil {
		r.readInPart(r.file.named(cut), fixes)
	}
	return err
}

func (r *reader) readInPart(cut error, fixes int) {
	r.Incomplete++
	r.Damage.add(fmt.Sprintf("%v (fixes read from this file: %d)", cut, fixes))
}

func (r *reader) skipFile(name string, err error) {
	if r.Files.add(name, "", withoutControls(err.Error())); !is[notATrack](err) {
		r.Faulty++
		r.fault = cmp.Or(r.fault, fmt.Errorf("%s: %w", name, err))
	}
}

func (f *file) named(err error) error {
	if f.name == "" {
		return err
	}
	return fmt.Errorf("%s: %w", f.name, err)
}

func (r *reader) readFile(f *file, src *source) error {
	r.fileState = fileState{file: f, src: src}
	content, err := f.open()
	if err != nil {
		return explainZIP(err)
	}
	defer content.Close()
	src.Reader, src.err, src.cut = table.Decompress(io.TeeReader(content, &src.meter)), nil, false
	fixes := r.Fixes
	if err = r.read(src); is[damage](err) && r.Fixes > fixes {
		// The checksum at the end of a compressed file may show that the damage began earlier.
		_, _ = io.Copy(io.Discard, src)
	}
	switch {
	case src.err != nil:
		return src.err
	case src.cut && (err == nil || is[damage](err) || is[notATrack](err)):
		return damage{table.ErrCutOff}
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
	cut   bool // the file is gzip and ends early, which is read as its end
	last  byte
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.Reader.Read(p)
	if s.size += int64(n); s.size > MaxSize {
		n, err = 0, errSize
	}
	if n > 0 {
		s.last = p[n-1]
	}
	if errors.Is(err, table.ErrCutOff) {
		s.cut, err = true, io.EOF
	}
	if err != nil && err != io.EOF {
		err = explainZIP(err)
		s.err = err
	}
	return n, err
}

func explainZIP(err error) error {
	if errors.Is(err, zip.ErrChecksum) || errors.Is(err, zip.ErrFormat) || errors.Is(err, io.ErrUnexpectedEOF) || is[flate.CorruptInputError](err) {
		return errors.New("the file is damaged in the ZIP archive; download the archive again")
	}
	return err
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

func (r *reader) read(src *source) error {
	raw := bufio.NewReaderSize(src, bufferSize)
	switch start, _ := raw.Peek(12); { // source keeps the error
	case bytes.HasPrefix(start, []byte(zipSignature)) && extension(r.file.path) == ".kmz":
		return r.readKMZ(raw, src)
	case fitStart(start):
		return r.readFIT(raw)
	case bytes.HasPrefix(start, []byte("PAR1")):
		return notATrack{errors.New("the file is Parquet; export the user's history as CSV instead, with GET /v1/users/USER/history?format=csv")}
	}
	in := bufio.NewReaderSize(table.Decode(raw), bufferSize)
	start, _ := in.Peek(bufferSize)
	text := bytes.TrimLeft(start, " \t\r\n")
	switch {
	case beginsWithNUL(start):
		return table.ErrEncoding
	case bytes.HasPrefix(text, []byte("<")):
		return r.readXML(in)
	case jsonStart.Match(text):
		skipped := start[:len(start)-len(text)]
		_, _ = in.Discard(len(skipped))
		if oneObjectPerLine(text) {
			return r.readJSONLines(in, 1+bytes.Count(skipped, []byte("\n")))
		}
		return (&jsonReader{reader: r}).read(in)
	case recordingStart.Match(text):
		return r.readRecording(in)
	}
	return r.readCSV(in)
}
