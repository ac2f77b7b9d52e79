package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/cmd/internal/trackfile"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type importHistoryCommand struct {
	User   string `arg:"" placeholder:"USER" help:"The user whose history this is; created if missing."`
	File   string `arg:"" placeholder:"FILE" help:"GPX, KML, KMZ, TCX, FIT, GeoJSON, CSV, or an export of Google, OwnTracks, Overland or Traccar; or a folder or ZIP archive of such files, such as Strava's export. Files may be compressed with gzip. - reads standard input."`
	Device string `placeholder:"NAME" help:"Store positions that name no device under import:NAME, so that they can be deleted separately."`
	trackFlags
	source
}

// Help shows examples.
func (importHistoryCommand) Help() string {
	return `The whole input is checked first. Fixes keep their times and are stored under the device
"import", or "import:NAME" if the file names one. They do not move the user, and friends do
not see them. Importing again adds nothing. The command prints the API calls that delete the
fixes which it has added.

An invalid point or a damaged file is skipped, and a file that is cut off is read up to the
cut. Every file, track and point that is left out is counted with its reason; the exit code is
0 if any fix could be read. If a file has several people, or tracks that are in different
places at the same time, nothing is imported until you choose one with --only.

The input may have 8 GiB, uncompressed, and 100,000 files; a file 100 levels of nesting; a
JSON feature or segment 16 MiB; a CSV row 1 MiB. A gzip file may expand to 32 MiB, or to
200 times its size.

With SQLite, stop the node first. With PostgreSQL nodes may run.

Examples:

  kith import history anna walk.gpx
  kith import history anna Timeline.json --config kith.yaml
  kith import history anna strava-export --device strava
  kith import history fay family.kml --only Fay
  kith import history ben trip.csv --tz Europe/Berlin
  kith import history carl log.csv.gz --columns time=when,lat=y,lng=x,speed_kmh=v
  kith import history dora recorder --only dora --device old-phone`
}

// Run imports.
func (cmd *importHistoryCommand) Run(c *console) error {
	user, err := presence.ParseExistingID(cmd.User)
	if err != nil {
		return usageError{fmt.Errorf("USER: %w", err)}
	}
	opt, err := cmd.options()
	if err != nil {
		return err
	}
	opt.Device, opt.Now = cmd.Device, presence.Millis(c.now().UnixMilli())
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	if !cfg.History.Stored() {
		return usageError{errors.New("history.enabled is false, so no history is stored; set it to true to import")}
	}
	if cfg.Store.Retention > 0 {
		opt.Oldest = opt.Now - presence.Millis(cfg.Store.Retention.Milliseconds())
	}
	in, err := trackfile.Open(cmd.File, c.in, opt)
	var fixes int
	var times period
	if err == nil {
		defer in.Close()
		fixes, times, err = checkHistory(c, in, cfg.Store.Retention)
	}
	if err != nil {
		return fmt.Errorf("import %s: %w; nothing was imported", cmd.File, err)
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	db, err := openForImport(ctx, c, &cfg)
	if err != nil {
		return err
	}
	defer db.Close()
	id, err := userForImport(ctx, c, db, user)
	if err != nil {
		return fmt.Errorf("import %s: user %s: %w; nothing was imported", cmd.File, user, err)
	}
	out := historyAppender{history: db, user: id}
	if err := out.undo.readEarlier(ctx, db, id, times, maxEarlierPeriods); err != nil {
		return fmt.Errorf("import %s: %w; nothing was imported", cmd.File, err)
	}
	out.pending = make([]pendingRow, 0, min(fixes, importWindow)) // growing it would leave several times its size as garbage
	summary, err := readTracks(c, in, "importing", func(row trackfile.Row) error { return out.add(ctx, row) })
	if err == nil {
		err = out.flush(ctx)
	}
	if err != nil {
		out.undo.print(c.out, user) // the next run takes these fixes for an earlier import
		return fmt.Errorf("import %s: %w; run the import again to continue", cmd.File, err)
	}
	_, err = fmt.Fprintf(c.out, "fixes for %s: %d new, %d already stored\n", user, out.added, summary.Fixes-out.added)
	printTotals(c, &summary, out.copies)
	out.undo.print(c.out, user)
	return err
}

// printTotals repeats on standard output how much was left out, so that success does not hide it.
func printTotals(c *console, s *trackfile.Summary, copies int) {
	if copies > 0 {
		fmt.Fprintln(c.out, "copies within the input, counted as already stored:", copies)
	}
	if s.FilesRead > 0 {
		fmt.Fprintf(c.out, "files: %d imported, %d skipped\n", s.FilesRead, s.Files.Count())
	}
	if s.Faulty+s.Incomplete > 0 {
		fmt.Fprintf(c.out, "damaged or invalid files: %d read in part, %d skipped\n", s.Incomplete, s.Faulty)
	}
	if n := s.SkippedPoints(); n > 0 {
		fmt.Fprintln(c.out, "points and other records skipped:", n)
	}
}

// userForImport creates the user if necessary.
func userForImport(ctx context.Context, c *console, db store.Database, user presence.PublicID) (presence.UserID, error) {
	u, err := db.User(ctx, user)
	switch {
	case !errors.Is(err, store.ErrNotFound):
		return u.ID, err
	case user.Reserved():
		return 0, presence.ErrPublicID
	}
	similar, err := db.SimilarUsers(ctx, []presence.PublicID{user})
	if err != nil {
		return 0, err
	}
	u, _, err = db.Ensure(ending.SkipErased(ctx), user, presence.Millis(c.now().UnixMilli()))
	if errors.Is(err, store.ErrErased) {
		return 0, fmt.Errorf("%s was erased; to use this id again, first run: kith invite %[1]s", user)
	}
	if err == nil {
		fmt.Fprintln(c.out, "created user", user)
		warnOfAllSimilar(c, similar)
	}
	return u.ID, err
}

// checkHistory reads the whole input without touching the database, says what will be left out, and returns the number of fixes and their times.
func checkHistory(c *console, in *trackfile.Input, retention time.Duration) (fixes int, times period, err error) {
	s, err := checkTracks(c, in, func(row trackfile.Row) { times = times.with(row.Fix.TS) })
	if err != nil {
		return 0, times, err
	}
	printCounts(c.err, []counted{
		{s.NoTime.Count, "points skipped because they have no time"},
		{s.NoPosition.Count, "points skipped because they have no position or are at 0, 0"},
		{s.BadTime.Count, "points skipped because they are dated before 1973 or in the future"},
		{s.Outlier.Count, "points skipped because they are marked as outliers (--outliers includes them)"},
	})
	if s.Expired > 0 {
		fmt.Fprintf(c.err, "kith: warning: fixes older than store.retention (%v): %d of %d. A running node deletes them; "+
			"to keep them, raise store.retention or set it to 0, and import again\n", retention, s.Expired, s.Fixes)
	}
	if s.Fixes == 0 {
		return 0, times, errors.New("the file has no positions with times; " + emptyAdvice(&s))
	}
	return s.Fixes, times, nil
}
