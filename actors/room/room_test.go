package room

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// stand returns a room with one peer, ann, and how to send it a message. The answers come
// back.
func stand(t *testing.T) (*State, func(actors.Message) []protocol.RoomAnswer) {
	cfg := Default()
	s := New(&cfg, 1)
	now := time.UnixMilli(1_760_000_000_000)
	step := func(m actors.Message) (answers []protocol.RoomAnswer) {
		var out actors.Outbox
		s.Step(now, m, &out)
		for _, e := range out.Effects {
			if a, ok := e.Value.(protocol.RoomAnswer); ok {
				answers = append(answers, a)
			}
		}
		return answers
	}
	room := &model.Room{Key: 1, ID: "r", Until: presence.Millis(now.Add(time.Hour).UnixMilli())}
	step(&protocol.Consulted{Wish: &protocol.RoomWish{What: protocol.ServeRoom}, Room: room, Tenure: 1})
	step(&protocol.Enter{Stay: model.Stay{Room: 1, ID: "r", User: 7, Public: "ann", Visit: 1}})
	step(&protocol.Consulted{Wish: &protocol.RoomWish{What: protocol.ReadCurbs, User: 7}})
	require.Len(t, s.peers, 1)
	return s, step
}

// TestSpend: the limit is on bytes too, or two guests could keep a slow phone from all news.
func TestSpend(t *testing.T) {
	_, step := stand(t)
	said := func(size int) (n int) {
		for {
			a := step(&protocol.Signal{Ask: 1, User: 7, Room: "r", To: "ann", Data: []byte(strings.Repeat("x", size))})
			require.Len(t, a, 1)
			if a[0].Refusal != protocol.NotRefused {
				require.Equal(t, protocol.TooOften, a[0].Refusal)
				return n
			}
			n++
		}
	}
	require.Equal(t, 9, said(65_000))
	_, step = stand(t)
	require.Equal(t, 300, said(100))
}

func TestForget(t *testing.T) {
	s, step := stand(t)
	step(&protocol.Say{Ask: 1, User: 7, Room: "r", Text: "hello"})
	require.Len(t, s.messages, 1)
	step(&protocol.Part{User: 7, Visit: 1, Why: presence.WhyLeft})
	step(&protocol.Forget{User: "bob"})
	require.Len(t, s.messages, 1)
	step(&protocol.Forget{User: "ann"})
	require.Empty(t, s.messages)
	require.Zero(t, s.bytes)
}

func TestR5_MoveInterval(t *testing.T) {
	cfg := Default()
	for peers, want := range map[int]time.Duration{2: 3, 10: 15, 100: 150, 300: 150, 1000: 500} {
		require.Equal(t, want*time.Millisecond, cfg.moveInterval(peers), "%d peers", peers)
	}
}
