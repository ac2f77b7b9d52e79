package scenarios

import (
	"net/http"
	"slices"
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
	return h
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
	tw.open(2)
	tw.reports(0)
	tw.reports(2)
}
