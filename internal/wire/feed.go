package wire

import (
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
)

// AppendFeedPosition appends a message of the location feed.
func AppendFeedPosition(b []byte, p *model.FeedPosition) []byte {
	b = appendPlain(b, `{"user":"`, p.Name)
	b = appendScaled(append(b, `,"lat":`...), int64(p.At.Lat), coordinateDecimals)
	b = appendScaled(append(b, `,"lng":`...), int64(p.At.Lng), coordinateDecimals)
	b = strconv.AppendInt(append(b, `,"ts":`...), int64(p.TS), 10)
	b = appendPlain(b, `,"precision":"`, p.Precision.String())
	if p.Seen != 0 {
		b = appendPlain(b, `,"seen":"`, p.Seen.String())
	}
	return append(b, '}')
}
