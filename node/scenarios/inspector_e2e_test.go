package scenarios

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// adminGet asks the admin port.
func (tw *town) adminGet(path string, out any) (status int, raw string) {
	tw.t.Helper()
	resp, text := tw.admin(0).do(http.MethodGet, path, nil)
	if out != nil {
		require.NoError(tw.t, json.Unmarshal([]byte(text), out))
	}
	return resp.StatusCode, text
}

func TestTheTraceNamesTheRuleThatChoseTheLeader(t *testing.T) {
	t.Parallel()
	tellStory(t, "a tablet at home", func(s *dayStory) {
		s.at(s.tablet, 0)
		s.commute(s.app)
		s.at(s.tablet, 0)
		var b socket.TraceBody
		s.tw.adminGet("/v1/users/ann/trace", &b)
		require.Len(s.t, b.Devices, 2)
		tablet, app := b.Devices[0], b.Devices[1]
		require.Equal(s.t, []any{false, "leader-moving", true, "new-at-same-spot"}, []any{tablet.Leads, tablet.Rule, app.Leads, app.Rule})
		log := strings.Join(s.lines, "\n")
		require.Contains(s.t, log, "RULE   app leads: new-at-same-spot")
		require.Contains(s.t, log, "RULE   tablet does not lead: leader-moving")
	})
}

// TestE2E_TheOperatorSeesOneUser looks at a user from coming to leaving.
func TestE2E_TheOperatorSeesOneUser(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob", "cy", "dan")
		tw.operator(http.MethodPut, "/v1/users/off/", nil)
		var b socket.TraceBody
		status, _ := tw.adminGet("/v1/users/nobody/trace", nil)
		require.Equal(t, http.StatusNotFound, status)
		tw.adminGet("/v1/users/alice/trace", &b)
		require.Equal(t, "offline", b.State)
		require.Equal(t, 3, b.Friends.Offline)

		alice, bob, cy := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("cy", "phone")
		alice.at(0)
		bob.at(1_000)
		cy.at(400_000)
		alice.sees("near bob")
		eventually(t, func() bool {
			b = socket.TraceBody{}
			tw.adminGet("/v1/users/alice/trace", &b)
			return len(b.Friends.List) == 2 && b.Friends.List[1].Standing == "far"
		})
		_, raw := tw.adminGet("/v1/users/alice/trace", &b)
		require.Equal(t, "live", b.State)
		require.NotZero(t, b.Session)
		require.Equal(t, 1, b.Friends.Offline)
		require.Equal(t, presence.PublicID("bob"), b.Friends.List[0].User)
		require.Equal(t, "near", b.Friends.List[0].Standing)
		require.NotZero(t, b.Friends.List[0].Heard)
		require.Equal(t, socket.StandingBody{User: "cy", Standing: "far", Distance: "hundreds of km", Share: "exact"}, b.Friends.List[1])
		require.Len(t, b.Connections, 1)
		require.Equal(t, model.DeviceID("phone"), b.Connections[0].Device)
		require.GreaterOrEqual(t, b.Connections[0].FramesIn, uint32(2))
		require.Len(t, b.Devices, 1)
		for _, secret := range []string{"52.5", "56.0", "13.4", "lat", "lng"} {
			require.NotContains(t, raw, secret)
		}
		require.NoError(t, bob.Share(t.Context(), "alice", "none", 0))
		tw.later(tw.cfg.Presence.OfflineGrace)
		alice.sees("gone bob offline")
		tw.adminGet("/v1/users/alice/trace", &b)
		require.Contains(t, b.Friends.List, socket.StandingBody{User: "bob", Standing: "hidden", Share: "exact"})
	})
}

// TestE2E_StatsFollowTheNode compares a snapshot with what people did.
func TestE2E_StatsFollowTheNode(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.settings.StatsEvery = 0
		tw.start(func(c *config.Config) { c.Presence.FixInterval, c.Presence.StaleAfter = time.Second, 3*time.Second })
		tw.befriend("alice", "bob", "cy")
		alice, bob, cy := tw.person("alice", "phone"), tw.person("bob", "phone"), tw.person("cy", "phone")
		stats := func() (s admin.StatsBody) {
			tw.adminGet("/v1/stats", &s)
			return s
		}
		cy.at(50)
		bob.at(10)
		began := time.Now()
		s, want := stats(), admin.SampledStates{Of: 3, Live: 1, Idle: 1, Stale: 1}
		for m := 0.0; s.Live.States != want || len(s.Series.At) == 0; m++ { // cy says nothing any more
			require.Less(t, time.Since(began), 2*patience, "%v", s.Live.States)
			alice.at(m)
			bob.Still()
			tw.wait(500 * time.Millisecond)
			s = stats()
		}
		require.Equal(t, 3, s.Live.Connections)
		require.Equal(t, 3, s.Live.Users)
		require.Positive(t, s.Live.Fixes)
		require.NotNil(t, s.Live.Ack50)
		require.NotNil(t, s.Live.Push50)
		require.Equal(t, "serving", s.Node.State)
		require.Positive(t, s.Process.Goroutines)
		require.NotEmpty(t, s.Series.At)
		require.NotEmpty(t, s.Queues)
	})
}

// Every queue that the operator sees is one of the node's metrics.
func TestQueuesAreThere(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		families, err := tw.node.Metrics.Gather()
		require.NoError(t, err)
		there := map[string]bool{}
		for _, f := range families {
			there[f.GetName()] = true
		}
		for _, q := range views.Queues() {
			require.True(t, there[q.Depth[0]], q.Depth[0])
			require.True(t, q.Drops == nil || there[q.Drops[0]], q.Drops)
			require.NotEmpty(t, q.Full)
		}
	})
}

// A live trace does not keep a node from ending.
func TestE2E_ATraceEndsWithTheNode(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("alice", "bob")
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, tw.node.AdminURL()+"/v1/users/alice/trace", nil)
		require.NoError(t, err)
		req.Header.Set("Accept", "text/event-stream")
		resp, err := tw.http.Do(req)
		require.NoError(t, err)
		defer resp.Body.Close()
		in := bufio.NewReader(resp.Body)
		line, err := in.ReadString('\n')
		require.NoError(t, err)
		require.Equal(t, "event: trace\n", line)
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), 8*patience) // of which whoever waits for it takes a quarter
		defer cancel()
		require.NoError(t, tw.node.Close(ctx))
		require.Less(t, time.Since(began), time.Second)
		rest, err := io.ReadAll(in)
		require.NoError(t, err)
		require.Contains(t, string(rest), "event: end")
	})
}
