package main

import (
	"regexp"
	"slices"
)

// growth says how a row's job grows with the size of the world. Its value is the most that the
// cost may grow at ten times the size.
type growth float64

const (
	constant  growth = 2
	linear    growth = 15
	quadratic growth = 150 // only for a room's broadcast by everybody
)

type database string

const (
	onSQLite   database = "SQLite"
	onPostgres database = "PostgreSQL"
)

// presenceOf says what is running when a row begins.
type presenceOf int

const (
	hubOnline       presenceOf = iota // the node, the crowd, and the hub's socket
	hubOffline                        // the node and the crowd
	nodeStopped                       // nothing
	stoppedIfSQLite                   // as hubOnline on PostgreSQL
)

// row is one workload. Each call runs all its steps, so the last ones undo what would affect other rows.
type row struct {
	steps    []step
	growth   growth
	variant  string
	app      string   // the tracking app whose request this is
	calls    int      // at most; 0 = as the flag says
	database database // "" = both
	begins   presenceOf
	ownHub   bool // it ruins its hub, or needs one that has made no call
	alone    bool // it stops the node, so there are no bystanders

	group *group
	hub   int
}

func flat(steps ...step) row    { return row{steps: steps, growth: constant} }
func growing(steps ...step) row { return row{steps: steps, growth: linear} }
func square(steps ...step) row  { return row{steps: steps, growth: quadratic} }

func (r row) named(variant string) row { r.variant = variant; return r }
func (r row) ofApp(id string) row      { r.app, r.variant = id, id; return r }
func (r row) times(calls int) row      { r.calls = calls; return r }
func (r row) only(db database) row     { r.database = db; return r }
func (r row) with(p presenceOf) row    { r.begins = p; return r }
func (r row) spendingHub() row         { r.ownHub, r.calls = true, 1; return r }
func (r row) withoutBystanders() row   { r.alone = true; return r }

// operation is the route, message or command of the timed step.
func (r row) operation() string {
	return r.steps[slices.IndexFunc(r.steps, func(s step) bool { return s.isTimed })].operation
}

func (r row) name() string {
	if r.variant == "" {
		return r.operation()
	}
	return r.operation() + ", " + r.variant
}

// group is rows that need the same parts of a world.
type group struct {
	needs []*part
	// oneHub gives all rows a hub of the group's own, for state that they share.
	oneHub bool
	// integrated runs the node with a webhook and the feed, which would add to the cost of other rows.
	integrated bool
	rows       []row
}

// groups run in this order: those that restart or stop the node are last.
var groups = []*group{
	&socketRows, &friendRows, &deviceRows, &alertRows, &appRows, &historyRows, &operatorRows, &actorRows,
	&strangerRows, &roomRows, &lockoutRows, &erasureRows, &integrationRows, &maintenanceRows,
}

// selectRows returns the rows whose names match, each with its hub.
func selectRows(only *regexp.Regexp) (rows []row) {
	lastHub := sharedHubs - 1
	for _, g := range groups {
		if g.oneHub {
			lastHub++
		}
		groupHub := lastHub
		for _, r := range g.rows {
			if !only.MatchString(r.name()) {
				continue
			}
			switch r.group = g; {
			case r.ownHub:
				lastHub++
				r.hub = lastHub
			case g.oneHub:
				r.hub = groupHub
			default:
				r.hub = len(rows) % sharedHubs
			}
			rows = append(rows, r)
		}
	}
	return rows
}
