package redisbridge

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// TestIndex_with_rows_that_cannot_be_read: one of them, written by another version or
// by hand, hides nothing of the rest, and has no mark.
func TestIndex_with_rows_that_cannot_be_read(t *testing.T) {
	onBoth(t, spoiled)
}

func spoiled(t *testing.T, b *bridge) {
	a := born(t, b, "a")
	marks := map[registry.Item]uint64{}
	for _, room := range []presence.RoomID{"good", "word", "type", "rows"} {
		epoch := must[registry.Pinned](t, b, registry.Pin{Life: a, Room: room}).Epoch
		marks[registry.Item{Room: room}] = epoch
		for _, peer := range []model.PeerID{"p1", "p2"} {
			require.Equal(t, registry.OK, must[registry.Done](t, b, registry.UpsertPeer{
				Life: a, Room: room, Epoch: epoch, Peer: peer, Guest: model.GuestID(peer), Version: 7,
			}).Code)
			marks[registry.Item{Room: room, Peer: peer}] = 7
		}
	}
	raw, err := rawOf(b)
	require.NoError(t, err)
	defer raw.Close()
	ctx, k := t.Context(), b.keys
	run := func(c redis.Cmder) {
		t.Helper()
		require.NoError(t, c.Err())
	}
	run(raw.HSet(ctx, k.room("word"), "epoch", "next"))
	run(raw.HSet(ctx, k.peers("word"), "p1", "2:newer row"))
	run(raw.HSet(ctx, k.peers("good"), "p2", "9 g not-an-instance"))
	run(raw.Del(ctx, k.room("type"), k.peers("rows")))
	run(raw.Set(ctx, k.room("type"), "text", 0))
	run(raw.Set(ctx, k.peers("rows"), "text", 0))
	for _, i := range []registry.Item{
		{Room: "word"}, {Room: "word", Peer: "p1"}, {Room: "good", Peer: "p2"}, {Room: "type"}, {Room: "rows", Peer: "p1"}, {Room: "rows", Peer: "p2"},
	} {
		marks[i] = 0
	}
	found := map[registry.Item]uint64{}
	for _, peers := range []bool{false, true} {
		c := registry.ScanIndex{Instance: a.Instance, Peers: peers}
		for {
			page := must[registry.Page](t, b, c)
			for _, e := range page.Items {
				found[e.Item] = e.Mark
			}
			if c.From = page.Next; c.From == "" {
				break
			}
		}
	}
	require.Equal(t, marks, found)
}
