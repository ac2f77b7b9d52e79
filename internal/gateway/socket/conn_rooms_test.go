package socket

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestJoins_OfACrowdShareAWrite(t *testing.T) {
	s := newStage(t, nil)
	s.freeze()
	alice := s.connected("alice")
	conn, _ := s.hub.conns.get(s.connID())
	told, read := uint64(0), uint64(0)
	// join reports whether the joins have started a write.
	join := func(count int) bool {
		s.eventually("nothing is being written", func() bool {
			conn.mu.Lock()
			defer conn.mu.Unlock()
			return !conn.out.flushing
		})
		conn.mu.Lock()
		defer conn.mu.Unlock()
		for range count {
			told++
			conn.tellLocked(&model.RoomNews{Room: "r", Event: model.PeerCame, V: told, Peer: &presence.RoomPeer{User: "bob"}})
		}
		return conn.out.flushing
	}
	readAll := func() {
		for read < told {
			read++
			require.EqualValues(t, read, alice.readType("room")["v"])
		}
	}

	for range joinBurst {
		require.True(t, join(1), "a small group is shown at once")
		readAll()
	}
	require.False(t, join(100))
	readAll()
	s.pass(joinBurst * joinPace)
	require.True(t, join(1), "the crowd has come in")
	readAll()
}

func TestJoin_ReadsTheNameOnceForAllPeers(t *testing.T) {
	s := newStage(t, nil)
	s.people.cards = map[presence.PublicID]presence.Card{"max": {Name: "Max"}}
	peers := map[model.ConnID]*client{}
	for _, user := range []presence.PublicID{"ann", "bob", "cat"} {
		peer := s.connected(user)
		peers[s.connID()] = peer
	}
	came := &model.RoomNews{Room: "r", Event: model.PeerCame, V: 1, Peer: &presence.RoomPeer{User: "max"}}
	for id := range peers {
		s.hub.Tell(id, came)
	}
	for _, peer := range peers {
		require.Equal(t, []any{map[string]any{"user": "max", "name": "Max"}}, peer.readType("people")["people"])
	}
	s.people.mu.Lock()
	defer s.people.mu.Unlock()
	require.Equal(t, 1, s.people.readings)
}
