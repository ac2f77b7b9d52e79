package apps

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Format names a request format in traces.
type Format string

// The formats that Decode recognizes.
const (
	OwnTracks  Format = "owntracks" // recognized only: the handler of /owntracks decodes it
	Overland   Format = "overland"
	Traccar    Format = "traccar"    // the JSON of Traccar Client 9
	Parameters Format = "parameters" // a query or form: Traccar Client 7 and 10, OsmAnd, GPSLogger, Colota
)

// MaxPoints bounds a batch. Overland's largest has 1,000.
const MaxPoints = 5000

// ErrTooLarge is returned for a batch of more than MaxPoints.
var ErrTooLarge = fmt.Errorf("a batch may have at most %d points; lower the batch size in the app", MaxPoints)

var errUnknown = errors.New("the request is in no known format; send lat and lon as query or form parameters, " +
	"or send the JSON of OwnTracks (_type), Traccar Client (location.coords) or Overland (GeoJSON features in locations)")

// Report is a decoded request.
type Report struct {
	Format  Format
	Fixes   []model.Fix   // in rising Seq, which is the order of time
	Refused []*wire.Error // one for each point that can never be stored
	// Rests is the time of the newest heartbeat, if no fix is newer; see model.Batch.
	Rests presence.Millis
	// RestAssumed means that Rests is only the arrival of an alarm, which may have been queued.
	RestAssumed bool
	SOS         bool // a point has an SOS alarm, whether or not its position was accepted
	// AlarmAt is the time of the newest such point, by which a retry is recognized. 0 = the alarm is new.
	AlarmAt presence.Millis
	Power   model.Power // of the newest point

	powerAt presence.Millis
}

// Decode recognizes a request by its content, because apps send unreliable content types.
// Its error is a sentence for the sender.
func Decode(query string, body []byte, now presence.Millis) (Report, error) {
	var (
		r      = Report{Format: Parameters}
		points []point
		err    error
	)
	// JSON comes first: Traccar Client 9 embeds a partial query string in it.
	if body = bytes.TrimSpace(body); len(body) > 0 && (body[0] == '{' || body[0] == '[') {
		r.Format, points, err = decodeJSON(body)
	} else {
		points, err = decodeParameters(query, string(body))
	}
	if err != nil {
		return Report{}, err
	}
	for i := range points {
		r.add(&points[i], now)
	}
	if slices.ContainsFunc(r.Fixes, func(f model.Fix) bool { return min(f.TS, now) > r.Rests }) {
		r.Rests = 0
	}
	slices.SortStableFunc(r.Fixes, func(a, b model.Fix) int { return cmp.Compare(a.Seq, b.Seq) })
	r.confirmAlarm(points, now)
	return r, nil
}

func (r *Report) add(p *point, now presence.Millis) {
	if p.sos {
		r.noteAlarm(p, now)
	}
	if at, ok := p.saidAt(now); ok && at >= r.powerAt && !p.event {
		r.Power, r.powerAt = p.power(), at
	}
	if p.sos && p.lat == "" && p.lng == "" { // it does not say that the phone is still at its last position
		return
	}
	fix, refused := p.fix(now)
	if p.heartbeat || refused == ErrZeroZero {
		if at, ok := p.saidAt(now); ok {
			r.Rests = max(r.Rests, at)
			if p.lat == "" && p.lng == "" {
				return
			}
		}
	}
	if refused != nil {
		r.Refused = append(r.Refused, refused)
	} else {
		r.Fixes = append(r.Fixes, fix)
	}
}

// Response is the body of the 200 that acknowledges r. Overland keeps its batch unless it
// reads this JSON. The other apps ignore the body, so it explains a refusal to a person.
func (r *Report) Response() (contentType string, body []byte) {
	if r.Format == Overland {
		return "application/json", []byte(`{"result":"ok"}`)
	}
	if len(r.Refused) > 0 {
		body = fmt.Appendf(nil, "%d not stored: %s\n", len(r.Refused), r.Refused[0].Message)
	}
	return "text/plain; charset=utf-8", body
}
