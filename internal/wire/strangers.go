package wire

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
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
		// The list of blocked users names accounts, so the sender of a greeting is blocked as a stranger.
		if f.Op == "block" && greeting.IsID(string(f.User)) {
			f.User, f.Greeter = "", f.User
		}
		return nil
	case f.has&mUser != 0:
		return NewError(BadField, "stranger", "Specify a user or a stranger, not both.")
	case f.Op != "request" && f.Op != "block":
		return NewError(BadField, "op", "For a stranger, op must be request or block.")
	case f.bad&mText != 0:
		return badMember(mText)
	}
	return CheckText("text", f.Call.Text, MaxGreeting)
}

// checkStrangers normalizes the name and the card.
func (f *Frame) checkStrangers() *Error {
	if f.On && f.EndMatches {
		return NewError(BadField, "end_matches", "end_matches belongs to an opt-out; omit it, or set on to false.")
	}
	if f.Card != nil {
		var card bytes.Buffer
		_ = json.Compact(&card, []byte(*f.Card)) // the scanner has checked it
		if card.Len() > model.MaxStrangerCard {
			return NewError(TooLarge, "card", "card has more than 512 bytes as JSON; shorten it.")
		}
		if *f.Card = card.String(); *f.Card == "{}" {
			*f.Card = ""
		}
	}
	f.Name = nil
	if f.has&mName == 0 {
		return nil
	}
	name, err := model.ParseName(f.Call.Name)
	if err != nil {
		return NewError(BadField, "name", "name is invalid: "+err.Error()+".")
	}
	f.Name = &name
	return nil
}

// The default and the longest duration of an opt-in, in seconds.
const defaultOptIn, longestOptIn = 3600, 86_400

// MeetingChange returns what a strangers frame asks for at now.
func (f *Frame) MeetingChange(now presence.Millis) (model.MeetingChange, *Error) {
	c, seconds := model.MeetingChange{Name: f.Name, EndMatches: f.EndMatches}, f.ForS
	if math.IsNaN(seconds) {
		seconds = defaultOptIn
	}
	if seconds < 1 || seconds > longestOptIn {
		return c, NewError(BadField, "for_s", "for_s must be from 1 to 86400 seconds.")
	}
	if f.On {
		c.Until, c.Card, c.Pool, c.Linger = now+presence.Millis(seconds*1000), f.Card, f.Pool, f.Linger
	}
	return c, nil
}

// AppendStrangers appends a `strangers` frame: what changes to make it what l says.
func AppendStrangers(b []byte, v uint64, full bool, l *model.Lookout, near []model.Stranger, gone []model.StrangerID) []byte {
	b = append(b, `{"type":"strangers","v":`...)
	b = strconv.AppendUint(b, v, 10)
	b = append(b, `,"full":`...)
	b = strconv.AppendBool(b, full)
	b = appendArray(b, `,"near":`, near, appendStranger)
	b = appendArray(b, `,"gone":`, gone, func(b []byte, id *model.StrangerID) []byte {
		return appendPlain(b, `"`, id.String())
	})
	return append(appendLookout(b, l), '}')
}

// AppendLookoutPage appends page n of the list as the body of an HTTP response. `more` is the next page's number,
// followed by a dot and a digest of the earlier pages.
func AppendLookoutPage(b []byte, l *model.Lookout, n int) []byte {
	near, more := l.Near, l.Pages != nil
	if n > 0 {
		if near = nil; more {
			near, more = l.Pages.Page(n)
		}
	}
	b = appendArray(b, `{"near":`, near, appendStranger)
	if more {
		b = appendPlain(b, `,"more":"`, strconv.Itoa(n+1)+"."+l.Pages.Digest(n+1))
	}
	return append(appendLookout(b, l), '}')
}

// appendLookout appends what l says besides who is there.
func appendLookout(b []byte, l *model.Lookout) []byte {
	b = strconv.AppendInt(append(b, `,"min_people":`...), int64(l.MinPeople), 10)
	b = appendSide(b, l.Side)
	if !l.On {
		return append(b, `,"status":"off"`...)
	}
	b = appendPlain(b, `,"status":"`, l.Status.String())
	if l.Cause != "" {
		b = appendPlain(b, `,"cause":"`, l.Cause)
	}
	b = strconv.AppendInt(append(b, `,"next":`...), int64(l.Next), 10)
	b = strconv.AppendInt(append(b, `,"until":`...), int64(l.Until), 10)
	b = appendAlias(b, l.Own.Name, l.Own.Card)
	b = appendOptional(b, `,"pool":`, l.Own.Pool)
	if l.Own.Linger {
		b = append(b, `,"linger":true`...)
	}
	return b
}

// appendSide appends cell_m, unless it has the default.
func appendSide(b []byte, side int) []byte {
	if side > model.FineSide {
		b = strconv.AppendInt(append(b, `,"cell_m":`...), int64(side), 10)
	}
	return b
}

func appendAlias(b []byte, name, card string) []byte {
	b = appendOptional(b, `,"name":`, name)
	if card != "" {
		b = append(append(b, `,"card":`...), card...)
	}
	return b
}

func appendStranger(b []byte, s *model.Stranger) []byte {
	b = appendPlain(b, `{"id":"`, s.ID.String())
	b = appendAlias(b, s.Name, s.Card)
	b = appendPlain(b, `,"bucket":"`, s.Bucket.String())
	return append(appendPlain(b, `,"seen":"`, s.Seen.String()), '}')
}
