package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
)

// withArchive calls do with the database and the URL of its archive, if there is one.
func withArchive(c *console, cfg *config.Config, purpose access, do func(ctx context.Context, db *postgres.DB, url string) error) error {
	if cfg.History.ArchiveURL == "" {
		fmt.Fprintln(c.out, "nothing to do: history.archive_url is not set")
		return nil
	}
	// Signals keep their default action, which also ends a prompt. No step needs cleaning up.
	ctx := context.Background()
	db, err := openDatabase(ctx, cfg, purpose)
	if err != nil {
		return err
	}
	defer db.Close()
	return do(ctx, db.(*postgres.DB), cfg.History.ArchiveURL) // the configuration allows an archive only with PostgreSQL
}

type adoptCommand struct{ source }

// Help shows examples.
func (adoptCommand) Help() string {
	return `Only the store that owns the database in history.url can use it, and only the database that
owns the prefix in history.archive_url changes its objects. Run this command after restoring
or moving a database. It adopts whichever of the two is set. Users whom the database in
history.url records as erased are erased again.

Stop the nodes of the previous owner first. The command refuses while they run, and waits to
confirm that they have stopped: up to 30 s for history.url, and 2 minutes for the archive.
Running nodes of the new owner continue within a minute, and apply their retention and deletions.

While the original's nodes are stopped, a staging copy looks like its replacement. The second
example adopts a copy of history, and leaves the original's archive.

Examples:

  kith history adopt --config kith.yaml
  kith history adopt --config kith.yaml --set history.archive_url=`
}

// Run adopts.
func (cmd *adoptCommand) Run(c *console) error {
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	if cfg.History.URL != "" {
		if err := adoptHistory(c, &cfg); err != nil || cfg.History.ArchiveURL == "" {
			return err
		}
	}
	return withArchive(c, &cfg, toWrite, func(ctx context.Context, db *postgres.DB, url string) error {
		fmt.Fprintln(c.err, "checking that no other database uses the archive; this takes up to 2 minutes")
		previous, err := db.AdoptArchive(ctx)
		if err != nil {
			return fmt.Errorf("adopt the archive: %w", err)
		}
		fmt.Fprintf(c.out, "this database owns %s\n", url)
		if previous != "" {
			fmt.Fprintf(c.out, "the previous owner was at %s; run kith history verify to find what it has changed\n", previous)
		}
		return nil
	})
}

func adoptHistory(c *console, cfg *config.Config) error {
	previous, err := postgres.AdoptHistory(context.Background(), cfg.Store.URL, cfg.History.URL)
	if err != nil {
		return fmt.Errorf("adopt the database at history.url: %w", err)
	}
	fmt.Fprintln(c.out, "this store owns the database at history.url")
	if previous != "" {
		fmt.Fprintf(c.out, "the previous store was at %s\n", previous)
	}
	return reapplyErasures(context.Background(), c, cfg)
}

type verifyCommand struct {
	source
	Forget bool `help:"Give up missing and damaged objects, and delete unknown ones that have no fix of their own."`
	Yes    bool `short:"y" help:"With --forget, do not ask for confirmation."`
}

// Help shows examples.
func (verifyCommand) Help() string {
	return `Reads every object of the archive, and lists by day those that are missing, damaged or
unknown to the catalog. It exits with 1 if there are any, or if an object cannot be read.
Nodes may run.

If you have a copy of a missing or damaged object, put it back. Otherwise --forget removes
it from the catalog, so that queries and deletions of that day work again. Objects that may
have the only copy of a fix stay in the bucket, and the command then exits with 1.

Examples:

  kith history verify --config kith.yaml
  kith history verify --config kith.yaml --forget --yes`
}

// Run verifies.
func (cmd *verifyCommand) Run(c *console) error {
	if cmd.Yes && !cmd.Forget {
		return usageError{errors.New("--yes needs --forget")}
	}
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	return withArchive(c, &cfg, toRead, func(ctx context.Context, db *postgres.DB, _ string) error {
		var shown time.Time
		r, err := db.VerifyArchive(ctx, func(checked, objects int) {
			if c.now().Sub(shown) >= 2*time.Second {
				shown = c.now()
				fmt.Fprintf(c.err, "verifying: %d of %s\n", checked, plural(objects, "object"))
			}
		})
		if err != nil {
			return fmt.Errorf("verify the archive: %w", err)
		}
		found := printProblems(c, &r)
		lost, unknown := found[postgres.Missing]+found[postgres.Damaged], found[postgres.Unknown]
		var errs []error
		switch {
		case r.NotOwner != nil && cmd.Forget:
			errs = append(errs, r.NotOwner)
		case r.NotOwner != nil:
			fmt.Fprintln(c.err, "warning:", r.NotOwner)
		case lost+unknown > 0 && cmd.Forget:
			errs = append(errs, cmd.forget(ctx, c, db, r.Problems, lost, unknown))
		}
		if lost+unknown > 0 && !cmd.Forget {
			errs = append(errs, errors.New("the bucket differs from the catalog: restore the objects, or give them up with --forget"))
		}
		if n := found[postgres.Unreadable]; n > 0 {
			errs = append(errs, fmt.Errorf("%s cannot be read: check the permissions and the storage class", plural(n, "object")))
		}
		if r.Unlisted != nil {
			errs = append(errs, fmt.Errorf("cannot look for unknown objects: %w; allow s3:ListBucket", r.Unlisted))
		}
		return errors.Join(errs...)
	})
}

// printProblems prints a report, and counts its problems by kind.
func printProblems(c *console, r *postgres.ArchiveReport) map[postgres.ProblemKind]int {
	found := map[postgres.ProblemKind]int{}
	out := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	for _, p := range r.Problems {
		found[p.Kind]++
		day, _, _ := strings.Cut(strings.TrimPrefix(p.Key, "day="), "/")
		fmt.Fprintf(out, "%s\t%s\t%s", day, p.Kind, p.Key)
		if p.Kind == postgres.Unreadable {
			fmt.Fprintf(out, "\t%v", errors.Unwrap(p.Err))
		}
		fmt.Fprintln(out)
	}
	_ = out.Flush() // like the other writes to the console
	fmt.Fprintf(c.out, "checked %s; problems: %d\n", plural(r.Checked, "object"), len(r.Problems))
	return found
}

func (cmd *verifyCommand) forget(ctx context.Context, c *console, db *postgres.DB, problems []postgres.ArchiveProblem, lost, unknown int) error {
	if !cmd.Yes {
		fmt.Fprintf(c.err, "Remove %s from the catalog, and delete the redundant ones among %s? This cannot be undone. [y/N] ", plural(lost, "object"), plural(unknown, "unknown object"))
		answer := bufio.NewScanner(c.in)
		if !answer.Scan() {
			fmt.Fprintln(c.err)
			return usageError{errors.New("no answer; pass --yes to continue without confirmation")}
		}
		if word := strings.ToLower(strings.TrimSpace(answer.Text())); word != "y" && word != "yes" {
			return errors.New("nothing was changed")
		}
	}
	kept, err := db.ForgetProblems(ctx, problems)
	if err != nil {
		return fmt.Errorf("give up objects: %w", err)
	}
	deleted := unknown
	for _, p := range problems {
		if p.Kind == postgres.Unknown && slices.Contains(kept, p.Key) {
			deleted--
		}
	}
	fmt.Fprintf(c.out, "gave up %s, and deleted %s\n", plural(lost, "object"), plural(deleted, "unknown object"))
	if len(kept) == 0 {
		return nil
	}
	for _, key := range kept {
		fmt.Fprintln(c.out, "kept", key)
	}
	return fmt.Errorf("kept %s that may have the only copy of some fixes; queries and erasures miss such objects, "+
		"so save what you need and delete them from the bucket (see docs/history.md#verifying)", plural(len(kept), "object"))
}
