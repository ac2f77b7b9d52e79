package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
)

// AppendSelf appends a `self` frame.
func AppendSelf(b []byte, s *model.Self) []byte {
	b = append(b, `{"type":"self"`...)
	if s.Position == nil {
		return append(b, '}')
	}
	// Not appendShared: the first encoding of a position marks its delivery to a friend.
	b = appendMeasured(append(b, `,"position":{`...), s.Position)
	b = appendOptional(b, `,"device":`, string(s.Device))
	b = strconv.AppendBool(append(b, `,"this_device":`...), s.Here)
	b = strconv.AppendBool(append(b, `,"mock":`...), s.Mock)
	b = strconv.AppendInt(append(b, `,"until":`...), int64(s.Until), 10)
	return append(b, `}}`...)
}
