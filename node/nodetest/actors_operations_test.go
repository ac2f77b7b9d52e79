package nodetest_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	sdk "github.com/kith-nearby/kith/sdk/go/kith"
)

const (
	tallyKind = actors.FirstAppKind + iota
	tallyRoomKind
)

// tallyOrder is the only request of a countingCore. The answer is the count.
type tallyOrder struct {
	actors.Msg
	Add    int
	Save   bool
	Poison bool // saves a state that no copy can load, and stops
	User   presence.PublicID
	Wake   time.Time
}

// countingCore is a careless actor: it ignores deadlines and erasures.
type countingCore struct{ count int }

func (c *countingCore) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		if string(m.State) == "poison" {
			panic("unknown state")
		}
		c.count, _ = strconv.Atoi(string(m.State))
	case tallyOrder:
		c.count += m.Add
		s := actors.Save{State: []byte(strconv.Itoa(c.count)), Wake: m.Wake}
		if m.User != "" {
			s.Users = append(s.Users, m.User)
		}
		if out.Reply(out.Asker, c.count); m.Save {
			out.Call(s)
		}
		if m.Poison {
			out.Call(actors.Save{State: []byte("poison")})
			out.Stop()
		}
	}
}

// Stopping would bring a removed count back.
func (c *countingCore) Stopping(_ time.Time, out *actors.Outbox) {
	if c.count >= 1000 {
		out.Call(actors.Save{State: []byte(strconv.Itoa(c.count))})
	}
}

// roomTally saves a deadline, and crashes at that deadline and at every erasure.
type roomTally struct{}

func (roomTally) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case tallyOrder:
		out.Call(actors.RoomSave{State: []byte("s"), Wake: m.Wake})
		out.Reply(out.Asker, 0)
	case *actors.RoomEvent:
		if m.Type == actors.DeadlinePassed || m.Type == actors.PeerErased {
			panic("unknown event")
		}
	}
}

// operated is a cluster as its operator sees it.
type operated struct {
	*nodetest.Cluster[*node.Node]
	t         *testing.T
	log       nodetest.Buffer
	placement host.Placement
	bare      bool // the nodes that start from now on have no kinds
}

func onOperated(t *testing.T, test func(*testing.T, *operated)) {
	synctest.Test(t, func(t *testing.T) {
		o := &operated{t: t}
		o.Cluster = nodetest.NewCluster(t, new(nodetest.Network), migratedConfig(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			opt := node.Options{Log: slog.New(slog.NewTextHandler(&o.log, nil)), Machine: m, Messages: map[string]any{"order": tallyOrder{}}}
			if !o.bare {
				opt.Kinds = []node.Kind{
					{Scope: node.Durable, Spec: host.Spec{Kind: tallyKind, Name: "tally", Placement: o.placement, New: func(uint64, time.Time) actors.Core { return &countingCore{} }}},
					{Scope: node.Room, Spec: host.Spec{Kind: tallyRoomKind, Name: "game", New: func(uint64, time.Time) actors.Core { return roomTally{} }}},
				}
			}
			return node.Open(ctx, cfg, opt)
		})
		test(t, o)
	})
}

func (o *operated) try(via int, key string, m tallyOrder) (any, error) {
	ctx, cancel := context.WithTimeout(o.t.Context(), 2*time.Second)
	defer cancel()
	return o.Node(via).Request(ctx, actors.Name{Kind: tallyKind, Key: key}, m)
}

func (o *operated) count(via int, key string, m tallyOrder) any {
	o.t.Helper()
	count, err := o.try(via, key, m)
	require.NoError(o.t, err, key)
	return count
}

func (o *operated) fetch(method, url, body string) (status int, text string) {
	req, err := http.NewRequestWithContext(o.t.Context(), method, url, strings.NewReader(body))
	require.NoError(o.t, err)
	req.Header = http.Header{"Authorization": {"Bearer " + nodetest.Key}, "Content-Type": {"application/json"}}
	req.Close = true
	resp, err := o.Client().Do(req)
	require.NoError(o.t, err)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	require.NoError(o.t, err)
	return resp.StatusCode, string(data)
}

// call makes a call below /v1/actors on a node, and expects a status.
func (o *operated) call(via, want int, name, body string) string {
	o.t.Helper()
	status, text := o.fetch(http.MethodPost, o.Node(via).PublicURL()+"/v1/actors/"+name, body)
	require.Equal(o.t, want, status, text)
	return text
}

func (o *operated) admin(via int, path string) string {
	_, text := o.fetch(http.MethodGet, o.Node(via).AdminURL()+path, "")
	return text
}

// warning returns the text of the first node's warning "actors", or "".
func (o *operated) warning() string {
	var health struct{ Warnings []struct{ Code, Text string } }
	require.NoError(o.t, json.Unmarshal([]byte(o.admin(0, "/v1/health")), &health))
	for _, w := range health.Warnings {
		if w.Code == "actors" {
			return w.Text
		}
	}
	return ""
}

// joinRoom makes a user a member. The user then goes offline.
func (o *operated) joinRoom(user, room string) {
	ctx, cancel := context.WithCancel(o.t.Context())
	client := sdk.New(sdk.Options{
		URL: o.Node(0).SocketURL(), HTTP: o.Client(),
		Token: func(context.Context) (string, error) { return nodetest.PoolToken(user), nil },
	})
	done := make(chan error)
	go func() { done <- client.Run(ctx) }()
	sleep(time.Second)
	_, err := client.Room(ctx, "join", map[string]any{"room": room})
	cancel()
	<-done
	require.NoError(o.t, err)
}

func (o *operated) restartWithoutKinds() {
	require.NoError(o.t, o.Drain(0)())
	o.bare = true
	o.Start(0)
}

func TestOverdueDurableActorsAreReported(t *testing.T) {
	const key = "47.14,9.52"
	for name, c := range map[string]struct{ erasure, removedKind bool }{
		"an ignored erasure": {true, false}, "an erasure for a removed kind": {true, true},
		"an ignored deadline": {false, false}, "a deadline of a removed kind": {false, true},
	} {
		t.Run(name, func(t *testing.T) {
			onOperated(t, func(t *testing.T, o *operated) {
				o.Start(0)
				operate(t, o.Cluster, http.MethodPut, "ann")
				order := tallyOrder{Save: true, User: "ann"}
				if !c.erasure {
					order.Wake = time.Now().Add(10 * time.Second)
				}
				o.count(0, key, order)
				o.count(0, "punctual", tallyOrder{Save: true, Wake: time.Now().Add(time.Hour)})
				if c.removedKind {
					o.restartWithoutKinds()
				}
				if c.erasure {
					operate(t, o.Cluster, http.MethodDelete, "ann")
				}
				sleep(290 * time.Second)
				require.Empty(t, o.warning())
				sleep(50 * time.Second)
				require.Contains(t, o.warning(), "actors of kind tally; run kith actor list --overdue")
				metrics := o.admin(0, "/metrics")
				require.Regexp(t, `\nkith_durable_overdue_seconds\{kind="tally"\} 3[0-3]\d`, metrics)
				require.Regexp(t, `^\{"actors":\[\{"kind":"tally","key":"47.14,9.52",[^{]*\}\]\}`, o.call(0, 200, "list", `{"overdue":true}`))

				o.call(0, 200, "remove", `{"kind":"tally","key":"`+key+`"}`)
				sleep(30 * time.Second)
				require.Empty(t, o.warning())
				require.Equal(t, !c.removedKind, strings.Contains(o.admin(0, "/metrics"), `kith_durable_overdue_seconds{kind="tally"} 0`+"\n"))
				require.NotContains(t, metrics+o.admin(0, "/v1/cluster")+o.admin(0, "/v1/stats")+o.log.String(), key)
			})
		})
	}
}

func TestOverdueRoomActorsAreReported(t *testing.T) {
	for name, c := range map[string]struct{ erasure, removedKind bool }{
		"a crash at an erasure": {true, false}, "an erasure for a removed kind": {true, true}, "a crash at the deadline": {false, false},
	} {
		t.Run(name, func(t *testing.T) {
			onOperated(t, func(t *testing.T, o *operated) {
				o.Start(0)
				for _, user := range []presence.PublicID{"ann", "ben"} {
					operate(t, o.Cluster, http.MethodPut, user)
				}
				_, err := o.Node(0).PutRoom(t.Context(), "lobby", node.RoomSettings{Owner: "ben", Kind: "game", Keep: true, Open: new(true)})
				require.NoError(t, err)
				o.joinRoom("ann", "lobby")
				var order tallyOrder
				if !c.erasure {
					order.Wake = time.Now().Add(10 * time.Second)
				}
				_, err = o.Node(0).AskRoom(t.Context(), "lobby", order)
				require.NoError(t, err)
				if c.removedKind {
					o.restartWithoutKinds()
				}
				if c.erasure {
					operate(t, o.Cluster, http.MethodDelete, "ann")
				}
				sleep(340 * time.Second)
				require.Contains(t, o.warning(), "actors of kind game;")
				require.Contains(t, o.call(0, 200, "list", `{"overdue":true}`), `{"kind":"game","key":"lobby","room":true,"state_bytes":1,`)
				room := o.Node(0).PublicURL() + "/v1/rooms/lobby"
				if !c.removedKind {
					require.Regexp(t, `a room actor has failed" .*room=lobby kind=game cause=panic`, o.log.String())
					_, shown := o.fetch(http.MethodGet, room, "")
					require.Contains(t, shown, `"cause":"panic"`)
				}

				status, _ := o.fetch(http.MethodDelete, room, "")
				require.Equal(t, http.StatusNoContent, status)
				sleep(30 * time.Second)
				require.Empty(t, o.warning())
			})
		})
	}
}

func TestACrashingActorIsFoundByItsNumberAndRemoved(t *testing.T) {
	onOperated(t, func(t *testing.T, o *operated) {
		o.Start(0)
		o.count(0, "sound", tallyOrder{Add: 1, Save: true})
		o.count(0, "secret", tallyOrder{Poison: true})
		for range 7 {
			_, err := o.try(0, "secret", tallyOrder{})
			require.Error(t, err)
		}
		logged := regexp.MustCompile(`repeated crashes" .*actor=(tally:(\d+))`).FindStringSubmatch(o.log.String())
		require.NotNil(t, logged, o.log.String())
		described := `{"kind":"tally","key":"secret","number":"` + logged[2] + `","state_bytes":6,"erasures":0`
		require.JSONEq(t, described+"}", o.call(0, 200, "show", `{"kind":"tally","key":"`+logged[1]+`"}`))
		require.JSONEq(t, described+`,"state":"cG9pc29u"}`, o.call(0, 200, "show", `{"kind":"tally","state":true,"key":"`+logged[2]+`"}`))
		require.Contains(t, o.call(0, 200, "list", `{}`), described+"}")

		require.JSONEq(t, `{"removed":1}`, o.call(0, 200, "remove", `{"kind":"tally","key":"`+logged[2]+`"}`))
		o.call(0, 404, "show", `{"kind":"tally","key":"`+logged[2]+`"}`)
		sleep(30 * time.Second) // the cooldown after the restart limit
		require.Equal(t, 0, o.count(0, "secret", tallyOrder{}))
		require.Equal(t, 1, o.count(0, "sound", tallyOrder{}))
		require.NotContains(t, o.log.String(), "secret")
	})
}

func TestARemovalStopsTheCopiesOnAllNodes(t *testing.T) {
	for name, placement := range map[string]host.Placement{"dedicated": host.Dedicated, "sharded": host.Sharded} {
		t.Run(name, func(t *testing.T) {
			onOperated(t, func(t *testing.T, o *operated) {
				o.placement = placement
				o.Start(0, 1)
				o.bare = true
				o.Start(2) // the operator's node does not know the kind
				o.Await()
				sleep(2 * time.Second)
				o.count(0, "spared", tallyOrder{Add: 7})
				for i := range 8 {
					key := fmt.Sprint("k", i)
					o.count(0, key, tallyOrder{Add: 1000, Save: i%2 == 0})
					require.JSONEq(t, fmt.Sprintf(`{"removed":%d}`, 1-i%2), o.call(2, 200, "remove", `{"kind":"tally","key":"`+key+`"}`))
					require.Equal(t, 0, o.count(1, key, tallyOrder{}), "no answer comes from the old state")
					require.Equal(t, 1000, o.count(1, key, tallyOrder{Add: 1000, Save: i%2 == 1}))
				}
				require.Equal(t, 7, o.count(1, "spared", tallyOrder{}))

				require.JSONEq(t, `{"removed":4}`, o.call(2, 200, "remove", `{"kind":"tally","all":true}`))
				for i := range 8 {
					require.Equal(t, 0, o.count(0, fmt.Sprint("k", i), tallyOrder{}))
				}
				sleep(2 * time.Minute)
				require.JSONEq(t, `{"actors":[]}`, o.call(2, 200, "list", `{}`))
				require.NotContains(t, o.log.String(), "message dropped")
			})
		})
	}
}

func TestAPartitionedCopyCannotSaveAfterARemoval(t *testing.T) {
	onOperated(t, func(t *testing.T, o *operated) {
		o.Start(0, 1, 2)
		o.Await()
		o.Partition(2)
		require.JSONEq(t, `{"removed":0,"partial":["n2"]}`, o.call(0, 200, "remove", `{"kind":"tally","key":"unused"}`))
		sleep(20 * time.Second) // each side now runs all actors
		o.count(2, "saved", tallyOrder{Add: 1000, Save: true})
		for _, key := range []string{"unsaved", "stopping"} {
			o.count(2, key, tallyOrder{Add: 1000})
			o.count(0, key, tallyOrder{Add: 1, Save: true})
		}
		for _, key := range []string{"saved", "unsaved", "stopping"} {
			require.JSONEq(t, `{"removed":1}`, o.call(0, 200, "remove", `{"kind":"tally","key":"`+key+`"}`))
		}
		for _, key := range []string{"saved", "unsaved"} {
			_, err := o.try(2, key, tallyOrder{Save: true})
			require.Error(t, err, key)
			require.Equal(t, 0, o.count(2, key, tallyOrder{}))
		}
		sleep(2 * time.Minute)
		require.JSONEq(t, `{"actors":[]}`, o.call(0, 200, "list", `{}`))
	})
}

func TestActorCallsRefuseBadInput(t *testing.T) {
	onOperated(t, func(t *testing.T, o *operated) {
		o.Start(0)
		o.count(0, "secret\ufffd", tallyOrder{Save: true})
		for name, bodies := range map[string][]string{
			"list": {`{"kind":"secret\u0000"}`, `{"cursor":"secret"}`, `{"kind":7}`},
			"show": {`{"kind":"tally"}`, `{"kind":"tally","key":""}`, `{"key":"secret"}`, `{"kind":"tally","key":"secret\u0000"}`},
			"remove": {
				`{}`, `{"kind":"tally"}`, `{"kind":"tally","key":""}`, `{"all":true}`, `{"kind":"","all":true}`, `{"kind":"tally","key":"secret","all":true}`,
				`{"kind":"tally","key":"secret\u0000"}`, "{\"kind\":\"tally\",\"key\":\"secret\xff\"}", `{"kind":"tally","all":true,"cursor":"secret"}`,
				`{"kind":"tally","key":"` + strings.Repeat("secret", 43) + `"}`,
			},
		} {
			for _, body := range bodies {
				require.NotContains(t, o.call(0, 400, name, body), "secret")
			}
		}
		o.call(0, 200, "show", `{"kind":"tally","key":"secret\ufffd"}`)
		o.StopDatabase()
		o.call(0, 503, "list", `{}`)
		o.call(0, 503, "remove", `{"kind":"tally","all":true}`)
	})
}
