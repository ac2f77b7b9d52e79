package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// AppendFar appends one `far` frame, of at most PageEntries entries.
func AppendFar(b []byte, full bool, far []model.Near, gone []model.Gone) []byte {
	b = strconv.AppendBool(append(b, `{"type":"far","full":`...), full)
	b = append(b, `,"far":[`...)
	for i := range far {
		if i > 0 {
			b = append(b, ',')
		}
		n := &far[i]
		// Not shared(): the first encoding of a position marks its delivery to a near friend.
		b = appendPosition(b, n.Position)
		if presence.IsSet(n.Distance) { // the viewer has a position
			b = appendNumber(b, `,"distance_m":`, float64(n.Distance), 1)
			b = appendScaled(append(b, `,"bearing_deg":`...), tenths(n.Bearing), 1)
		}
		b = append(appendNumber(b, `,"error_m":`, model.FarError(n), 1), '}')
	}
	b = append(b, `],"gone":[`...)
	for i, g := range gone {
		if i > 0 {
			b = append(b, ',')
		}
		reason := g.Reason.String()
		if g.Reason == model.Away { // across the radius, which from here is inwards
			reason = "near"
		}
		b = appendPlain(b, `{"user":"`, string(g.User))
		b = append(appendPlain(b, `,"reason":"`, reason), '}')
	}
	return append(b, `]}`...)
}
