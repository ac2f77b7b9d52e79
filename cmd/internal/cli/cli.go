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
	release  string // the version set by the linker; "" = none
	now      func() time.Time
	end      func() // says what waits to be said; nil = nothing waits
}

// terminal reports whether w is one, for colours and lines that are rewritten.
func terminal(w io.Writer) bool {
	f, ok := behind(w).(*os.File)
	return ok && isatty.IsTerminal(f.Fd())
}

// commands is the command line, for kong.
type commands struct {
	Init    initCommand    `cmd:"" help:"Create a configuration file with new secrets."`
	Serve   serveCommand   `cmd:"" help:"Run a node."`
	Dev     devCommand     `cmd:"" help:"Run a temporary demo with simulated people."`
	Invite  inviteCommand  `cmd:"" help:"Print a link and a QR code that sign a browser in."`
	User    userCommand    `cmd:"" help:"List, remove, suspend and disconnect users."`
	Device  deviceCommand  `cmd:"" help:"Add, list and revoke the keys of phones and browsers."`
	Token   tokenCommand   `cmd:"" help:"Print a user token."`
	Import  importCommand  `cmd:"" help:"Import data into the database."`
	Export  exportCommand  `cmd:"" help:"Export data from a running node."`
	History historyCommand `cmd:"" help:"Maintain stored history."`
	Replay  replayCommand  `cmd:"" help:"Replay recorded positions over WebSockets."`
	Sim     simCommand     `cmd:"" help:"Simulate users and verify what they see."`
	Config  configCommand  `cmd:"" help:"Check or print the configuration."`
	Status  statusCommand  `cmd:"" help:"Show the status of a node and its cluster."`
	Doctor  doctorCommand  `cmd:"" help:"Check a node's configuration, database, Redis and system limits."`
	Top     topCommand     `cmd:"" help:"Show live statistics of a node."`
	Feed    feedCommand    `cmd:"" help:"Follow the location feed, or manage its servers."`
	Drain   drainCommand   `cmd:"" help:"Disconnect a node's clients gracefully and stop it."`
	Backup  backupCommand  `cmd:"" help:"Back up the SQLite database, even while the node is running."`
	Restore restoreCommand `cmd:"" help:"Replace the SQLite database with a backup."`
	Move    moveCommand    `cmd:"" help:"Copy a stopped node's SQLite database to PostgreSQL."`
	Version versionCommand `cmd:"" help:"Print the version."`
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
	parser, err := newParser(c)
	if err != nil {
		panic(err) // the tags of commands are wrong, which every test of a command shows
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
		kong.Writers(c.out, c.err),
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
	fmt.Fprintf(c.err, "kith: %v\n", err)
	var (
		usage  usageError
		faults config.Faults
	)
	if errors.As(err, &usage) || errors.As(err, &faults) {
		return exitUsage
	}
	return exitFailed
}
