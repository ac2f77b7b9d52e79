package status

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

func TestHealth_Summary(t *testing.T) {
	members := []ports.Member{{Instance: model.Instance{Name: "n1"}, State: "live", Self: true}, {State: "suspect"}, {State: "dead"}}
	redis := func(node string) ports.Problem { return problem("redis", node, "has no Redis; start it") }
	draining := []ports.Problem{problem("draining", "n1", "is shutting down; wait")}
	for want, c := range map[string]struct {
		nodes    int
		notReady string
		problems []ports.Problem
	}{
		"Healthy: 3 nodes; all is up.":                         {3, "", nil},
		"Healthy: 1 node; all is up.":                          {1, "", nil},
		"Degraded: every node has no Redis.":                   {3, "", []ports.Problem{redis("n2"), redis("n1"), redis("n3")}},
		"Degraded: node n2 has no Redis (and 1 more problem).": {3, "", []ports.Problem{problem("cpu", "n1", "is busy"), redis("n2")}},
		"Down: node n1 has no Redis.":                          {1, ports.Fenced, []ports.Problem{redis("n1")}},
		"Down: node n1 is not ready (paused).":                 {3, "paused", nil},
		"Degraded: node n1 is shutting down.":                  {3, "draining", draining},
		"Down: node n1 is shutting down.":                      {1, "draining", draining},
		"Degraded: node n3 has died or is cut off from the cluster.": {3, "", peerProblems(map[string]nodeStatus{
			"n1": {Unlinked: []string{"n3"}}, "n2": {Dead: []string{"n3", "n3"}},
		})},
		"Degraded: nodes n3 and n4 have died or are cut off from the cluster.": {2, "", peerProblems(map[string]nodeStatus{
			"n1": {Dead: []string{"n3", "n4"}}, "n2": {Dead: []string{"n4"}},
		})},
		"Degraded: nodes a, b, c, d, e and 2 others have died or are cut off from the cluster.": {1, "", peerProblems(map[string]nodeStatus{
			"n1": {Dead: []string{"a", "b", "c", "d", "e", "f", "g"}},
		})},
		"Degraded: node n1 has no link (and 1 more problem).": {2, "", []ports.Problem{
			problem("link", "n1", "has no link; do this"), problem("link", "n1", "has no link; or that"),
		}},
		"Healthy: 2 nodes; all is up.": {2, "", peerProblems(map[string]nodeStatus{
			"n1": {Dead: []string{"n3"}}, "n2": {Left: []string{"n3"}},
		})},
		"Degraded: node n2 has no working link to node n3.": {3, "", peerProblems(map[string]nodeStatus{
			"n1": {}, "n2": {Dead: []string{"n3"}}, "n3": {},
		})},
	} {
		assert.Equal(t, want, summarize(members[:c.nodes], c.problems, c.notReady, "all is up").Summary)
	}
}

func TestHealth_Limits(t *testing.T) {
	c := Overview{Ready: new(Readiness), Config: new(config.Default()), Instance: func() model.Instance { return model.Instance{Name: "n1"} }}
	c.Config.Store.URL = "postgres://localhost/kith"
	c.Ready.phase.Store(int32(Serving))
	assert.Empty(t, c.ownProblems(ports.Usage{CPU: new(0.8), Files: new(0.1)}, false))
	for code, usage := range map[string]ports.Usage{"cpu": {CPU: new(0.81)}, "memory": {Memory: new(1.2)}, "files": {Files: new(0.9)}} {
		if found := c.ownProblems(usage, false); assert.Len(t, found, 1) {
			assert.Equal(t, code, found[0].Code)
		}
	}
}

func TestGauge_OnlyALongStartIsAProblem(t *testing.T) {
	h := ports.Health{Problems: []ports.Problem{{Code: "starting"}, {Code: "cpu"}, {Code: "new"}}, Warnings: []ports.Problem{{Code: "database"}}}
	for uptime, start := range map[time.Duration]string{time.Minute: "info", usualStart: "critical"} {
		all := series(h, uptime)
		maps.DeleteFunc(all, func(_ raised, value float64) bool { return value == 0 })
		assert.Equal(t, map[raised]float64{{"starting", start}: 1, {"cpu", "warning"}: 1, {"new", "critical"}: 1, {"database", "warning"}: 1}, all)
	}
}
