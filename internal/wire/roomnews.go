package wire

import (
	"bytes"
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// AppendRoomNews appends one `room` frame. What many clients are told is encoded once.
func AppendRoomNews(b []byte, n *model.RoomNews) []byte {
	if n.Event == model.RoomState || n.Event == model.RoomSignal { // for one client only
		return appendRoomNews(b, n)
	}
	if done := n.Encoded.Load(); done != nil {
		return append(b, *done...)
	}
	from := len(b)
	b = appendRoomNews(b, n)
	done := bytes.Clone(b[from:])
	n.Encoded.Store(&done)
	return b
}

func appendRoomNews(b []byte, n *model.RoomNews) []byte {
	b = appendRoomHead(b, n.Room, n.Event)
	switch n.Event {
	case model.RoomState:
		b = appendUint(b, `,"v":`, n.V)
		b = appendRoomView(b, n.State)
	case model.PeerCame:
		b = appendUint(b, `,"v":`, n.V)
		b = AppendRoomPeer(append(b, `,"peer":`...), n.Peer)
	case model.PeerLeft:
		b = appendUint(b, `,"v":`, n.V)
		b = appendPlain(b, `,"user":"`, string(n.User))
		b = appendPlain(b, `,"reason":"`, n.Why.String())
		if n.Peer != nil {
			b = AppendRoomPeer(append(b, `,"absent":`...), n.Peer)
		}
	case model.AbsentChanged:
		b = AppendRoomPeer(append(b, `,"absent":`...), n.Peer)
	case model.Retracted:
		b = appendPlain(b, `,"user":"`, string(n.User))
	case model.RoomEdited:
		b = appendString(append(b, `,"name":`...), n.State.Name)
		b = appendUint(b, `,"until":`, uint64(n.State.Until))
		b = appendUint(b, `,"capacity":`, uint64(n.State.Capacity))
	case model.PeersMoved:
		return AppendRoomPositions(b, n.Positions)
	case model.RoomSaid:
		b = appendMessage(append(b, ','), n.Message)
	case model.RoomSignal:
		b = appendPlain(b, `,"user":"`, string(n.User))
		b = append(append(b, `,"data":`...), n.Data...)
	case model.SpotsChanged:
		b = appendUint(b, `,"v":`, n.V)
		b = appendArray(b, `,"pins":`, n.Spots, appendSpot)
	case model.RoomMoved:
		b = appendUint(b, `,"v":`, n.V)
	case model.RoomEnding:
		b = appendUint(b, `,"until":`, uint64(n.Until))
	case model.RoomClosed:
		b = appendPlain(b, `,"reason":"`, n.Why.String())
	}
	return append(b, '}')
}

func appendRoomHead(b []byte, room presence.RoomID, event model.RoomEvent) []byte {
	b = appendPlain(b, `{"type":"room","room":"`, string(room))
	return appendPlain(b, `,"event":"`, event.String())
}

// AppendRoomMoves appends one `room` frame with positions.
func AppendRoomMoves(b []byte, room presence.RoomID, all []model.RoomPosition) []byte {
	return AppendRoomPositions(appendRoomHead(b, room, model.PeersMoved), all)
}

// AppendRoomPositions appends the member peers of a `positions` event, and its end.
func AppendRoomPositions(b []byte, all []model.RoomPosition) []byte {
	b = append(b, `,"peers":[`...)
	for i := range all {
		if i > 0 {
			b = append(b, ',')
		}
		if p := all[i].Position; p != nil {
			b = append(appendShared(b, p), '}')
		} else {
			b = append(appendPlain(b, `{"user":"`, string(all[i].User)), `,"hidden":true}`...)
		}
	}
	return append(b, `]}`...)
}

// AppendRoomPeer appends a peer, with what is known of their position.
func AppendRoomPeer(b []byte, p *presence.RoomPeer) []byte {
	if p.Position != nil {
		b = appendShared(b, p.Position)
	} else {
		b = appendPlain(b, `{"user":"`, string(p.User))
	}
	b = appendOptional(b, `,"name":`, p.Name)
	return append(appendPlain(b, `,"role":"`, p.Role.String()), '}')
}

func appendRoomView(b []byte, s *model.RoomView) []byte {
	b = appendUint(b, `,"n":`, s.N)
	b = appendString(append(b, `,"name":`...), s.Name)
	b = appendPlain(b, `,"role":"`, s.Role.String())
	b = appendUint(b, `,"until":`, uint64(s.Until))
	b = appendUint(b, `,"capacity":`, uint64(s.Capacity))
	if s.Keep {
		b = append(b, `,"keep":true`...)
	}
	b = appendOptional(b, `,"kind":`, s.Kind)
	if s.Hidden {
		b = append(b, `,"hidden":true`...)
	}
	b = appendArray(b, `,"peers":`, s.Peers, AppendRoomPeer)
	b = appendArray(b, `,"absent":`, s.Absent, AppendRoomPeer)
	b = appendArray(b, `,"pins":`, s.Spots, appendSpot)
	return appendArray(b, `,"messages":`, s.Messages, func(b []byte, m **presence.RoomMessage) []byte {
		return append(appendMessage(append(b, '{'), *m), '}')
	})
}

func appendMessage(b []byte, m *presence.RoomMessage) []byte {
	b = appendUint(b, `"n":`, m.N)
	b = appendPlain(b, `,"user":"`, string(m.User))
	b = appendOptional(b, `,"name":`, m.Name)
	b = appendUint(b, `,"ts":`, uint64(m.TS))
	b = appendOptional(b, `,"text":`, m.Text)
	if m.Data != nil {
		b = append(append(b, `,"data":`...), m.Data...)
	}
	return b
}

func appendSpot(b []byte, s *model.Spot) []byte {
	b = appendString(append(b, `{"key":`...), s.Key)
	b = appendScaled(append(b, `,"lat":`...), int64(s.At.Lat), coordinateDecimals)
	b = appendScaled(append(b, `,"lng":`...), int64(s.At.Lng), coordinateDecimals)
	b = appendOptional(b, `,"name":`, s.Name)
	return append(b, '}')
}

func appendUint(b []byte, prefix string, n uint64) []byte {
	return strconv.AppendUint(append(b, prefix...), n, 10)
}

// Done is what an `ok` says.
type Done struct {
	Room   presence.RoomID // create
	N      uint64          // send
	Invite string          // invite
	URL    string
	Until  presence.Millis // strangers
}

// AppendDone appends an `ok` that says something.
func AppendDone(b []byte, id string, d *Done) []byte {
	b = appendID(append(b, `{"type":"ok"`...), id)
	if d.Room != "" {
		b = appendPlain(b, `,"room":"`, string(d.Room))
	}
	if d.N != 0 {
		b = appendUint(b, `,"n":`, d.N)
	}
	if d.Invite != "" {
		b = appendPlain(b, `,"invite":"`, d.Invite)
		b = appendString(append(b, `,"url":`...), d.URL)
	}
	if d.Until != 0 {
		b = appendUint(b, `,"until":`, uint64(d.Until))
	}
	return append(b, '}')
}
