package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/alecthomas/kong"
	"github.com/mattn/go-isatty"

	"github.com/kith-nearby/kith/node/config"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // it was asked for rightly and did not work
	exitUsage  = 2 // the command line or the configuration is wrong; trying again does not help
)

// console is all that a command has of the world around the process.
type console struct {
	in       io.Reader
	out, err io.Writer
	env      []string
	build    Build
	program  program
	now      func() time.Time
	end      func() // says what waits to be said; nil = nothing waits

	container container
}

// terminal reports whether w is one, for colours and lines that are rewritten.
func terminal(w io.Writer) bool {
	f, ok := behind(w).(*os.File)
	return ok && isatty.IsTerminal(f.Fd())
}

// commands is the command line, for kong.
type commands struct {
	Init    initCommand    `cmd:"" group:"Getting started" help:"Create a configuration file with new secrets."`
	Serve   serveCommand   `cmd:"" group:"Getting started" help:"Run a node."`
	Dev     devCommand     `cmd:"" group:"Getting started" help:"Run a temporary demo with simulated people."`
	Version versionCommand `cmd:"" group:"Getting started" help:"Print the version."`

	Invite  inviteCommand  `cmd:"" group:"Users" help:"Print a link and a QR code that sign a browser in."`
	Token   tokenCommand   `cmd:"" group:"Users" help:"Print a user token."`
	User    userCommand    `cmd:"" group:"Users" help:"List, remove, suspend and disconnect users."`
	Device  deviceCommand  `cmd:"" group:"Users" help:"Add, list and revoke the keys of phones and browsers."`
	Reports reportsCommand `cmd:"" group:"Users" help:"List and close the reports that strangers make of each other."`

	Status statusCommand `cmd:"" group:"Monitoring and operation" help:"Show the status of a node and its cluster."`
	Top    topCommand    `cmd:"" group:"Monitoring and operation" help:"Show live statistics of a node."`
	Why    whyCommand    `cmd:"" group:"Monitoring and operation" help:"Explain why one user does or does not see another nearby."`
	Doctor doctorCommand `cmd:"" group:"Monitoring and operation" help:"Check a node's configuration, database, Redis and system limits."`
	Config configCommand `cmd:"" group:"Monitoring and operation" help:"Check or print the configuration."`
	Drain  drainCommand  `cmd:"" group:"Monitoring and operation" help:"Disconnect a node's clients gracefully and stop it."`
	Room   roomCommand   `cmd:"" group:"Monitoring and operation" help:"List rooms, or inspect one and its actor."`
	Actor  actorCommand  `cmd:"" group:"Monitoring and operation" help:"List, inspect and remove durable actors."`
	Feed   feedCommand   `cmd:"" group:"Monitoring and operation" help:"Follow the location feed, or manage its servers."`

	Import  importCommand  `cmd:"" group:"Data" help:"Import data into the database."`
	Export  exportCommand  `cmd:"" group:"Data" help:"Export data from a running node."`
	History historyCommand `cmd:"" group:"Data" help:"Maintain stored history."`
	Backup  backupCommand  `cmd:"" group:"Data" help:"Back up the SQLite database, even while the node is running."`
	Restore restoreCommand `cmd:"" group:"Data" help:"Replace the SQLite database with a backup, or finish a restore of PostgreSQL."`
	Migrate migrateCommand `cmd:"" group:"Data" help:"Upgrade the database's tables without starting a node."`
	Move    moveCommand    `cmd:"" group:"Data" help:"Copy a stopped node's SQLite database to PostgreSQL."`

	Replay replayCommand `cmd:"" group:"Testing" help:"Replay recorded positions over WebSockets."`
	Sim    simCommand    `cmd:"" group:"Testing" help:"Simulate users and verify what they see."`
}

const about = `Kith is a server for sharing live locations with friends.

Exit codes: 0 success, 1 failure, 2 invalid command line or configuration.`

// usageError is a fault in what was asked for.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// exited is how kong ends a command that only prints, such as --help.
type exited int

func run(args []string, c *console) (code int) {
	defer func() {
		switch e := recover().(type) {
		case nil:
		case exited:
			code = int(e)
		default:
			panic(e)
		}
	}()
	c.err = c.named(c.err)
	parser, err := newParser(c)
	if err != nil {
		panic(err) // the tags of commands are wrong, which every test of a command shows
	}
	if len(args) == 0 {
		args, parser.Exit = []string{"--help"}, func(int) { panic(exited(exitUsage)) }
	}
	parsed, err := parser.Parse(args)
	if err != nil {
		return c.fail(usageError{fmt.Errorf("%w; see kith --help", err)})
	}
	defer func() {
		if c.end != nil {
			c.end()
		}
	}()
	return c.fail(parsed.Run(c))
}

func newParser(c *console) (*kong.Kong, error) {
	return kong.New(&commands{},
		kong.Name("kith"), kong.Description(about),
		kong.Writers(c.named(c.out), c.err),
		kong.Exit(func(code int) { panic(exited(code)) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: 100}),
		kong.Bind(c),
		durationFlags(),
	)
}

// fail prints err, if it is one, and returns the exit code for it.
func (c *console) fail(err error) int {
	if err == nil {
		return exitOK
	}
	fmt.Fprintf(c.err, "kith: %v\n", c.container.withVolumeRemedy(err))
	var (
		usage  usageError
		faults config.Faults
	)
	if errors.As(err, &usage) || errors.As(err, &faults) {
		return exitUsage
	}
	return exitFailed
}
