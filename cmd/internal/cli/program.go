package cli

import (
	"cmp"
	"context"
	"io"
	"log"
	"log/slog"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

// program is what another program adds to the command line. The zero value is kith itself.
type program struct {
	name    string // by which the user has called it
	options node.Options
	started func(context.Context, *node.Node) error // nil = none
}

// plainName matches the names that need no quoting in a shell or in JSON.
var plainName = regexp.MustCompile(`^[\w.+-]+$`)

func programName(path string) string {
	if name := strings.TrimSuffix(filepath.Base(path), ".exe"); plainName.MatchString(name) {
		return name
	}
	return "kith"
}

// nodeOptions makes c the console of a server, and returns the options of its nodes.
func (c *console) nodeOptions(cfg config.Log) node.Options {
	opt, dropped := c.program.options, c.serve()
	opt.Version = c.versionName()
	if opt.Log != nil {
		return opt
	}
	opt.Log, opt.Command.Dropped = newLogger(c.err, cfg), dropped
	if c.program.name != "" {
		// SetDefault also redirects package log, but log.Fatal would exit before the outlet has written its line.
		to, flags := log.Writer(), log.Flags()
		slog.SetDefault(opt.Log)
		log.SetOutput(to)
		log.SetFlags(flags)
	}
	return opt
}

// named returns a writer that names the program where a text for people names the kith command.
// It must not be used for data.
func (c *console) named(w io.Writer) io.Writer {
	if name := cmp.Or(c.program.name, "kith"); name != "kith" {
		return &renamer{to: w, template: []byte("${1}" + name + "${2}")}
	}
	return w
}

// mention matches kith as the prefix of a message, or before a command or a flag.
var mention = regexp.MustCompile(`(^|[\s"(])kith(: | (?:--|<|(?:` + commandNames() + `)\b))`)

type renamer struct {
	to       io.Writer
	template []byte
}

// Write implements io.Writer.
func (r *renamer) Write(p []byte) (int, error) {
	if _, err := r.to.Write(mention.ReplaceAll(p, r.template)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// commandNames lists the top-level commands as alternatives of a regular expression.
func commandNames() string {
	var names []string
	for field := range reflect.TypeFor[commands]().Fields() {
		names = append(names, strings.ToLower(field.Name))
	}
	return strings.Join(names, "|")
}
