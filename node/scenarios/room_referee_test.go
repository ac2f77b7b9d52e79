package scenarios

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// script is a room actor whose Step a test writes. Its state is the list of the votes.
type script struct {
	Votes []string
	step  func(*script, actors.Message, *actors.Outbox)
}

func (s *script) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	if began, ok := m.(*actors.RoomBegan); ok {
		_ = json.Unmarshal(began.State, s)
	}
	if s.step(s, m, out); out.Asker != 0 && m == (order{}) {
		out.Reply(out.Asker, strings.Join(s.Votes, " "))
	}
}

func (s *script) save(out *actors.Outbox) {
	state, _ := json.Marshal(s)
	out.Call(actors.RoomSave{State: state})
}

// count saves a message as a vote.
func (s *script) count(m actors.Message, out *actors.Outbox) {
	if e := eventOf(m, actors.PeerSaid); e != nil {
		s.Votes = append(s.Votes, e.Text)
		s.save(out)
	}
}

func eventOf(m actors.Message, want actors.RoomEventType) *actors.RoomEvent {
	if e, ok := m.(*actors.RoomEvent); ok && e.Type == want {
		return e
	}
	return nil
}

// refereed starts a town with the room "game", which has keep unless body says otherwise.
func (tw *town) refereed(body msg, step func(*script, actors.Message, *actors.Outbox)) {
	newScript := func(uint64, time.Time) actors.Core { return &script{step: step} }
	tw.opt.Kinds = []node.Kind{{Spec: host.Spec{Kind: actors.FirstAppKind, Name: "referee", New: newScript}, Scope: node.Room}}
	tw.opt.Messages = map[string]any{"order": order{}}
	tw.start().befriend("owner")
	body["kind"], body["owner"], body["open"], body["keep"] = "referee", "owner", true, body["keep"] != false
	tw.holder(nodetest.Key, anyNode).ok("PUT", "/v1/rooms/game", body)
}

func (tw *town) votes() any {
	tw.t.Helper()
	votes, err := tw.nodes()[0].AskRoom(tw.t.Context(), "game", order{})
	require.NoError(tw.t, err)
	return votes
}

func (tw *town) player(name string) *rawClient {
	c := tw.user(name)
	c.look("game")
	return c
}

func (c *rawClient) vote(texts ...string) {
	for _, text := range texts {
		c.do("send", msg{"room": "game", "text": text})
	}
}

// reported requires a failure of the room's actor in the log, the metrics and the API.
func (tw *town) reported(cause, text string) {
	tw.t.Helper()
	tw.wait(6 * time.Second)
	line := regexp.MustCompile(`"room":"game".*"cause":"` + cause + `".*` + text)
	require.True(tw.t, line.MatchString(tw.log.String()), "the log lacks %v", line)
	require.Positive(tw.t, tw.metric("kith_room_actor_failures_total", cause, "referee"))
	require.Contains(tw.t, fmt.Sprint(tw.actor()["failure"]), text)
}

func (tw *town) actor() map[string]any { return tw.actorAt(anyNode) }

func (tw *town) actorAt(node int) map[string]any {
	var room struct{ Actor map[string]any }
	require.NoError(tw.t, json.Unmarshal([]byte(tw.holder(nodetest.Key, node).ok("GET", "/v1/rooms/game", nil)), &room))
	return room.Actor
}

func TestReferee_RefusedSaveLeavesErasureAndDeadlinePending(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		var oversized atomic.Bool
		var fired atomic.Int32
		due := time.Now().Add(time.Minute)
		tw.refereed(msg{}, func(s *script, m actors.Message, out *actors.Outbox) {
			switch {
			case eventOf(m, actors.PeerSaid) != nil:
				s.Votes = []string{"bob"}
			case eventOf(m, actors.PeerErased) != nil && len(s.Votes) > 0: // a repetition saves nothing
				s.Votes = nil
			case eventOf(m, actors.DeadlinePassed) != nil:
				if !oversized.Load() {
					fired.Add(1)
					due = time.Time{}
				}
			default:
				return
			}
			state, _ := json.Marshal(s)
			if oversized.Load() {
				state = make([]byte, actors.MaxRoomState+1)
			}
			out.Call(actors.RoomSave{State: state, Wake: due})
		})
		tw.player("bob").vote("yes")
		tw.wait(time.Second)
		oversized.Store(true)
		tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/users/bob", nil)
		tw.wait(2 * time.Minute)
		oversized.Store(false)
		tw.restart()
		tw.wait(3 * time.Second)
		require.Equal(t, []any{"", int32(1)}, []any{tw.votes(), fired.Load()})
		require.Regexp(t, `"room":"game".*64 KiB`, tw.log.String())
	})
}

func TestReferee_CountsAcknowledgedVotesAfterADrain(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(s *script, m actors.Message, out *actors.Outbox) {
			if eventOf(m, actors.PeerSaid) != nil {
				time.Sleep(3 * time.Second)
			}
			s.count(m, out)
		})
		tw.player("ann").vote(strings.Fields("0 1 2 3 4 5 6 7 8 9")...)
		tw.restart()
		require.Equal(t, "0 1 2 3 4 5 6 7 8 9", tw.votes())
		tw.kill(0)
		tw.open()
		require.Equal(t, "0 1 2 3 4 5 6 7 8 9", tw.votes())
	})
}

func TestReferee_LosesOnlyTheMessagesThatCausePanics(t *testing.T) {
	for _, keep := range []bool{true, false} {
		t.Run(fmt.Sprint("keep=", keep), func(t *testing.T) {
			onOneNode(t, func(t *testing.T, tw *town) {
				tw.refereed(msg{"keep": keep}, func(s *script, m actors.Message, out *actors.Outbox) {
					if e := eventOf(m, actors.PeerSaid); e != nil && e.User == "eve" {
						time.Sleep(100 * time.Millisecond)
						panic("52.5001")
					}
					s.count(m, out)
				})
				ann, eve := tw.player("ann"), tw.player("eve")
				for i := range 10 {
					eve.vote("boom")
					ann.vote(fmt.Sprint(i))
				}
				tw.wait(3 * time.Second)
				require.Equal(t, "0 1 2 3 4 5 6 7 8 9", tw.votes())
				tw.reported("panic", "skipped")
			})
		})
	}
}

func TestReferee_SameDeadlineFiresAgain(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		due := time.Now().Add(10 * time.Second)
		tw.refereed(msg{}, func(s *script, m actors.Message, out *actors.Outbox) {
			if _, began := m.(*actors.RoomBegan); began {
				out.Call(actors.RoomSave{Wake: due})
			} else if eventOf(m, actors.DeadlinePassed) != nil {
				if s.Votes = append(s.Votes, "fired"); len(s.Votes) < 3 {
					out.Call(actors.RoomSave{Wake: due})
				}
			}
		})
		tw.wait(20 * time.Second)
		require.Equal(t, "fired fired fired", tw.votes())
	})
}

func TestReferee_DeadlineFiresAlthoughTheRoomEndedMeanwhile(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{"until": in(10 * time.Minute)})
		j.save("r", "s", time.Now().Add(5*time.Minute))
		j.adds("r began")
		tw.kill(0)
		time.Sleep(time.Hour)
		tw.open()
		tw.wait(time.Minute)
		j.adds("r began s", "r deadline", "r ended")
		tw.restart()
		tw.wait(2 * time.Minute)
		j.adds()

		end := time.Now().Add(time.Minute).Truncate(time.Millisecond)
		j.create("r", msg{"until": end.UnixMilli()})
		j.save("r", "s", end)
		tw.wait(3 * time.Minute)
		j.adds("r began", "r deadline", "r ended")
	})
}

func TestReferee_DeadlineAfterTheEndIsRefused(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{"until": in(time.Minute)})
		_, err := j.ask("r", order{Save: &actors.RoomSave{State: []byte("s"), Wake: time.Now().Add(time.Hour)}})
		require.ErrorIs(t, err, actors.ErrRoomRequest)
		tw.restart()
		state, _ := j.ask("r", order{})
		require.Equal(t, "s", state)
	})
}

func TestReferee_BlockedStepIsReported(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		blocked, release := context.WithCancel(t.Context())
		defer release()
		tw.refereed(msg{}, func(_ *script, m actors.Message, _ *actors.Outbox) {
			if eventOf(m, actors.PeerSaid) != nil {
				<-blocked.Done()
			}
		})
		tw.player("ann").vote("yes")
		tw.wait(5 * time.Second)
		tw.reported("slow", "PeerSaid")
		require.InDelta(t, 11_000, tw.actor()["step_ms"], 1000)
	})
}

func TestReferee_PanicAtTheStartIsNamed(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(*script, actors.Message, *actors.Outbox) { panic("52.5001") })
		_, err := tw.node.AskRoom(t.Context(), "game", order{})
		require.Regexp(t, `game.*RoomBegan`, err)
		tw.reported("panic", "RoomBegan")
	})
}

func TestReferee_ErrorReplyIsAnErrorOnEveryNode(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		errTurn := errors.New("not your turn")
		tw.refereed(msg{}, func(_ *script, _ actors.Message, out *actors.Outbox) {
			if out.Asker != 0 {
				out.Reply(out.Asker, fmt.Errorf("ann: %w", errTurn))
			}
		})
		for _, n := range tw.nodes() {
			var err error
			for range 3 { // a busy machine can cost a node its rooms
				if _, err = n.AskRoom(t.Context(), "game", order{Save: &actors.RoomSave{}}); errors.Is(err, errTurn) {
					break
				}
			}
			require.ErrorIs(t, err, errTurn)
			require.EqualError(t, err, "ann: not your turn")
		}
	})
}

func TestReferee_RefusalsAreReportedAtABoundedRate(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(_ *script, m actors.Message, out *actors.Outbox) {
			for i := 0; i < 100 && eventOf(m, actors.PeerSaid) != nil; i++ {
				out.Call(actors.RoomSend{To: "ann", Text: "52.5001"})
			}
		})
		tw.player("ann").vote("yes")
		tw.reported("refused", "with To")
		require.Equal(t, 100, tw.metric("kith_room_actor_failures_total"))
		require.Equal(t, 1, strings.Count(tw.log.String(), "with To"))
	})
}

func TestReferee_MessageAboutAUserIsErasedWithTheUser(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.refereed(msg{}, func(_ *script, m actors.Message, out *actors.Outbox) {
			if e := eventOf(m, actors.PeerSaid); e != nil {
				users := []presence.PublicID{"owner", presence.PublicID(e.Text)}
				out.Call(actors.RoomSendAbout{RoomSend: actors.RoomSend{Text: e.Text + " is behind"}, Users: users})
			}
		})
		tw.befriend("bob", "cyd", "dan")
		tw.player("ann").vote("bob", "cyd", "dan")
		for i, erased := range []string{"bob", "cyd"} { // the first from memory, the second from the store
			tw.wait(time.Second)
			tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/users/"+erased, nil)
			for j := range 2 {
				tw.wait(time.Second)
				kept := fmt.Sprint(tw.user(fmt.Sprint("new", 2*i+j)).look("game")["messages"])
				require.NotContains(t, kept, "bob is behind")
				require.NotContains(t, kept, erased+" is behind")
				require.Equal(t, 1, strings.Count(kept, "dan is behind"))
				if j == 0 {
					tw.restart()
				}
			}
		}
	})
}
