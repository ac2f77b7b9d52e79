package trackfile

import (
	"cmp"
	"encoding/json/jsontext"
	"strconv"
)

// location is a position in a Google Takeout file: an element of Records.json, or a part of
// Semantic Location History. The names of its fields differ between files and years.
type location struct {
	LatitudeE7     scalar `json:"latitudeE7"`
	LongitudeE7    scalar `json:"longitudeE7"`
	LatE7          scalar `json:"latE7"`
	LngE7          scalar `json:"lngE7"`
	Timestamp      scalar `json:"timestamp"`
	TimestampMs    scalar `json:"timestampMs"`
	Accuracy       scalar `json:"accuracy"`
	AccuracyMeters scalar `json:"accuracyMeters"`
	Altitude       scalar `json:"altitude"`
	Velocity       scalar `json:"velocity"`
	Heading        scalar `json:"heading"`
	DeviceTag      scalar `json:"deviceTag"`
}

func (l *location) addTo(r *reader) error { return l.addAt(r, cmp.Or(l.Timestamp, l.TimestampMs)) }

func (l *location) addAt(r *reader, when scalar) error {
	return r.add(point{
		fLat: fromE7(cmp.Or(l.LatitudeE7, l.LatE7)), fLng: fromE7(cmp.Or(l.LongitudeE7, l.LngE7)), fTime: string(when),
		fAccuracy: string(cmp.Or(l.Accuracy, l.AccuracyMeters)), fAltitude: string(l.Altitude), fSpeed: string(l.Velocity), fHeading: string(l.Heading),
		fDevice: string(l.DeviceTag),
	})
}

// fromE7 converts units of 1e-7 degrees. Some exports have negative values as unsigned
// 32-bit integers.
func fromE7(s scalar) string {
	v, err := strconv.ParseFloat(string(s), 64)
	if err != nil {
		return string(s)
	}
	if v >= 1<<31 && v < 1<<32 {
		v -= 1 << 32
	}
	return strconv.FormatFloat(v/1e7, 'f', 7, 64)
}

// timelineObject is an element of Semantic Location History.
type timelineObject struct {
	Visit    *period `json:"placeVisit"`
	Activity *period `json:"activitySegment"`
}

// period is a stay at Location, or a journey from Start to End.
type period struct {
	Location *location `json:"location"`
	Start    location  `json:"startLocation"`
	End      location  `json:"endLocation"`
	Duration struct {
		Start   scalar `json:"startTimestamp"`
		StartMs scalar `json:"startTimestampMs"`
		End     scalar `json:"endTimestamp"`
		EndMs   scalar `json:"endTimestampMs"`
	} `json:"duration"`
	Path struct {
		Points jsontext.Value `json:"points"`
	} `json:"simplifiedRawPath"`
}

func (o *timelineObject) addTo(r *reader) error {
	p := cmp.Or(o.Visit, o.Activity)
	if p == nil {
		return nil
	}
	if err := cmp.Or(p.Location, &p.Start).addAt(r, cmp.Or(p.Duration.Start, p.Duration.StartMs)); err != nil {
		return err
	}
	if err := eachOf(r, p.Path.Points, func(l *location) error { return l.addTo(r) }); err != nil {
		return err
	}
	return cmp.Or(p.Location, &p.End).addAt(r, cmp.Or(p.Duration.End, p.Duration.EndMs))
}
