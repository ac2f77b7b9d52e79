package wire

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Decode reads one frame of a client into f. Every value of f is a copy: b may
// be used again. The error has the frame's id and seq if they could be read.
func Decode(b []byte, f *Frame) *Error {
	*f = Frame{Fixes: f.Fixes[:0], RadiusM: math.NaN(), ForS: math.NaN()}
	f.Call.Frame = len(b)
	if plainFix(b, &f.Fix) {
		f.Type, f.has = Fix, mType
		return nil
	}
	f.Fix = RawFix{}
	s := scan(b)
	defer s.done()
	f.members(s)
	err := f.check(s)
	if err != nil {
		err.ID = f.ID
		if f.Type != Fixes && f.Fix.Has&FixSeq != 0 {
			err.Seq, err.HasSeq = f.Fix.Seq, true
		}
	}
	return err
}

// member reads one member, whatever the frame's type, which may come last.
func (f *Frame) member(s *scanner) {
	name := s.name()
	if field := fixFieldOf(name); field != 0 {
		f.Fix.read(s, field)
		return
	}
	m := memberOf[string(name)]
	switch {
	case m == 0 || m != mData && s.null():
		if m == 0 {
			s.skip()
		}
		return
	case f.value(s, m):
		f.has |= m
	default:
		f.bad |= m
	}
}

// value reads the value of m, and reports whether it is one that m can have.
func (f *Frame) value(s *scanner, m member) (ok bool) {
	switch m {
	case mRadius:
		f.RadiusM, ok = s.float()
		return ok && !math.IsInf(f.RadiusM, 0)
	case mFor:
		f.ForS, ok = s.float()
		return ok && f.ForS > 0 && !math.IsInf(f.ForS, 0)
	case mUntil:
		until, ok := s.float()
		if until != 0 { // 0 = none; what is below 1 stays a time, which check refuses
			until = max(until, 1)
		}
		f.Until = presence.Millis(min(until, MaxSeq))
		return ok
	case mAckDelay:
		ms, ok := s.float()
		if ok = ok && ms >= 0 && ms <= float64(maxAckDelay.Milliseconds()); ok {
			f.AckDelay = time.Duration(ms) * time.Millisecond
		}
		return ok
	case mView:
		view, ok := s.bool()
		f.Background = ok && !view
		return ok
	case mPing:
		seconds, ok := s.float()
		if ok = ok && seconds > 0; ok {
			f.Ping = max(time.Duration(min(seconds, MaxPing.Seconds())*float64(time.Second)), 1)
		}
		return ok
	case mAge:
		ms, ok := s.float()
		if ok = ok && ms >= 0; ok {
			f.Age = time.Duration(min(ms, float64(MaxAge.Milliseconds()))) * time.Millisecond
		}
		return ok
	case mOn, mSelf, mAllowed, mRooms, mAbsentEvents, mShortEvents, mAwaited, mMore, mEndMatches:
		*f.flag(m), ok = s.bool()
		return ok
	case mLinger:
		linger, ok := s.bool()
		f.Linger = &linger
		return ok
	case mCard:
		card, ok := s.raw()
		f.Card = new(string(card))
		return ok && card[0] == '{'
	case mFixes:
		if !s.open('[') {
			s.skip()
			return false
		}
		f.Fixes = readItems(s, f.Fixes)
		return true
	case mOpen, mKeep, mCapacity, mUses, mData:
		return f.Call.value(s, m)
	}
	text, ok := s.text()
	return ok && f.text(m, text)
}

func (f *Frame) flag(m member) *bool {
	switch m {
	case mSelf:
		return &f.Self
	case mAllowed:
		return &f.Allowed
	case mRooms:
		return &f.Rooms
	case mAbsentEvents:
		return &f.AbsentEvents
	case mShortEvents:
		return &f.ShortEvents
	case mAwaited:
		return &f.Awaited
	case mMore:
		return &f.More
	case mEndMatches:
		return &f.EndMatches
	}
	return &f.On
}

func (f *Frame) text(m member, text []byte) (ok bool) {
	switch m {
	case mType:
		f.Type = parseType(text)
		return true
	case mID:
		if tooLongID(text) {
			return false
		}
		f.ID = string(text)
		return true
	case mToken:
		f.Token = string(text)
		return f.Token != ""
	case mDevice:
		f.Device = model.DeviceCalled(string(text))
		return len(text) > 0 && utf8.RuneCount(text) <= presence.MaxIDLength && !bytes.ContainsFunc(text, unicode.IsControl)
	case mUser:
		user, err := presence.ParseExistingID(string(text))
		f.User = user
		f.Call.text(mTo, text) // in a room it may be a guest
		return err == nil
	case mMode:
		f.Mode, ok = oneOfModes(text)
		return ok
	case mThen:
		then, ok := oneOfModes(text)
		f.Then = &then
		return ok
	case mStranger:
		return f.SetStranger(string(text))
	case mPool:
		f.Pool = new(string(text))
		return len(text) == 0 || model.ValidPool(*f.Pool)
	case mLink:
		f.Link = string(text)
		return len(text) > 0 && !tooLongID(text)
	case mOp:
		f.Op = cmp.Or(oneOf(text, friendOps), oneOf(text, roomOps), oneOf(text, linkOps))
		return f.Op != ""
	}
	return f.Call.text(m, text)
}

func oneOf(text []byte, list []string) string {
	for _, name := range list {
		if string(text) == name {
			return name
		}
	}
	return ""
}

func oneOfModes(text []byte) (presence.Mode, bool) {
	for m, name := range modes {
		if string(text) == name {
			return presence.Mode(m), true
		}
	}
	return presence.None, false
}

// read reads one member of a fix.
func (r *RawFix) read(s *scanner, field FixField) {
	if s.null() {
		return
	}
	ok := false
	switch field {
	case FixSeq:
		r.Seq, ok = s.whole()
	case FixMock:
		r.Mock, ok = s.bool()
	case FixTS:
		r.TS, ok = s.millis()
	default:
		*r.number(field), ok = s.float()
	}
	if ok {
		r.Has |= field
	} else {
		r.Bad |= field
	}
}

func (r *RawFix) number(field FixField) *float64 {
	switch field {
	case FixLat:
		return &r.Lat
	case FixLng:
		return &r.Lng
	case FixTS:
		return &r.TS
	case FixAcc:
		return &r.Acc
	case FixAlt:
		return &r.Alt
	case FixSpeed:
		return &r.Speed
	case FixHeading:
		return &r.Heading
	}
	return &r.Battery
}

// readItems reads the rest of an array of fixes. It keeps at most one more than
// MaxFixes, for check to see that there are too many.
func readItems(s *scanner, items []Item) []Item {
	for s.more() {
		if len(items) > MaxFixes {
			s.skip()
			continue
		}
		items = append(items, Item{})
		item := &items[len(items)-1]
		if !s.open('{') {
			s.skip()
			item.Err = NewError(BadField, "fixes", "Each item of fixes must be an object.")
			continue
		}
		for s.more() {
			if field := fixFieldOf(s.name()); field != 0 {
				item.Raw.read(s, field)
			} else {
				s.skip()
			}
		}
	}
	return items
}

// need is what the frames of one type must and may have.
type need struct{ must, may member }

var needs = [typeCount]need{
	Connect:   {may: mToken | mInvite | mName | mDevice | mRadius | mSelf | mAllowed | mRooms | mAbsentEvents | mShortEvents | mAckDelay | mView | mPing},
	Fix:       {may: mMore},
	Fixes:     {must: mFixes, may: mMore},
	Radius:    {must: mRadius},
	Friend:    {must: mOp, may: mUser | mStranger | mChoice},
	Share:     {must: mMode, may: mUser | mUntil | mThen | mChoice},
	Strangers: {must: mOn, may: mFor | mName | mCard | mPool | mLinger | mEndMatches | mChoice},
	Room:      {must: mOp},
	Token:     {must: mToken},
	Far:       {must: mOn},
	SOS:       {must: mOn, may: mChoice},
	View:      {must: mOn},
	Link:      {must: mOp | mLink, may: mChoice},
}

func (f *Frame) check(s *scanner) *Error {
	switch {
	case s.err != nil:
		return s.problem()
	case f.bad&mID != 0:
		return badMember(mID)
	case f.bad&mType != 0:
		return badMember(mType)
	case f.has&mType == 0:
		return NewError(BadField, "type", "type is missing.")
	case f.Type == NoType:
		return NewError(UnknownType, "type", "")
	}
	n := needs[f.Type]
	if err := f.checkMembers(n); err != nil {
		return err
	}
	return cmp.Or(f.checkKey(n), f.checkType())
}

// checkMembers reports the first member of n that is invalid, or else the first that is missing.
func (f *Frame) checkMembers(n need) *Error {
	if bad := f.bad & (n.must | n.may); bad != 0 {
		return badMember(bad & -bad)
	}
	if missing := n.must &^ f.has; missing != 0 {
		name := memberNames[missing&-missing].name
		return NewError(BadField, name, name+" is missing.")
	}
	return nil
}

// checkKey checks the key of a frame that may be a choice.
func (f *Frame) checkKey(n need) *Error {
	if n.may&mChoice == mChoice && tooLongID([]byte(f.Call.Key)) {
		return NewError(TooLarge, "key", "key has more than 64 characters.")
	}
	return nil
}

func (f *Frame) checkType() *Error {
	switch f.Type {
	case Connect:
		if f.has&(mToken|mInvite) == 0 {
			return NewError(BadField, "token", "token is missing.")
		}
		if err := f.Call.named(); err != nil {
			return err
		}
		if f.has&mDevice == 0 {
			f.Device = model.DefaultDevice
		}
	case Fixes:
		return checkCount(len(f.Fixes))
	case Still:
		if f.Fix.Bad&FixSeq != 0 {
			return (&RawFix{Bad: FixSeq}).wellTyped(false)
		}
	case Friend:
		return f.checkFriend()
	case Strangers:
		return f.checkStrangers()
	case Room:
		return f.checkRoom()
	case Link:
		if !slices.Contains(linkOps, f.Op) {
			return badMember(mOp)
		}
	case Share:
		if f.has&mUntil != 0 && f.Until != 0 && f.Until < MinTime {
			return NewError(BadTime, "until", "until is out of range; send Unix milliseconds.")
		}
	}
	return nil
}

func checkCount(n int) *Error {
	switch {
	case n == 0:
		return NewError(BadField, "fixes", "fixes must contain at least one fix.")
	case n > MaxFixes:
		return NewError(TooLarge, "fixes", "fixes contains more than 1000 fixes; send them in parts.")
	}
	return nil
}

// memberNames gives each member's name and what it must be.
var memberNames = map[member]struct{ name, must string }{
	mType:     {"type", "must be a string."},
	mID:       {"id", "must be a string of at most 64 characters."},
	mToken:    {"token", "must be a non-empty string."},
	mDevice:   {"device", "must have 1 to 64 characters, and no control characters."},
	mRadius:   {"radius_m", "must be a number of metres."},
	mFixes:    {"fixes", "must be an array of fixes."},
	mOp:       {"op", "must be a valid operation for this message type."},
	mUser:     {"user", "must be a user id: " + presence.ErrPublicID.Error() + "."},
	mMode:     {"mode", "must be exact, area or none."},
	mUntil:    {"until", "must be a time in Unix milliseconds."},
	mThen:     {"then", "must be exact, area or none."},
	mSelf:     {"self", "must be true or false."},
	mAllowed:  {"allowed", "must be true or false."},
	mRooms:    {"rooms", "must be true or false."},
	mAckDelay: {"ack_delay_ms", "must be a number of milliseconds from 0 to 30000."},
	mView:     {"view", "must be true or false."},
	mPing:     {"ping_s", "must be a number of seconds above 0."},
	mOn:       {"on", "must be true or false."},
	mFor:      {"for_s", "must be a number of seconds above 0."},
	mRoom:     {"room", "must be the id of a room: " + presence.ErrRoomID.Error() + "."},
	mName:     {"name", "must be a string."},
	mOpen:     {"open", "must be true or false."},
	mKeep:     {"keep", "must be true or false."},
	mCapacity: {"capacity", "must be a whole number from 2 to 1000."},
	mInvite:   {"invite", "must be a non-empty string."},
	mText:     {"text", "must be a string."},
	mData:     {"data", "must be JSON, nested at most 64 deep."},
	mTo:       {"to", "must be the id of a peer."},
	mRole:     {"role", "must be guest or member."},
	mUses:     {"uses", "must be a whole number above 0."},
	mKey:      {"key", "must be a non-empty string."},
	mAge:      {"age_ms", "must be a number of milliseconds, at least 0."},
	mAwaited:  {"awaited", "must be true or false."},
	mMore:     {"more", "must be true or false."},
	mCard:     {"card", "must be a JSON object, nested at most 64 deep."},
	mPool:     {"pool", "must be a single line of at most 64 characters."},
	mLinger:   {"linger", "must be true or false."},
	mLink:     {"link", "must be the id of a follow link."},
	mStranger: {"stranger", "must be an id from the list of strangers."},

	mAbsentEvents: {"absent_events", "must be true or false."},
	mShortEvents:  {"short_events", "must be true or false."},
	mEndMatches:   {"end_matches", "must be true or false."},
}

func badMember(m member) *Error {
	n := memberNames[m]
	return NewError(BadField, n.name, n.name+" "+n.must)
}

// Report is the body of POST /v1/fixes.
type Report struct {
	Device model.DeviceID
	Fixes  []Item
	More   bool // the device has newer fixes to send
}

// members reads one object and what it holds, and nothing after it.
func (f *Frame) members(s *scanner) {
	if !s.open('{') {
		s.fail(errNotObject)
	}
	for s.more() {
		f.member(s)
	}
	s.end()
}

// DecodeReport reads a report: device as in connect, fixes as in a fixes frame.
func DecodeReport(b []byte) (Report, *Error) {
	var f Frame
	s := scan(b)
	defer s.done()
	f.members(s)
	if s.err != nil {
		return Report{}, s.problem()
	}
	if err := f.checkMembers(need{must: mFixes, may: mDevice | mMore}); err != nil {
		return Report{}, err
	}
	if f.has&mDevice == 0 {
		f.Device = model.DefaultDevice
	}
	return Report{Device: f.Device, Fixes: f.Fixes, More: f.More}, checkCount(len(f.Fixes))
}
