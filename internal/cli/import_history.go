package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/internal/trackfile"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const maxHistoryFile = 8 << 30

var errHistoryFileSize = errors.New("the file is larger than the limit of 8 GiB; split it")

type importHistoryCommand struct {
	User string `arg:"" placeholder:"USER" help:"The user whose history this is; created if missing."`
	File string `arg:"" placeholder:"FILE" help:"GPX, GeoJSON, CSV or Google Timeline JSON, detected from the content; - reads standard input."`
	TZ   string `name:"tz" placeholder:"ZONE" help:"Time zone of times without an offset, such as Europe/Berlin; UTC by default."`
	source
}

// Help shows examples.
func (importHistoryCommand) Help() string {
	return `The whole file is checked first: if it is invalid, nothing is imported. Fixes keep their
times and are stored under the device "import". They do not move the user, and friends do
not see them. Importing again adds nothing.

A file may have 8 GiB and 100 levels of nesting; a JSON feature or segment 16 MiB; a CSV
row or XML tag 1 MiB.

With SQLite, stop the node first. With PostgreSQL nodes may run.

Examples:

  kith import history anna walk.gpx
  kith import history anna Timeline.json --config kith.yaml
  kith import history ben trip.csv --tz Europe/Berlin`
}

// Run imports.
func (cmd *importHistoryCommand) Run(c *console) error {
	user, err := presence.ParseExistingID(cmd.User)
	if err != nil {
		return usageError{fmt.Errorf("USER: %w", err)}
	}
	zone, err := timetext.Zone(cmd.TZ)
	if err != nil {
		return usageError{fmt.Errorf("--tz %w", err)}
	}
	cfg, _, err := cmd.load(c, nil)
	if err != nil {
		return err
	}
	if !cfg.History.Stored() {
		return usageError{errors.New("history.enabled is false, so no history is stored; set it to true to import")}
	}
	file := historyFile{console: c, opt: trackfile.Options{Zone: zone, Now: presence.Millis(c.now().UnixMilli())}}
	defer file.close()
	if err = file.open(cmd.File); err == nil {
		err = file.check(cfg.Store.Retention)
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
	summary, err := file.read("importing", func(row trackfile.Row) error { return out.add(ctx, row) })
	if err == nil {
		err = out.flush(ctx)
	}
	if err != nil {
		return fmt.Errorf("import %s: %w; run the import again to continue", cmd.File, err)
	}
	_, err = fmt.Fprintf(c.out, "fixes for %s: %d new, %d already stored\n", user, out.added, summary.Fixes-out.added)
	return err
}

// userForImport creates the user if necessary.
func userForImport(ctx context.Context, c *console, db database.DB, user presence.PublicID) (presence.UserID, error) {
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
	if u, _, err = db.Ensure(ctx, user, presence.Millis(c.now().UnixMilli())); err == nil {
		fmt.Fprintln(c.out, "created user", user)
		warnOfAllSimilar(c, similar)
	}
	return u.ID, err
}

// historyFile is input that can be read twice.
type historyFile struct {
	console   *console
	opt       trackfile.Options
	file      *os.File
	size      int64
	temporary bool
}

// open copies piped input to a temporary file.
func (f *historyFile) open(path string) error {
	in, size, err := openInput(f.console, path)
	if err != nil {
		return err
	}
	if regular, ok := in.(*os.File); ok && size >= 0 {
		f.file, f.size = regular, size
	} else {
		defer in.Close()
		if f.file, err = os.CreateTemp("", "kith-import-*"); err != nil {
			return fmt.Errorf("%w; set TMPDIR to a writable directory, or name a file", err)
		}
		// Except on Windows an open file can be removed, so that a kill leaves no positions behind.
		f.temporary = os.Remove(f.file.Name()) != nil
		if f.size, err = io.Copy(f.file, io.LimitReader(in, maxHistoryFile+1)); err != nil {
			return err
		}
	}
	if f.size > maxHistoryFile {
		return errHistoryFileSize
	}
	return nil
}

func (f *historyFile) close() {
	if f.file != nil {
		_ = f.file.Close()
	}
	if f.temporary {
		_ = os.Remove(f.file.Name())
	}
}

// read reads the file from its beginning and shows the progress.
func (f *historyFile) read(what string, each func(trackfile.Row) error) (trackfile.Summary, error) {
	update, finish := showProgress(f.console, what, f.size)
	defer finish()
	in := &counter{Reader: io.NewSectionReader(f.file, 0, f.size)}
	var shown int64
	return trackfile.Read(in, f.opt, func(row trackfile.Row) error {
		if in.n != shown {
			shown = in.n
			update(shown)
		}
		return each(row)
	})
}

// check reads the whole file without touching the database, and says what will be left out.
func (f *historyFile) check(retention time.Duration) error {
	expired, oldest := 0, f.opt.Now-presence.Millis(retention.Milliseconds())
	s, err := f.read("checking", func(row trackfile.Row) error {
		if retention > 0 && row.Fix.TS < oldest {
			expired++
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, note := range []struct {
		count int
		text  string
	}{
		{s.NoTime, "points skipped because they have no time"},
		{s.NoPosition, "points skipped because they have no position or are at 0, 0"},
		{s.BadTime, "points skipped because they are dated before 1973 or in the future"},
		{s.Waypoints, "waypoints and route points skipped because only tracks are imported"},
		{s.Measurement, "invalid values of accuracy, altitude, speed, heading, battery or mock left out"},
	} {
		if note.count > 0 {
			fmt.Fprintf(f.console.err, "kith: %s: %d\n", note.text, note.count)
		}
	}
	if expired > 0 {
		fmt.Fprintf(f.console.err, "kith: warning: fixes older than store.retention (%v): %d of %d. A running node deletes them; "+
			"to keep them, raise store.retention or set it to 0, and import again\n", retention, expired, s.Fixes)
	}
	if s.Fixes == 0 {
		return errors.New("the file has no positions with times; use a recorded GPX track, GeoJSON with time properties, CSV or a Google Timeline export")
	}
	return nil
}
