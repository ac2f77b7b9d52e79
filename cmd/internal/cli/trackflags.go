package cli

import (
	"fmt"
	"io"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/timetext"
)

// trackFlags are the flags of commands that read tracks.
type trackFlags struct {
	TZ       string   `name:"tz" placeholder:"ZONE" help:"Time zone of times without an offset, such as Europe/Berlin; UTC by default. A zone in the file takes precedence."`
	Only     string   `placeholder:"NAME" help:"Read only the positions of this person, track or device, as the file names them. track:2 is the second track."`
	Columns  []string `placeholder:"FIELD=NAME" help:"Read columns, JSON properties or XML elements with other names, such as lat=y,lng=x,time=when. The fields are time, date, lat, lng, user, device, accuracy, altitude, speed, heading, battery, mock, outlier and valid; a unit may follow, as in speed_kmh."`
	Ignore   []string `placeholder:"COLUMN" help:"Columns, JSON properties or XML elements not to read. track merges tracks that are in different places at the same time."`
	Outliers bool     `help:"Include positions that the file marks as outliers, or as recorded without a valid GPS fix."`
	tableFlags
}

func (f trackFlags) options() (opt trackfile.Options, err error) {
	opt = trackfile.Options{Only: f.Only, Ignore: f.Ignore, Outliers: f.Outliers, Skip: int(f.Skip)}
	if f.TZ != "" {
		if opt.Zone, err = timetext.Zone(f.TZ); err != nil {
			return opt, usageError{fmt.Errorf("--tz %w", err)}
		}
	}
	if opt.Columns, err = trackfile.ParseMappings(f.Columns); err != nil {
		return opt, usageError{fmt.Errorf("--columns: %w", err)}
	}
	opt.Separator, err = f.separator()
	return opt, err
}

// readTracks reads the input once and shows the progress.
func readTracks(c *console, in *trackfile.Input, what string, each func(trackfile.Row) error) (trackfile.Summary, error) {
	update, finish := showProgress(c, what, in.Len())
	defer finish()
	return in.Read(update, each)
}

// emptyAdvice completes the refusal of an input without fixes.
func emptyAdvice(s *trackfile.Summary) string {
	if s.Virtual.Count > 0 {
		return "a virtual activity does not say where the person was"
	}
	if s.NoFix.Count+s.Outlier.Count > 0 {
		return "pass --outliers to include those that are marked as outliers or as invalid"
	}
	if s.Drawn.Count+s.Waypoints.Count > 0 {
		return "a drawn line, planned route or saved place is not a recording, so export the recorded track with its times"
	}
	if s.NoTime.Count > 0 {
		return "if the time is not named time, ts or date, pass --columns time=NAME"
	}
	return "if its columns or properties are not named time, lat and lng, pass --columns time=NAME,lat=NAME,lng=NAME"
}

// checkTracks is the first reading. It prints what is assumed and left out, except for incomplete
// points and outliers, which each command reports in its own way.
func checkTracks(c *console, in *trackfile.Input, visit func(trackfile.Row)) (trackfile.Summary, error) {
	s, err := readTracks(c, in, "checking", func(row trackfile.Row) error {
		visit(row)
		return nil
	})
	if len(s.Ignored.Items) > 0 {
		fmt.Fprintln(c.err, "kith: ignored columns:", s.Ignored)
	}
	for _, note := range s.Notes.Items {
		fmt.Fprintln(c.err, "kith:", note)
	}
	for _, damage := range s.Damage.Items {
		fmt.Fprintln(c.err, "kith: warning:", damage)
	}
	if s.Notes.More || s.Damage.More {
		fmt.Fprintln(c.err, "kith: further notes are omitted; read fewer files at a time to see them")
	}
	printSkipped(c.err, s.Files, "", "files")
	if err != nil {
		return s, err
	}
	printSkipped(c.err, s.Tracks, "the track ", "tracks")
	printCounts(c.err, []counted{
		{s.Invalid.Count, "points skipped because they are invalid or damaged"},
		{s.NoFix.Count, "points skipped because they have no valid GPS fix (--outliers includes them)"},
		{s.Virtual.Count, "points skipped because they are of virtual activities"},
		{s.Waypoints.Count, "saved places, waypoints and route points skipped because only recorded tracks are read"},
		{s.Drawn.Count, "points of lines skipped because they have no time"},
		{s.Shapes.Count, "polygons and other shapes skipped"},
		{s.Events.Count, "Overland's visits, trip summaries and app events skipped"},
		{s.Messages.Count, "OwnTracks messages skipped because they are not locations"},
		{s.Records.Count, "JSON records skipped because they are not positions with times"},
		{s.Comments.Count, "lines skipped because they begin with #"},
		{s.Others.Count, "points skipped because they are not of the person or track in --only"},
		{s.Measurement, "invalid values of accuracy, altitude, speed, heading, battery or mock left out"},
	})
	return s, nil
}

func printSkipped(out io.Writer, skipped trackfile.Skipped, one, many string) {
	for _, g := range skipped.Groups {
		if g.Count == 1 {
			fmt.Fprintf(out, "kith: skipped %s%s: %s\n", one, g.Names, g.Reason)
		} else {
			fmt.Fprintf(out, "kith: skipped %d %s (%s): %s\n", g.Count, many, g.Names, g.Reason)
		}
	}
}

// counted is a line of a summary, which is printed unless its count is 0.
type counted struct {
	count int
	text  string
}

func printCounts(out io.Writer, lines []counted) {
	for _, line := range lines {
		if line.count > 0 {
			fmt.Fprintf(out, "kith: %s: %d\n", line.text, line.count)
		}
	}
}
