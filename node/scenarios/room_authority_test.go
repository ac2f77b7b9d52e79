package scenarios

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func TestReferee_TakesSignalsKicksAndCloses(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(s *script, m actors.Message, out *actors.Outbox) {
			if e := eventOf(m, actors.PeerSignalled); e != nil {
				out.Call(actors.RoomKick{User: presence.PublicID(strings.Trim(string(e.Data), `"`))})
			} else if e := eventOf(m, actors.PeerLeft); e != nil {
				s.Votes = append(s.Votes, fmt.Sprint(e.User, ":", e.Why))
			} else if o, ok := m.(order); ok && o.Save != nil {
				out.Call(actors.RoomClose{})
				out.Reply(out.Asker, "closed")
			}
		})
		ann, bob := tw.player("ann"), tw.player("bob")
		signal := func(to, data string) msg {
			return ann.request(msg{"type": "room", "op": "signal", "room": "game", "to": to, "data": data})
		}
		require.Equal(t, "not_found", signal("#other", "bob")["code"])
		require.Equal(t, "bad_field", signal("#", "bob")["code"])

		require.Equal(t, "ok", signal("#referee", "owner")["type"])
		tw.reported("refused", "the owner cannot be kicked")
		signal("#referee", "nobody")
		tw.reported("refused", "RoomKick: the receiver is not")
		signal("#referee", "bob")
		require.Equal(t, "kicked", bob.event("closed")["reason"])
		require.NotContains(t, fmt.Sprint(bob.seen), "signal")
		require.Equal(t, "error", bob.request(msg{"type": "room", "op": "join", "room": "game"})["type"])
		require.Equal(t, "bob:kicked", tw.votes())

		answer, err := tw.node.AskRoom(t.Context(), "game", order{Save: &actors.RoomSave{}})
		require.NoError(t, err)
		require.Equal(t, "closed", answer)
		require.Equal(t, "closed", ann.event("closed")["reason"])
	})
}

func TestReferee_BeginsWithMembersEndAndReplay(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var began atomic.Pointer[actors.RoomBegan]
		end := in(time.Hour)
		tw.refereed(msg{"until": end}, func(s *script, m actors.Message, out *actors.Outbox) {
			if first, ok := m.(*actors.RoomBegan); ok {
				began.Store(first)
			} else if e := eventOf(m, actors.PeerSaid); e != nil {
				s.Votes = append(s.Votes, e.Text)
			}
		})
		ann, bob := tw.player("ann"), tw.player("bob")
		bob.vote("gap")
		ann.vote("a", "b")
		tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/users/bob", nil)
		tw.restart()
		require.Equal(t, "a b", tw.votes())
		require.False(t, began.Load().Missed, "an erasure leaves a gap, but nothing is missed")
		require.EqualValues(t, end, began.Load().Until.UnixMilli())
		require.Equal(t, []presence.RoomPeer{{User: "owner", Role: presence.OwnerRole}, {User: "ann", Role: presence.MemberRole}}, began.Load().Members)

		ann = tw.player("ann")
		for range 99 {
			ann.vote("c")
			tw.wait(time.Second / 4)
		}
		tw.restart()
		require.Equal(t, "b"+strings.Repeat(" c", 99), tw.votes())
		require.True(t, began.Load().Missed)
	})
}

func TestReferee_ReplayRepeatsNoAnswer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(s *script, m actors.Message, out *actors.Outbox) {
			if e := eventOf(m, actors.PeerSaid); e != nil {
				s.Votes = append(s.Votes, e.Text)
				out.Call(actors.RoomSend{Text: "echo"})
				out.Call(actors.RoomSend{To: "nobody", Data: []byte("1")})
			}
		})
		tw.player("ann").vote("a", "b")
		tw.wait(time.Second)
		require.Equal(t, 2, tw.metric("kith_room_actor_failures_total"))
		tw.restart()
		require.Equal(t, "a b", tw.votes())
		tw.wait(time.Second)
		require.Equal(t, 2, strings.Count(fmt.Sprint(tw.user("bob").look("game")["messages"]), "echo"))
		require.Zero(t, tw.metric("kith_room_actor_failures_total"))
	})
}

func TestReferee_IsShownToTheOperatorOnEveryNode(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		due := time.Now().Add(time.Hour).Truncate(time.Second)
		tw.refereed(msg{}, func(_ *script, m actors.Message, out *actors.Outbox) {
			if _, ok := m.(*actors.RoomBegan); ok {
				out.Call(actors.RoomSave{State: []byte("secret"), Wake: due})
				out.Call(actors.RoomSend{})
			}
		})
		tw.votes()
		for i := range tw.slots {
			var actor map[string]any
			eventually(t, func() bool {
				actor = tw.actorAt(i)
				return actor["running"] == true && actor["state_bytes"] == 6.0
			})
			require.EqualValues(t, due.UnixMilli(), actor["deadline"])
			require.NotEmpty(t, actor["node"])
			require.Contains(t, fmt.Sprint(actor["failure"]), "set Text or Data")
			require.NotContains(t, fmt.Sprint(actor), "secret")
		}
		require.NotContains(t, tw.as("owner", 0).ok("GET", "/v1/rooms/game", nil), "actor")
		if !tw.clustered() {
			tw.wait(3 * time.Minute)
			require.Equal(t, []any{false, nil}, []any{tw.actor()["running"], tw.actor()["node"]})
			require.NotNil(t, tw.actor()["failure"], "the failure outlasts the actor")
		}
	})
}
