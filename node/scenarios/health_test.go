package scenarios

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/status"
)

// reports waits until a node has exactly these problems, as "code node". It ignores those of the machine.
func (tw *town) reports(slot int, want ...string) (h ports.Health) {
	tw.t.Helper()
	eventually(tw.t, func() bool {
		h = decodeAs[ports.Health](tw.t, tw.admin(slot).ok(http.MethodGet, "/v1/health", nil))
		var got []string
		for _, p := range h.Problems {
			if !slices.Contains([]string{"cpu", "memory", "disk"}, p.Code) {
				got = append(got, p.Code+" "+p.Node)
			}
		}
		return slices.Equal(want, got)
	}, "want %v, got %+v", want, &h)
	tw.alertsFor(slot, want)
	return h
}

var raisedProblem = regexp.MustCompile(`(?m)^kith_health_problem\{code="(\w+)",severity="(\w+)"\} 1$`)

// alerts returns the severities that a node exports, by code.
func (tw *town) alerts(slot int) map[string][]string {
	raised := map[string][]string{}
	for _, m := range raisedProblem.FindAllStringSubmatch(tw.admin(slot).ok(http.MethodGet, "/metrics", nil), -1) {
		raised[m[1]] = append(raised[m[1]], m[2])
	}
	return raised
}

// alertsFor waits until a node exports its own problems among those that health reports, and nothing else that is critical.
func (tw *town) alertsFor(slot int, problems []string) {
	tw.t.Helper()
	var own []string
	for _, p := range problems {
		if code, node, _ := strings.Cut(p, " "); code == "node_dead" || node == tw.slots[slot].Instance().Name {
			own = append(own, code)
		}
	}
	eventually(tw.t, func() bool {
		raised := tw.alerts(slot)
		for code, severities := range raised {
			if slices.Contains(severities, "critical") && !slices.Contains(own, code) {
				return false
			}
		}
		return !slices.ContainsFunc(own, func(code string) bool { return raised[code] == nil })
	}, "the metric kith_health_problem differs from %v", problems)
}

func TestHealth_OfOneNode(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		require.NotNil(t, tw.start().reports(0).Problems, "an empty list, and not null")
		name := tw.node.Instance().Name
		tw.node.Ready.AddProblem(func() string { return "a service fails; see its log" })
		h := tw.reports(0, "service "+name)
		require.Equal(t, ports.Degraded, h.State)
		require.Equal(t, "Node "+name+" reports that a service fails; see its log.", h.Problems[len(h.Problems)-1].Text)
		tw.node.Ready.Set(status.Draining)
		require.Equal(t, ports.Down, tw.reports(0, "draining "+name, "service "+name).State)
		require.Equal(t, []string{"info"}, tw.alerts(0)["draining"], "a deploy fires no alert")
	})
}

func TestHealth_OfACluster(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 3, nil)
	tw.settings.StatsEvery = time.Hour
	tw.start().reports(0)

	tw.redis.SetError("ERR out of order")
	require.Contains(t, tw.reports(0, "redis n0", "redis n1", "redis n2").Summary, "every node reports that Redis is unreachable")
	tw.redis.SetError("")
	tw.reports(0)

	tw.kill(2)
	require.Contains(t, tw.reports(0, "node_dead n2").Summary, "node n2 has died")
	require.Equal(t, []string{"critical"}, tw.alerts(0)["node_dead"])
	tw.open(2)
	tw.reports(0)
	tw.reports(2)
}
