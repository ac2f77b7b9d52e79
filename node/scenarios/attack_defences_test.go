package scenarios

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// defence is what keeps an attack from succeeding: without it the attack's test fails.
type defence struct {
	name, attack string
	without      []edit
}

// edit replaces the expression between « and » in a text that occurs once in a file.
type edit struct{ file, text, instead string }

const (
	listingFile  = "actors/user/listing.go"
	pickFile     = "actors/user/picks.go"
	mirrorFile   = "actors/cell/mirror.go"
	cellFile     = "actors/cell/state.go"
	rulesFile    = "internal/model/strangers.go"
	idFile       = "internal/model/strangerid.go"
	serviceFile  = "internal/node/listings/listings.go"
	lookoutsSQL  = "internal/store/internal/sqlstore/strangers.go"
	listingsSQL  = "internal/store/internal/sqlstore/listings.go"
	greetingsSQL = "internal/store/internal/sqlstore/greetings.go"
	blocksSQL    = "internal/store/internal/sqlstore/strangerblocks.go"
)

// Edits that several defences share.
var (
	exactly   = edit{listingFile, "return «rules.Snap(t.area.shown.At)», model", "t.at"}
	anyCell   = edit{serviceFile, "«s.rules.Snap(p.At) != p.At»", "false"}
	anyChoice = edit{listingsSQL, `«"CASE WHEN m.chosen <= ?2 THEN m."»`, `"CASE WHEN true THEN m."`}
	anyCount  = edit{pickFile, "few := «o.rules.MinPeople»", "1"}
	noLimit   = edit{lookoutsSQL, "«o.today >= l.Most»", "false"}
	anyViewer = edit{idFile, "PutUint64(b[2:], «uint64(viewer)»)", "1"}
)

var defences = []defence{
	{"places are told as cells", "P2", []edit{exactly}},
	{"lists are in the order of a hash", "P2", []edit{
		exactly,
		{rulesFile, "geo.Distance(a, «b»)/apartStep", "presence.AreaGrid.Snap(b)"},
		{mirrorFile, "return «cmp.Compare(a.Bucket, b.Bucket)»", "cmp.Compare(geo.Distance(v.from, a.At), geo.Distance(v.from, b.At))"},
		{pickFile, "return «cmp.Compare(a.Place-own, b.Place-own)»", "0"},
		{pickFile, "«bytes.Compare(a.ID[:], b.ID[:])»", "0"},
	}},
	{"changes wait for the tick", "P4", []edit{{"internal/node/listings/rules.go", "c.Radius(), «c.Tick»,", "c.Tick/30"}}},
	{"a blocker is not shown", "P6", []edit{{lookoutsSQL, "int64(id), «int64(before)», presence.None", "0"}}},
	{"a second report has to agree", "P7", []edit{{"actors/user/strangers.go", "«t.heard-t.meets().since >= sureAfter»", "true"}}},
	{"cells of a day are counted", "P7", []edit{noLimit}},
	{"too few are not shown", "P8", []edit{anyCount}},
	{"each viewer knows people by other ids", "P10", []edit{anyViewer}},

	{"only the cell lingers", "Linger_OneCell", []edit{anyCell, {listingFile, "At: «at», Heard: t.heard, Hidden", "t.at"}}},
	{"hiding applies to people who linger", "Linger_EndsWithConsent", []edit{{listingsSQL, `AND NOT ` + "` + " + `«hiddenAt("?2")»`, `"false"`}}},
	{"a stored cell waits for the tick", "Restart", []edit{{listingFile, "t.id, «rules.NextTick(t.now)»", "rules.ThisTick(t.now)"}}},
	{"a stored alias waits for the tick", "Restart", []edit{anyChoice}},
	{"a card waits for the tick", "Card", []edit{anyChoice}},
	{"an empty list says nothing of others", "Status", []edit{anyCount}},

	{"wide cells hide the fine ones", "Wide_OneCell", []edit{{rulesFile, "p = presence.AreaGrid.Snap(p); «s.Wide»", "false"}}},
	{"noise does not change a wide cell", "Wide_Edge", []edit{{listingFile, "«rules.Covers(d.cell, p.At, p.Accuracy)»", "false"}}},
	{"cells of another size are not listed", "Sizes_OneAfterTheOther", []edit{anyCell}},
	{"lists are empty while sizes differ", "Sizes_InOneCluster", []edit{{serviceFile, "«s.Members != nil && s.Members.MixedCells()»", "false"}}},

	{"a pool needs the token's claim", "Pool", []edit{{"internal/account/strangers.go", "«pools.Admit(m.Pool)»", "true"}}},
	{"pools are listed apart", "Pool", []edit{
		{cellFile, "online := «s.online[pool]»", `slices.Concat(s.online[""], s.online["red"], s.online["blue"])`},
		{cellFile, "square{p.At, «p.Pool»}", "pool"},
	}},
	{"a viewer gets one pool in a tick", "Hopping", []edit{{listingsSQL, "«m.lookedPool == v.Pool»", "true"}}},
	{"ids differ by pool", "Hopping", []edit{{idFile, "|uint64(«s.poolTag(pool)»))", "0"}}},
	{"the daily limit covers all pools", "Limit", []edit{noLimit}},
	{"only pools have further pages", "Cursor", []edit{{"actors/user/strangers.go", `more && «d.pool != ""»`, "true"}}},
	{"further pages keep the minimum", "Cursor", []edit{anyCount}},

	{"a dropped greeting counts too", "Greeting", []edit{{greetingsSQL, "if «!counted» {", "!counted && d != store.DeliverNothing"}}},
	{"a greeting is listed by the id that was greeted", "Conversations", []edit{{greetingsSQL, "return «c.handle == handle» && c.listed", "true"}}},
	{"a greeting shows only the alias", "Alias", []edit{{"internal/store/internal/sqlstore/people.go", "case «greeted»:", "false"}}},
	{"an id works only for its viewer", "Ids", []edit{anyViewer}},
	{"a block shows no later alias", "Blocks", []edit{{"internal/account/greetings.go", "t.Encounter, «alias», report", "theirs.Name"}}},
	{"a public id lifts no block of a stranger", "Guess", []edit{
		{blocksSQL, "if «p.known.entries == 0» {", "true"},
		{blocksSQL, "«p.known.named != named»", "true"},
		{blocksSQL, `«"UPDATE stranger_block SET named = ?3 WHERE user = ?1 AND other = ?2"»`, `"DELETE FROM stranger_block WHERE user = ?1 AND other = ?2 AND ?3 = 0"`},
	}},
	{"lifted blocks are counted", "Lifting", []edit{{blocksSQL, "«used >= store.LiftsPerDay»", "false"}}},
}

// switchSource is added to each edited package. One build then serves all defences, and the
// environment selects the one to remove.
const switchSource = `package %s

import (
	"os"
	"strings"
)

var removedDefence = "|" + os.Getenv("KITH_WITHOUT") + "|"

func unlessRemoved[T any](defences string, kept, instead T) T {
	if strings.Contains(defences, removedDefence) {
		return instead
	}
	return kept
}
`

// editedSources returns the files that replace or join those of the tree, by path.
func editedSources(t *testing.T) map[string]string {
	names := map[edit]string{}
	for _, d := range defences {
		for _, e := range d.without {
			names[e] += "|" + d.name
		}
	}
	sources := map[string]string{}
	for e, of := range names {
		path, err := filepath.Abs(filepath.Join("..", "..", e.file))
		require.NoError(t, err)
		if sources[path] == "" {
			b, err := os.ReadFile(path)
			require.NoError(t, err)
			dir := filepath.Dir(path)
			sources[path], sources[filepath.Join(dir, "removed_defence.go")] = string(b), fmt.Sprintf(switchSource, filepath.Base(dir))
		}
		text := strings.NewReplacer("«", "", "»", "").Replace(e.text)
		require.Equal(t, 1, strings.Count(sources[path], text), "%s has changed: %s", e.file, text)
		call := strings.NewReplacer("«", fmt.Sprintf("unlessRemoved(%q, ", of+"|"), "»", ", "+e.instead+")").Replace(e.text)
		sources[path] = strings.Replace(sources[path], text, call, 1)
	}
	return sources
}

// Unlike the attacks, this runs with every change, so that the edits keep up with the source.
func TestDefences_EditsMatchTheSource(t *testing.T) { require.NotEmpty(t, editedSources(t)) }

// TestAttack_NeedsEachDefence runs a node without each defence in turn.
func TestAttack_NeedsEachDefence(t *testing.T) {
	if !attacking() {
		t.Skip("runs in make attack")
	}
	t.Parallel()
	dir, replace := t.TempDir(), map[string]string{}
	for path, source := range editedSources(t) {
		replace[path] = filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		require.NoError(t, os.WriteFile(replace[path], []byte(source), 0o600))
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	require.NoError(t, err)
	overlay, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "node.test")
	require.NoError(t, os.WriteFile(overlay, list, 0o600))
	out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", binary, ".").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, d := range defences {
		t.Run(d.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), binary, "-test.run", "^TestAttack_"+d.attack+"(_|$)")
			cmd.Env = append(os.Environ(), "KITH_ATTACK=", "KITH_WITHOUT="+d.name)
			out, err := cmd.CombinedOutput()
			require.Error(t, err, "the attack fails all the same")
			require.True(t, strings.Contains(string(out), breach), "the test fails for another reason: %s", out)
			t.Log("without it", breach)
		})
	}
}
