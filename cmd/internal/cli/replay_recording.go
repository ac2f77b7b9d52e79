package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// Limits of one replay.
const (
	maxTracks  = 10_000
	maxPoints  = 5_000_000
	maxDevices = 4 // connections per user; further devices share them
)

// exportUser replays positions that name no user, as those of a history export.
const exportUser = "replay"

// trackFormat is the flags that describe a recording.
type trackFormat struct {
	User string `placeholder:"ID" help:"Replay every row as this user, for a file without an id column."`
	trackFlags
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
	line int           // in a format without lines, the number of the position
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

// readRecording reads a file, a folder or standard input.
func readRecording(c *console, name string, format trackFormat, notes *fileNotes) (*recording, error) {
	opt, err := format.options()
	if err != nil {
		return nil, err
	}
	if format.User != "" && !isID(format.User) {
		return nil, usageError{fmt.Errorf("--user: %w", presence.ErrPublicID)}
	}
	opt.Replay, opt.Everyone = true, format.User == ""
	in, err := trackfile.Open(name, c.in, opt)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	s, err := checkTracks(c, in, func(trackfile.Row) {})
	switch skipped := describeSkipped(&s); {
	case err != nil:
		return nil, err
	case s.Fixes > maxPoints:
		return nil, fmt.Errorf("the file has more than %d positions; split it", maxPoints)
	case skipped != "" && (s.Fixes == 0 || s.NoTime.Count+s.NoUser.Count+s.Short.Count > s.Fixes): // the layout is probably misread
		return nil, fmt.Errorf("most rows are incomplete (%s); complete or remove them, or pass --columns if a column has another name", skipped)
	case s.Fixes == 0:
		return nil, errors.New("the file contains no positions; " + emptyAdvice(&s))
	case skipped != "":
		notes.add("skipped %s", skipped)
	}
	if format.User != "" && format.Only == "" && len(s.People.Items) > 1 {
		notes.add("warning: the file has several people, and --user merges them into one track; choose one with --only")
	}
	t := collector{recording: recording{outliers: s.Outlier.Count}, user: format.User, notes: notes, index: map[trackID]int{}, devices: map[presence.PublicID][]model.DeviceID{}}
	if _, err := readTracks(c, in, "reading", t.add); err != nil {
		return nil, err
	}
	return &t.recording, t.sort(s.Rounded == s.Fixes)
}

func describeSkipped(s *trackfile.Summary) string {
	var parts []string
	for i, rows := range [...]trackfile.Tally{s.NoPosition, s.NoTime, s.NoUser, s.Short} {
		if rows.Count == 0 {
			continue
		}
		plural := "s"
		if rows.Count == 1 {
			plural = ""
		}
		text := fmt.Sprintf("%d row%s without %s", rows.Count, plural, [...]string{"a position", "a time", "a user", "all columns"}[i])
		if len(rows.Lines) > 0 {
			text += fmt.Sprintf(": line%s %s", plural, strings.ReplaceAll(strings.Trim(fmt.Sprint(rows.Lines), "[]"), " ", ", "))
			if rows.Count > len(rows.Lines) {
				text += " and others"
			}
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// collector divides rows into tracks.
type collector struct {
	recording
	user    string // of all rows; "" = each names its own
	notes   *fileNotes
	index   map[trackID]int                        // into tracks
	devices map[presence.PublicID][]model.DeviceID // the first maxDevices of each user
}

func (t *collector) add(row trackfile.Row) error {
	t.points++
	line := cmp.Or(row.Line, t.points)
	if t.user == "" && row.User == "" {
		t.notes.add("the file names no user; replaying it as %q (use --user to change this)", exportUser)
	}
	user, err := userInFile(cmp.Or(t.user, row.User, exportUser), line, t.notes)
	if err != nil {
		return fmt.Errorf("line %d: %w", line, err)
	}
	devices := t.devices[user]
	id := trackID{user, slices.Index(devices, row.Device)}
	if id.device < 0 {
		if id.device = min(len(devices), maxDevices-1); len(devices) < maxDevices {
			t.devices[user] = append(devices, row.Device)
		}
	}
	if t.users = len(t.devices); t.users > maxTracks {
		return fmt.Errorf("line %d: the file has more than %d ids; replay fewer at a time", line, maxTracks)
	}
	i, known := t.index[id]
	if !known {
		i = len(t.tracks)
		t.index[id], t.tracks = i, append(t.tracks, track{trackID: id})
	}
	t.tracks[i].points = append(t.tracks[i].points, point{line: line, fix: clientFix(&row.Fix)})
	return nil
}

func clientFix(f *model.Fix) kith.Fix {
	optional := func(v float32) *float64 {
		if !presence.IsSet(v) {
			return nil
		}
		return new(float64(v))
	}
	lat, lng := f.At.Degrees()
	return kith.Fix{
		Lat: lat, Lng: lng, TS: int64(f.TS), Mock: f.Mock, Accuracy: optional(f.Accuracy), Altitude: optional(f.Altitude),
		Speed: optional(f.Speed), Heading: optional(f.Heading), Battery: optional(f.Battery),
	}
}

// sort orders the tracks and their points. rounded says that all times were written like 1.79E+12.
func (rec *recording) sort(rounded bool) error {
	slices.SortFunc(rec.tracks, func(a, b track) int { return cmp.Or(cmp.Compare(a.user, b.user), a.device-b.device) })
	for _, tr := range rec.tracks {
		slices.SortStableFunc(tr.points, func(a, b point) int { return cmp.Compare(a.fix.TS, b.fix.TS) })
		for j := 1; rounded && j < len(tr.points); j++ {
			if a, b := tr.points[j-1], tr.points[j]; a.fix.TS == b.fix.TS {
				return fmt.Errorf("lines %d and %d have the same time because a spreadsheet rounded it (as in 1.79E+12); format the column as a whole number and export it again", a.line, b.line)
			}
		}
	}
	return nil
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
