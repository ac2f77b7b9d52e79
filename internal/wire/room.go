package wire

import (
	"bytes"
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Bounds of what is written in rooms, in bytes.
const (
	MaxText       = 4096
	MaxData       = 16_384
	MaxSignal     = 65_000 // a whole frame
	MaxDataDepth  = 64
	MaxInviteUses = 1_000_000
)

// RoomCall is what a client asks of a room, with the members that its Op has.
type RoomCall struct {
	Room     presence.RoomID
	Name     string
	Open     bool
	Keep     bool
	Capacity int    // 0 = not given
	Invite   string // its secret
	Text     string
	Data     []byte // JSON, byte for byte; nil = none
	Peer     presence.PublicID
	Role     presence.Role
	Uses     int // 0 = not given
	Key      string
	At       *geo.Point // pin; nil = remove it
	Frame    int        // bytes of the whole frame
}

func (c *RoomCall) value(s *scanner, m member) (ok bool) {
	switch m {
	case mOpen:
		c.Open, ok = s.bool()
	case mKeep:
		c.Keep, ok = s.bool()
	case mCapacity:
		var n uint64
		n, ok = s.whole()
		c.Capacity = int(min(n, model.MaxCapacity+1))
		ok = ok && model.MinCapacity <= c.Capacity && c.Capacity <= model.MaxCapacity
	case mUses:
		var n uint64
		n, ok = s.whole()
		c.Uses = int(min(n, MaxInviteUses))
		ok = ok && c.Uses > 0
	case mData:
		c.Data, ok = s.raw()
	}
	return ok
}

func (c *RoomCall) text(m member, text []byte) (ok bool) {
	switch m {
	case mRoom:
		room, err := presence.ParseRoomID(string(text))
		c.Room = room
		return err == nil
	case mTo:
		if kind, actor := strings.CutPrefix(string(text), "#"); actor { // the room's actor
			_, err := presence.ParseRoomID(kind)
			c.Peer = presence.PublicID(text)
			return err == nil
		}
		who, err := model.ParseGuestID(string(text))
		c.Peer = presence.PublicID(who)
		return err == nil
	case mName:
		c.Name = string(text)
		return true
	case mInvite:
		c.Invite = string(text)
		return c.Invite != ""
	case mText:
		c.Text = string(text)
		return true
	case mKey:
		c.Key = string(text)
		return c.Key != ""
	case mRole:
		switch string(text) {
		case "member":
			c.Role = presence.MemberRole
			return true
		case "guest":
			return true
		}
	}
	return false
}

// roomNeeds is what each operation must and may have besides op.
var roomNeeds = map[string]need{
	"create":   {may: mRoom | mName | mOpen | mKeep | mCapacity | mUntil},
	"join":     {must: mRoom, may: mInvite | mName | mRooms | mChoice},
	"leave":    {must: mRoom, may: mChoice},
	"position": {must: mRoom | mOn, may: mChoice},
	"send":     {must: mRoom, may: mText | mData | mKey},
	"signal":   {must: mRoom | mTo | mData},
	"invite":   {must: mRoom, may: mRole | mUntil | mUses},
	"revoke":   {must: mRoom},
	"pin":      {must: mRoom | mKey, may: mName},
	"kick":     {must: mRoom},
	"close":    {must: mRoom},
}

func (f *Frame) checkRoom() *Error {
	n, ok := roomNeeds[f.Op]
	if !ok {
		return badMember(mOp)
	}
	if f.Op == "join" && f.has&mInvite != 0 { // the invite names the room
		n.must, n.may = 0, n.must|n.may
	}
	if err := f.checkMembers(n); err != nil {
		return err
	}
	if f.has&n.may&mUntil != 0 && f.Until != 0 && f.Until < MinTime {
		return NewError(BadTime, "until", "until is out of range; send Unix milliseconds.")
	}
	if err := cmp.Or(f.checkKey(n), f.Call.tooLong(f.Op)); err != nil {
		return err
	}
	if err := f.Call.named(); err != nil {
		return err
	}
	switch f.Op {
	case "send":
		if f.Call.Text == "" && f.Call.Data == nil {
			return NewError(BadField, "text", "Send text, data or both.")
		}
	case "kick":
		if f.Call.Peer == "" {
			return NewError(BadField, "user", "user must be the id of a peer.")
		}
	case "pin":
		return f.pinned()
	}
	return nil
}

// RoomName checks the name of a room, a pin or a guest, and returns it as it is shown.
func RoomName(s string) (string, *Error) {
	if utf8.RuneCountInString(s) > model.MaxName {
		return "", NewError(TooLarge, "name", "name has more than 64 characters.")
	}
	name, err := model.ParseName(s)
	if err != nil {
		return "", NewError(BadField, "name", "name: "+err.Error()+".")
	}
	return name, nil
}

func (c *RoomCall) named() (bad *Error) {
	c.Name, bad = RoomName(c.Name)
	return bad
}

func (c *RoomCall) tooLong(op string) *Error {
	switch {
	case utf8.RuneCountInString(c.Key) > model.MaxName:
		return NewError(TooLarge, "key", "key has more than 64 characters.")
	case op == "send" && len(c.Text) > MaxText:
		return NewError(TooLarge, "text", "text has more than 4096 bytes.")
	case op == "send" && len(c.Data) > MaxData:
		return NewError(TooLarge, "data", "data has more than 16384 bytes.")
	case op == "signal" && c.Frame > MaxSignal:
		return NewError(TooLarge, "data", "A signal must not exceed 65000 bytes, including its envelope.")
	}
	return nil
}

// pinned reads where a pin is; without a place it is to be removed.
func (f *Frame) pinned() *Error {
	const place = FixLat | FixLng
	if f.Fix.Has&place == 0 && f.Fix.Bad&place == 0 {
		return nil
	}
	coordinates := RawFix{Lat: f.Fix.Lat, Lng: f.Fix.Lng, Has: f.Fix.Has & place, Bad: f.Fix.Bad & place}
	if err := coordinates.wellTyped(false); err != nil {
		return err
	}
	at, err := coordinates.place()
	f.Call.At = &at
	return err
}

// raw reads a value byte for byte; false if it is nested too deeply.
func (s *scanner) raw() ([]byte, bool) {
	if s.err != nil {
		return nil, false
	}
	v, err := s.dec.ReadValue()
	if err != nil {
		s.fail(err)
		return nil, false
	}
	return bytes.Clone(v), depth(v) <= MaxDataDepth
}

// depth is how deeply a valid JSON value is nested.
func depth(v []byte) (most int) {
	now, inside := 0, false
	for i := 0; i < len(v); i++ {
		switch c := v[i]; {
		case inside && c == '\\':
			i++
		case c == '"':
			inside = !inside
		case inside:
		case c == '{' || c == '[':
			now++
			most = max(most, now)
		case c == '}' || c == ']':
			now--
		}
	}
	return most
}
