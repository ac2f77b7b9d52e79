// Command width measures every route, WebSocket message, tracking app's request and command at two
// sizes, on a real node with SQLite and with PostgreSQL: make bench-width. It needs Linux.
//
// All dimensions of a world grow together (size.go). A row is a list of steps, of which one is timed
// (step.go), and declares how its job grows. The files rows_*.go have the rows. meter.go explains the
// figures, and table.go their limits.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/binary"
)

// options are what the flags select.
type options struct {
	kith     string // the path of the command
	seed     uint64
	calls    int           // of a row, at most
	timeout  time.Duration // of a step
	progress io.Writer
}

func main() {
	if err := attempt(command); err != nil {
		fmt.Fprintln(os.Stderr, "width:", err)
		os.Exit(1)
	}
}

func command() {
	o := options{progress: os.Stderr}
	only := flag.String("only", "", "rows to run, as a regular expression, for example -only 'alerts|^kith user'")
	databases := flag.String("databases", "SQLite,PostgreSQL", "databases to run on")
	small := flag.Int("size", 500, "size of the small world, a multiple of 50 up to 500; the large one has ten times this")
	flag.Uint64Var(&o.seed, "seed", 1, "seed of the positions and friendships")
	flag.IntVar(&o.calls, "calls", 4, "calls of a cheap row, including the first")
	flag.DurationVar(&o.timeout, "timeout", 30*time.Second, "a step that takes longer fails")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	rows := selectRows(must(regexp.Compile(*only)))
	require(len(rows) > 0, "no row matches %q", *only)
	dir := must(os.MkdirTemp("", "kith-width-"))
	defer os.RemoveAll(dir)
	o.kith = must(binary.Build(dir))

	began := time.Now()
	var lines []line
	for name := range strings.SplitSeq(*databases, ",") {
		db := database(name)
		require(db == onSQLite || db == onPostgres, "unknown database %q; use SQLite or PostgreSQL", name)
		here := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.database != "" && r.database != db })
		before, after := o.run(ctx, db, size(*small), here), o.run(ctx, db, size(*small*10), here)
		for i, r := range here {
			lines = append(lines, line{r, db, before[i], after[i]})
		}
	}
	printTable(os.Stdout, lines)
	fmt.Printf("\nSmall: %v.\nLarge: %v.\nSeed %d; took %v.\n", size(*small), size(*small*10), o.seed, time.Since(began).Round(time.Second))
}

// run builds one world, and measures the rows in it.
func (o options) run(ctx context.Context, db database, n size, rows []row) []result {
	if len(rows) == 0 {
		return nil
	}
	began := time.Now()
	say := func(format string, args ...any) {
		fmt.Fprintf(o.progress, "%s %d, %3.0f s: %s\n", db, n, time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
	w := newWorld(ctx, o, db, n)
	defer w.close()
	say("seeding")
	w.build(rows)
	results := make([]result, len(rows))
	for i, r := range rows {
		check(ctx.Err())
		results[i] = w.measureRow(r)
		say("%d/%d %s: %v", i+1, len(rows), r.name(), results[i])
	}
	return results
}

// failure is the panic with which a step ends its row. It keeps error handling out of the workloads.
type failure struct{ error }

// attempt returns the failure of f, if any.
func attempt(f func()) (err error) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case failure:
			err = cause.error
		default:
			panic(cause)
		}
	}()
	f()
	return nil
}

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(ok bool, format string, args ...any) {
	if !ok {
		check(fmt.Errorf(format, args...))
	}
}

// inParallel calls f for 0 to n-1, some at a time, and fails if a call fails.
func inParallel(n int, f func(i int)) {
	const workers = 16
	done := make(chan error)
	for first := range workers {
		go func() {
			done <- attempt(func() {
				for i := first; i < n; i += workers {
					f(i)
				}
			})
		}()
	}
	var failed error
	for range workers {
		if err := <-done; err != nil {
			failed = err
		}
	}
	check(failed)
}
