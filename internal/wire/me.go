package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// lists are the members of `me` that hold people, by relation.
var lists = [...]string{model.Friends: "friends", model.Asking: "requests", model.Asked: "asked", model.Blocked: "blocked"}

// AppendMe appends one `me` frame. More than PageEntries rows belong into several.
func AppendMe(b []byte, m *model.Me) []byte {
	b = append(b, `{"type":"me"`...)
	if m.Share != nil {
		b = appendShare(b, *m.Share)
	}
	if m.Card.Name != nil {
		b = appendString(append(b, `,"name":`...), *m.Card.Name)
	}
	if m.Card.Color != nil {
		b = appendString(append(b, `,"color":`...), *m.Card.Color)
	}
	if m.Links {
		b = append(b, `,"links":true`...)
	}
	if m.SignedIn {
		b = append(b, `,"signed_in":true`...)
	}
	if m.Introduced {
		b = append(b, `,"introductions":true`...)
	}
	if len(m.Greetings) > 0 {
		b = appendArray(b, `,"greetings":`, m.Greetings, func(b []byte, id *string) []byte { return appendString(b, *id) })
	}
	for list := model.Friends; int(list) < len(lists); list++ {
		b = appendList(b, list, m.Rows)
	}
	return append(b, '}')
}

// AppendPeople appends one `people` frame, for at most PageEntries.
func AppendPeople(b []byte, people []model.Person) []byte {
	b = appendArray(b, `{"type":"people","people":`, people, func(b []byte, p *model.Person) []byte {
		b = appendPlain(b, `{"user":"`, string(p.User))
		return append(appendCard(b, p.Card), '}')
	})
	return append(b, '}')
}

// appendCard appends the members `name` and `color`, and leaves out what is not set.
func appendCard(b []byte, c presence.Card) []byte {
	b = appendOptional(b, `,"name":`, c.Name)
	return appendOptional(b, `,"color":`, c.Color)
}

// appendList appends the rows of one list, and nothing if there are none.
func appendList(b []byte, list model.Relation, rows []model.Row) []byte {
	began := false
	for i := range rows {
		if rows[i].List != list {
			continue
		}
		if began {
			b = append(b, ',')
		} else {
			b = append(appendPlain(b, `,"`, lists[list]), `:[`...)
			began = true
		}
		b = appendRow(b, &rows[i])
	}
	if began {
		b = append(b, ']')
	}
	return b
}

func appendRow(b []byte, r *model.Row) []byte {
	b = appendPlain(b, `{"user":"`, string(r.User))
	switch {
	case r.Removed:
		b = append(b, `,"removed":true`...)
	case r.List == model.Friends:
		b = appendShare(b, r.Share)
		if r.Match {
			b = append(b, `,"match":true`...)
		}
	case r.Greeting != nil:
		b = appendGreeting(b, r.Greeting)
	case r.Via != "":
		b = appendPlain(b, `,"via":"`, string(r.Via))
	}
	return append(b, '}')
}

// appendShare appends a member `share`.
func appendShare(b []byte, s model.Share) []byte {
	b = appendPlain(b, `,"share":{"mode":"`, s.Mode.String())
	if s.Until != 0 {
		b = append(b, `,"until":`...)
		b = strconv.AppendInt(b, int64(s.Until), 10)
	}
	if s.Until != 0 || s.Then != presence.Exact {
		b = appendPlain(b, `,"then":"`, s.Then.String())
	}
	return append(b, '}')
}
