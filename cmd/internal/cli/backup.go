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

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/presence"
)

type backupCommand struct {
	File string `arg:"" help:"The file to create; - writes to standard output."`
	source
}

// Help shows examples.
func (backupCommand) Help() string {
	return `The node may be running. The backup is verified, has every fix acknowledged before
the command began, and is readable only by its owner. A backup to standard output needs room
for a temporary copy beside the database.

Examples:

  kith backup monday.db --config kith.yaml
  docker exec CONTAINER kith backup - > monday.db`
}

// Run writes a backup.
func (cmd *backupCommand) Run(c *console) error {
	database, err := cmd.sqliteFile(c)
	if err != nil {
		return err
	}
	if cmd.File == stream {
		return streamBackup(c, database)
	}
	if err := copyDatabase(c, database, cmd.File, sqlite.Backup); err != nil {
		return err
	}
	return printCopied(c, database, cmd.File)
}

type restoreCommand struct {
	File     string `arg:"" optional:"" help:"A file written by kith backup; - reads standard input."`
	Verbatim bool   `help:"Restore the backup as it is: erased users, revoked keys and wider shares return."`
	InPlace  bool   `help:"Instead of reading a file, finish the restore of a database that other tools have restored, such as pg_restore."`
	source
}

// Help shows examples.
func (restoreCommand) Help() string {
	return `Stop the node first. The backup is verified before anything changes, and the current
database is renamed, not deleted. Erasures, revocations, blocks and other restrictions that
the current database has and the backup lacks are reapplied. So are deletions of history
and the closing of reports.

Without a current database that continues the backup, and with --in-place, all follow links,
invites, guests, push subscriptions and ntfy topics end. The command lists the users who
have lost notifications.

Examples:

  kith restore monday.db --config kith.yaml
  kith restore monday.db --verbatim --config kith.yaml
  kith restore --in-place --config kith.yaml
  docker run --rm -i -v VOLUME:/data IMAGE restore - < monday.db`
}

// Run restores a backup.
func (cmd *restoreCommand) Run(c *console) error {
	switch {
	case cmd.InPlace && (cmd.File != "" || cmd.Verbatim):
		return usageError{errors.New("--in-place changes the configured database, and takes neither a file nor --verbatim")}
	case cmd.InPlace:
		return cmd.inPlace(c)
	case cmd.File == "":
		return usageError{errors.New("name a file written by kith backup, or after pg_restore, use --in-place")}
	}
	database, err := cmd.sqliteFile(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(database), 0o700); err != nil {
		return err
	}
	if cmd.File != stream {
		return cmd.replace(c, database, cmd.File, cmd.File)
	}
	file, remove, err := newSpool(database, c.now())
	if err != nil {
		return err
	}
	defer remove()
	if err := receiveBackup(c, file); err != nil {
		return err
	}
	return cmd.replace(c, database, file, "standard input")
}

// replace restores the backup in file, which messages call name.
func (cmd *restoreCommand) replace(c *console, database, file, name string) error {
	if endsWithinPage(file) {
		return fmt.Errorf("%s is cut off, and not a complete Kith database; copy the backup again, or use an earlier one", name)
	}
	o := sqlite.RestoreOptions{
		Aside: database + asideInfix + c.now().UTC().Format(asideTime), Earlier: databasesSetAside(database), Verbatim: cmd.Verbatim, Now: c.now(),
	}
	var report sqlite.RestoreReport
	var ended ending.Report
	err := copyDatabase(c, file, database, func(ctx context.Context, from, to string) (err error) {
		report, err = sqlite.Restore(ending.WithReport(ctx, &ended), from, to, o)
		return err
	})
	if err == nil {
		err = printCopied(c, name, database)
	}
	if _, absent := os.Stat(o.Aside); absent == nil {
		fmt.Fprintf(c.out, "the previous database is %s; delete it when you no longer need it\n", o.Aside)
	}
	if err == nil {
		cmd.printReport(c, database, report, ended)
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

func (cmd *restoreCommand) printReport(c *console, database string, r sqlite.RestoreReport, ended ending.Report) {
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
	fmt.Fprintln(c.out, "users, friendships, places and positions that were added after the backup are not restored")
	printEnded(c, ended)
	if r.Gap != nil {
		warnOfGap(c, r.Gap, ended, "If you have a readable copy of the latest database, put it at "+database+" and restore again.")
	}
}

// printEnded says what a restore has ended, so that the operator can tell the users.
func printEnded(c *console, r ending.Report) {
	if r.Unverified {
		fmt.Fprintf(c.out, "ended, because users may have ended them after the backup:\n  follow links: %d\n  invites: %d\n  guests and viewers: %d\n", r.Links, r.Invites, r.Guests)
	}
	list := func(users []presence.PublicID, heading string) {
		if len(users) > 0 {
			fmt.Fprintln(c.out, heading)
		}
		for _, user := range users {
			fmt.Fprintln(c.out, " ", user)
		}
	}
	list(r.Calling, "the SOS of these users has ended without notice; they may still need help:")
	list(r.Unalerted, "these users have lost notifications through Web Push or ntfy, even of an SOS, and must turn them on again:")
	list(r.Keyless, "these users have set up an app or a browser since the backup; it cannot send positions or an SOS until they set it up again:")
}

func warnOfGap(c *console, gap error, ended ending.Report, remedy string) {
	links := ""
	if !ended.Unverified {
		links = "\nSo may follow links, invites, guests and push subscriptions."
	}
	fmt.Fprintf(c.err, `kith: warning: %v.
Anything withdrawn after the backup may have returned: erased users and their history,
revoked keys, ended friendships, wider shares, meeting strangers, and room memberships.%s
Later blocks, suspensions and disconnects may be missing.
%s
Otherwise start the node, and before clients can reach it, remove, suspend or disconnect those
users again (kith user) and revoke lost devices (kith device list, kith device revoke). Ask
users to check their friends, blocks and shares.
`, gap, links, remedy)
}

func (s *source) sqliteFile(c *console) (string, error) {
	cfg, err := s.forDatabase(c)
	if err != nil {
		return "", err
	}
	if !strings.HasPrefix(cfg.Store.URL, "sqlite:") {
		return "", usageError{errors.New("store.url names PostgreSQL; use pg_dump and pg_restore, and then kith restore --in-place")}
	}
	return database.File(&cfg), nil
}

// copyDatabase runs a backup or a restore and shows its progress.
func copyDatabase(c *console, from, to string, copyFile func(ctx context.Context, from, to string) error) error {
	ctx, stop := untilSignal(context.Background())
	defer stop()
	done := make(chan error, 1)
	go func() { done <- copyFile(ctx, from, to) }()
	for show := lineShower(c.err, 0); ; {
		select {
		case <-time.After(2 * time.Second):
			show(fmt.Sprintf("copying and verifying: %s of about %s", fileSize(to+sqlite.PartialSuffix), fileSize(from)), 0)
		case err := <-done:
			show("", 0)
			return err
		}
	}
}

func printCopied(c *console, from, to string) error {
	_, err := fmt.Fprintf(c.out, "copied %s to %s (%s, verified)\n", from, to, fileSize(to))
	return err
}

func fileSize(path string) string {
	info, err := os.Stat(path)
	if err != nil {
		return "0 B"
	}
	return humanize.IBytes(uint64(info.Size()))
}
