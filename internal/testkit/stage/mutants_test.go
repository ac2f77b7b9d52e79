package stage_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// edit is one change of a source: Old, which stands there once, becomes New.
type edit struct{ File, Old, New string }

// mutant is a program with one safeguard taken out. Whatever the histories are
// worth, they must notice.
type mutant struct {
	Name  string
	Edits []edit
}

const (
	reaperDir = "actors/reaper/"
	modelDir  = "internal/registry/registrytest/"
	selfDir   = "actors/instance/"
	ledgerDir = "actors/ledger/"
)

var mutants = []mutant{
	{"claims at the first look", []edit{
		{reaperDir + "verdict.go", "span := t.cfg.span(r.After)", "span := time.Duration(0)"},
		{reaperDir + "gates.go", "return t.steady.open(t.now, t.cfg.Confirm)", "return true"},
	}},
	{"reaps what is another's", []edit{
		{modelDir + "reap.go", "case rm.row.owner != dead:", "case false:"},
		{modelDir + "reap.go", "case p.owner != dead:", "case false:"},
	}},
	{"the lease's token is not compared", []edit{
		{modelDir + "lease.go", `return t != "" && r.holder() == t`, `return t != ""`},
	}},
	{"spares its own name instead of its own epoch", []edit{
		{reaperDir + "verdict.go", "self: s.row.Instance == t.stood.Instance,", "self: s.row.Name == t.stood.Name,"},
	}},
	{"the age of a beat by the node's clock", []edit{
		{reaperDir + "watch.go", "return time.Duration(t.sample.server-s.row.Beat) * time.Millisecond", "return t.now.Sub(time.UnixMilli(int64(s.row.Beat)))"},
	}},
	{"an error is an empty answer", []edit{
		{reaperDir + "ops.go", "case m.Err != nil || m.Reply == nil:", `case m.Err != nil:
			switch o.command.(type) {
			case registry.List:
				t.onAnswer(o, registry.Listing{Now: t.sample.server, Marker: t.sample.marker, Server: t.sample.origin})
			case registry.Votes:
				t.onAnswer(o, registry.Voted{})
			case registry.ScanIndex:
				t.onAnswer(o, registry.Page{})
			default:
				t.onFailed(o)
			}
		case m.Reply == nil:`},
	}},
	{"an index entry goes before its row", []edit{
		{reaperDir + "purge.go", "moved    bool            // and some went", "moved, cut bool"},
		{reaperDir + "purge.go", "n := min(len(j.items), registry.MaxPage)", `n := min(len(j.items), registry.MaxPage)
		if j.cut = !j.cut; j.cut { // first the entries, in a step of their own
			return registry.Reap{Token: token, Instance: j.instance, Items: j.items[:n:n], Age: -1}
		}`},
		{reaperDir + "purge.go", "if c.Token != t.lease.token {\n\t\treturn\n\t}\n\tj := t.job", "if c.Token != t.lease.token || c.Age < 0 {\n\t\treturn\n\t}\n\tj := t.job"},
		{modelDir + "reap.go", "code := registry.Missing\n\trm, _ := r.rooms.get(i.Room)", "if c.Age < 0 {\n\t\tr.unindex(c.Instance, i)\n\t\treturn registry.OK\n\t}\n\tcode := registry.Missing\n\trm, _ := r.rooms.get(i.Room)"},
	}},

	{"no grace", []edit{
		{reaperDir + "gates.go", "return !t.now.Before(t.grace)", "return true"},
		{reaperDir + "verdict.go", "case t.now.Before(t.grace):", "case false:"},
	}},
	{"no brake", []edit{
		{reaperDir + "gates.go", "return len(l.begun) < limit(known)", "return true"},
	}},
	{"judges with a part of the view", []edit{
		{reaperDir + "gates.go", "return t.complete", "return true"},
		{reaperDir + "verdict.go", "case complete && t.dead", "case t.dead"},
	}},
	{"whoever answers probes is judged", []edit{
		{reaperDir + "gossip.go", "if p.Alive {", "if p.Alive && false {"},
	}},
	{"goes on after an error", []edit{
		{reaperDir + "ops.go", "t.cycle.failed, t.cycle.proven = true, false\n\tt.claims = nil", ""},
	}},
	{"a claim does not compare the count of beats", []edit{
		{modelDir + "reap.go", "return named && e.state == c.Expect && e.seq == c.Seq", "return named"},
	}},
	{"re-asserts however old the last beat", []edit{
		{selfDir + "beat.go", "if t.reached(t.acked.Add(t.cfg.Stale)) {", "if false {"},
		{modelDir + "instance.go", "r.Now-c.LastAck >= c.Window", "false"},
	}},
	{"the buried may beat", []edit{
		{modelDir + "instance.go", "case r.tombs.has(life.Instance):\n\t\treturn registry.Denied, e, other", "case false:"},
		{modelDir + "instance.go", "|| e.boot != life.Boot || e.state == registry.Reaping:", "|| e.boot != life.Boot:"},
	}},
	{"the dead may put peers", []edit{
		{modelDir + "peer.go", "_, d := r.allowed(c.Life)\n\tif d.Code != registry.OK {\n\t\treturn d\n\t}\n\trm, ok", "_, d := r.allowed(c.Life)\n\td.Code = registry.OK\n\trm, ok"},
	}},
	{"the dead may pin rooms", []edit{
		{modelDir + "room.go", "e, d := r.allowed(c.Life)\n\tif d.Code != registry.OK {\n\t\treturn registry.Pinned{Code: d.Code, Now: r.Now}\n\t}", "e, _ := r.allowed(c.Life)\n\te.state = registry.Live"},
	}},
	{"the lease of a superseded holder stays", []edit{
		{modelDir + "lease.go", "return x.Name == caller.Name && x.Epoch < caller.Epoch || r.tombs.has(x)", "return r.tombs.has(x)"},
	}},
	{"nothing is lost in a pause", []edit{
		{selfDir + "beat.go", "s.Lost = t.lost || was == registry.Paused", "s.Lost = t.lost"},
	}},
	{"serves on without beats", []edit{
		{selfDir + "beat.go", "t.serve(t.acked.Add(t.cfg.TTL))", "t.serve(t.acked.Add(2 * t.cfg.TTL))"},
	}},
	{"what an owner says late is carried out", []edit{
		{modelDir + "room.go", " || rm.row.epoch != epoch {", " {"},
	}},
	{"who pins a room that it gave up goes on with its tenure", []edit{
		{modelDir + "room.go", "if rm.row.epoch <= c.After {", "if false {"},
	}},
	{"a room made anew has the epochs of the one before", []edit{
		{modelDir + "room.go", "row.epoch = max(r.epoch+1, row.epoch+1, c.After+1, uint64(max(r.Now, 0)))", "row.epoch++"},
	}},
	{"peers come late into another room", []edit{
		{modelDir + "peer.go", " || rm.row.made > c.Epoch {", " {"},
	}},
	{"a peer of before replaces the one that came since", []edit{
		{modelDir + "peer.go", "if ok && (old.version > c.Version || old.version == c.Version && old.guest != c.Guest) {", "if false {"},
		{modelDir + "peer.go", "if ok && (old.version > c.Version || old.version == c.Version && before != c.Peer) {", "if false {"},
	}},
	{"nobody looks for what came late in its name", []edit{
		{ledgerDir + "state.go", "s.lookAt = now.Add(Look)", "s.lookAt = now.Add(1000 * Look)"},
	}},
	{"missing rows are not written again", []edit{
		{ledgerDir + "done.go", "len(unseen) == 0", "true"},
	}},
	{"an owner believes what it had before Redis lost it", []edit{
		{ledgerDir + "state.go", "if anew || is.Lost {", "if anew {"},
	}},
	{"rooms are taken before their owner has paused", []edit{
		{modelDir + "room.go", "r.Now-beat >= takeover", "2*(r.Now-beat) >= takeover"},
	}},
}

// Without any one of the safeguards the histories, or the scenarios, fail.
func TestMutants(t *testing.T) {
	if !soaking() {
		t.Skip("runs in make soak")
	}
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	one := make(chan struct{}, 2) // what is compiled and run at a time
	t.Run("", func(t *testing.T) {
		for _, m := range mutants {
			t.Run(strings.ReplaceAll(m.Name, " ", "_"), func(t *testing.T) {
				t.Parallel()
				one <- struct{}{}
				defer func() { <-one }()
				began := time.Now()
				bin := m.build(t, root)
				built := time.Since(began)
				out, failed := m.run(t, bin)
				require.True(t, failed, "the mutant lives: no history and no scenario has noticed\n%s", out)
				t.Logf("built in %.1fs, fell in %.1fs: %s", built.Seconds(), (time.Since(began) - built).Seconds(), fell(out))
			})
		}
	})
}

// Also those that are not played here have the sources that they change.
func TestMutants_FitTheSources(t *testing.T) {
	root, err := filepath.Abs("../../..")
	require.NoError(t, err)
	for _, m := range mutants {
		m.sources(t, root)
	}
}

// sources are the files that m changes, with its edits.
func (m mutant) sources(t *testing.T, root string) map[string]string {
	t.Helper()
	sources := map[string]string{}
	for _, e := range m.Edits {
		path := filepath.Join(root, filepath.FromSlash(e.File))
		if _, ok := sources[path]; !ok {
			b, err := os.ReadFile(path)
			require.NoError(t, err)
			sources[path] = string(b)
		}
		require.Equal(t, 1, strings.Count(sources[path], e.Old), "%s has changed: it must have once\n%s", e.File, e.Old)
		sources[path] = strings.Replace(sources[path], e.Old, e.New, 1)
	}
	return sources
}

// build compiles the tests of this package with the mutant's edits.
func (m mutant) build(t *testing.T, root string) string {
	t.Helper()
	dir, sources := t.TempDir(), m.sources(t, root)
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for path, source := range sources {
		to := filepath.Join(dir, fmt.Sprintf("%d.go", len(overlay.Replace)))
		require.NoError(t, os.WriteFile(to, []byte(source), 0o600))
		overlay.Replace[path] = to
	}
	b, err := json.Marshal(overlay)
	require.NoError(t, err)
	list := filepath.Join(dir, "overlay.json")
	require.NoError(t, os.WriteFile(list, b, 0o600))
	bin := filepath.Join(dir, "mutant.test")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", list, "-o", bin, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return bin
}

// run plays the scenarios, which are few, and then the histories, until one fails.
// With KITH_MUTANTS=histories only those, to see how many it takes.
func (m mutant) run(t *testing.T, bin string) (out string, failed bool) {
	t.Helper()
	for _, tests := range []string{"^(TestScenarios|TestPurge.*)$", "^TestHistories$"} {
		if os.Getenv("KITH_MUTANTS") == "histories" && tests != "^TestHistories$" {
			continue
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		var b bytes.Buffer
		cmd := exec.CommandContext(ctx, bin, "-test.run", tests, "-test.failfast")
		cmd.Env = append(os.Environ(), "KITH_SEED=1", "KITH_WORLDS=10000", "KITH_SHRINK=0", "GOMAXPROCS=1")
		cmd.Stdout, cmd.Stderr = &b, &b
		err := cmd.Run()
		require.NoError(t, ctx.Err(), "the mutant does not end\n%s", b.String())
		if out = b.String(); err != nil {
			return out, true
		}
	}
	return out, false
}

var (
	seed     = regexp.MustCompile(`(?m)^\s*seed=(\d+) `)
	scenario = regexp.MustCompile(`--- FAIL: (TestScenarios/\S+|TestPurge\S+)`)
	wrong    = regexp.MustCompile(`(invariant|expect) .*`)
)

// fell is when and why a mutant failed.
func fell(out string) string {
	why := wrong.FindString(out)
	if at := scenario.FindStringSubmatch(out); at != nil {
		return "in " + at[1] + ", " + why
	}
	if at := seed.FindStringSubmatch(out); at != nil {
		return "after " + at[1] + " histories, " + why
	}
	return why
}
