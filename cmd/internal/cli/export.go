package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/presence"
)

type exportCommand struct {
	History exportHistoryCommand `cmd:"" help:"Export the location history of all or selected users to a Parquet file."`
}

type exportHistoryCommand struct {
	File   string   `arg:"" default:"history.parquet" help:"The file to create; defaults to history.parquet. Use - for standard output."`
	Format string   `enum:"parquet" default:"parquet" help:"File format. The HTTP API also offers CSV, GPX and GeoJSON."`
	User   []string `sep:"none" placeholder:"USER,..." help:"Export only these users; may be repeated."`
	From   string   `placeholder:"TIME" help:"Start, inclusive: a date, a time or Unix milliseconds."`
	To     string   `placeholder:"TIME" help:"End, exclusive; a date means the start of that day."`
	TZ     string   `name:"tz" placeholder:"ZONE" help:"Time zone of --from and --to, such as Europe/Berlin; defaults to UTC."`
	nodeTarget
}

// Help shows examples.
func (exportHistoryCommand) Help() string {
	return `The file contains exact positions, regardless of sharing settings, and is readable only by
its owner. It appears under its name only when it is complete. Fixes at 0, 0 are omitted.

` + operatorHelp + `

Examples:

  kith export history --format parquet
  kith export history may.parquet --user anna,ben --from 2026-05-01 --to 2026-06-01`
}

// Run exports.
func (cmd *exportHistoryCommand) Run(c *console) error {
	users, err := cmd.users()
	if err != nil {
		return err
	}
	if cmd.File == "-" && terminal(c.out) {
		return usageError{errors.New("the output is binary; name a file or redirect it")}
	}
	base, key, err := cmd.endpoint(c)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	progress := &exportProgress{show: lineShower(c.err, 0), shown: time.Now()}
	history := &historyClient{base: base, local: cmd.URL == "", key: key, query: url.Values{"from": {cmd.From}, "to": {cmd.To}, "tz": {cmd.TZ}}, status: progress.status}
	export := func(w io.Writer) error {
		file := newParquetWriter(w)
		if err := history.read(ctx, users, func(user presence.PublicID, fixes []httpapi.RowBody) error {
			fixes = slices.DeleteFunc(fixes, func(f httpapi.RowBody) bool { return f.Lat == 0 && f.Lng == 0 })
			progress.add(user, len(fixes))
			return file.write(user, fixes)
		}); err != nil {
			return err // without a footer, no reader accepts what was written
		}
		return file.Close()
	}
	report, target := c.out, cmd.File
	if cmd.File == "-" {
		report, target, err = c.err, "standard output", export(c.out)
	} else {
		err = createAtomically(cmd.File, export)
	}
	progress.show("", 0)
	if err != nil {
		return fmt.Errorf("export to %s failed: %w", target, err)
	}
	_, err = fmt.Fprintf(report, "exported to %s: %v\n", target, progress)
	return err
}

// users returns the sorted ids of --user. An empty one is an error, so that an unset shell
// variable does not export everybody.
func (cmd *exportHistoryCommand) users() (users []presence.PublicID, err error) {
	for _, list := range cmd.User {
		for text := range strings.SplitSeq(list, ",") {
			user, err := presence.ParseExistingID(strings.TrimSpace(text))
			if err != nil {
				return nil, usageError{fmt.Errorf("--user %q: %w", text, err)}
			}
			users = append(users, user)
		}
	}
	slices.Sort(users)
	return slices.Compact(users), nil
}

// createAtomically makes a private file that has its name only once it is complete.
func createAtomically(name string, write func(io.Writer) error) error {
	free := func() error {
		if _, err := os.Lstat(name); err == nil {
			return errors.New("the file exists; remove it or choose another name")
		}
		return nil
	}
	if err := free(); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.partial")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close(), free()); err != nil {
		return err
	}
	return os.Rename(f.Name(), name)
}

type exportProgress struct {
	show         func(string, time.Duration)
	shown        time.Time
	fixes, users int64
	last         presence.PublicID
}

func (p *exportProgress) add(user presence.PublicID, fixes int) {
	if p.fixes += int64(fixes); fixes > 0 && user != p.last {
		p.users, p.last = p.users+1, user
	}
}

func (p *exportProgress) status(doing string) {
	if time.Since(p.shown) >= 2*time.Second {
		p.shown = time.Now()
		p.show(fmt.Sprintf("%s: %v", doing, p), 0)
	}
}

func (p *exportProgress) String() string {
	return fmt.Sprintf("fixes %s, users %s", humanize.Comma(p.fixes), humanize.Comma(p.users))
}
