package routing

import (
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestTransfer_CrossesWhole(t *testing.T) {
	at := geo.Point{Lat: 1, Lng: 2}
	sent := transfer{Log: 7, Nodes: map[mesh.Node]model.Instance{0: n1, 4: n2}, Checkpoint: protocol.Checkpoint{
		Fixes: []model.Fix{{At: at, TS: 5}}, Heard: 6,
		Carried: &protocol.Carried{
			All: model.Share{Mode: presence.Area, Until: 9},
			Area: &protocol.CarriedArea{
				Places: []model.Place{{At: at, Days: 2}}, Dwell: model.Dwell{At: at, Sum: 0.5}, Shown: &presence.Position{At: at},
			},
			Friends: []protocol.CarriedFriend{{User: 2, Node: 4, Near: &protocol.CarriedNear{At: at, Shown: &presence.Position{User: "bob", At: at}}}},
		},
	}}
	data, err := cbor.Marshal(&sent)
	require.NoError(t, err)
	var got transfer
	require.NoError(t, cbor.Unmarshal(data, &got))
	require.Equal(t, sent, got)
}

func TestTransfer_PackingLosesNothing(t *testing.T) {
	friends := []protocol.CarriedFriend{
		{User: 1, Share: model.Share{Mode: presence.None}},
		plainFriend(2, 1<<47, 1<<31, 255),
		{User: 3, Share: model.Share{Mode: presence.Exact}, GraceEnds: 5},
		{User: 4, Share: model.Share{Mode: presence.Exact, Until: 9}},
		plainFriend(1<<40, 0, 0, 0),
		{User: 1 << 41, Share: model.Share{Mode: presence.Exact}, Near: &protocol.CarriedNear{Exit: 3}},
	}
	carried := &protocol.Carried{Friends: friends}
	sent := transfer{Checkpoint: protocol.Checkpoint{Carried: carried}}
	sent.pack()
	require.Len(t, sent.Packed, 2*packedFriend)
	require.Len(t, carried.Friends, len(friends), "a parked checkpoint may be handed over again")
	data, err := cbor.Marshal(&sent)
	require.NoError(t, err)
	var got transfer
	require.NoError(t, cbor.Unmarshal(data, &got))
	got.unpack()
	require.Equal(t, friends, got.Carried.Friends)
}

func FuzzUnpack(f *testing.F) {
	f.Add(make([]byte, 2*packedFriend+3))
	f.Fuzz(func(t *testing.T, packed []byte) {
		got := transfer{Checkpoint: protocol.Checkpoint{Carried: new(protocol.Carried)}, Packed: packed}
		got.unpack()
		got.pack()
		require.Equal(t, string(packed[:len(packed)-len(packed)%packedFriend]), string(got.Packed))
	})
}
