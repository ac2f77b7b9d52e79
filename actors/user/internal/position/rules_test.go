package position_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A story is a few reports, and where they leave the user.
type story struct {
	rule string // decides the story
	name string
	want outcome
	play func(*caller)
}

type outcome struct {
	leader model.DeviceID
	north  int // metres from home
}

const noPosition = math.MinInt

func (s story) run() (c *caller, got outcome) {
	c = newCaller()
	s.play(c)
	got = outcome{c.set.Leader().ID, noPosition}
	if p := c.Position; p != nil {
		got.north = int(math.Round(math.Copysign(geo.Distance(home, p.At), float64(p.At.Lat-home.Lat))))
	}
	return c, got
}

var allStories = slices.Concat(stories, sosStories, boundaryStories)

func TestStories(t *testing.T) {
	for _, s := range allStories {
		t.Run(s.rule+"/"+s.name, func(t *testing.T) {
			c, got := s.run()
			var decided []string
			for i := range c.set.All() {
				decided = append(decided, c.set.Rule(&c.set.All()[i]))
			}
			require.Equal(t, s.want, got, "decided by %q", decided)
			require.Contains(t, decided, s.rule)
		})
	}
}

func TestEveryRuleHasAStoryThatFailsWithoutIt(t *testing.T) {
	names, _ := position.Rules()
	for _, name := range names {
		if name == position.NoRule {
			continue
		}
		t.Run(name, func(t *testing.T) {
			position.Disable(t, name)
			fails := func(s story) bool {
				_, got := s.run()
				return s.rule == name && got != s.want
			}
			require.True(t, slices.ContainsFunc(allStories, fails), "add a story that needs this rule, or delete the rule")
		})
	}
}

func TestTheManualListsTheRules(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/design/presence.md")
	require.NoError(t, err)
	var listed []string
	listedLeads := map[string]bool{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z-]+)` \\| (Yes|No) \\|").FindAllStringSubmatch(string(page), -1) {
		listed, listedLeads[row[1]] = append(listed, row[1]), row[2] == "Yes"
	}
	names, leads := position.Rules()
	require.Equal(t, names, listed)
	require.Equal(t, leads, listedLeads)
}

// The caller moves the user only if a Change has a Kind, or says Discard.
func TestOnlySettleChangesThePosition(t *testing.T) {
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	writers := map[string]bool{}
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		require.NoError(t, err)
		var function string
		ast.Inspect(file, func(n ast.Node) bool {
			var targets []ast.Expr
			switch n := n.(type) {
			case *ast.FuncDecl:
				function = n.Name.Name
			case *ast.AssignStmt:
				targets = n.Lhs
			case *ast.KeyValueExpr:
				targets = []ast.Expr{n.Key}
			}
			for _, target := range targets {
				if text := types.ExprString(target); strings.HasSuffix(text, "Kind") || strings.HasSuffix(text, "Discard") {
					writers[function] = true
				}
			}
			return true
		})
	}
	require.Equal(t, map[string]bool{"settle": true}, writers)
}

// The tablet's reports last an hour, and the phone's ten minutes. Friends see which of the two applies.
func TestP2_P6_WhichDeviceKeepsThePositionLive(t *testing.T) {
	centre := presence.AreaGrid.Snap(home)
	border := borderNorthOf(centre)
	for name, test := range map[string]struct {
		phone, tablet float64
		then          func(*caller)
		live          bool
	}{
		"one at the same spot":                  {0, 100, func(*caller) {}, true},
		"not one elsewhere":                     {0, 300, func(*caller) {}, false},
		"not while the position is withheld":    {0, 100, func(c *caller) { c.Restricted = true }, false},
		"not one whose own fix may be withheld": {0, 100, func(c *caller) { c.WithheldUntil = c.Now }, false},
		"by cells, any in the same cell":        {0, 300, func(c *caller) { c.ByCells = true }, true},
		"by cells, none across the border":      {border - 50, border + 50, func(c *caller) { c.ByCells = true }, false},
		"one that has never sent a fix": {0, 300, func(c *caller) {
			c.receive(&model.Batch{Device: "watch", Rests: c.Now, Every: 20 * minute})
		}, true},
	} {
		c := newCaller()
		report := func(id model.DeviceID, north float64, every presence.Millis) {
			c.receive(&model.Batch{Device: id, Every: every, Fixes: []model.Fix{{At: geo.Offset(centre, north, 0), TS: c.Now, Accuracy: 10}}})
			c.pass(step)
		}
		report(tablet, test.tablet, 20*minute)
		test.then(c)
		report(phone, test.phone, 0)
		require.Equal(t, phone, c.set.Leader().ID, name)
		require.Equal(t, test.live, c.Position.Lasts > c.StaleAfter, name)
	}
}

// borderNorthOf returns how many metres north of a point the next cell begins.
func borderNorthOf(at geo.Point) (metres float64) {
	for presence.AreaGrid.Snap(geo.Offset(at, metres, 0)) == presence.AreaGrid.Snap(at) {
		metres += 10
	}
	return metres
}

// An app may not report again for a quarter of an hour.
func TestP2_ADeviceThatCannotKeepAnExpiringPositionLiveReplacesIt(t *testing.T) {
	border := borderNorthOf(home)
	for name, test := range map[string]struct {
		north   float64
		silence presence.Millis
		leader  model.DeviceID
	}{
		"across the border of a cell":  {border + 30, 8 * minute, phone},
		"not while the position lasts": {border + 30, 2 * minute, tablet},
		"not within the cell":          {border - 60, 8 * minute, tablet},
	} {
		c := newCaller()
		c.ByCells = true
		c.fix(phone, test.north)
		c.fix(tablet, border-30)
		c.pass(test.silence)
		c.fix(phone, test.north)
		require.Equal(t, test.leader, c.set.Leader().ID, name)
	}
}

func TestP2_ATabletAtHomeDoesNotKeepHerLiveDownTheStreet(t *testing.T) {
	c := newCaller()
	c.fix(tablet, 0)
	c.drive(phone, 0, 200)
	heard := c.Heard
	c.still(tablet)
	require.Equal(t, heard, c.Heard)
}

// The app's next report is a quarter of an hour away, and the page's fix would go stale before it.
func TestP2_DuringAnSOSARoughFixKeepsTheBetterOneLive(t *testing.T) {
	for name, test := range map[string]struct {
		north float64
		live  bool
	}{"if they agree": {1000, true}, "not otherwise": {-200, false}} {
		c := newCaller()
		c.fix(page, -school)
		c.drive(phone, -school, 0)
		c.fix(phone, test.north, rough)
		c.open(page)
		c.sos(page)
		c.fix(page, 1400)
		c.close(page)
		heard := c.Heard
		c.pass(8 * minute)
		c.still(phone)
		require.Equal(t, page, c.set.Leader().ID, name)
		require.Equal(t, test.live, c.Heard > heard, name)
	}
}

func TestARoughFixWithASpeedIsDeferredOnlyBriefly(t *testing.T) {
	c := newCaller()
	c.fix(phone, 0)
	c.fix(phone, 300, rough, driving)
	c.pass(minute)
	require.EqualValues(t, 600, c.Position.Accuracy)
}

func TestStrayFixesOnAllSidesAreNoMove(t *testing.T) {
	c := newCaller()
	for _, north := range []float64{0, 500, -500, 500} {
		c.fix(tablet, north)
	}
	require.Zero(t, geo.Distance(home, c.set.Leader().Anchor().At))
}

const (
	phone  model.DeviceID = "phone"
	tablet model.DeviceID = "tablet"
	page   model.DeviceID = "page"

	step   = presence.Millis(15_000) // passes after each event of a story
	hour   = 60 * minute
	school = 3000 // metres north of home
)

func driving(f *model.Fix) { f.Speed = 10 }
func rough(f *model.Fix)   { f.Accuracy = 600 }
func coarse(f *model.Fix)  { f.Accuracy = 3000 }
func byHand(f *model.Fix)  { f.Mock, f.Accuracy = true, 0 }

func aged(age presence.Millis) func(*model.Fix) { return func(f *model.Fix) { f.TS -= age } }

// fix reports a fix so many metres north of home.
func (c *caller) fix(id model.DeviceID, north float64, edits ...func(*model.Fix)) {
	fix := model.Fix{At: geo.Offset(home, north, 0), TS: c.Now, Accuracy: 10}
	for _, edit := range edits {
		edit(&fix)
	}
	c.receive(&model.Batch{Device: id, Fixes: []model.Fix{fix}})
	c.pass(step)
}

func (c *caller) still(id model.DeviceID) {
	c.receive(&model.Batch{Device: id, Rests: c.Now})
	c.pass(step)
}

// drive takes a device from one spot to another, where it comes to rest.
func (c *caller) drive(id model.DeviceID, from, to float64) {
	c.fix(id, from)
	for _, north := range []float64{(from + to) / 2, to} {
		c.pass(minute)
		c.fix(id, north, driving)
	}
	c.pass(3 * minute)
	c.still(id)
}

// leaveTablet has the phone at school, and the tablet at home, where it has reported since.
func (c *caller) leaveTablet() {
	c.fix(tablet, 0)
	c.drive(phone, 0, school)
	c.fix(tablet, 0)
}

func (c *caller) open(id model.DeviceID) { c.set.Link(c.set.Add(&c.Context, id), 1) }

func (c *caller) close(id model.DeviceID) {
	c.set.Link(c.set.Add(&c.Context, id), 0)
	c.apply(c.set.Closed(&c.Context))
}

func (c *caller) lead(id model.DeviceID) { c.apply(c.set.Request(&c.Context, id, false)) }

// choosePage opens the page, and presses "Use my location".
func (c *caller) choosePage(north float64, edits ...func(*model.Fix)) {
	c.open(page)
	c.lead(page)
	c.fix(page, north, edits...)
}

func (c *caller) sos(id model.DeviceID) {
	c.apply(c.set.Request(&c.Context, id, true))
	c.SOS = true
}

func (c *caller) restartWithoutHistory() {
	c.restart(func(d *model.LeadDevice) { d.Anchor, d.Last = nil, nil }, func() {})
}

func withoutAnchor(d *model.LeadDevice) { d.Anchor = nil }

// walkToWork leaves the tablet at home. The phone's only fix from work is too near to prove that move.
func (c *caller) walkToWork() {
	c.fix(tablet, 0)
	c.fix(phone, 0)
	c.pass(20 * minute)
	c.fix(phone, 1400)
}

// loseLeadWithCoarseFixes has the phone at work report only coarse fixes for an hour, and then better ones.
func (c *caller) loseLeadWithCoarseFixes() {
	accurateTo := func(metres float32) func(*model.Fix) { return func(f *model.Fix) { f.Accuracy = metres } }
	c.fix(phone, 1400, accurateTo(2000))
	c.restart(withoutAnchor, func() {}) // the session of a tracking app ends between its reports
	for range 3 {
		c.fix(phone, 1400, accurateTo(2000))
		c.fix(tablet, 0)
		c.pass(22 * minute)
	}
	c.fix(phone, 1400, accurateTo(411))
	c.fix(phone, 1400, accurateTo(33))
	c.fix(tablet, 0)
	c.fix(phone, 1400, accurateTo(33))
}
