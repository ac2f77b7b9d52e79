package scenarios

import (
	"context"
	"encoding/json"
	"math"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// postFix reports a position over HTTP, and lets 15 s pass.
func (tw *town) postFix(user, device string, north float64) {
	tw.t.Helper()
	now := tw.now.now().UnixMilli()
	fix := map[string]any{"lat": latNorth(north), "lng": 13.4, "acc": 10, "seq": now, "ts": now}
	status, body := tw.call(http.MethodPost, "/v1/fixes", tw.token(user), map[string]any{"device": device, "fixes": []any{fix}})
	require.Equal(tw.t, http.StatusOK, status, body)
	tw.later(15 * time.Second)
}

// requireSelf connects a device that only watches, and waits for the user's position.
func (tw *town) requireSelf(user, device string, north float64) {
	t := tw.t
	t.Helper()
	var self atomic.Pointer[kith.Self]
	client := kith.New(kith.Options{
		URL: socketURL(tw.url), HTTP: tw.http, Device: "laptop", OnSelf: self.Store,
		Token: func(context.Context) (string, error) { return tw.token(user), nil },
	})
	ctx, stop := context.WithCancel(t.Context())
	over := make(chan error, 1)
	go func() { over <- client.Run(ctx) }()
	defer func() { stop(); <-over }()
	eventually(t, func() bool {
		s := self.Load()
		return s != nil && s.Device == device && !s.ThisDevice && math.Abs(s.Lat-latNorth(north)) < 1e-6
	})
}

func TestLeadingDevice_SurvivesARestart(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		b := newBackend(tw)
		tw.start(b.hooks, defaultPresence)
		tw.befriend("alice", "bob")
		tw.postFix("alice", "phone", 0)
		tw.postFix("bob", "phone", 33_000)
		for _, north := range []float64{33_400, 33_800, 34_200} {
			tw.postFix("bob", "phone", north)
			tw.postFix("bob", "tablet", 300)
		}
		tw.later(time.Minute)
		tw.restart()
		tw.requireSelf("bob", "phone", 34_200)
		tw.postFix("bob", "tablet", 300)
		tw.postFix("bob", "phone", 100) // one wrong fix
		tw.postFix("bob", "phone", 34_200)
		tw.postFix("bob", "tablet", 500)
		tw.postFix("bob", "tablet", 700) // one fix may be a stray
		for _, pair := range [][2]string{{"alice", "bob"}, {"bob", "alice"}} {
			e := b.hears(wire.FriendNear, pair[0], pair[1])
			require.EqualValues(t, 1, e.Data.N, "no event before the tablet moved")
			require.InDelta(t, 700, *e.Data.Distance, 1)
		}
	})
}

func TestRadius_EndsWithItsConnection(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		b := newBackend(tw)
		tw.start(b.hooks)
		tw.befriend("alice", "bob")
		tab, phone := tw.person("alice", "tab"), tw.person("alice", "phone")
		require.NoError(t, tab.SetRadius(t.Context(), 500))
		tab.at(0)
		tw.person("bob", "phone").at(2200)
		b.hears(wire.FriendNear, "bob", "alice")
		require.Empty(t, phone.View())
		tab.leave()
		b.hears(wire.FriendNear, "alice", "bob")
		phone.seesAt("bob", 2200)
	})
}

func TestOwnTracks_FriendsKeepTheirTIDs(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(defaultPresence)
		const zoe, anna = "zoe@z.example", "anna@a.example"
		tw.befriend("bob", zoe, anna)
		tw.operator(http.MethodPut, "/v1/users/"+zoe, map[string]string{"name": "Zoë"})
		bob := tw.phone("bob", false)
		bob.moves(0)
		tids := func(friends int) (byName map[string]string) {
			eventually(t, func() bool {
				bob.pings()
				var messages []struct{ TID, Name string }
				byName = map[string]string{}
				err := json.Unmarshal([]byte(bob.send()), &messages)
				for _, m := range messages {
					if m.Name != "" {
						byName[m.Name] = m.TID
					}
				}
				return err == nil && len(byName) == friends
			})
			return byName
		}
		tw.postFix(zoe, "phone", 100)
		require.Equal(t, map[string]string{"Zoë": "le"}, tids(1))
		tw.postFix(anna, "phone", 200)
		both := tids(2)
		require.Equal(t, "le", both["Zoë"])
		require.NotEqual(t, "le", both[anna])
		tw.operator(http.MethodDelete, "/v1/users/bob/friends/"+zoe, nil)
		tw.restart()
		require.Equal(t, map[string]string{anna: both[anna]}, tids(1))
	})
}
