package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func often(c *config.Config) { c.Gateway.FixesPerS = 1000 }

// look is what a peer finds when it asks for the state again.
func (p *rawClient) look(room string) msg {
	p.t.Helper()
	p.do("join", msg{"room": room})
	p.seen = slices.DeleteFunc(p.seen, func(m msg) bool { return m["event"] == "state" }) // what follows comes after the answer
	return p.await("room", func(m msg) bool { return m["event"] == "state" && m["room"] == room })
}

func in(ms time.Duration) int64 { return time.Now().Add(ms).UnixMilli() }

// Every refusal of "Rooms, exactly", with its code. Whoever is there sees nothing of it.
func TestRoomsRefuse(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob, eve := n.user("alice"), n.user("bob"), n.user("eve")
		alice.do("create", msg{"room": "r", "name": "Ride", "capacity": 3, "open": true})
		alice.event("state")
		alice.do("create", msg{"room": "closed", "open": false})
		for i := range 20 {
			alice.do("pin", msg{"room": "r", "key": fmt.Sprint(i), "lat": 1, "lng": 2, "name": "here"})
		}
		bob.look("r")
		sam := n.anonymous().guest(alice.do("invite", msg{"room": "r", "uses": 1})["invite"], "Sam")
		long := func(n int) string { return strings.Repeat("ä", n) }
		before := alice.look("r")
		for _, c := range []struct {
			by       *rawClient
			code, op string
			with     msg
			field    string
		}{
			{alice, "bad_field", "dance", msg{"room": "r"}, "op"},
			{alice, "bad_field", "create", msg{"room": "a b"}, "room"},
			{alice, "bad_field", "create", msg{"room": strings.Repeat("r", 65)}, "room"},
			{alice, "bad_field", "create", msg{"room": 7}, "room"},
			{alice, "bad_field", "create", msg{"name": "two\nlines"}, "name"},
			{alice, "too_large", "create", msg{"name": long(65)}, "name"},
			{alice, "bad_field", "create", msg{"open": "yes"}, "open"},
			{alice, "bad_field", "create", msg{"capacity": 1}, "capacity"},
			{alice, "bad_field", "create", msg{"capacity": 1001}, "capacity"},
			{alice, "bad_field", "create", msg{"capacity": 2.5}, "capacity"},
			{alice, "bad_time", "create", msg{"until": in(0) / 1000}, "until"},
			{alice, "bad_time", "create", msg{"until": in(-time.Second)}, "until"},
			{alice, "bad_time", "create", msg{"until": in(31 * 24 * time.Hour)}, "until"},
			{alice, "conflict", "create", msg{"room": "r"}, "room"},
			{eve, "conflict", "create", msg{"room": "closed"}, "room"},
			{eve, "bad_field", "join", nil, "room"},
			{eve, "not_found", "join", msg{"room": "nowhere"}, ""},
			{eve, "forbidden", "join", msg{"room": "closed"}, ""},
			{eve, "unauthorized", "join", msg{"room": "closed", "invite": "guessed"}, "invite"},
			{eve, "too_many", "join", msg{"room": "r"}, ""},
			{eve, "not_found", "leave", msg{"room": "r"}, ""},
			{eve, "not_found", "position", msg{"room": "r", "on": false}, ""},
			{alice, "bad_field", "position", msg{"room": "r"}, "on"},
			{eve, "not_found", "send", msg{"room": "r", "text": "hi"}, ""},
			{bob, "bad_field", "send", msg{"room": "r"}, "text"},
			{bob, "bad_field", "send", msg{"room": "r", "text": 7}, "text"},
			{bob, "too_large", "send", msg{"room": "r", "text": long(2049)}, "text"},
			{bob, "too_large", "send", msg{"room": "r", "data": strings.Repeat("x", 16_383)}, "data"},
			{eve, "not_found", "signal", msg{"room": "r", "to": "alice", "data": 1}, ""},
			{bob, "not_found", "signal", msg{"room": "r", "to": "eve", "data": 1}, ""},
			{bob, "bad_field", "signal", msg{"room": "r", "to": "a b", "data": 1}, "to"},
			{bob, "bad_field", "signal", msg{"room": "r", "to": "alice"}, "data"},
			{bob, "too_large", "signal", msg{"room": "r", "to": "alice", "data": strings.Repeat("x", 65_000)}, "data"},
			{eve, "not_found", "invite", msg{"room": "r"}, ""},
			{sam, "forbidden", "invite", msg{"room": "r"}, ""},
			{bob, "bad_field", "invite", msg{"room": "r", "role": "owner"}, "role"},
			{bob, "bad_field", "invite", msg{"room": "r", "uses": 0}, "uses"},
			{bob, "bad_time", "invite", msg{"room": "r", "until": in(-time.Second)}, "until"},
			{eve, "not_found", "pin", msg{"room": "r", "key": "k", "lat": 1, "lng": 2}, ""},
			{sam, "forbidden", "pin", msg{"room": "r", "key": "0"}, ""},
			{bob, "bad_field", "pin", msg{"room": "r", "lat": 1, "lng": 2}, "key"},
			{bob, "too_large", "pin", msg{"room": "r", "key": long(65)}, "key"},
			{bob, "bad_coordinate", "pin", msg{"room": "r", "key": "0", "lat": 91, "lng": 2}, "lat"},
			{bob, "bad_field", "pin", msg{"room": "r", "key": "0", "lat": 1}, "lng"},
			{bob, "too_many", "pin", msg{"room": "r", "key": "21st", "lat": 1, "lng": 2}, ""},
			{eve, "not_found", "kick", msg{"room": "r", "user": "bob"}, ""},
			{bob, "forbidden", "kick", msg{"room": "r", "user": "alice"}, ""},
			{sam, "forbidden", "kick", msg{"room": "r", "user": "bob"}, ""},
			{alice, "bad_field", "kick", msg{"room": "r"}, "user"},
			{alice, "bad_field", "kick", msg{"room": "r", "user": "alice"}, "user"},
			{alice, "not_found", "kick", msg{"room": "r", "user": "eve"}, ""},
			{eve, "not_found", "close", msg{"room": "r"}, ""},
			{bob, "forbidden", "close", msg{"room": "r"}, ""},
			{sam, "forbidden", "create", nil, ""},
			{sam, "not_found", "join", msg{"room": "closed"}, ""},
		} {
			got := c.by.refused(c.code, c.op, c.with)
			if c.field != "" {
				require.Equal(t, c.field, got["field"], "%s %v", c.op, c.with)
			}
			require.NotEmpty(t, got["message"])
		}
		for _, m := range []msg{{"type": "friend", "op": "request", "user": "bob"}, {"type": "share", "mode": "none"}, {"type": "radius", "radius_m": 500}} {
			sam.send(m)
			require.Equal(t, "forbidden", sam.await("error", nil)["code"], "a guest exists in the room only: %v", m)
		}
		require.Equal(t, before, alice.look("r"), "no refusal changes anything")
		for _, p := range []*rawClient{alice, bob, sam} {
			for _, m := range p.seen {
				require.NotContains(t, []any{"left", "message", "signal", "closed"}, m["event"], m)
			}
		}
	})
}

func TestRoomsHaveLimits(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice := n.user("alice")
		for _, with := range []msg{{"invite": "guessed"}, {"token": "guest~guessed"}} {
			require.EqualValues(t, 4001, n.anonymous().dial(with).closed(), "%v", with)
		}
		for range 20 {
			alice.do("create", nil)
		}
		alice.refused("too_many", "create", nil)
	})
}
