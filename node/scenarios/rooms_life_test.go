package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// everybodySees has each peer ask for the state, and compares what they see but for the role.
func everybodySees(t *testing.T, room string, all ...*rawClient) msg {
	t.Helper()
	var first msg
	for i, p := range all {
		state := p.look(room)
		delete(state, "role")
		if i == 0 {
			first = state
		}
		require.Equal(t, first, state)
	}
	return first
}

func TestRoomNumbersAndMessages(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob := n.user("alice"), n.user("bob")
		room := alice.do("create", msg{"open": true})["room"].(string)
		v := alice.event("state")["v"].(float64)
		bob.do("join", msg{"room": room})
		require.Equal(t, v+1, alice.event("peer")["v"])
		require.Equal(t, v+1, bob.event("state")["v"])
		bob.do("pin", msg{"room": room, "key": "meet", "lat": 1.5, "lng": 2, "name": "Here"})
		for _, p := range []*rawClient{alice, bob} {
			pins := p.event("pins")
			require.Equal(t, v+2, pins["v"])
			require.Equal(t, []any{map[string]any{"key": "meet", "lat": 1.5, "lng": 2.0, "name": "Here"}}, pins["pins"])
		}
		bob.do("pin", msg{"room": room, "key": "meet"})
		require.Equal(t, []any{}, alice.event("pins")["pins"])

		const odd = `{"b" : 1.50,"a":"\u00e9",  "c":[null]}`
		alice.raw(`{"type":"room","op":"send","room":"` + room + `","data":` + odd + `}`)
		bob.event("message")
		require.Contains(t, bob.last, odd, "byte for byte")
		bob.raw(`{"type":"room","op":"signal","id":"s","room":"` + room + `","to":"alice","data":` + odd + `}`)
		require.Equal(t, "bob", alice.event("signal")["user"])
		require.Contains(t, alice.last, odd)
		bob.await("ok", func(m msg) bool { return m["id"] == "s" })

		<-time.After(time.Second) // renews the allowance of messages

		// Each writes 49 as fast as it may: all come in one order, and those of each in theirs.
		for i := range 49 {
			for _, p := range []*rawClient{alice, bob} {
				p.send(msg{"type": "room", "op": "send", "room": room, "text": fmt.Sprint(i), "id": fmt.Sprint("m", i)})
			}
		}
		seen := map[*rawClient][]string{}
		for _, p := range []*rawClient{alice, bob} {
			next := map[any]int{}
			for i := range 98 {
				m := p.event("message")
				if i == 0 && m["data"] != nil {
					m = p.event("message")
				}
				require.Equal(t, float64(i+2), m["n"])
				require.Equal(t, fmt.Sprint(next[m["user"]]), m["text"])
				next[m["user"]]++
				seen[p] = append(seen[p], fmt.Sprint(m["user"], m["text"]))
			}
		}
		require.Equal(t, seen[alice], seen[bob])
		eve := n.user("eve")
		eve.do("join", msg{"room": room})
		for i := range 3 {
			eve.do("send", msg{"room": room, "text": strings.Repeat("x", 4096), "data": i})
		}
		state := everybodySees(t, room, alice, bob, eve)
		kept := state["messages"].([]any)
		require.Len(t, kept, 100, "the last ones")
		require.Equal(t, state["n"], kept[99].(map[string]any)["n"], "oldest first")
		require.Equal(t, 102.0, state["n"])
	})
}

func TestRoomPeerIsOneUser(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start(often, shortGrace)
		alice, bob, phone := n.user("alice"), n.user("bob"), n.as("bob", anyNode).connect("phone")
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		bob.do("join", msg{"room": "r"})
		alice.event("peer")
		require.Len(t, phone.event("state")["peers"], 2, "a user is there with all devices")
		bob.hangUp()
		phone.hangUp()
		bob = n.user("bob")
		require.Len(t, bob.event("state")["peers"], 2, "without a join")
		bob.fix(1, 1, 2)
		alice.seesPeer("bob", 1)
		for _, m := range alice.seen {
			require.NotContains(t, []any{"left", "peer"}, m["event"], "nobody sees a reconnect within the grace")
		}
		phone = n.as("bob", anyNode).connect("phone")
		phone.event("state")
		bob.do("leave", msg{"room": "r"})
		require.Equal(t, "bob", phone.event("left")["user"], "with all devices")
		phone.refused("not_found", "send", msg{"room": "r", "text": "?"})
		left := alice.event("left")
		require.Equal(t, []any{"bob", "left"}, []any{left["user"], left["reason"]})

		bob.do("join", msg{"room": "r"})
		alice.event("peer")
		bob.hangUp()
		phone.hangUp()
		require.Equal(t, "offline", alice.event("left")["reason"])
		eventually(t, func() bool { // until it is written bob comes back without a join
			look, err := n.node.Store.LookAtRoom(t.Context(), "r", store.Operator, presence.Millis(in(0)))
			return err == nil && look.Peers == 1
		})
		bob = n.user("bob")
		bob.refused("not_found", "send", msg{"room": "r", "text": "?"})
		require.Len(t, bob.look("r")["peers"], 2)
	})
}

func TestRoomOwnersAndGuests(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob, eve := n.user("alice"), n.user("bob"), n.user("eve")
		alice.do("create", msg{"room": "r", "open": false})
		bob.do("join", msg{"room": "r", "invite": alice.do("invite", msg{"room": "r", "role": "member", "uses": 1})["invite"]})
		require.Equal(t, "member", bob.event("state")["role"])
		both := alice.do("invite", msg{"room": "r"})["invite"]
		eve.do("join", msg{"room": "r", "invite": both})
		require.Equal(t, "guest", eve.event("state")["role"])
		eve.refused("forbidden", "invite", msg{"room": "r"})

		once := alice.do("invite", msg{"room": "r", "uses": 1})["invite"]
		sam := n.anonymous().guest(once, "Sam")
		sam.hangUp()
		again := n.anonymous().dial(msg{"token": sam.hello["token"]})
		require.Equal(t, sam.hello["user"], again.await("connected", nil)["user"], "the same guest, without a use of the invite")
		again.event("state")
		late := n.anonymous().dial(msg{"invite": once, "name": "Tom"})
		require.EqualValues(t, 4001, late.closed(), "it is used up")

		for _, out := range []struct {
			who  *rawClient
			user any
		}{{eve, "eve"}, {again, sam.hello["user"]}} {
			alice.do("kick", msg{"room": "r", "user": out.user})
			require.Equal(t, "kicked", out.who.event("closed")["reason"])
			left := bob.event("left")
			require.Equal(t, []any{out.user, "kicked"}, []any{left["user"], left["reason"]})
		}
		require.EqualValues(t, 4001, again.closed())
		back := n.anonymous().dial(msg{"token": sam.hello["token"]})
		require.EqualValues(t, 4001, back.closed())
		eve.refused("forbidden", "join", msg{"room": "r"})
		eve.refused("unauthorized", "join", msg{"room": "r", "invite": both})
		eve.do("join", msg{"room": "r", "invite": bob.do("invite", msg{"room": "r"})["invite"]})

		alice.do("leave", msg{"room": "r"})
		bob.await("room", func(m msg) bool {
			p, _ := m["peer"].(map[string]any)
			return p["user"] == "bob" && p["role"] == "owner"
		})
		bob.do("close", msg{"room": "r"})
		for _, p := range []*rawClient{bob, eve} {
			p.await("room", func(m msg) bool { return m["event"] == "closed" && m["reason"] == "closed" })
		}
		bob.refused("not_found", "join", msg{"room": "r"})

		alice.do("create", msg{"room": "short", "until": in(3 * time.Second), "open": true})
		guest := n.anonymous().guest(alice.do("invite", msg{"room": "short"})["invite"], "")
		alice.event("ending")
		require.Equal(t, "ended", alice.event("closed")["reason"])
		require.EqualValues(t, 4001, guest.closed())
		alice.do("create", msg{"room": "short", "open": true})
	})
}

// What a room shows of a user is never more than the user shows everybody, or that peer.
func TestRoomShowsWhatIsShared(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob, eve := n.user("alice"), n.user("bob"), n.user("eve")
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		bob.do("join", msg{"room": "r"})
		eve.do("join", msg{"room": "r"})
		bob.event("state")
		eve.event("state")
		alice.fix(1, 52.5, 13.4)
		bob.seesPeer("alice", 52.5)
		eve.seesPeer("alice", 52.5)
		ask := func(p *rawClient, m msg) { require.Equal(t, "ok", p.request(m)["type"]) }
		seenBy := func(p *rawClient) any { return peers(p.look("r"))["alice"]["lat"] }

		alice.do("position", msg{"room": "r", "on": false})
		bob.seesPeer("alice", 0)
		require.Nil(t, seenBy(bob))
		alice.do("position", msg{"room": "r", "on": true})
		bob.seesPeer("alice", 52.5)

		ask(alice, msg{"type": "share", "mode": "area"})
		about := eve.await("room", func(m msg) bool { return m["event"] == "positions" && strings.Contains(eve.last, `"area"`) })
		require.NotContains(t, fmt.Sprint(about), "52.5 ")
		ask(alice, msg{"type": "share", "mode": "exact"})
		eventually(t, func() bool { return seenBy(eve) == 52.5 })

		ask(alice, msg{"type": "friend", "op": "request", "user": "bob"})
		ask(bob, msg{"type": "friend", "op": "accept", "user": "alice"})
		ask(alice, msg{"type": "share", "user": "bob", "mode": "none"})
		bob.seesPeer("alice", 0)
		require.Equal(t, 52.5, seenBy(eve), "who is no friend sees what everybody does")
		ask(alice, msg{"type": "share", "user": "bob", "mode": "exact"})
		alice.fix(2, 52.51, 13.4)
		bob.seesPeer("alice", 52.51)

		ask(eve, msg{"type": "friend", "op": "block", "user": "alice"})
		eve.seesPeer("alice", 0)
		alice.do("send", msg{"room": "r", "text": "still there"})
		eve.event("message")
		require.Len(t, eve.look("r")["peers"], 3)
		ask(eve, msg{"type": "friend", "op": "unblock", "user": "alice"})
		alice.fix(3, 52.52, 13.4)
		eve.seesPeer("alice", 52.52)

		ask(alice, msg{"type": "share", "mode": "none"})
		eve.seesPeer("alice", 0)
		bob.seesPeer("alice", 0)
		alice.fix(4, 52.6, 13.4)
		ghost := peers(everybodySees(t, "r", alice, bob, eve))["alice"]
		require.Nil(t, ghost["lat"], "a ghost is a peer without a position")
	})
}

// A new name is seen at once. Who is erased leaves, with all that they wrote.
func TestRoomNamesAndErasing(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		n.rest("bob", "PUT", "/v1/me", msg{"name": "Bob", "color": "#112233"})
		bob.do("join", msg{"room": "r"})
		require.Equal(t, "Bob", alice.event("peer")["peer"].(map[string]any)["name"])
		require.Contains(t, fmt.Sprint(alice.await("people", func(m msg) bool { return strings.Contains(fmt.Sprint(m), "bob") })), "#112233")
		n.rest("bob", "PUT", "/v1/me", msg{"name": "Rob"})
		require.Equal(t, "Rob", alice.event("peer")["peer"].(map[string]any)["name"])
		require.Contains(t, fmt.Sprint(alice.await("people", func(m msg) bool { return strings.Contains(fmt.Sprint(m), "bob") })), "Rob")

		bob.do("send", msg{"room": "r", "text": "mine"})
		alice.do("send", msg{"room": "r", "text": "hers"})
		status, _ := n.rest("bob", "DELETE", "/v1/me", nil)
		require.Equal(t, 204, status)
		alice.event("left")
		state := alice.look("r")
		require.Len(t, state["peers"], 1)
		require.Len(t, state["messages"], 1)
		status, _ = n.rest("alice", "DELETE", "/v1/me", nil)
		require.Equal(t, 204, status)
		n.later(time.Second) // an erasure ends the tokens of its second
		bob = n.user("bob")
		bob.refused("not_found", "join", msg{"room": "r"})
	})
}
