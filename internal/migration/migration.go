// Package migration describes the migrations of a database, and decides which releases can use a schema.
//
// Each migration declares the oldest release that can use its result, in a line such as
//
//	-- Oldest release: 0.6
//
// Name an earlier release than your own only if its nodes can start on the result, and lose or
// reveal nothing there: they ignore new tables, and leave new columns to their defaults.
// They do not start without a table, column, view, trigger or function of their own schema.
// The database records the highest declaration, which an older program compares with its own release.
package migration

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store"
)

// Release is a release number, as 100 × major + minor. Zero means unknown.
type Release int

const (
	// Current is the release of this tree.
	Current Release = 13
	// lastUndeclared is the last release that neither declares nor reads what a schema needs.
	lastUndeclared Release = 5
)

// UpgradeAdvice says what to do about running nodes that are more than one release older than Current.
var UpgradeAdvice = fmt.Sprintf("upgrade all nodes to Kith %v first, or stop all of them before you start %v", Current-1, Current)

func (r Release) String() string { return fmt.Sprintf("%d.%d", r/100, r%100) }

// ParseRelease reads the result of String. It returns 0 for other text.
func ParseRelease(text string) Release {
	var major, minor uint8
	if _, err := fmt.Sscanf(text, "%d.%d", &major, &minor); err != nil {
		return 0
	}
	if r := 100*Release(major) + Release(minor); r.String() == text {
		return r
	}
	return 0
}

// File is one migration.
type File struct{ Name, SQL string }

var declaration = regexp.MustCompile(`(?m)^-- Oldest release: (\S+)\r?$`)

func (f File) declared() Release {
	if m := declaration.FindStringSubmatch(f.SQL); m != nil {
		return ParseRelease(m[1])
	}
	return 0
}

// Series is the migrations of one schema. Files[i] leads to version i+1.
type Series struct {
	Name       string // "store" or "history"
	Files      []File
	Undeclared int // the version of release 0.5
}

type futureKey string

// WithFuture is for tests. A PostgreSQL database that is opened with the result gets these
// migrations after those of the named series, as it would from a later release.
func WithFuture(ctx context.Context, series string, files ...File) context.Context {
	return context.WithValue(ctx, futureKey(series), files)
}

// Load returns s with the embedded files that match a pattern.
func (s Series) Load(ctx context.Context, embedded fs.FS, pattern string) Series {
	names, _ := fs.Glob(embedded, pattern) // the pattern is a valid constant
	for _, name := range names {
		text, _ := fs.ReadFile(embedded, name) // listed above
		s.Files = append(s.Files, File{strings.TrimSuffix(path.Base(name), ".sql"), string(text)})
	}
	future, _ := ctx.Value(futureKey(s.Name)).([]File)
	s.Files = slices.Concat(s.Files, future)
	return s
}

// Validate reports the files whose number or declaration is wrong.
func (s Series) Validate() error {
	var faults []error
	for i, f := range s.Files {
		if !strings.HasPrefix(f.Name, fmt.Sprintf("%05d_", i+1)) {
			faults = append(faults, fmt.Errorf("%s: number it %05d", f.Name, i+1))
		}
		if r := f.declared(); i >= s.Undeclared && (r <= lastUndeclared || r > Current) {
			faults = append(faults, fmt.Errorf(`%s: add the line "-- Oldest release: %v", or name the oldest release from %v on that can use the result`,
				f.Name, Current, lastUndeclared+1))
		}
	}
	return errors.Join(faults...)
}

// Oldest returns the release that a version of the series needs. Before the schema of 0.5 it is an upper bound.
func (s Series) Oldest(version int) Release {
	oldest := lastUndeclared
	for _, f := range s.Files[min(s.Undeclared, version):version] {
		if r := f.declared(); r > lastUndeclared {
			oldest = max(oldest, r)
		} else {
			oldest = max(oldest, Current)
		}
	}
	return oldest
}

// ErrNewer is the cause of store.SchemaStatus.Refusal.
var ErrNewer = errors.New("this database was written by a newer version of Kith")

// Status describes a database at a version. recorded is the release that the database
// names for that version, or 0.
func (s Series) Status(version int, recorded Release) store.SchemaStatus {
	status := store.SchemaStatus{Name: s.Name, Version: max(version, 0), Newest: len(s.Files)}
	if status.Version <= status.Newest {
		for _, f := range s.Files[status.Version:] {
			status.Pending = append(status.Pending, f.Name)
		}
		status.Oldest = s.Oldest(status.Newest).String()
		return status
	}
	remedy := "that version"
	if recorded != 0 {
		status.Oldest, remedy = recorded.String(), fmt.Sprintf("Kith %v or later", recorded)
	}
	if recorded == 0 || recorded > Current {
		status.Refusal = fmt.Errorf("%w (%s schema %d; this program, %v, knows %d): use %s, or restore a backup from before the upgrade",
			ErrNewer, s.Name, version, Current, status.Newest, remedy)
	}
	return status
}
