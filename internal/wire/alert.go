package wire

import (
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
)

// AppendAlert appends a `place` frame for a PlaceAlert, or an `sos` frame for an SOSAlert.
// Clients receive no other kind.
func AppendAlert(b []byte, a *model.Alert) []byte {
	if a.Kind == model.PlaceAlert {
		b = appendPlace(b, a)
	} else {
		b = appendSOS(b, a)
	}
	return append(strconv.AppendInt(append(b, `,"ts":`...), int64(a.TS), 10), '}')
}

func appendPlace(b []byte, a *model.Alert) []byte {
	b = appendPlain(b, `{"type":"place","user":"`, string(a.User))
	b = appendPlain(b, `,"place":"`, string(a.Place))
	b = appendString(append(b, `,"name":`...), a.Name)
	if a.On {
		return append(b, `,"event":"arrived"`...)
	}
	return append(b, `,"event":"left"`...)
}

func appendSOS(b []byte, a *model.Alert) []byte {
	b = appendPlain(b, `{"type":"sos","user":"`, string(a.User))
	b = strconv.AppendBool(append(b, `,"on":`...), a.On)
	if !a.On {
		return b
	}
	b = strconv.AppendInt(append(b, `,"since":`...), int64(a.Since), 10)
	if a.Pressed != 0 {
		b = strconv.AppendInt(append(b, `,"pressed":`...), int64(a.Pressed), 10)
	}
	if a.SeenBy != "" {
		b = append(b, `,"seen":[`...)
		for user := range strings.FieldsSeq(a.SeenBy) {
			b = append(appendString(b, user), ',')
		}
		b[len(b)-1] = ']'
	}
	if !a.Located {
		return b
	}
	b = appendScaled(append(b, `,"lat":`...), int64(a.At.Lat), coordinateDecimals)
	b = appendScaled(append(b, `,"lng":`...), int64(a.At.Lng), coordinateDecimals)
	if a.Accuracy > 0 {
		b = appendNumber(b, `,"acc":`, float64(min(a.Accuracy, MaxAccuracy)), 1)
	}
	return appendPlain(b, `,"precision":"`, a.Precision.String())
}

// AppendSOSReach appends the `ok` of an `sos` message, with the number of friends who are told, and of
// those who can be reached now unless that is negative.
func AppendSOSReach(b []byte, id string, friends, reachable int) []byte {
	b = strconv.AppendInt(append(appendID(append(b, `{"type":"ok"`...), id), `,"friends":`...), int64(friends), 10)
	if reachable >= 0 {
		b = strconv.AppendInt(append(b, `,"reachable":`...), int64(reachable), 10)
	}
	return append(b, '}')
}

// AppendOffers appends an `offers` frame.
func AppendOffers(b []byte) []byte { return append(b, `{"type":"offers"}`...) }
