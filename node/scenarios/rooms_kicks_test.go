package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// spam has a peer write the first and the last message of the room "r", and the owner one between them.
func spam(owner, spammer *rawClient) {
	spammer.do("send", msg{"room": "r", "text": "spam"})
	owner.do("send", msg{"room": "r", "text": "hello"})
	spammer.do("send", msg{"room": "r", "text": "more spam"})
	owner.await("room", func(m msg) bool { return m["text"] == "more spam" })
	owner.seen = nil
}

// kickSpammer waits until the owner is sent the room without the spam.
func kickSpammer(owner *rawClient, user any) {
	owner.do("kick", msg{"room": "r", "user": user})
	owner.await("room", func(m msg) bool { return m["event"] == "state" && fmt.Sprint(texts(m)) == "[hello]" })
}

func TestKick_HoldsAfterALeave(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		alice, bob, eve := n.user("alice"), n.user("bob"), n.user("eve")
		alice.do("create", msg{"room": "r", "open": true})
		eve.look("r")
		alice.do("close", msg{"room": "r"})
		n.wait(time.Second)
		alice.do("create", msg{"room": "r", "open": true})
		invite := alice.do("invite", msg{"room": "r"})["invite"]
		bob.look("r")
		n.choose("bob", msg{"type": "room", "op": "leave", "room": "r"})
		n.restart()

		alice, bob = n.user("alice"), n.user("bob")
		alice.do("kick", msg{"room": "r", "user": "bob"})
		bob.refused("forbidden", "join", msg{"room": "r"})
		bob.refused("unauthorized", "join", msg{"room": "r", "invite": invite})
		invite = alice.do("invite", msg{"room": "r"})["invite"]
		for _, user := range []string{"bob", "eve", "nobody"} { // eve was only in an earlier room of this id
			alice.refused("not_found", "kick", msg{"room": "r", "user": user})
		}
		bob.do("join", msg{"room": "r", "invite": invite})
	})
}

func TestKick_RemovesMessages(t *testing.T) {
	t.Parallel()
	leave := func(_ *town, s *rawClient) { s.do("leave", msg{"room": "r"}) }
	for name, c := range map[string]struct {
		guest  bool
		before func(*town, *rawClient)
	}{
		"present": {false, func(*town, *rawClient) {}},
		"offline": {false, func(n *town, s *rawClient) { s.hangUp(); n.wait(time.Minute) }},
		"left":    {false, leave},
		"suspended": {false, func(n *town, _ *rawClient) {
			n.holder(nodetest.Key, anyNode).ok(http.MethodPut, "/v1/users/bob/suspension", nil)
		}},
		"guest": {true, func(*town, *rawClient) {}},
		"guest, left": {true, func(n *town, s *rawClient) {
			s.send(msg{"type": "room", "op": "leave", "room": "r"})
			n.wait(time.Second)
		}},
	} {
		for _, keep := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " keep=", keep), func(t *testing.T) {
				onOneNode(t, func(t *testing.T, n *town) {
					n.start(shortGrace)
					alice, spammer := n.user("alice"), n.user("bob")
					alice.do("create", msg{"room": "r", "keep": keep, "open": true})
					if c.guest {
						spammer = n.anonymous().guest(alice.do("invite", msg{"room": "r"})["invite"], "Sam")
					} else {
						spammer.look("r")
					}
					spam(alice, spammer)
					c.before(n, spammer)
					alice.do("kick", msg{"room": "r", "user": spammer.hello["user"]})

					eve := n.user("eve")
					state := eve.look("r")
					require.Equal(t, []string{"hello"}, texts(state))
					alice.do("send", msg{"room": "r", "text": "next"})
					require.Equal(t, state["n"].(float64)+1, eve.event("message")["n"], "a gap would make the client join again")
					if keep {
						require.Equal(t, 2, n.rows("room_message"))
						n.restart()
						require.Equal(t, []string{"hello", "next"}, texts(n.user("eve").look("r")))
					}
				})
			})
		}
	}
}

func TestKick_ReachesThePeersAndANewInviteStartsAfresh(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, n *town) {
		if n.clustered() {
			onPostgres(t)(&n.cfg)
		}
		n.start()
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "keep": true, "open": true})
		bob.look("r")
		spam(alice, bob)
		bob.do("leave", msg{"room": "r"})
		kickSpammer(alice, "bob")
		bob.refused("forbidden", "join", msg{"room": "r"})

		n.syncChanges()
		bob.do("join", msg{"room": "r", "invite": alice.do("invite", msg{"room": "r"})["invite"]})
		bob.do("send", msg{"room": "r", "text": "sorry"})
		require.Equal(t, []string{"hello", "sorry"}, texts(n.user("eve").look("r")))
	})
}

func TestKick_AlsoRemovesThoseWhomHeHasInvited(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		p := newOuting(tw)
		tab := p.anonymous().guest(inviteBy(p.max), "Second tab")
		ben, cy, dan := p.member("ben", inviteBy(p.max)), p.member("cy", inviteBy(p.max)), p.member("dan", inviteBy(p.max))
		eve := p.member("eve", inviteBy(ben))
		cy.do("join", msg{"room": "r", "invite": inviteBy(p.kim)})
		ben.do("send", msg{"room": "r", "text": "by ben"})
		p.max.do("send", msg{"room": "r", "text": "by max"})
		dan.fix(1, 52.4, 13.4)
		dan.hangUp()
		p.wait(time.Minute)
		require.Len(t, p.olga.look("r")["absent"], 1)

		const invitees = "GET /v1/rooms/r/peers/max/invitees"
		p.as("kim", anyNode).expect(http.StatusForbidden, invitees, nil)
		p.as("dan", anyNode).expect(http.StatusForbidden, invitees, nil)
		require.JSONEq(t, fmt.Sprintf(`{"invitees":[{"user":%q,"name":"Second tab"},{"user":"ben"},{"user":"dan"},{"user":"eve"}]}`, tab.hello["user"]),
			p.as("olga", anyNode).expect(http.StatusOK, invitees, nil))

		p.olga.do("kick", msg{"room": "r", "user": "max"})
		for _, removed := range []*rawClient{p.max, tab, ben, eve} {
			require.Equal(t, "kicked", removed.event("closed")["reason"])
		}
		cy.seesPeer("kim", p.move())
		p.olga.seen = nil
		state := p.olga.look("r")
		require.Len(t, state["peers"], 3)
		require.Empty(t, state["absent"])
		require.Equal(t, []string{"by ben"}, texts(state))

		p.as("olga", anyNode).ok(http.MethodPut, "/v1/rooms/r", msg{"open": true})
		ben.do("join", msg{"room": "r"})
		p.max.refused("forbidden", "join", msg{"room": "r"})
	})
}

func TestRooms_FollowTheConfiguredRate(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(func(c *config.Config) { c.Gateway.FixesPerS = 200 })
		alice := n.user("alice")
		alice.do("create", msg{"room": "r", "open": true})
		for range 100 {
			alice.do("send", msg{"room": "r", "text": "hello"})
			for range 4 {
				alice.do("signal", msg{"room": "r", "to": "alice", "data": 1})
			}
			alice.seen = nil
			n.wait(13 * time.Millisecond)
		}
	})
}
