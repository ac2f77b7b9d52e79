package trackfile

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// latLng is a position in a Timeline export from a phone. Android writes "47.1°, 9.5°", at
// times wrapped in an object, iOS writes "geo:47.1,9.5", and Timeline Edits.json has units of 1e-7 degrees.
type latLng string

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (l *latLng) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	var wrapped struct {
		LatLng scalar `json:"latLng"`
		LatE7  scalar `json:"latE7"`
		LngE7  scalar `json:"lngE7"`
	}
	var target any = &wrapped.LatLng
	if in.PeekKind() == '{' {
		target = &wrapped
	}
	err := json.UnmarshalDecode(in, target)
	if *l = latLng(wrapped.LatLng); wrapped.LatE7 != "" {
		*l = latLng(fromE7(wrapped.LatE7) + "," + fromE7(wrapped.LngE7))
	}
	return err
}

func (l latLng) at(when scalar) point {
	const noise = " °Â\ufffd" // the degree sign, also after a wrong conversion
	lat, lng, _ := strings.Cut(strings.TrimPrefix(string(l), "geo:"), ",")
	return point{fLat: strings.Trim(lat, noise), fLng: strings.Trim(lng, noise), fTime: string(when)}
}

// segment is a visit, a journey or a path.
type segment struct {
	StartTime scalar `json:"startTime"`
	EndTime   scalar `json:"endTime"`
	Visit     *struct {
		TopCandidate struct {
			Location latLng `json:"placeLocation"`
		} `json:"topCandidate"`
	} `json:"visit"`
	Activity *struct {
		Start latLng `json:"start"`
		End   latLng `json:"end"`
	} `json:"activity"`
	Path jsontext.Value `json:"timelinePath"`

	device string
}

type pathPoint struct {
	Point   latLng `json:"point"`
	Time    scalar `json:"time"`                               // Android
	Minutes scalar `json:"durationMinutesOffsetFromStartTime"` // iOS
}

func (s *segment) addTo(r *reader) error {
	var ends []point
	if v := s.Visit; v != nil {
		ends = append(ends, v.TopCandidate.Location.at(s.StartTime), v.TopCandidate.Location.at(s.EndTime))
	}
	if a := s.Activity; a != nil {
		ends = append(ends, a.Start.at(s.StartTime), a.End.at(s.EndTime))
	}
	for _, p := range ends {
		p[fDevice] = s.device
		if err := r.add(p); err != nil {
			return err
		}
	}
	return eachOf(r, s.Path, func(p *pathPoint) error {
		when, err := s.timeOf(r, p)
		if err != nil {
			r.reject(1, err)
			return nil
		}
		return r.add(p.Point.at(when))
	})
}

func (s *segment) timeOf(r *reader, p *pathPoint) (scalar, error) {
	if p.Time != "" || p.Minutes == "" || s.StartTime == "" {
		return p.Time, nil
	}
	start, err := r.parseTime(string(s.StartTime))
	if err != nil {
		return "", fmt.Errorf("startTime %w", err)
	}
	minutes, err := angle(string(p.Minutes))
	if err != nil {
		return "", errors.New("durationMinutesOffsetFromStartTime is not a number; export the file again")
	}
	return scalar(strconv.FormatFloat(float64(start)+minutes*60_000, 'f', 0, 64)), nil
}

// rawSignal is a measurement in an export from Android; most are not positions.
type rawSignal struct {
	Position *struct {
		Upper    latLng `json:"LatLng"`
		Lower    latLng `json:"latLng"`
		Point    latLng `json:"point"`
		Time     scalar `json:"timestamp"`
		InMm     scalar `json:"accuracyMm"`
		Accuracy scalar `json:"accuracyMeters"`
		Altitude scalar `json:"altitudeMeters"`
		Speed    scalar `json:"speedMetersPerSecond"`
	} `json:"position"`

	device string
}

func (s *rawSignal) addTo(r *reader) error {
	at := s.Position
	if at == nil {
		return nil
	}
	p := cmp.Or(at.Upper, at.Lower, at.Point).at(at.Time)
	p[fAccuracy], p[fAltitude], p[fSpeed] = string(at.Accuracy), string(at.Altitude), string(at.Speed)
	if p[fDevice] = s.device; at.InMm != "" {
		p[fAccuracy] = string(at.InMm) + " mm"
	}
	return r.add(p)
}

// edit is an element of Timeline Edits.json. Its place aggregates have no times, and are not read.
type edit struct {
	Device scalar `json:"deviceId"`
	Raw    struct {
		Signal rawSignal `json:"signal"`
	} `json:"rawSignal"`
	Inferred *editedSegment `json:"inferredSemanticSegment"`
	Edited   *editedSegment `json:"userEditedSemanticSegment"`
}

type editedSegment struct {
	StartTime scalar  `json:"startTime"`
	EndTime   scalar  `json:"endTime"`
	Segment   segment `json:"segment"`
}

func (e *edit) addTo(r *reader) error {
	if e.Device == "0" { // no device
		e.Device = ""
	}
	if s := cmp.Or(e.Edited, e.Inferred); s != nil {
		s.Segment.StartTime, s.Segment.EndTime, s.Segment.device = s.StartTime, s.EndTime, string(e.Device)
		return s.Segment.addTo(r)
	}
	e.Raw.Signal.device = string(e.Device)
	return e.Raw.Signal.addTo(r)
}
