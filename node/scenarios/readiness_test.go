package scenarios

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// unready returns the reason that a node gives at /readyz, or "".
func (tw *town) unready(slot int) string {
	_, body := tw.holder("", slot).do(http.MethodGet, "/readyz", nil)
	return decodeAs[httpapi.ReadyBody](tw.t, body).Reason
}

// diagnoses reports whether what kith doctor says about the nodes of a cluster matches a pattern.
func (tw *town) diagnoses(pattern string) bool {
	_, found := doctor.LookAtPostgres(tw.t.Context(), &tw.cfg)
	return regexp.MustCompile(pattern).MatchString(fmt.Sprint(found))
}

func TestO7_ANodeWhoseChangeLogLagsStepsDown(t *testing.T) {
	t.Parallel()
	tw, paths := newCutTown(t)
	ana, ben := tw.as("ana", 1).connect("phone").at(0), tw.as("ben", 0).connect("phone").at(100)
	ana.sees("ben", 100)

	paths[0].narrow.Store(true)
	require.NoError(t, tw.slots[1].ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
		for i := 0; i < 200 && yield(store.Pair{A: "cy", B: presence.PublicID(fmt.Sprint("friend-", i))}, nil); i++ {
		}
	}))
	tw.as("ana", 1).ok(http.MethodPost, "/v1/me/sos", nil)
	eventually(t, func() bool { return tw.unready(0) == "changes_delayed" })
	require.EqualValues(t, model.Draining, ben.closed())
	tw.as("ben", 1).connect("phone").await("sos", func(m msg) bool { return m["user"] == "ana" })
	eventually(t, func() bool { return tw.diagnoses(`node n0 at \S+: account changes`) })
	require.Equal(t, []string{"critical"}, tw.alerts(0)["fault"])

	paths[0].narrow.Store(false)
	eventually(t, func() bool { return tw.unready(0) == "" && metricOf(tw.slots[0], "kith_stepped_down") == 0 })
}

func TestO9_OnlyANodeThatAloneLacksHistoryStepsDown(t *testing.T) {
	t.Parallel()
	tw, paths, history := planTown(t, 2, nil), new([2]databasePath), nodetest.Postgres(t)
	tw.configure(onPostgres(t))
	for i := range paths {
		tw.cfg.History.URL = paths[i].to(t, history)
		tw.open(i)
	}
	tw.cfg.History.URL = history
	tw.befriend("ana", "ben")
	ben := tw.as("ben", 0).connect("phone").at(100)

	t.Log("no node has the history server, and one has not noticed")
	paths[0].refused.Store(true)
	paths[1].refused.Store(true)
	ben.at(150)
	eventually(t, func() bool { return tw.diagnoses(`node n0 at \S+: fixes`) })
	task.Pause(t.Context(), 4*time.Second)
	require.NotEqual(t, "history_stalled", tw.unready(0))
	require.Empty(t, ben.all("closed"))

	t.Log("one node has it again")
	paths[1].refused.Store(false)
	eventually(t, func() bool { return tw.unready(0) == "history_stalled" })
	require.EqualValues(t, model.Draining, ben.closed())
	eventually(t, func() bool { return tw.slots[0].Host.Users() == 0 })
	tw.as("ben", 1).at(200)
}

func TestO9_RepeatedPausesMakeANodeUnready(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		pause := tw.pausable()
		tw.settings.StatsEvery = time.Second
		tw.start(defaultPause)
		for range 20 {
			pause(3 * time.Second)
			for range 10 {
				tw.wait(time.Second / 2)
				require.Empty(t, tw.unready(0), "occasional pauses do not count")
			}
		}
		for range 10 {
			pause(1200 * time.Millisecond)
			tw.wait(800 * time.Millisecond)
		}
		require.Equal(t, "paused", tw.unready(0))
		require.Contains(t, tw.admin(0).ok(http.MethodGet, "/v1/stats", nil), "node.max_pause")
		tw.wait(10 * time.Second)
		require.Empty(t, tw.unready(0))
	})
}

func TestO13_TheNextSecretIsAcceptedBeforeItSigns(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		const next = "next-" + nodetest.Secret
		loaded, _, err := config.Load(config.Sources{Env: []string{"KITH_AUTH_HS256_SECRET=" + nodetest.Secret, "KITH_AUTH_NEXT_SECRET=" + next}})
		require.NoError(t, err)
		loaded.Auth.AutoCreate = true
		before, after := tw.cfg, tw.cfg
		tw.start(func(c *config.Config) { c.Auth = loaded.Auth })
		after.Auth.HS256Secret = next
		for _, signer := range []*config.Config{&before, &tw.cfg, &after} {
			auth, err := node.NewAuth(signer)
			require.NoError(t, err)
			token, err := auth.Issue("ana", time.Hour, time.Now())
			require.NoError(t, err)
			tw.holder(token, 0).expect(200, "GET /v1/me", nil)
			_, err = tw.auth.User(token, time.Now())
			require.Equal(t, signer == &after, err != nil, "a node that has not restarted accepts the tokens of the first round")
		}
	})
}
