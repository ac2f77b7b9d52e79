package scenarios

import (
	"database/sql"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// absent are the absent people in a state, by id.
func absent(state msg) map[string]msg {
	list, _ := state["absent"].([]any)
	return peers(msg{"peers": list})
}

func texts(state msg) (all []string) {
	for _, m := range state["messages"].([]any) {
		all = append(all, m.(map[string]any)["text"].(string))
	}
	return all
}

// follow applies the frames of a room as a client does, until the user's entry among the absent
// satisfies is. The entry is nil if there is none.
func (s *rawClient) follow(user string, is func(entry msg) bool) {
	s.t.Helper()
	s.await("room", func(m msg) bool {
		entry, _ := m["absent"].(map[string]any)
		return m["event"] == "state" && is(absent(m)[user]) || m["event"] == "left" && m["user"] == user && is(entry) ||
			m["event"] == "absent" && entry["user"] == user && is(entry)
	})
	s.seen = nil
}

// walk is a kept room, "r", in which bob watches. His friend alice has been at 52.5001 and is offline.
func walk(n *town) (bob *rawClient) {
	n.befriend("alice", "bob")
	alice, bob := n.user("alice"), n.user("bob")
	bob.do("create", msg{"room": "r", "keep": true, "open": true})
	alice.look("r")
	alice.fix(1, 52.5, 13.4)
	bob.finds("r", "alice", 52.5)
	alice.fix(2, 52.5001, 13.4)
	bob.finds("r", "alice", 52.5001)
	alice.hangUp()
	bob.seen = nil
	bob.follow("alice", func(e msg) bool { return e["lat"] == 52.5001 })
	return bob
}

func (tw *town) choose(user string, choice msg) {
	tw.as(user, anyNode).ok(http.MethodPost, "/v1/me/choices", msg{"choice": choice})
}

// rows counts in the SQLite file of a town.
func (tw *town) rows(from string) (n int) {
	db, err := sql.Open("sqlite", filepath.Join(tw.cfg.Node.Data, "kith.db"))
	require.NoError(tw.t, err)
	defer db.Close()
	require.NoError(tw.t, db.QueryRow("SELECT count(*) FROM "+from).Scan(&n))
	return n
}

func TestKeepAndKindAreFixedAtCreation(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		put := func(room string, body msg) []any {
			status, got := n.rest("alice", "PUT", "/v1/rooms/"+room, body)
			return []any{status, got["keep"]}
		}
		require.Equal(t, []any{201, true}, put("r", msg{"keep": true}))
		require.Equal(t, []any{200, true}, put("r", msg{"keep": true}))
		require.Equal(t, []any{409, nil}, put("r", msg{"keep": false}))
		require.Equal(t, []any{400, nil}, put("k", msg{"kind": "trip"}))
		require.Equal(t, true, n.user("alice").look("r")["keep"])
	})
}

func TestR2_SleepingWalkerStaysVisible(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		bob := walk(n)
		var before msg
		eventually(t, func() bool { // a state omits the position until the store has confirmed it
			before = absent(bob.look("r"))["alice"]
			return before["lat"] != nil
		})
		require.Equal(t, []any{"member", 52.5001}, []any{before["role"], before["lat"]})
		require.NotZero(t, before["ts"])
		sam := n.anonymous().guest(bob.do("invite", msg{"room": "r"})["invite"], "Sam")
		sam.fix(1, 1, 2)
		bob.finds("r", sam.hello["user"].(string), 1)

		n.restart()
		state := n.user("eve").look("r")
		require.Equal(t, before, absent(state)["alice"], "in a newcomer's first state")
		require.Equal(t, msg{"user": sam.hello["user"], "name": "Sam", "role": "guest"}, absent(state)[sam.hello["user"].(string)])
		require.NotContains(t, absent(n.user("alice").look("r")), "alice")
	})
}

func TestKeptPositionsAreNotWrittenPerFix(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		n.rest("alice", "PUT", "/v1/rooms/r", msg{"keep": true, "open": true})
		n.rest("alice", "PUT", "/v1/rooms/plain", msg{"open": true})
		app := n.trackingApp("alice")
		for i := range 5 {
			app.send(fmt.Sprintf("lat=52.500%d&lon=13.4&timestamp=NOW", i))
			n.wait(2 * time.Second)
		}
		require.Equal(t, 1, n.rows("room_position"))
		require.Equal(t, 1, n.rows("room_position WHERE fix LIKE '%525000000%'"), "only the first so far")
		n.close()
		require.Equal(t, 1, n.rows("room_position WHERE fix LIKE '%525004000%'"), "the last at shutdown")
	})
}

func TestR3_AbsentGuestIsListedAndCanBeKicked(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		alice := n.user("alice")
		alice.do("create", msg{"room": "r", "open": true})
		require.Equal(t, []any{}, alice.event("state")["absent"])
		sam := n.anonymous().guest(alice.do("invite", msg{"room": "r"})["invite"], "Sam")
		id := sam.hello["user"].(string)
		sam.fix(1, 1, 2)
		alice.finds("r", id, 1)
		sam.hangUp()
		entry, left := map[string]any{"user": id, "name": "Sam", "role": "guest"}, alice.event("left")
		require.Equal(t, entry, left["absent"])
		require.Equal(t, []any{entry}, alice.look("r")["absent"])

		alice.do("kick", msg{"room": "r", "user": id})
		kicked := alice.event("left")
		require.Equal(t, []any{id, "kicked", left["v"].(float64) + 1}, []any{kicked["user"], kicked["reason"], kicked["v"]})
		require.Empty(t, alice.look("r")["absent"])
		require.EqualValues(t, 4001, n.anonymous().dial(msg{"token": sam.hello["token"]}).closed())
	})
}

func TestR4_KeptMessagesSurviveACrash(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "keep": true, "open": true})
		bob.look("r")
		var want []string
		for i := range 105 {
			want = append(want, fmt.Sprint(i, "\x00"))
			alice.do("send", msg{"room": "r", "text": want[i], "data": i, "key": fmt.Sprint(i)})
			n.wait(200 * time.Millisecond)
		}
		again := msg{"room": "r", "text": "again", "key": "104"}
		require.Equal(t, 105.0, alice.do("send", again)["n"])
		before := alice.look("r")
		require.Equal(t, want[5:], texts(before))
		require.Equal(t, 100, n.rows("room_message"))

		n.kill(0)
		n.open()
		alice, bob = n.user("alice"), n.user("bob")
		require.Equal(t, before["messages"], alice.look("r")["messages"])
		require.Equal(t, 105.0, alice.do("send", again)["n"])
		next := bob.look("r")["n"].(float64) + 1
		require.Equal(t, next, bob.do("send", again)["n"], "a key belongs to its sender")
		require.Greater(t, next, 105.0)

		n.as("alice", anyNode).ok("DELETE", "/v1/me", nil)
		require.Equal(t, []string{"again"}, texts(bob.look("r")))
		require.Equal(t, 1, n.rows("room_message"))
	})
}

func TestEndOfAKeptRoomDeletesItsData(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		alice := n.user("alice")
		alice.fix(1, 52.5, 13.4)
		for _, room := range []string{"closes", "ends"} {
			alice.do("create", msg{"room": room, "keep": true, "until": in(time.Minute), "open": true})
			alice.do("send", msg{"room": room, "text": "hello"})
		}
		stored := func() []int { return []int{n.rows("room_message"), n.rows("room_position")} }
		n.wait(time.Second)
		require.Equal(t, []int{2, 2}, stored())
		alice.do("close", msg{"room": "closes"})
		require.Equal(t, []int{1, 1}, stored())
		n.wait(2 * time.Minute)
		require.Equal(t, []int{0, 0}, stored())
	})
}

// Each event happens while alice is offline: once with bob watching, and once while the room has no actor.
func TestKeptPositionIsWithdrawn(t *testing.T) {
	t.Parallel()
	as := func(user, call string, body any) func(*town) {
		return func(n *town) {
			method, path, _ := strings.Cut(call, " ")
			status, got := n.rest(user, method, path, body)
			require.Less(n.t, status, 300, got)
		}
	}
	chooses := func(user string, m msg) func(*town) { return func(n *town) { n.choose(user, m) } }
	// These frames need a socket, but alice does not report on it.
	asks := func(user string, m msg) func(*town) {
		return func(n *town) {
			s := n.as(user, anyNode).connect("other")
			require.Equal(n.t, "ok", s.request(m)["type"])
			s.hangUp()
			n.wait(time.Minute)
		}
	}
	exact := asks("alice", msg{"type": "share", "mode": "exact"})
	for name, c := range map[string]struct {
		do, undo  func(*town)
		precision any
	}{
		"leave":        {do: chooses("alice", msg{"type": "room", "op": "leave", "room": "r"}), undo: asks("alice", msg{"type": "room", "op": "join", "room": "r"})},
		"kick":         {do: asks("bob", msg{"type": "room", "op": "kick", "room": "r", "user": "alice"})},
		"position off": {do: chooses("alice", msg{"type": "room", "op": "position", "room": "r", "on": false}), undo: asks("alice", msg{"type": "room", "op": "position", "room": "r", "on": true})},
		"none":         {do: chooses("alice", msg{"type": "share", "mode": "none"}), undo: exact},
		"area":         {do: chooses("alice", msg{"type": "share", "mode": "area"}), undo: exact, precision: "area"},
		"none for bob": {do: chooses("alice", msg{"type": "share", "user": "bob", "mode": "none"}), undo: asks("alice", msg{"type": "share", "user": "bob", "mode": "exact"})},
		"area for bob": {do: chooses("alice", msg{"type": "share", "user": "bob", "mode": "area"}), precision: "area"},
		"timed share": {undo: exact, do: func(n *town) {
			n.choose("alice", msg{"type": "share", "mode": "exact", "until": in(7 * time.Second)})
			n.wait(7 * time.Second)
		}},
		"timed share for bob": {do: func(n *town) {
			n.choose("alice", msg{"type": "share", "user": "bob", "mode": "exact", "until": in(7 * time.Second)})
			n.wait(7 * time.Second)
		}},
		"she blocks": {do: chooses("alice", msg{"type": "friend", "op": "block", "user": "bob"}), undo: asks("alice", msg{"type": "friend", "op": "unblock", "user": "bob"})},
		"he blocks":  {do: chooses("bob", msg{"type": "friend", "op": "block", "user": "alice"}), undo: asks("bob", msg{"type": "friend", "op": "unblock", "user": "alice"})},
		"suspension": {do: as("operator", "PUT /v1/users/alice/suspension", nil), undo: as("operator", "DELETE /v1/users/alice/suspension", nil)},
		"erasure":    {do: as("operator", "DELETE /v1/users/alice", nil)},
	} {
		for _, watched := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " watched=", watched), func(t *testing.T) {
				onOneNode(t, func(t *testing.T, n *town) {
					n.start(shortGrace)
					bob := walk(n)
					withdrawn := func(e msg) bool { return e["precision"] == c.precision && e["lat"] != 52.5001 }
					if watched {
						c.do(n)
						began := time.Now()
						// The area can follow in a later state, if the store has yet to confirm it.
						bob.follow("alice", func(e msg) bool { return e["lat"] == nil || withdrawn(e) })
						require.Less(t, time.Since(began), time.Second)
						n.wait(time.Second)
					} else {
						n.restart()
						c.do(n)
						bob = n.user("bob")
					}
					require.True(t, withdrawn(absent(bob.look("r"))["alice"]), bob.last)
					if c.undo != nil {
						c.undo(n)
						require.NotContains(t, fmt.Sprint(bob.look("r")), "52.5001")
					}
				})
			})
		}
	}
}

func TestKeptPositionTakenWhileHiddenStaysHidden(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		bob, eve := walk(n), n.user("eve")
		eve.look("r")
		alice := n.user("alice")
		report := func(seq int, lat float64) {
			alice.look("r")
			alice.fix(seq, lat, 13.4)
			eve.finds("r", "alice", lat)
			alice.hangUp()
			n.wait(time.Minute)
			require.Equal(t, lat, absent(eve.look("r"))["alice"]["lat"])
		}
		n.choose("alice", msg{"type": "share", "user": "bob", "mode": "none", "until": in(30 * time.Second)})
		report(3, 52.5002)
		require.Nil(t, absent(bob.look("r"))["alice"]["lat"], "after the end of a timed none")

		alice = n.user("alice")
		alice.look("r")
		alice.do("position", msg{"room": "r", "on": false})
		require.Equal(t, true, alice.look("r")["hidden"])
		alice.do("position", msg{"room": "r", "on": true})
		report(4, 52.5003)
		require.Equal(t, 52.5003, absent(bob.look("r"))["alice"]["lat"], "a later position is stored again")
	})
}

func TestR1_ReportOverHTTPTellsTheUsersSockets(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		bob := walk(n)
		alice := n.user("alice")
		n.trackingApp("alice").send("lat=52.5002&lon=13.4&timestamp=NOW")
		bob.finds("r", "alice", 52.5002)
		state := alice.event("state")
		require.Equal(t, []any{"r", true}, []any{state["room"], state["keep"]})
	})
}

func TestR5_OwnTracksSeesItsRooms(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start(often)
		bob, eve := n.user("bob"), n.user("eve")
		n.rest("alice", "PUT", "/v1/rooms/r", msg{"open": true})
		bob.look("r")
		eve.look("r")
		sam := n.anonymous().guest(bob.do("invite", msg{"room": "r"})["invite"], "Sam")
		n.choose("eve", msg{"type": "friend", "op": "block", "user": "alice"})
		for i, s := range []*rawClient{bob, eve, sam} {
			s.fix(1, float64(i+1), 2)
			bob.finds("r", s.hello["user"].(string), float64(i+1))
		}
		app := n.trackingApp("alice")
		shown := func() (all []string) {
			for _, m := range decodeAs[[]msg](t, app.send(`{"_type":"location","lat":52.5,"lon":13.4,"tst":NOW}`)) {
				all = append(all, fmt.Sprint(m["lat"], " ", m["name"]))
			}
			return all
		}
		want := []string{"1 <nil>", "<nil> bob", "3 <nil>", "<nil> Sam"}
		if n.clustered() { // on a busy machine, the answer may not wait for the room
			eventually(t, func() bool { return slices.Equal(want, shown()) })
			return
		}
		require.Equal(t, want, shown(), "in the answer to the first report")
		bob.do("position", msg{"room": "r", "on": false})
		n.wait(time.Second)
		require.Equal(t, want[2:], shown())
	})
}

func TestR14_CoarseFixesAreShownInRooms(t *testing.T) {
	t.Parallel()
	for _, far := range []bool{false, true} {
		t.Run(fmt.Sprint("far=", far), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, n *town) {
				n.start(func(c *config.Config) { c.Presence.Far = far })
				alice, bob := n.user("alice"), n.user("bob")
				alice.do("create", msg{"room": "r", "open": true})
				bob.look("r")
				seq := 0
				report := func(lat float64) msg {
					seq++
					alice.send(msg{"type": "fix", "seq": seq, "lat": lat, "lng": 13.4, "acc": 1900})
					n.wait(time.Second)
					return peers(bob.look("r"))["alice"]
				}
				n.choose("alice", msg{"type": "share", "mode": "none"})
				require.Nil(t, report(52.5)["lat"])
				alice.request(msg{"type": "share", "mode": "exact"})
				exact := report(52.5)
				require.Equal(t, []any{52.5, 1900.0}, []any{exact["lat"], exact["acc"]})

				alice.request(msg{"type": "share", "mode": "area"})
				area := report(52.5)
				require.Equal(t, []any{"area", 2000.0}, []any{area["precision"], area["acc"]})
				require.Equal(t, area, report(52.52), "an area changes only at a tick")
				n.wait(5 * time.Minute)
				require.InDelta(t, 52.52, peers(bob.look("r"))["alice"]["lat"], 0.01)
			})
		})
	}
}
