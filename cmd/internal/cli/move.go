package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
)

type moveCommand struct {
	To string `required:"" placeholder:"URL" help:"The empty PostgreSQL database to fill. Other users of this machine can see flags: put the password in PGPASSWORD or ~/.pgpass."`
	source
}

// Help shows examples.
func (moveCommand) Help() string {
	return `Stop the node first. Everything in its SQLite database is copied and verified in one
transaction, so an interrupted move can simply be repeated. Afterwards, set store.url to
the same URL.

The SQLite file is kept, with a marker such as kith.db.moved beside it. While the marker
exists, nodes and commands that write refuse the file; kith backup and kith move still read it.

Examples:

  kith move --config kith.yaml --to postgres://kith@db.example.com/kith`
}

// Run copies the database.
func (cmd *moveCommand) Run(c *console) error {
	cfg, _, err := cmd.read(c, nil) // not validated: it may already have the keys of a cluster
	if err != nil {
		return err
	}
	if !strings.HasPrefix(cfg.Store.URL, "sqlite:") {
		return usageError{errors.New("store.url must name the SQLite database to copy: add --set store.url=sqlite:kith.db")}
	}
	file := database.File(&cfg)
	if _, err := os.Stat(file); err != nil {
		return fmt.Errorf("no database to move: %w; check --config, node.data and store.url", err)
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	err = cmd.move(ctx, c, file)
	switch {
	case errors.Is(err, postgres.ErrURL):
		return usageError{fmt.Errorf("--to: %w", err)}
	case errors.Is(err, sqlite.ErrLocked):
		return fmt.Errorf("%s is in use: stop the node first", file)
	case errors.Is(err, context.Canceled):
		return errors.New("interrupted; nothing is lost: run the command again")
	}
	return err
}

// errMovedCopy ends the opening of a source whose copy has been moved.
var errMovedCopy = errors.New("a copy was moved")

func (cmd *moveCommand) move(ctx context.Context, c *console, file string) error {
	from, err := sqlite.Open(migration.WithAdmission(ctx, func(ctx context.Context) error {
		return cmp.Or(cmd.moveCopy(ctx, c, file), errMovedCopy)
	}), file, sqlite.Options{AllowMoved: true})
	if errors.Is(err, errMovedCopy) {
		return nil
	} else if err != nil {
		return err
	}
	defer from.Close()
	if status, err := sqlite.Inspect(ctx, file); err != nil {
		return err
	} else if status.Version > status.Newest {
		return fmt.Errorf("a newer release has migrated %s, and this one would not copy all of it: move it with that release", file)
	}
	return cmd.fill(ctx, c, file, from)
}

// moveCopy migrates and moves a copy of a locked database, so that its release can still use the original.
func (cmd *moveCommand) moveCopy(ctx context.Context, c *console, file string) (err error) {
	dir := file + ".moving"
	if err := os.RemoveAll(dir); err != nil { // left by a move that was killed
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	fmt.Fprintln(c.err, "the database is of an earlier release; migrating a temporary copy")
	copied := filepath.Join(dir, "kith.db")
	if err := sqlite.Backup(ctx, file, copied); err != nil {
		return fmt.Errorf("%w; after kith migrate, no copy is needed", err)
	}
	from, err := sqlite.Open(ctx, copied, sqlite.Options{})
	if err != nil {
		return err
	}
	defer from.Close()
	return cmd.fill(ctx, c, file, from)
}

func (cmd *moveCommand) fill(ctx context.Context, c *console, file string, from *sqlite.DB) error {
	to, err := postgres.Open(migration.WithAdmission(ctx, func(ctx context.Context) error {
		return checkAccess(ctx, &config.Config{Store: config.Store{URL: cmd.To}}, toWrite)
	}), cmd.To, postgres.Options{})
	if err != nil {
		return err
	}
	defer to.Close()
	fmt.Fprintf(c.out, "moving %s to %s\n", file, to.Name())
	var shown time.Time
	moved, err := to.Load(ctx, from, func(step string, rows int) {
		if time.Since(shown) >= 2*time.Second {
			shown = time.Now()
			fmt.Fprintf(c.err, "%s: %d rows\n", step, rows)
		}
	})
	if err != nil {
		return fmt.Errorf("move to %s: %w", to.Name(), err)
	}
	if err := sqlite.MarkMoved(file, to.Name()); err != nil {
		return fmt.Errorf("the data is in %s, but %s could not be marked as moved: %w; correct this and run the command again", to.Name(), file, err)
	}
	outcome := "copied and verified"
	if moved.Already {
		outcome = "already moved; verified"
	}
	fmt.Fprintf(c.out, "%s: users %d, friendships %d, rooms %d, fixes %d\n", outcome, moved.Users, moved.Friendships, moved.Rooms, moved.Fixes)
	if moved.Damaged > 0 {
		fmt.Fprintf(c.err, "kith: %d fixes are damaged in the SQLite file and were skipped\n", moved.Damaged)
	}
	fmt.Fprintf(c.out, "Nodes refuse the SQLite file while %s exists.\n", file+sqlite.MovedSuffix)
	fmt.Fprintln(c.out, "Set store.url to the PostgreSQL URL and start the node. Once it works, delete the SQLite file: it still holds positions.")
	return nil
}
