package routing

import (
	"encoding/binary"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// packedFriend is the size of a friend in transfer.Packed: id, version, revision and node.
const packedFriend = 8 + 8 + 4 + 1

// plainFriend returns a friend who is out of view and has the default share, as most are.
func plainFriend(user presence.UserID, version model.Version, rev uint32, node mesh.Node) protocol.CarriedFriend {
	return protocol.CarriedFriend{User: user, Version: version, Rev: rev, Node: node, Share: model.Share{Mode: presence.Exact}}
}

// pack moves the plain friends into t.Packed, because decoding them from CBOR would be the
// largest cost of a move. It leaves the actor's checkpoint unchanged.
func (t *transfer) pack() {
	if t.Carried == nil {
		return
	}
	carried := *t.Carried
	carried.Friends = nil
	t.Packed = make([]byte, 0, packedFriend*len(t.Carried.Friends))
	for _, f := range t.Carried.Friends {
		if f != plainFriend(f.User, f.Version, f.Rev, f.Node) {
			carried.Friends = append(carried.Friends, f)
			continue
		}
		t.Packed = binary.LittleEndian.AppendUint64(t.Packed, uint64(f.User))
		t.Packed = binary.LittleEndian.AppendUint64(t.Packed, uint64(f.Version))
		t.Packed = binary.LittleEndian.AppendUint32(t.Packed, f.Rev)
		t.Packed = append(t.Packed, byte(f.Node))
	}
	t.Carried = &carried
}

// unpack is the reverse of pack. It keeps the friends in order of id.
func (t *transfer) unpack() {
	if t.Carried == nil {
		return
	}
	others := t.Carried.Friends
	all := make([]protocol.CarriedFriend, 0, len(others)+len(t.Packed)/packedFriend)
	for b := t.Packed; len(b) >= packedFriend; b = b[packedFriend:] {
		user := presence.UserID(binary.LittleEndian.Uint64(b))
		version := model.Version(binary.LittleEndian.Uint64(b[8:]))
		for ; len(others) > 0 && others[0].User < user; others = others[1:] {
			all = append(all, others[0])
		}
		all = append(all, plainFriend(user, version, binary.LittleEndian.Uint32(b[16:]), mesh.Node(b[20])))
	}
	t.Carried.Friends, t.Packed = append(all, others...), nil
}
