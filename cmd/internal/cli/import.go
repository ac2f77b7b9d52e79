package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

type importCommand struct {
	Friends importFriendsCommand `cmd:"" help:"Import friendships from a CSV file, creating missing users."`
	History importHistoryCommand `cmd:"" help:"Import a user's history from GPX, KML, KMZ, TCX, FIT, GeoJSON, CSV, or an export of Google, OwnTracks or Overland."`
}

type importFriendsCommand struct {
	File           string `arg:"" placeholder:"FILE.csv" help:"CSV file with one pair of user ids per line and an optional header, plain or compressed with gzip; - reads standard input."`
	RestoreRemoved bool   `help:"Also import the friendships that users have ended."`
	pairFormat
	source
}

// Help shows examples.
func (importFriendsCommand) Help() string {
	return `The whole file is checked first: if a line is invalid, nothing is imported. Importing
again adds no duplicates, and skips erased users and friendships that users have ended. A
row may have at most 1 MiB, and piped input 256 MiB, uncompressed.

With SQLite, stop the node first. With PostgreSQL nodes may run, and users who are online
see imported friends at once.

Examples:

  kith import friends friends.csv --config kith.yaml
  kith import friends friends.csv --header --columns 1,2 --config kith.yaml`
}

// Run imports.
func (cmd *importFriendsCommand) Run(c *console) error {
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	in, size, err := openInput(c, cmd.File)
	if err != nil {
		return err
	}
	defer in.Close()
	file, err := cmd.check(c, in, size)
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
	for user := range file.reserved {
		if _, err = db.User(ctx, user); errors.Is(err, store.ErrNotFound) {
			err = presence.ErrPublicID
		}
		if err != nil {
			return fmt.Errorf("import %s: user %s: %w; nothing was imported", cmd.File, user, err)
		}
	}
	similar, err := db.SimilarUsers(ctx, file.users)
	if err != nil {
		return fmt.Errorf("import %s: %w; nothing was imported", cmd.File, err)
	}
	if cmd.RestoreRemoved {
		ctx = ending.Restore(ctx)
	}
	update, finish := showProgress(c, "importing", int64(file.pairs))
	stats, err := db.ImportFriends(ctx, cmd.pairs(file.text, notesTo(io.Discard)), presence.Millis(c.now().UnixMilli()), func(done int) { update(int64(done)) })
	finish()
	if stats.Pairs > 0 {
		warnOfAllSimilar(c, similar)
		fmt.Fprintf(c.out, "%d pairs: %d new friendships, %d existing, %d users created\n", stats.Pairs, stats.Friends, stats.Known, stats.Users)
		if left := stats.Self + stats.TooMany + stats.Blocked; left > 0 {
			fmt.Fprintf(c.out, "%d skipped: %d with the same user twice, %d over the friend limit, %d blocked\n", left, stats.Self, stats.TooMany, stats.Blocked)
		}
		if stats.Removed > 0 {
			fmt.Fprintf(c.out, "%d skipped: ended by one of the two users; --restore-removed imports them\n", stats.Removed)
		}
		if stats.Erased > 0 {
			fmt.Fprintf(c.out, "%d skipped: one of the two users was erased; to use such an id again, first run: kith invite USER\n", stats.Erased)
		}
	}
	if err != nil {
		return fmt.Errorf("import %s: %w; run the import again to continue", cmd.File, err)
	}
	return nil
}

// maxPiped bounds input that cannot be read twice and is therefore kept in memory.
const maxPiped = 256 << 20

// checkedFile is a file of friendships without invalid lines.
type checkedFile struct {
	text     io.Reader // from its beginning
	pairs    int
	reserved map[presence.PublicID]bool // ids that are valid only if they are stored already
	users    []presence.PublicID        // the first maxSpellings
}

// check reads the whole input without touching the database.
func (cmd *importFriendsCommand) check(c *console, in io.Reader, size int64) (checkedFile, error) {
	var piped bytes.Buffer
	file := checkedFile{text: &piped, reserved: map[presence.PublicID]bool{}}
	read := &counter{Reader: io.TeeReader(io.LimitReader(table.Decompress(in), maxPiped+1), &piped)}
	var text io.Reader = read
	if regular, ok := in.(io.ReaderAt); ok && size > 0 {
		read.Reader = io.NewSectionReader(regular, 0, size)
		text, file.text = table.Decompress(read), table.Decompress(io.NewSectionReader(regular, 0, size))
	}
	update, finish := showProgress(c, "checking", size)
	defer finish()
	var fault error
	notes := notesTo(c.err)
	for pair, err := range cmd.pairs(text, notes) {
		fault = err
		for _, user := range []presence.PublicID{pair.A, pair.B} {
			if user.Reserved() {
				file.reserved[user] = true
			}
		}
		if file.pairs++; file.pairs%100_000 == 0 {
			update(read.n)
		}
	}
	for _, id := range notes.spellings {
		file.users = append(file.users, presence.PublicID(id))
	}
	switch {
	case piped.Len() > maxPiped:
		fault = errors.New("piped input is limited to 256 MiB; save it to a file and import that")
	case file.pairs == 0:
		fault = errors.New("the file has no pairs; write one pair of ids per line, such as alice,bob")
	}
	return file, fault
}

// openForImport opens the database and prints which one it is.
func openForImport(ctx context.Context, c *console, cfg *config.Config) (store.Database, error) {
	name := "PostgreSQL at store.url"
	if !cfg.Store.Postgres() {
		name = database.File(cfg)
		if _, err := os.Stat(name); err != nil {
			name += " (new)"
		}
	}
	db, err := openDatabase(ctx, cfg, toWrite)
	if errors.Is(err, sqlite.ErrLocked) {
		return nil, fmt.Errorf("another process uses %s; stop the server for the import, and start it again afterwards", name)
	}
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(c.out, "database", name)
	return db, nil
}

// openInput opens a file, or standard input for "-", with its size or -1.
func openInput(c *console, path string) (io.ReadCloser, int64, error) {
	if path == "-" {
		return io.NopCloser(c.in), -1, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, fmt.Errorf("%w; check the path", err)
	}
	info, err := f.Stat()
	if err == nil && info.IsDir() {
		err = errors.New("it is a directory, not a file")
	}
	if err != nil {
		_ = f.Close()
		return nil, 0, fmt.Errorf("open %s: %w", path, err)
	}
	if !info.Mode().IsRegular() {
		return f, -1, nil
	}
	return f, info.Size(), nil
}

// counter counts what was read.
type counter struct {
	io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.n += int64(n)
	return n, err
}

// progress is a bar in a terminal, and nothing elsewhere. It does not turn
// by itself where the size is not known: the goroutine for that reads what others write.
func progress(w io.Writer, size int64, seen bool) *progressbar.ProgressBar {
	return progressbar.NewOptions64(size, progressbar.OptionSetWriter(w),
		progressbar.OptionClearOnFinish(),
		progressbar.OptionSetVisibility(seen), progressbar.OptionSetSpinnerChangeInterval(0))
}

// showProgress draws a bar in a terminal, and elsewhere prints a line every two seconds.
func showProgress(c *console, what string, total int64) (update func(done int64), finish func()) {
	live, last := terminal(c.err), c.now()
	var bar *progressbar.ProgressBar // made late, so that notes about the header get their own line
	update = func(done int64) {
		if bar == nil {
			bar = progress(c.err, total, live)
			bar.Describe(what)
		}
		_ = bar.Set64(done)
		if now := c.now(); !live && total > 0 && now.Sub(last) >= 2*time.Second {
			last = now
			fmt.Fprintf(c.err, "%s: %d %%\n", what, 100*done/total)
		}
	}
	return update, func() {
		if bar != nil {
			_ = bar.Finish()
		}
	}
}
