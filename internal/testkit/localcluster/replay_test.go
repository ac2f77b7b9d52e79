//go:build faults

package localcluster

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// TestFault_Replay replays a recording into one node, and into the cluster of `make cluster`
// with a fault midway. Final views and history must be the same.
func TestFault_Replay(t *testing.T) {
	t.Parallel()
	recording, err := os.ReadFile(filepath.Join(os.Getenv("KITH_TEST_DATA"), "bus_route14.csv"))
	if err != nil {
		t.Log("bus_route14.csv is not in KITH_TEST_DATA; using a generated recording")
		walkers, err := sim.ParseMix("walk=1")
		require.NoError(t, err)
		var made bytes.Buffer
		require.NoError(t, sim.Recording{Seed: 1, Users: 8, Mix: walkers, Length: 144 * time.Minute, Every: 30 * time.Second}.WriteCSV(&made))
		recording = made.Bytes()
	}
	rows, err := csv.NewReader(bytes.NewReader(recording)).ReadAll()
	require.NoError(t, err)
	var users []string
	for _, row := range rows[1:] {
		if !slices.Contains(users, row[0]) {
			users = append(users, row[0])
		}
	}

	replay := func(t *testing.T, fault func(*testing.T, *Cluster)) (views, history []string) {
		c := start(t, Options{Single: fault == nil, Standby: true, Settings: "presence: {max_speed_mps: 0}\n"})
		for i, user := range users {
			url := c.URL + "/v1/users/" + user
			require.NoError(t, call(t.Context(), http.MethodPut, url, c.APIKey, nil, nil))
			for _, friend := range users[:i] {
				require.NoError(t, call(t.Context(), http.MethodPut, url+"/friends/"+friend, c.APIKey, nil, nil))
			}
		}
		cmd := c.Command("replay", "-", "--speed", "144", "--url", c.SocketURL())
		cmd.Stdin = bytes.NewReader(recording)
		dir := t.TempDir()
		player, err := servers.Launch(cmd, dir)
		require.NoError(t, err)
		defer player.Kill()
		if fault != nil {
			time.Sleep(30 * time.Second)
			require.False(t, player.Exited(), "the replay ended before the fault")
			fault(t, c)
		}
		assert.Eventually(t, player.Exited, patience, 20*time.Millisecond)
		player.Kill()
		out, _ := os.ReadFile(filepath.Join(dir, "log"))
		require.Zero(t, player.Wait(), "%s", out)
		time.Sleep(2 * time.Second) // views remain for the offline grace
		for _, user := range users {
			view, err := c.nearby(t.Context(), user)
			require.NoError(t, err)
			for _, f := range view {
				views = append(views, fmt.Sprintln(user, f.User, f.Lat, f.Lng, f.DistanceM))
			}
			for _, f := range c.history(t, user) {
				history = append(history, fmt.Sprintln(user, f.Device, f.Lat, f.Lng)) // replay moves times to the present
			}
		}
		return views, history
	}
	wantViews, wantHistory := replay(t, nil)
	require.NotEmpty(t, wantViews)
	require.Len(t, wantHistory, len(rows)-1)
	for name, fault := range map[string]func(*testing.T, *Cluster){
		"NodeKilled": func(_ *testing.T, c *Cluster) { c.Nodes[0].Kill() },
		"Failover":   func(t *testing.T, c *Cluster) { require.NoError(t, c.Failover(t.Context())) },
	} {
		t.Run(name, func(t *testing.T) {
			views, history := replay(t, fault)
			require.Equal(t, wantHistory, history)
			require.ElementsMatch(t, wantViews, views)
			t.Logf("%d fixes and %d entries of final views are equal", len(history), len(views))
		})
	}
}
