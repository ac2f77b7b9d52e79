package scenarios

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// databasePath is one node's connection to PostgreSQL. While it is narrow, a connection
// hangs from the first answer that would need a full packet.
type databasePath struct{ stalled, refused, narrow atomic.Bool }

func (p *databasePath) to(t *testing.T, address string) string {
	u, err := url.Parse(address)
	require.NoError(t, err)
	server := u.Host
	u.Host = listenTo(t, func(node net.Conn) {
		far, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer far.Close()
		go func() {
			defer node.Close()
			for part := make([]byte, 16<<10); ; {
				n, err := far.Read(part)
				if err != nil || n > 1400 && p.narrow.Load() {
					_, _ = io.Copy(io.Discard, far)
					return
				}
				_, _ = node.Write(part[:n])
			}
		}()
		for part := make([]byte, 16<<10); ; {
			n, err := node.Read(part)
			for p.stalled.Load() && task.Pause(t.Context(), poll) {
			}
			if err != nil || p.refused.Load() {
				return
			}
			_, _ = far.Write(part[:n])
		}
	})
	return u.String()
}

// newCutTown is two nodes, each with its own path to PostgreSQL. Ana and Ben are friends, and Ben has a place.
func newCutTown(t *testing.T) (*town, *[2]databasePath) {
	tw, paths, address := planTown(t, 2, nil), new([2]databasePath), pgtest.URL(t)
	tw.configure(func(c *config.Config) { c.Store.URL = address }, instantPlaces)
	for i := range paths {
		tw.cfg.Store.URL = paths[i].to(t, address)
		tw.open(i)
	}
	tw.befriend("ana", "ben")
	tw.as("ben", 0).ok(http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})
	return tw, paths
}

func event(name string) func(msg) bool { return func(m msg) bool { return m["event"] == name } }

func TestStepDown_UsersMoveToANodeWithTheDatabase(t *testing.T) {
	t.Parallel()
	tw, paths := newCutTown(t)
	tw.befriend("ana", "cy")
	ana, ben := tw.as("ana", 1).connect("phone").at(0), tw.as("ben", 0).connect("phone").at(100)
	tw.as("cy", 0).at(200)
	ana.sees("ben", 100)
	ana.sees("cy", 200)

	t.Log("no node has the database")
	paths[0].refused.Store(true)
	paths[1].refused.Store(true)
	task.Pause(t.Context(), 6*time.Second)
	ben.at(150)
	ana.sees("ben", 150)
	require.Empty(t, append(ana.all("closed"), ben.all("closed")...))

	t.Log("one node has it again")
	ben.at(2000)
	ana.sees("ben", 2000)
	paths[0].stalled.Store(true)
	defer paths[0].stalled.Store(false)
	paths[1].refused.Store(false)
	tw.as("ana", 1).ok(http.MethodPost, "/v1/me/sos", nil)
	require.EqualValues(t, model.Draining, ben.closed())
	tw.as("ben", 1).connect("phone").await("sos", func(m msg) bool { return m["user"] == "ana" })
	tw.as("cy", 1).at(300)
	tw.as("ana", 1).sees(map[string]float64{"ben": 2000, "cy": 300})
	eventually(t, func() bool { // if passing the arrival on times out, the next health check repeats it
		return strings.Contains(tw.as("ana", 1).ok(http.MethodGet, "/v1/visits", nil), `"since"`)
	})
	require.Equal(t, 1, metricOf(tw.slots[0], "kith_stepped_down"))

	t.Log("both have it")
	paths[0].refused.Store(false)
	paths[0].stalled.Store(false)
	eventually(t, func() bool { return metricOf(tw.slots[0], "kith_stepped_down") == 0 })
	tw.as("dee", 0).at(0)
	require.Equal(t, 1, tw.slots[0].Host.Users())
}

func TestStepDown_ADrainPassesOnUnrecordedAlerts(t *testing.T) {
	t.Parallel()
	tw, paths := newCutTown(t)
	ana, ben := tw.as("ana", 1).connect("phone").at(0), tw.as("ben", 0).connect("phone").at(100)
	ana.sees("ben", 100)
	paths[0].refused.Store(true)
	ben.at(2000)
	ana.sees("ben", 2000)
	leaving := tw.swap(0, nil)
	defer task.Start(t.Context(), func(ctx context.Context) { _ = leaving.Close(ctx) })() // it cannot store its history
	ana.await("place", event("arrived"))
	tw.as("ben", 1).connect("phone").at(0)
	ana.await("place", event("left"))
}
