package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/table"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Limits of one replay.
const (
	maxTracks  = 10_000
	maxPoints  = 5_000_000
	maxDevices = 4 // connections per user; further devices share them
)

// exportUser replays a history export, which has no id column.
const exportUser = "replay"

// trackFormat is the flags that describe a recording.
type trackFormat struct {
	Outliers bool   `help:"Include positions that the file marks as outliers."`
	User     string `placeholder:"ID" help:"Replay every row as this user, for a file without an id column."`
	TZ       string `name:"tz" placeholder:"ZONE" help:"Time zone of times without an offset, such as Europe/Berlin; UTC by default."`
	tableFlags
}

// track is what one device of one user did.
type track struct {
	trackID
	points []point
}

type trackID struct {
	user   presence.PublicID
	device int // below maxDevices
}

// point is one recorded position.
type point struct {
	line int
	at   time.Duration // since the first position; set by schedule
	fix  kith.Fix
}

// recording is a file of tracks in order of id, each in order of time.
type recording struct {
	tracks   []track
	users    int
	points   int
	outliers int // left out
	length   time.Duration
}

// trackReader collects the rows of a recording.
type trackReader struct {
	recording
	format  trackFormat
	columns columns
	zone    *time.Location
	notes   *fileNotes
	index   map[trackID]int // into tracks
	devices map[string]int
	skipped skippedRows
	rounded int // times written like 1.79E+12
}

// readRecording reads a table with a header. Its errors name the line and the column,
// never a position.
func readRecording(r io.Reader, format trackFormat, notes *fileNotes) (*recording, error) {
	zone, err := timetext.Zone(format.TZ)
	if err != nil {
		return nil, usageError{fmt.Errorf("--tz %w", err)}
	}
	if format.User != "" && !isID(format.User) {
		return nil, usageError{fmt.Errorf("--user: %w", presence.ErrPublicID)}
	}
	in, err := format.open(r, table.Options{IsHeader: isTrackHeader})
	if err != nil {
		return nil, err
	}
	if len(in.Sample) == 0 {
		return nil, errors.New("the file is empty; it needs a header such as id,t_unix,lat,lng")
	}
	header := in.Sample[max(in.Header, 0)]
	t := trackReader{format: format, columns: findColumns(header.Fields), zone: zone, notes: notes, index: map[trackID]int{}, devices: map[string]int{}}
	if t.columns.device >= 0 && t.columns.id < 0 && format.User == "" {
		t.format.User = exportUser
		notes.add("a history export has no user column; replaying it as %q (use --user to change this)", exportUser)
	}
	if err := t.columns.check(t.format.User == ""); err != nil {
		return nil, err
	}
	for _, row := range in.Sample[:max(in.Header, 0)] {
		if _, err := t.columns.fix(row, zone, notesTo(io.Discard)); err == nil {
			return nil, fmt.Errorf("line %d is a position above the header in line %d; move the header to the top", row.Line, header.Line)
		}
	}
	if in.Header > 0 {
		notes.add("skipped the lines above the header in line %d", header.Line)
	}
	t.columns.explain(header.Fields, notes)
	return t.read(in, header)
}

// read collects the rows below the header.
func (t *trackReader) read(in *table.Reader, header table.Row) (*recording, error) {
	for row, err := range in.Rows(header.Line + 1) {
		switch {
		case err != nil:
			return nil, err
		case slices.Equal(row.Fields, header.Fields): // files were concatenated
		case row.Line == header.Line+1 && !strings.ContainsAny(strings.Join(row.Fields, ""), "0123456789"):
			t.notes.add("skipped line %d, which looks like a row of units", row.Line)
		default:
			if err := t.take(in, header, row); err != nil {
				return nil, err
			}
		}
	}
	return t.finish()
}

// take adds a row, or skips it if it is incomplete.
func (t *trackReader) take(in *table.Reader, header, row table.Row) error {
	if err := in.Fits(header, row); err != nil && !row.Shorter(header) {
		return err
	}
	if what, incomplete := t.lacks(header, row); incomplete {
		t.skipped.add(what, row.Line)
	} else if err := t.add(row); err != nil {
		return fmt.Errorf("line %d: %w", row.Line, err)
	}
	return nil
}

func (t *trackReader) add(row table.Row) error {
	if !t.format.Outliers {
		switch outlier, err := table.Bool(row.Field(t.columns.outlier)); {
		case err != nil:
			return fmt.Errorf("outlier %w", err)
		case outlier:
			t.outliers++
			return nil
		}
	}
	user, err := userInFile(cmp.Or(t.format.User, row.Field(t.columns.id)), row.Line, t.notes)
	if err != nil {
		return err
	}
	fix, err := t.columns.fix(row, t.zone, t.notes)
	if err != nil {
		if totalLabel.MatchString(row.Field(0)) {
			return errors.New("this looks like a row of totals; remove it")
		}
		return err
	}
	if table.Rounded(row.Field(t.columns.t)) {
		t.rounded++
	}
	device := row.Field(t.columns.device)
	if _, known := t.devices[device]; !known && len(t.devices) < maxTracks {
		t.devices[strings.Clone(device)] = len(t.devices) % maxDevices
	}
	id := trackID{user, t.devices[device]}
	i, known := t.index[id]
	if !known {
		if i = len(t.tracks); i >= maxTracks {
			return fmt.Errorf("the file has more than %d ids; replay fewer at a time", maxTracks)
		}
		id.user = presence.PublicID(strings.Clone(string(user)))
		t.index[id], t.tracks = i, append(t.tracks, track{trackID: id})
	}
	if t.points++; t.points > maxPoints {
		return fmt.Errorf("the file has more than %d positions; split it", maxPoints)
	}
	t.tracks[i].points = append(t.tracks[i].points, point{line: row.Line, fix: fix})
	return nil
}

func (t *trackReader) finish() (*recording, error) {
	switch skipped := t.skipped.String(); {
	case skipped != "" && (t.points == 0 || t.skipped.positions() > t.points): // the layout is probably misread
		return nil, fmt.Errorf("most rows are incomplete (%s); complete or remove them", skipped)
	case t.points == 0:
		return nil, errors.New("the file contains no positions")
	case skipped != "":
		t.notes.add("skipped %s", skipped)
	}
	t.scaleBattery()
	slices.SortFunc(t.tracks, func(a, b track) int { return cmp.Or(cmp.Compare(a.user, b.user), a.device-b.device) })
	for i, tr := range t.tracks {
		if i == 0 || tr.user != t.tracks[i-1].user {
			t.users++
		}
		slices.SortStableFunc(tr.points, func(a, b point) int { return cmp.Compare(a.fix.TS, b.fix.TS) })
		for j := 1; t.rounded == t.points && j < len(tr.points); j++ {
			if a, b := tr.points[j-1], tr.points[j]; a.fix.TS == b.fix.TS {
				return nil, fmt.Errorf("lines %d and %d have the same time because a spreadsheet rounded it (as in 1.79E+12); format the column as a whole number and export it again", a.line, b.line)
			}
		}
	}
	return &t.recording, nil
}

// schedule sets when each point is due, with pauses cut to maxGap (0 = not cut). It
// refuses a pause that can only come from a wrong date, and warns of a long one.
func (rec *recording) schedule(speed float64, maxGap time.Duration, notes *fileNotes) error {
	const day, year = 24 * time.Hour, 365 * 24 * time.Hour
	all := make([]*point, 0, rec.points)
	for _, t := range rec.tracks {
		for i := range t.points {
			all = append(all, &t.points[i])
		}
	}
	slices.SortFunc(all, func(a, b *point) int { return cmp.Or(cmp.Compare(a.fix.TS, b.fix.TS), a.line-b.line) })
	date := func(p *point) time.Time { return time.UnixMilli(p.fix.TS).UTC() }
	for i := 1; i < len(all); i++ {
		gap := date(all[i]).Sub(date(all[i-1]))
		if maxGap > 0 {
			gap = min(gap, maxGap)
		}
		odd, other := all[i], all[i-1] // odd is on the side with fewer rows
		if i <= len(all)-i {
			odd, other = other, odd
		}
		few := min(i, len(all)-i) <= max(1, len(all)/100)
		switch wait := float64(gap) / speed; {
		case gap > 5*year, maxGap == 0 && few && gap > day && wait > float64(day):
			return fmt.Errorf("line %d is dated %s, but the nearest of the other rows (line %d) is dated %s; correct or remove it, or shorten pauses with --max-gap 1m",
				odd.line, date(odd).Format(time.DateOnly), other.line, date(other).Format(time.DateOnly))
		case float64(rec.length+gap)/min(speed, 1) > float64(200*year):
			return errors.New("the replay would span more than 200 years; check the times and --speed")
		case maxGap == 0 && wait > float64(10*time.Minute):
			notes.add("the replay will pause for %v between lines %d and %d; --max-gap shortens pauses", time.Duration(wait).Round(time.Second), all[i-1].line, all[i].line)
		}
		rec.length += gap
		all[i].at = rec.length
	}
	return nil
}
