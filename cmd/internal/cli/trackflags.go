package cli

import (
	"fmt"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/timetext"
)

// trackFlags are the flags of commands that read tracks.
type trackFlags struct {
	TZ       string   `name:"tz" placeholder:"ZONE" help:"Time zone of times without an offset, such as Europe/Berlin; UTC by default. A zone in the file takes precedence."`
	Only     string   `placeholder:"NAME" help:"Read only the positions of this person, as the file names them."`
	Columns  []string `placeholder:"FIELD=NAME" help:"Read columns or JSON properties with other names, such as lat=y,lng=x,time=when. The fields are time, date, lat, lng, user, device, accuracy, altitude, speed, heading, battery, mock and outlier; a unit may follow, as in speed_kmh."`
	Ignore   []string `placeholder:"COLUMN" help:"Columns or JSON properties not to read."`
	Outliers bool     `help:"Include positions that the file marks as outliers."`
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

// columnsAdvice completes the refusal of an input without fixes.
func columnsAdvice(s *trackfile.Summary) string {
	if s.NoTime.Count > 0 {
		return "if the time is not named time, ts or date, pass --columns time=NAME"
	}
	return "if its columns or properties are not named time, lat and lng, pass --columns time=NAME,lat=NAME,lng=NAME"
}

// namedFiles is the number of skipped files that are listed.
const namedFiles = 20

// checkTracks is the first reading. It prints what is assumed and left out, except for skipped points.
func checkTracks(c *console, in *trackfile.Input, each func(trackfile.Row) error) (trackfile.Summary, error) {
	s, err := readTracks(c, in, "checking", each)
	if len(s.Ignored.Items) > 0 {
		fmt.Fprintln(c.err, "kith: ignored columns:", s.Ignored)
	}
	for _, note := range s.Notes.Items {
		fmt.Fprintln(c.err, "kith:", note)
	}
	if s.Events.Count > 0 {
		fmt.Fprintln(c.err, "kith: Overland's visits, trip summaries and app events skipped:", s.Events.Count)
	}
	for i, file := range s.Files.Items {
		if i == namedFiles {
			fmt.Fprintln(c.err, "kith: skipped more files without tracks")
			break
		}
		fmt.Fprintln(c.err, "kith: skipped", file)
	}
	return s, err
}
