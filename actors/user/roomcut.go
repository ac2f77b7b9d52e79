package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A room on a node that cannot be reached cannot say that a peer has hidden. The user's actor
// then tells the clients that all positions are hidden, until the room sends its next state (U30).

// notePeers keeps the list of the other peers of a room on another node. Moves cost nothing.
func (in *inRoom) notePeers(n *model.RoomNews) {
	if in.node == 0 {
		in.peers = nil
		return
	}
	add := func(user presence.PublicID) {
		if user != in.stay.Public {
			in.peers = append(in.peers, user)
		}
	}
	switch n.Event {
	case model.RoomState:
		in.peers = in.peers[:0]
		for i := range n.State.Peers {
			add(n.State.Peers[i].User)
		}
	case model.PeerCame:
		if !slices.Contains(in.peers, n.Peer.User) {
			add(n.Peer.User)
		}
	case model.PeerLeft:
		in.peers = slices.DeleteFunc(in.peers, func(user presence.PublicID) bool { return user == n.User })
	}
}

// withdrawRooms withdraws the positions that clients have from the rooms on these nodes.
func (t *turn) withdrawRooms(nodes mesh.Nodes) {
	for i := range t.rooms() {
		in := &t.rooms()[i]
		if !nodes.Has(in.node) || len(in.peers) == 0 {
			continue
		}
		news := &model.RoomNews{Room: in.stay.ID, Event: model.PeersMoved}
		for _, user := range in.peers {
			news.Positions = append(news.Positions, model.RoomPosition{User: user})
		}
		in.peers = nil
		for _, conn := range t.Connections() {
			if !slices.Contains(in.told, conn) {
				continue
			}
			protocol.Tell(t.out, conn, news)
			if !slices.Contains(in.asked, conn) { // it needs a state even if no news is missing
				in.asked = append(in.asked, conn)
			}
		}
	}
}
