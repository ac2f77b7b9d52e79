package scenarios

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The first report also gives each friend a tid.
func TestGrowthOfTheFirstOwnTracksReport(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		const friends = 100
		g := newGrowth(n)
		friendsCrowd(g, friends)
		for i := range friends {
			g.as(crowdUser(i), anyNode).at(float64(i))
		}
		report := func(int) {
			answer := g.ask("alice", http.MethodPost, "/owntracks", msg{"_type": "location", "lat": 52.5, "lon": 13.4, "tst": g.now.now().Unix()})
			require.Equal(t, friends, strings.Count(answer, `"_type":"card"`))
		}
		costs := g.measure([]operation{
			{name: "first", do: report, undo: func() { g.seed("DELETE FROM tracker_id") }},
			{name: "next", do: report},
		})
		rows := func(report string) float64 { return costs[report+": rows read"] + costs[report+": rows written"] }
		assert.LessOrEqual(t, rows("first"), 3*rows("next"), "rows")
		assert.LessOrEqual(t, costs["first: SQL steps"], 3*costs["next: SQL steps"], "SQL steps")
	})
}
