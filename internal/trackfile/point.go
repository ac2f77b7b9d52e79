package trackfile

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/table"
	"github.com/kith-nearby/kith/internal/timetext"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// The fields of a point.
const (
	fLat = iota
	fLng
	fTS // Unix time; preferred to fTime, whose milliseconds spreadsheets drop
	fTime
	fDate
	fSent
	fDevice
	fSeq
	fUser
	fAccuracy
	fAltitude
	fSpeed
	fHeading
	fBattery
	fMock
	fields
)

// point is a position as a file spells it; "" = absent. All formats are reduced to it.
type point [fields]string

// fieldNames are the names of CSV columns and GeoJSON properties, as table.Name returns them,
// in order of preference.
var fieldNames = [fields][]string{
	fLat:      {"lat", "latitude"},
	fLng:      {"lng", "lon", "long", "longitude"},
	fTS:       {"ts", "tunix", "timestampms", "tst"},
	fTime:     {"time", "timestamp", "datetime", "timeutc"},
	fDate:     {"date"},
	fSent:     {"sent"},
	fDevice:   {"device"},
	fSeq:      {"seq"},
	fUser:     {"user", "userid"},
	fAccuracy: {"acc", "accuracy", "accuracym", "horizontalaccuracy"},
	fAltitude: {"alt", "altitude", "altitudem", "ele", "elevation"},
	fSpeed:    {"speed", "speedmps"},
	fHeading:  {"heading", "headingdeg", "bearing", "bearingdeg", "course"},
	fBattery:  {"battery"},
	fMock:     {"mock"},
}

// findFields returns the index of each field in titles, or -1.
func findFields(titles []string) (at [fields]int) {
	names := make([]string, len(titles))
	for i, title := range titles {
		names[i] = table.Name(title)
	}
	for f := range at {
		for _, name := range fieldNames[f] {
			if at[f] = slices.Index(names, name); at[f] >= 0 {
				break
			}
		}
	}
	return at
}

// add passes a point on, or counts why it is skipped.
func (r *reader) add(p point) error {
	if table.Missing(p[fLat]) || table.Missing(p[fLng]) {
		r.NoPosition++
		return nil
	}
	at, err := p.position()
	if err != nil {
		return err
	}
	ts, known, err := r.timeOf(&p)
	switch {
	case err != nil:
		return fmt.Errorf("the time %w", err)
	case !known:
		r.NoTime++
	case at == geo.Point{}:
		r.NoPosition++
	case ts < wire.MinTime || ts > r.Now+presence.Ahead:
		r.BadTime++
	default:
		row := r.row(&p, at, ts)
		if err := r.measure(&p, &row.Fix); err != nil {
			return err
		}
		r.Fixes++
		r.stopped = r.each(row)
	}
	return r.stopped
}

// angle reads a number that is too small to have a thousands separator.
func angle(s string) (float64, error) { return table.Number(s, strings.Contains(s, ",")) }

func (p *point) position() (geo.Point, error) {
	lat, err := angle(p[fLat])
	if err != nil {
		return geo.Point{}, fmt.Errorf("the latitude %w", err)
	}
	lng, err := angle(p[fLng])
	if err != nil {
		return geo.Point{}, fmt.Errorf("the longitude %w", err)
	}
	at, err := geo.FromDegrees(lat, lng)
	if err != nil {
		return at, errors.New("the position is out of range; write WGS84 degrees, with a latitude from -90 to 90 and a longitude from -180 to 180")
	}
	return at, nil
}

func (r *reader) timeOf(p *point) (ts presence.Millis, known bool, err error) {
	text := p[fTS]
	if table.Missing(text) || table.Rounded(text) && !table.Missing(p[fTime]) {
		text = p[fTime]
	}
	if table.Missing(text) {
		return 0, false, nil
	}
	ts, err = r.parseTime(text)
	if errors.Is(err, timetext.ErrSyntax) && p[fDate] != "" {
		ts, err = r.parseTime(p[fDate] + " " + text)
	}
	return ts, true, err
}

// parseTime reads a date and time, or Unix seconds or milliseconds.
func (r *reader) parseTime(s string) (presence.Millis, error) {
	var n float64
	err := table.ErrNumber
	if !strings.Contains(s, ":") {
		n, err = angle(s)
	}
	switch {
	case err != nil:
		t, err := timetext.Parse(s, r.Zone)
		return presence.Millis(t.UnixMilli()), err
	case table.Rounded(s):
		return 0, errors.New("was rounded by a spreadsheet, as in 1.79E+12; format the column as a whole number and save the file again")
	case n == 0:
		return 0, nil
	case n < 1e8 || n >= 1e13:
		return 0, errors.New("is not in Unix seconds or milliseconds; write it like 2026-01-31T12:00:00Z")
	case n < float64(wire.MinTime):
		n *= 1000
	}
	return presence.Millis(math.Round(n)), nil
}

func (r *reader) row(p *point, at geo.Point, ts presence.Millis) Row {
	row := Row{Device: Device, Fix: presence.Fix{At: at, Seq: seqFor(at), TS: ts, Sent: ts}}
	f := &row.Fix
	if seq, ok := whole(p[fSeq]); ok && p[fDevice] != "" {
		row.Device, f.Seq = deviceFor(presence.DeviceID(p[fDevice])), seq
		if sent, err := r.parseTime(p[fSent]); err == nil {
			f.Sent = sent
		}
	}
	return row
}

// whole reads a seq, unless a spreadsheet has rounded it.
func whole(s string) (uint64, bool) {
	if n, err := strconv.ParseUint(s, 10, 64); err == nil || s == "" {
		return n, s != "" && n <= wire.MaxSeq
	}
	v, err := angle(s)
	return uint64(v), err == nil && !table.Rounded(s) && v >= 0 && v <= wire.MaxSeq && v == math.Trunc(v)
}

// measure reads the optional values. An invalid one is left out, but an ambiguous one is an
// error, because the user can correct it.
func (r *reader) measure(p *point, f *presence.Fix) error {
	decimalComma := strings.Contains(p[fLat], ",") || strings.Contains(p[fLng], ",")
	for _, m := range [...]struct {
		name, text  string
		value       *float32
		least, most float64
	}{
		{"accuracy", p[fAccuracy], &f.Accuracy, 0, presence.MaxAccuracy},
		{"altitude", p[fAltitude], &f.Altitude, -wire.MaxAltitude, wire.MaxAltitude},
		{"speed", p[fSpeed], &f.Speed, 0, wire.MaxSpeed},
		{"heading", p[fHeading], &f.Heading, 0, 360},
		{"battery", p[fBattery], &f.Battery, 0, 1},
	} {
		if *m.value = presence.Unset(); table.Missing(m.text) {
			continue
		}
		text, percent := strings.CutSuffix(m.text, "%")
		v, err := table.Number(strings.TrimSpace(text), decimalComma)
		if percent {
			v /= 100
		}
		switch {
		case errors.Is(err, table.ErrThousands):
			return fmt.Errorf("the %s %w", m.name, err)
		case err != nil || v < m.least || v > m.most:
			r.Measurement++
		default:
			*m.value = float32(v)
		}
	}
	if f.Heading == 360 {
		f.Heading = 0
	}
	var err error
	if f.Mock, err = table.Bool(p[fMock]); err != nil {
		r.Measurement++
	}
	return nil
}
