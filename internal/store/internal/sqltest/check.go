package sqltest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// read is a step of a plan that reads a table.
type read struct {
	table string
	keys  []string // the leading columns of the index for which it looks up single values
	step  string   // in the database's words
}

// scans reports whether the read can visit rows of all users.
func (r read) scans() bool { return grows(r.table) && !slices.ContainsFunc(r.keys, selective) }

// planner explains statements under one set of statistics and settings.
type planner struct {
	name  string
	reads func(statement string) []read
}

// CheckSQLite fails for each scan in the workload. It takes two files with empty stores.
func (w *Workload) CheckSQLite(t *testing.T, plain, seeded string) {
	w.check(t, sqlstore.InSQLite, sqlitePlanners(t, plain, seeded))
}

// CheckPostgres fails for each scan in the workload. address selects an empty store, and a superuser.
func (w *Workload) CheckPostgres(t *testing.T, address string) {
	w.check(t, sqlstore.InPostgres, postgresPlanners(t, address))
}

func (w *Workload) check(t *testing.T, in sqlstore.Place, planners []planner) {
	statements := w.statements()
	t.Logf("%d statements", len(statements))
	used := map[string]bool{}
	for _, statement := range slices.Sorted(maps.Keys(statements)) {
		faults := map[string]bool{}
		for _, p := range planners {
			for _, r := range p.reads(statement) {
				for _, functions := range statements[statement] {
					if r.scans() && !excuse(in, r, functions, used) {
						faults[fmt.Sprintf("%s, in %s: %s", p.name, strings.Join(functions[:min(2, len(functions))], " > "), r.step)] = true
					}
				}
			}
		}
		assert.Empty(t, slices.Sorted(maps.Keys(faults)), "give this statement an index, or its job an entry in mayScan:\n%s", statement)
	}
	for _, name := range excusedIn(in) {
		assert.True(t, used[name], "%s has scanned nothing; if the whole test has run, remove it from mayScan", name)
	}
}
