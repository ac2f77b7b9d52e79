package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/store/postgres"
)

type historyCommand struct {
	Compact compactCommand `cmd:"" help:"Pack and archive history on PostgreSQL now."`
	Verify  verifyCommand  `cmd:"" help:"Compare the catalog of the archive with the bucket."`
	Adopt   adoptCommand   `cmd:"" help:"Make this database the owner of its history."`
}

type compactCommand struct{ source }

// Help shows examples.
func (compactCommand) Help() string {
	return `Nodes do this work in the background. The command does it at once: it converts the history
of kith move, packs all fresh fixes, archives the days that history.archive_after
allows, and removes deleted fixes from the archive. Nodes may run. After an interruption,
the command or a node continues the work.

Examples:

  kith history compact --config kith.yaml
  kith history compact --config kith.yaml --set history.archive_after=0`
}

// Run compacts.
func (cmd *compactCommand) Run(c *console) error {
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	if !cfg.Store.Postgres() {
		fmt.Fprintln(c.out, "nothing to do: SQLite packs history as it arrives, and has no archive")
		return nil
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	opened, err := openDatabase(ctx, &cfg, toWrite)
	if err != nil {
		return err
	}
	defer opened.Close()
	db, done := opened.(*postgres.DB), map[string]int{}
	var shown time.Time
	progress := func(step string, fixes int) {
		_, begun := done[step]
		if done[step] = fixes; begun && c.now().Sub(shown) < 2*time.Second {
			return
		}
		if shown = c.now(); fixes > 0 {
			step = fmt.Sprintf("%s: %d fixes", step, fixes)
		}
		fmt.Fprintln(c.err, step)
	}
	if err = db.PackHistory(ctx, true, progress); err == nil {
		err = db.ArchiveHistory(ctx, progress)
	}
	switch {
	case errors.Is(err, context.Canceled):
		return errors.New("interrupted; nothing is lost: run the command again")
	case err != nil:
		return fmt.Errorf("compact history: %w", err)
	}
	fmt.Fprintf(c.out, "fixes converted %d, packed %d, archived %d\n", done["converting"], done["packing"], done["archiving"])
	if cfg.History.ArchiveURL == "" {
		fmt.Fprintln(c.out, "history.archive_url is not set, so nothing is archived")
	}
	return nil
}
