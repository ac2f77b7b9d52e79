package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
)

// AppendAllowed appends an `allowed` frame. Exceptions beyond PageEntries must precede it; see AppendExceptions.
func AppendAllowed(b []byte, a *model.Allowed, p model.PositionStatus) []byte {
	b = append(appendOutlook(append(b, `{"type":"allowed","friends":{`...), a.Friends), '}')
	b = appendGrants(b, `,"exceptions":`, `{"user":`, a.Exceptions)
	b = appendGrants(b, `,"rooms":`, `{"room":`, a.Rooms)
	b = appendGrants(b, `,"links":`, `{"link":`, a.Links)
	b = appendPlain(b, `,"position":{"state":"`, p.State.String())
	if p.State != model.NoPosition {
		b = appendOptional(b, `,"device":`, string(p.Device))
		b = strconv.AppendBool(append(b, `,"this_device":`...), p.Here)
	}
	return append(b, `}}`...)
}

// AppendExceptions appends an `allowed` frame with `more`, whose exceptions belong to the next one.
func AppendExceptions(b []byte, exceptions []model.Grant) []byte {
	b = append(b, `{"type":"allowed","more":true`...)
	return append(appendGrants(b, `,"exceptions":`, `{"user":`, exceptions), '}')
}

func appendGrants(b []byte, member, idPrefix string, grants []model.Grant) []byte {
	return appendArray(b, member, grants, func(b []byte, g *model.Grant) []byte {
		b = appendString(append(b, idPrefix...), g.To)
		b = appendOutlook(append(b, ','), g.Share)
		if g.Match {
			b = append(b, `,"match":true`...)
		}
		return append(b, '}')
	})
}

// appendOutlook appends the members `mode`, `until` and `then`.
func appendOutlook(b []byte, s model.Share) []byte {
	b = appendPlain(b, `"mode":"`, s.Mode.String())
	if s.Until == 0 {
		return b
	}
	b = strconv.AppendInt(append(b, `,"until":`...), int64(s.Until), 10)
	return appendPlain(b, `,"then":"`, s.Then.String())
}
