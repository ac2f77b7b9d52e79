package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/store/sqlite"
)

type backupCommand struct {
	File string `arg:"" help:"The file to create."`
	source
}

// Help shows examples.
func (backupCommand) Help() string {
	return `The node may be running. The backup is verified, has every fix acknowledged before
the command began, and is readable only by its owner.

Examples:

  kith backup monday.db --config kith.yaml`
}

// Run writes a backup.
func (cmd *backupCommand) Run(c *console) error {
	database, err := cmd.sqliteFile(c)
	if err != nil {
		return err
	}
	return copyDatabase(c, database, cmd.File, sqlite.Backup)
}

type restoreCommand struct {
	File     string `arg:"" help:"A file written by kith backup."`
	Verbatim bool   `help:"Restore the backup as it is: erased users, revoked keys and wider shares return."`
	source
}

// Help shows examples.
func (restoreCommand) Help() string {
	return `Stop the node first. The backup is verified before anything changes, and the current
database is renamed, not deleted. Erasures, revocations, blocks and other restrictions that
the current database has and the backup lacks are reapplied. Deletions of history ranges
are not: repeat them.

Examples:

  kith restore monday.db --config kith.yaml
  kith restore monday.db --verbatim --config kith.yaml`
}

// Run restores a backup.
func (cmd *restoreCommand) Run(c *console) error {
	database, err := cmd.sqliteFile(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(database), 0o700); err != nil {
		return err
	}
	o := sqlite.RestoreOptions{
		Aside: database + asideInfix + c.now().UTC().Format(asideTime), Earlier: databasesSetAside(database), Verbatim: cmd.Verbatim, Now: c.now(),
	}
	var report sqlite.RestoreReport
	err = copyDatabase(c, cmd.File, database, func(ctx context.Context, from, to string) (err error) {
		report, err = sqlite.RestoreWith(ctx, from, to, o)
		return err
	})
	if _, absent := os.Stat(o.Aside); absent == nil {
		fmt.Fprintf(c.out, "the previous database is %s; delete it when you no longer need it\n", o.Aside)
	}
	if err == nil {
		cmd.printReport(c, database, report)
	}
	return err
}

// A replaced database is kept as DATABASE.before-TIME.
const asideInfix, asideTime = ".before-", "20060102T150405.000"

// databasesSetAside lists the databases that earlier restores replaced.
func databasesSetAside(database string) (all []string) {
	entries, _ := os.ReadDir(filepath.Dir(database))
	for _, e := range entries {
		when, ok := strings.CutPrefix(e.Name(), filepath.Base(database)+asideInfix)
		if _, err := time.Parse(asideTime, when); ok && err == nil {
			all = append(all, filepath.Join(filepath.Dir(database), e.Name()))
		}
	}
	return all
}

func (cmd *restoreCommand) printReport(c *console, database string, r sqlite.RestoreReport) {
	sources := make([]string, len(r.Sources))
	for i, path := range r.Sources {
		if sources[i] = filepath.Base(path); path == database {
			sources[i] = "the previous database"
		}
	}
	switch {
	case len(r.Applied) > 0:
		fmt.Fprintf(c.out, "reapplied from %s:\n", strings.Join(sources, " and "))
		for _, a := range r.Applied {
			fmt.Fprintf(c.out, "  %s: %d\n", a.Kind, a.Count)
		}
	case cmd.Verbatim:
		r.Gap = errors.New("the backup was restored verbatim")
	case r.Gap == nil:
		fmt.Fprintln(c.out, "no restrictions since the backup; nothing to reapply")
	}
	if r.Gap != nil {
		fmt.Fprintf(c.err, `kith: warning: %v.
Anything withdrawn after the backup may have returned: erased users and their history,
revoked keys, used or cancelled invites, ended friendships, wider shares, meeting strangers,
and room memberships. Later blocks, suspensions and disconnects may be missing.
If you have a readable copy of the latest database, put it at %s and restore again.
Otherwise start the node, and before clients can reach it, remove, suspend or disconnect those
users again (kith user) and revoke lost devices (kith device list, kith device revoke). Ask
users to check their friends, blocks and shares.
`, r.Gap, database)
	}
}

func (s *source) sqliteFile(c *console) (string, error) {
	cfg, _, err := s.load(c, nil)
	if err != nil {
		return "", err
	}
	if !strings.HasPrefix(cfg.Store.URL, "sqlite:") {
		return "", usageError{errors.New("store.url names PostgreSQL; use pg_dump and pg_restore")}
	}
	return node.DatabaseFile(&cfg), nil
}

// copyDatabase runs a backup or a restore and shows its progress.
func copyDatabase(c *console, from, to string, copyFile func(ctx context.Context, from, to string) error) error {
	size := func(path string) string {
		info, err := os.Stat(path)
		if err != nil {
			return "0 B"
		}
		return humanize.IBytes(uint64(info.Size()))
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	done := make(chan error, 1)
	go func() { done <- copyFile(ctx, from, to) }()
	for show := lineShower(c.err, 0); ; {
		select {
		case <-time.After(2 * time.Second):
			show(fmt.Sprintf("copying and verifying: %s of about %s", size(to+sqlite.PartialSuffix), size(from)), 0)
		case err := <-done:
			show("", 0)
			if err == nil {
				_, err = fmt.Fprintf(c.out, "copied %s to %s (%s, verified)\n", from, to, size(to))
			}
			return err
		}
	}
}
