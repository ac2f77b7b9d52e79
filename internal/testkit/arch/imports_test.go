package arch

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestR1_imports_follow_the_table(t *testing.T) {
	runCases(t, CheckFolders, []breachCase{
		{"allowed", "actors/user/state.go", importing("kith/actors", "kith/presence", "kith/geo", "time"), nil},
		{"geo imports nothing", "geo/x.go", importing("kith/presence"), []string{"geo imports presence, but may import only []"}},
		{"a core and the store", "actors/user/x.go", importing("kith/internal/store"), []string{"actors/user/x.go:5", "move the code"}[:1]},
		{"wire and the gateway", "internal/wire/x.go", importing("kith/internal/gateway/socket"), []string{"internal/wire imports internal/gateway/socket"}},
		{"a kit in a test", "actors/user/x_test.go", importing("kith/actors/actorstest"), nil},
		{"a kit outside of tests", "actors/user/x.go", importing("kith/actors/actorstest"), []string{"imports actors/actorstest"}},
		{"a kit of another", "cluster/x_test.go", importing("kith/internal/store/storetest"), []string{"imports internal/store/storetest"}},
		{"the top takes all", "cmd/node/x.go", importing("kith/internal/gateway/socket", "kith/internal/store/sqlite", "kith/actors/user", "kith/node/config"), nil},
		{"below the top", "cmd/node/e2e/x.go", importing("kith/presence"), nil},
		{"an external test and its own package", "geo/x_test.go", importing("kith/geo"), nil},
		{"a new folder", "presence/history/x.go", importing(), []string{"presence/history: this folder is new"}},
		{"a new folder at the root", "tools/x.go", importing(), []string{"tools: this folder is new"}},
		{"testdata is no code", "geo/testdata/x.go", importing("kith/internal/gateway/socket"), nil},
	})
}

func TestR1_a_new_folder_is_said_once(t *testing.T) {
	requireBreaches(t, CheckFolders(tree(t, map[string]string{"new/a.go": importing(), "new/b.go": importing()})), "add it to Folders")
}

func TestR1_the_table_has_each_folder_once_with_its_job(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range Folders {
		require.False(t, seen[f.Path], "%s twice", f.Path)
		seen[f.Path] = true
		require.NotEmpty(t, f.Job, f.Path)
	}
	got, ok := folderOf("cmd/node/e2e")
	require.True(t, ok)
	require.Equal(t, "cmd/...", got.Path)
	_, ok = folderOf("other")
	require.False(t, ok)
}

// The two tables must not contradict each other: nothing that Folders allows is
// forbidden by Arrows.
func TestR1_R2_the_tables_agree(t *testing.T) {
	for _, f := range Folders {
		for _, to := range append(f.May, f.Test...) {
			if f.Path == "actors/user" && slices.Contains(betweenNodes, to) {
				continue
			}
			for _, arrow := range Arrows {
				if f.Path == "actors/actorstest" {
					continue // it runs Cores, and is none
				}
				require.False(t, matchesAny(arrow.From, f.Path) && matchesAny(arrow.To, to), "%s → %s", f.Path, to)
			}
		}
	}
}

func TestR2_arrows_that_must_not_exist(t *testing.T) {
	for _, from := range cores {
		for _, to := range cores {
			if from == to {
				continue
			}
			requireBreaches(t, CheckArrows(tree(t, map[string]string{from + "/x.go": importing("kith/" + to)})), "by message only")
			requireBreaches(t, CheckArrows(tree(t, map[string]string{from + "/x_test.go": importing("kith/" + to)})), "by message only")
		}
	}
	runCases(t, CheckArrows, []breachCase{
		{"cluster and actors", "cluster/x.go", importing("kith/actors"), []string{"links carry bytes"}},
		{"cluster and an actor", "cluster/x.go", importing("kith/actors/user"), []string{"links carry bytes"}},
		{"redisbridge and actors", "redisbridge/x.go", importing("kith/actors"), []string{"Redis is a tool"}},
		{"gateway and actors", "internal/gateway/socket/x.go", importing("kith/actors"), []string{"ports.go"}},
		{"gateway's test and the host", "internal/gateway/socket/x_test.go", importing("kith/actors/host"), []string{"ports.go"}},
		{"a store and the gateway", "internal/store/sqlite/x.go", importing("kith/internal/gateway/socket"), []string{"a database keeps"}},
		{"presence and the store", "presence/x.go", importing("kith/internal/store"), []string{"a Core has no I/O"}},
		{"the top", "internal/gateway/socket/x.go", importing("kith/node"), []string{"wiring is the top"}},
		{"below the top", "web/x.go", importing("kith/node/config"), []string{"wiring is the top"}},
		{"the top itself", "cmd/node/x.go", importing("kith/node", "kith/node/config", "kith/actors/user"), nil},
	})
}

func TestR3_modules_in_their_one_place(t *testing.T) {
	const (
		proto = "github.com/asynkron/protoactor-go/actor"
		redis = "github.com/redis/go-redis/v9"
	)
	runCases(t, CheckModules, []breachCase{
		{"protoactor in the host", "actors/host/x.go", importing(proto), nil},
		{"protoactor in the top", "cmd/node/x.go", importing(proto), []string{"only [actors/host] may"}},
		{"protoactor in a core", "actors/user/x.go", importing(proto), []string{"Cores do not know what runs them"}},
		{"protoactor in a core's test", "actors/user/x_test.go", importing(proto), []string{"Cores do not know"}},
		{"redis in the bridge", "redisbridge/x.go", importing(redis), nil},
		{"redis in the top", "cmd/node/x.go", importing(redis), []string{"only [redisbridge] may"}},
		{"redis in a node's test", "node/x_test.go", importing(redis), []string{"slow to compile"}},
		{"redis measured by itself", "bench/peer_test.go", importing(redis), nil},
		{"a prefix is not a module", "internal/wire/x.go", importing("github.com/redis/go-redis-other"), nil},
		{"testify in a test", "internal/wire/x_test.go", importing("github.com/stretchr/testify/require"), nil},
		{"testify in a kit", "internal/store/storetest/x.go", importing("github.com/stretchr/testify/require", "testing"), nil},
		{"testify in the product", "internal/wire/x.go", importing("github.com/stretchr/testify/require"), []string{"and tests] may"}},
		{"miniredis in the product", "redisbridge/x.go", importing("github.com/alicebob/miniredis/v2"), []string{"[internal/standin/memredis and tests] may"}},
		{"geohash outside of geo", "actors/cell/x.go", importing("github.com/mmcloughlin/geohash"), []string{"geo clamps"}},
	})
}

func TestR11_the_runtime_knows_no_users(t *testing.T) {
	runCases(t, CheckRuntime, []breachCase{
		{"the runtime", "actors/host/x.go", importing("kith/actors", "kith/internal/actor/port", "kith/internal/sys/stack"), nil},
		{"positions", "actors/host/x.go", importing("kith/presence"), []string{"the runtime imports presence"}},
		{"the server in a port", "internal/actor/port/x.go", importing("kith/internal/actor/protocol"), []string{"add a trait"}},
		{"the server in a test", "actors/host/x_test.go", importing("kith/internal/actor/builtin"), nil},
		{"an effect", protocolDir + "/x.go", "package protocol\nconst (\nAnEffect = iota" + strings.Repeat("\n_", serverEffects) + "\n)", []string{"a new effect"}},
	})
}
