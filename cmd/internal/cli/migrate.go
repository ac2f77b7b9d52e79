package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
)

type migrateCommand struct {
	DryRun bool `help:"Only list the pending migrations."`
	source
}

// Help shows examples.
func (migrateCommand) Help() string {
	return `A node migrates the database when it starts. This command does it beforehand, also for
history.url, and prints the oldest release that can use the result. Back up first.

On PostgreSQL, nodes may run. A migration that cannot get a lock releases its own, names the
blocker and tries again, and large indexes are built concurrently. Both can wait for a running
pg_dump. On SQLite, stop the node first, except for --dry-run. After an interruption, run the
command again.

Examples:

  kith migrate --dry-run --config kith.yaml
  kith migrate --config kith.yaml`
}

// Run lists and runs the migrations.
func (cmd *migrateCommand) Run(c *console) error {
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	found, err := inspectDatabase(ctx, &cfg)
	if err != nil {
		return err
	}
	fmt.Fprintln(c.out, "database", found.name)
	for _, s := range found.schemas {
		if s.Refusal != nil {
			return s.Refusal
		}
		fmt.Fprintln(c.out, describeSchema(s))
		for _, name := range s.Pending {
			fmt.Fprintln(c.out, " ", name)
		}
	}
	if cmd.DryRun {
		fmt.Fprintln(c.out, "dry run: nothing was changed")
		return nil
	}
	switch err := migrateDatabase(ctx, c, &cfg, found.pending()); {
	case errors.Is(err, sqlite.ErrLocked):
		return fmt.Errorf("%s is in use: stop the node first", found.name)
	case err != nil && ctx.Err() != nil:
		return errors.New("interrupted; nothing is lost: run the command again")
	case err != nil:
		return err
	}
	fmt.Fprintln(c.out, "the database is up to date")
	return nil
}

func describeSchema(s store.SchemaStatus) string {
	state := plural(len(s.Pending), "migration") + " pending; afterwards"
	if s.Version > s.Newest {
		state = "of a newer release;"
	} else if s.Version == s.Newest {
		state = "nothing pending;"
	}
	return fmt.Sprintf("%s: schema %d, %s needs Kith %s or later", s.Name, s.Version, state, s.Oldest)
}

// sqliteVersionFindings reports existing tables whose version is not that of this program.
func sqliteVersionFindings(ctx context.Context, file string) []doctor.Finding {
	s, err := sqlite.Inspect(ctx, file)
	if err := cmp.Or(err, s.Refusal); err != nil {
		return []doctor.Finding{{Level: doctor.Fatal, What: err.Error()}}
	}
	if s.Version == 0 || s.Version == s.Newest {
		return nil
	}
	return []doctor.Finding{{What: describeSchema(s)}}
}

func migrateDatabase(ctx context.Context, c *console, cfg *config.Config, pending bool) error {
	log := newLogger(c.err, config.Log{Format: "text"})
	var db io.Closer
	var err error
	switch {
	case cfg.Store.Postgres(): // even without migrations, an index may be unfinished
		db, err = postgres.Open(ctx, cfg.Store.URL, postgres.Options{Logger: log, Wait: true, History: postgres.HistoryOptions{URL: cfg.History.URL}})
	case pending:
		db, err = database.OpenSQLite(ctx, cfg, log)
	default: // "up to date" would hide that store.url names the wrong database
		return sqlite.CheckNotMoved(database.File(cfg))
	}
	if err != nil {
		return err
	}
	return db.Close()
}

// inspected is a database that has not been opened.
type inspected struct {
	name    string
	schemas []store.SchemaStatus
	inUse   bool // nodes hold their lease on PostgreSQL
}

func (d inspected) pending() bool {
	return slices.ContainsFunc(d.schemas, func(s store.SchemaStatus) bool { return len(s.Pending) > 0 })
}

func inspectDatabase(ctx context.Context, cfg *config.Config) (inspected, error) {
	if !cfg.Store.Postgres() {
		file := database.File(cfg)
		status, err := sqlite.Inspect(ctx, file)
		return inspected{name: file, schemas: []store.SchemaStatus{status}}, err
	}
	main, err := postgres.Inspect(ctx, cfg.Store.URL)
	if err != nil {
		return inspected{}, err
	}
	history := main
	if cfg.History.URL != "" {
		if history, err = postgres.Inspect(ctx, cfg.History.URL); err != nil {
			return inspected{}, fmt.Errorf("history.url: %w", err)
		}
	}
	return inspected{main.Name, []store.SchemaStatus{main.Store, history.History}, main.Leases["deployment"] != ""}, nil
}

// access is what a command needs a database for.
type access int

const (
	toRead  access = iota // it never migrates
	toWrite               // it migrates only a database that no node uses
)

// checkAccess fails if opening the database would migrate it, and the purpose does not allow that.
func checkAccess(ctx context.Context, cfg *config.Config, purpose access) error {
	if purpose == toWrite && !cfg.Store.Postgres() { // a running node has locked the file
		return nil
	}
	switch found, err := inspectDatabase(ctx, cfg); {
	case err != nil:
		return err
	case purpose == toRead && found.pending():
		return fmt.Errorf("%s lacks migrations of this release, and this command does not run them: use the release of the nodes, or run kith migrate", found.name)
	case found.inUse && slices.ContainsFunc(found.schemas, store.SchemaStatus.Outdated):
		return fmt.Errorf("nodes of an earlier release use %s, and this command would migrate it: use their release, or run kith migrate", found.name)
	}
	return nil
}

// openDatabase opens the database for a command other than serve and migrate.
func openDatabase(ctx context.Context, cfg *config.Config, purpose access) (store.Database, error) {
	if err := checkAccess(ctx, cfg, purpose); err != nil {
		return nil, err
	}
	return database.Open(ctx, cfg, quietLogger())
}
