package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/presence"
)

// checkFriend: a friend frame names a user, or a stranger whom one may only ask or block.
func (f *Frame) checkFriend() *Error {
	switch {
	case oneOf([]byte(f.Op), friendOps) == "":
		return badMember(mOp)
	case f.has&(mUser|mStranger) == 0:
		return NewError(BadField, "user", "user is missing.")
	case f.has&mStranger == 0:
		return nil
	case f.has&mUser != 0:
		return NewError(BadField, "stranger", "Specify a user or a stranger, not both.")
	case f.Op != "request" && f.Op != "block":
		return NewError(BadField, "op", "For a stranger, op must be request or block.")
	}
	return nil
}

// checkStrangers takes the name as names are.
func (f *Frame) checkStrangers() *Error {
	f.Name = nil
	if f.has&mName == 0 {
		return nil
	}
	name, err := presence.ParseName(f.Call.Name)
	if err != nil {
		return NewError(BadField, "name", "name is invalid: "+err.Error()+".")
	}
	f.Name = &name
	return nil
}

// AppendStrangers appends a `strangers` frame: what changes to make it what l says.
func AppendStrangers(b []byte, v uint64, full bool, l *presence.Lookout, near []presence.Stranger, gone []presence.StrangerID) []byte {
	b = append(b, `{"type":"strangers","v":`...)
	b = strconv.AppendUint(b, v, 10)
	b = append(b, `,"full":`...)
	b = strconv.AppendBool(b, full)
	b = append(b, `,"near":`...)
	b = appendAround(b, near)
	b = append(b, `,"gone":[`...)
	for i, id := range gone {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPlain(b, `"`, id.String())
	}
	return append(appendLookout(append(b, ']'), l), '}')
}

// AppendLookout appends the same as the body of an answer over HTTP.
func AppendLookout(b []byte, l *presence.Lookout) []byte {
	b = appendAround(append(b, `{"near":`...), l.Near)
	return append(appendLookout(b, l), '}')
}

// appendLookout appends what l says besides who is there.
func appendLookout(b []byte, l *presence.Lookout) []byte {
	b = strconv.AppendInt(append(b, `,"min_people":`...), int64(l.MinPeople), 10)
	if l.On {
		b = strconv.AppendInt(append(b, `,"next":`...), int64(l.Next), 10)
		b = strconv.AppendInt(append(b, `,"until":`...), int64(l.Until), 10)
	}
	return b
}

func appendAround(b []byte, near []presence.Stranger) []byte {
	b = append(b, '[')
	for i := range near {
		s := &near[i]
		if i > 0 {
			b = append(b, ',')
		}
		b = appendPlain(b, `{"id":"`, s.ID.String())
		if s.Name != "" {
			b = appendString(append(b, `,"name":`...), s.Name)
		}
		b = appendPlain(b, `,"bucket":"`, s.Bucket.String())
		b = append(appendPlain(b, `,"seen":"`, s.Seen.String()), '}')
	}
	return append(b, ']')
}
