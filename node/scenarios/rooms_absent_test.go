package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

// roomEvents takes the names of the room events that have arrived.
func (s *rawClient) roomEvents() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, text := range s.unread {
		if typeOf(text) == "room" {
			names = append(names, decodeAs[msg](s.t, text)["event"].(string))
		}
	}
	s.unread, s.seen = nil, nil
	return names
}

// Bob has two devices, of which one has asked for absent events.
func TestAbsentEventsAndDelayedStates(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		old := walk(n)
		app := n.anonymous().dial(msg{"token": n.token("bob"), "device": "app", "rooms": true, "absent_events": true})
		v := app.event("state")["v"].(float64)
		rename := func(name string) {
			n.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/alice", msg{"name": name})
			n.wait(time.Second)
		}
		n.wait(time.Minute)
		old.roomEvents()
		app.roomEvents() // alice's position follows in an event if the store had not yet confirmed it

		for i := range 3 {
			rename(fmt.Sprint("Alice ", i))
			event := app.event("absent")
			entry := event["absent"].(map[string]any)
			require.Equal(t, []any{nil, fmt.Sprint("Alice ", i), 52.5001}, []any{event["v"], entry["name"], entry["lat"]})
		}
		require.Equal(t, []string{"state"}, old.roomEvents())
		n.wait(6 * time.Second)
		require.Empty(t, old.roomEvents())
		n.wait(2 * time.Second)
		require.Equal(t, "Alice 2", absent(old.event("state"))["alice"]["name"])

		for mode, precision := range []any{"area", nil} {
			began := time.Now()
			n.choose("alice", msg{"type": "share", "mode": []string{"area", "none"}[mode]})
			for _, s := range []*rawClient{old, app} {
				s.follow("alice", func(e msg) bool { return e["lat"] == nil || precision != nil && e["precision"] == precision })
			}
			require.Less(t, time.Since(began), time.Second, "a withdrawal is not delayed")
			require.Contains(t, app.last, `"event":"absent"`)
			n.wait(time.Minute)
			require.NotContains(t, app.roomEvents(), "state")
			old.roomEvents()
			require.Equal(t, precision, absent(old.look("r"))["alice"]["precision"])
			app.roomEvents()
		}
		n.wait(time.Minute)
		require.Empty(t, append(app.roomEvents(), old.roomEvents()...))

		n.choose("alice", msg{"type": "room", "op": "leave", "room": "r"})
		require.Equal(t, v+1, app.event("left")["v"])
	})
}

// The room has read alice's position before these people were members.
func TestNewMembersSeeOnlyWhatTheAbsentAllowThem(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		for _, friend := range []string{"blocked", "blocker", "former", "area", "unblocked"} {
			n.befriend("alice", friend)
		}
		walk(n)
		n.choose("alice", msg{"type": "friend", "op": "block", "user": "blocked"})
		n.choose("blocker", msg{"type": "friend", "op": "block", "user": "alice"})
		n.choose("alice", msg{"type": "share", "user": "former", "mode": "none"})
		n.choose("alice", msg{"type": "friend", "op": "remove", "user": "former"})
		n.choose("alice", msg{"type": "share", "user": "area", "mode": "area"})
		unblocked := n.user("unblocked")
		for _, op := range []string{"block", "unblock"} {
			require.Equal(t, "ok", unblocked.request(msg{"type": "friend", "op": op, "user": "alice"})["type"])
		}
		n.wait(time.Second)
		for _, user := range []string{"blocked", "blocker", "former", "unblocked"} {
			require.Equal(t, msg{"user": "alice", "role": "member"}, absent(n.user(user).look("r"))["alice"], user)
		}
		require.Equal(t, "area", absent(n.user("area").look("r"))["alice"]["precision"])
		require.Equal(t, 52.5001, absent(n.user("eve").look("r"))["alice"]["lat"])
	})
}

func TestOlderFixDoesNotReplaceTheKeptPosition(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		bob, tablet := walk(n), n.as("alice", anyNode).connect("tablet")
		tablet.send(msg{"type": "fix", "seq": 1, "lat": 52.4, "lng": 13.4, "ts": in(-5 * time.Minute)})
		tablet.await("ack", nil)
		tablet.look("r")
		n.wait(time.Second)
		online := peers(bob.look("r"))["alice"]["lat"]
		tablet.hangUp()
		n.wait(time.Minute)
		offline := absent(bob.look("r"))["alice"]["lat"]
		n.restart()
		require.Equal(t, []any{52.5001, 52.5001, 52.5001}, []any{online, offline, absent(n.user("bob").look("r"))["alice"]["lat"]})
	})
}

// The new area has the cell and the rounded time of the kept one.
func TestACoarseAreaReplacesTheKeptOne(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		bob := walk(n)
		n.choose("alice", msg{"type": "share", "mode": "area"})
		bob.follow("alice", func(e msg) bool { return e["precision"] == "area" })
		alice := n.user("alice")
		alice.look("r")
		n.wait(time.Second)
		bob.roomEvents()
		alice.send(msg{"type": "fix", "seq": 3, "lat": 52.5001, "lng": 13.4, "acc": 1900})
		n.wait(time.Second)
		require.Contains(t, bob.roomEvents(), "positions")
		require.Equal(t, 2000.0, peers(bob.look("r"))["alice"]["acc"])
	})
}

func TestKeptPositionStaysUntilAPeerHasANewerOne(t *testing.T) {
	t.Parallel()
	hides := func(m msg) func(*town, *rawClient, *rawClient) {
		return func(n *town, _, bob *rawClient) {
			n.choose("alice", m)
			bob.seesPeer("alice", 0)
			require.Nil(n.t, peers(bob.look("r"))["alice"]["lat"])
		}
	}
	for name, then := range map[string]func(n *town, alice, bob *rawClient){
		"a fix": func(n *town, alice, bob *rawClient) {
			alice.fix(3, 52.6, 13.4)
			bob.seesPeer("alice", 52.6)
			require.Equal(n.t, 52.6, peers(bob.look("r"))["alice"]["lat"])
		},
		"offline again": func(_ *town, alice, bob *rawClient) {
			alice.hangUp()
			require.Equal(bob.t, 52.5001, bob.event("left")["absent"].(map[string]any)["lat"])
		},
		"a restart": func(n *town, _, _ *rawClient) {
			n.restart()
			n.user("alice").look("r")
			require.Equal(n.t, 52.5001, peers(n.user("bob").look("r"))["alice"]["lat"])
		},
		"a hide":          hides(msg{"type": "share", "mode": "none"}),
		"a hide from bob": hides(msg{"type": "share", "user": "bob", "mode": "none"}),
		"position off":    hides(msg{"type": "room", "op": "position", "room": "r", "on": false}),
		"a block":         hides(msg{"type": "friend", "op": "block", "user": "bob"}),
		"a timed share":   hides(msg{"type": "share", "mode": "exact", "until": dawn.AddDate(-1, 0, 0).Add(45 * time.Second).UnixMilli()}),
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(t *testing.T, n *town) {
				n.start(shortGrace)
				bob, alice := walk(n), n.user("alice")
				alice.look("r")
				require.Equal(t, 52.5001, bob.event("peer")["peer"].(map[string]any)["lat"])
				require.Equal(t, 52.5001, peers(n.user("eve").look("r"))["alice"]["lat"])
				then(n, alice, bob)
			})
		})
	}
}

func TestMemberWaitsForASeat(t *testing.T) {
	t.Parallel()
	for _, tracker := range []bool{false, true} {
		t.Run(fmt.Sprint("tracker=", tracker), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, n *town) {
				n.start(shortGrace)
				bob, alice, eve := n.user("bob"), n.user("alice"), n.user("eve")
				bob.do("create", msg{"room": "r", "capacity": 2, "open": true})
				alice.look("r")
				alice.hangUp()
				n.wait(time.Minute)
				eve.look("r")
				if tracker {
					n.as("alice", anyNode).at(0)
				} else {
					alice = n.anonymous().dial(msg{"token": n.token("alice"), "rooms": true})
					full := alice.await("error", nil)
					require.Equal(t, []any{"too_many", "r", true}, []any{full["code"], full["room"], full["temporary"]})
				}
				n.wait(time.Minute)
				require.Contains(t, absent(bob.look("r")), "alice")

				eve.do("leave", msg{"room": "r"})
				n.wait(6 * time.Second)
				require.Contains(t, peers(bob.look("r")), "alice")
				if !tracker {
					require.Equal(t, []string{"state"}, alice.roomEvents())
				}
			})
		})
	}
}

func TestMembersBeyondTheListAreNotReportedAsGone(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		watcher := (&growth{town: n}).keptRoom(2000, 1)[0]
		n.user("newcomer").do("join", msg{"room": "r"})
		n.wait(31 * time.Second)
		listed := absent(watcher.look("r"))
		require.Len(t, listed, 1998)
		var emptied []string
		for _, m := range watcher.seen {
			require.NotEqual(t, "left", m["event"], m)
			if entry, _ := m["absent"].(map[string]any); m["event"] == "absent" && entry["lat"] == nil {
				emptied = append(emptied, entry["user"].(string))
			}
		}
		require.Len(t, emptied, 1, "nobody keeps a position whose withdrawal they would not hear of")
		require.NotContains(t, listed, emptied[0])

		n.choose(crowdUser(1000), msg{"type": "room", "op": "leave", "room": "r"})
		require.Equal(t, crowdUser(1000), watcher.event("left")["user"])
	})
}
