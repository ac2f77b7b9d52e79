package roomactor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxPending  = 4 << 20 // bytes of requests without a Result
	requestCost = 1 << 10 // added to the size of each

	// Those of a client's message.
	maxText, maxData, maxKey = 4096, 16_384, 64

	maxAbout = 100
)

func forRoom(request any) bool {
	switch request.(type) {
	case actors.RoomSave, actors.RoomSend, actors.RoomSendAbout, actors.RoomKick, actors.RoomClose,
		*actors.RoomSave, *actors.RoomSend, *actors.RoomSendAbout, *actors.RoomKick, *actors.RoomClose:
		return true
	}
	return false
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", actors.ErrRoomRequest, fmt.Sprintf(format, args...))
}

// newOp checks a request. It copies the bytes, since the room keeps them.
func newOp(request any) (*op, error) {
	o := &op{request: request, cost: requestCost}
	switch r := request.(type) {
	case actors.RoomSave:
		if len(r.State) > actors.MaxRoomState {
			return nil, invalid("the state has %d bytes; keep it within 64 KiB", len(r.State))
		}
		r.State = bytes.Clone(r.State)
		o.request, o.cost = r, o.cost+len(r.State)
	case actors.RoomSend:
		r.Data = append([]byte(nil), r.Data...) // nil if empty
		o.request, o.send = r, &actors.RoomSendAbout{RoomSend: r}
	case actors.RoomSendAbout:
		r.Data, r.Users = append([]byte(nil), r.Data...), slices.Clone(r.Users)
		o.request, o.send = r, &r
	case actors.RoomKick:
		if !validUser(r.User) {
			return nil, invalid("set User to the id of a member")
		}
	case actors.RoomClose:
	default:
		return nil, invalid("pass it by value, not as a pointer")
	}
	if o.send == nil {
		return o, nil
	}
	o.cost += len(o.send.Text) + len(o.send.Data) + 64*len(o.send.Users)
	return o, CheckSend(o.send)
}

func validUser(id presence.PublicID) bool {
	_, err := model.ParseGuestID(string(id))
	return err == nil
}

// CheckSend returns why a room does not take s, or nil.
func CheckSend(s *actors.RoomSendAbout) error {
	switch {
	case len(s.Text) > maxText || len(s.Data) > maxData || len(s.Key) > maxKey:
		return invalid("keep Text within %d bytes, Data within %d and Key within %d", maxText, maxData, maxKey)
	case !utf8.ValidString(s.Text) || !utf8.ValidString(s.Key) || !utf8.Valid(s.Data):
		return invalid("encode Text, Data and Key in UTF-8")
	case len(s.Data) > 0 && !json.Valid(s.Data):
		return invalid("encode Data as JSON")
	case s.To != "" && (s.Text != "" || len(s.Data) == 0):
		return invalid("with To, set Data and no Text")
	case s.Text == "" && len(s.Data) == 0:
		return invalid("set Text or Data")
	case len(s.Users) > maxAbout || slices.ContainsFunc(s.Users, func(id presence.PublicID) bool { return !validUser(id) }):
		return invalid("set Users to at most %d ids of users", maxAbout)
	}
	return nil
}

// replayKey is the same when a replay of message n repeats its i-th request, so that the room drops it.
func replayKey(n uint64, i int, s *actors.RoomSendAbout) string {
	return fmt.Sprintf("#n%d.%d.%x", n, i, crc32.Update(crc32.ChecksumIEEE([]byte(s.Text)), crc32.IEEETable, s.Data))
}

// Types are those of node.Options.Messages. nil = they are not known, and any type passes.
type Types map[reflect.Type]bool

// CheckQuestion returns why m cannot be put to a room's actor, or nil.
func (t Types) CheckQuestion(m actors.Message) error {
	if t != nil && !t[reflect.TypeOf(m)] {
		return fmt.Errorf("messages to room actors may cross nodes; add %T to node.Options.Messages", m)
	}
	return nil
}

// portable returns the answer as it is sent, and whether it can cross nodes.
func (t Types) portable(answer any) (_ any, ok bool) {
	if t[reflect.TypeOf(answer)] {
		return answer, true
	}
	switch a := answer.(type) {
	case error:
		if text := a.Error(); text != "" {
			return Failure{text}, true
		}
		return Failure{fmt.Sprintf("%T", a)}, true
	case nil, bool, string, []byte, int, int64, uint64, float64, actors.Address:
		return answer, true
	}
	return answer, t == nil
}
