package trackfile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// add is addIn for a format that defines its fields.
func (r *reader) add(p point) error { return r.addIn(r.native, p) }

// addAt adds a point whose properties are p at the position of a geometry.
func (r *reader) addAt(l *layout, p, geometry point) error {
	p.moveTo(l, geometry)
	// What the titles say about units and hemispheres does not apply to the geometry.
	if l.has(fLat) || l.has(fLng) || l.has(fNorth) || l.has(fEast) {
		l = new(*l)
		l.drop(fLat, fLng, fNorth, fEast)
	}
	return r.addIn(l, p)
}

// moveTo takes the position from a geometry, and the altitude if it has one.
func (p *point) moveTo(l *layout, geometry point) {
	p[fLat], p[fLng], p[fNorth], p[fEast] = geometry[fLat], geometry[fLng], "", ""
	if altitude := geometry[fAltitude]; altitude != "" && altitude != p[fAltitude] {
		if p[fAltitude] = altitude; l.of[fAltitude].factor != 0 {
			p[fAltitude] += " m"
		}
	}
}

// journey is a line whose points have no times, as in Google's Timeline. Its ends may have.
type journey struct {
	first, last point
	begin, end  string
	vertices    int
}

func (j *journey) addVertex(p point) {
	if j.vertices++; j.vertices == 1 {
		j.first = p
	}
	j.last = p
}

// addEnds adds the ends of a journey if it has both times, and counts its other points.
func (r *reader) addEnds(l *layout, j journey) error {
	untimed := j.vertices
	if j.begin != "" && j.end != "" && j.vertices > 0 {
		j.first[fTime], j.last[fTime], untimed = j.begin, j.end, max(0, untimed-2)
		for _, p := range [...]point{j.first, j.last} {
			if err := r.addIn(l, p); err != nil {
				return err
			}
		}
	}
	r.countPoints(untimed)
	r.Drawn.Count += untimed
	return nil
}

// aligned reports whether an array has a value for each point of a line, and notes it otherwise.
func (r *reader) aligned(title string, values, points int) bool {
	if values != points {
		r.noteAt(0, "%s is ignored where it does not have one value for each position", printable(title))
	}
	return values == points
}

// addIn passes a point on, or counts why it is skipped.
func (r *reader) addIn(l *layout, p point) error {
	if r.countPoints(1); r.dropped() {
		return nil
	}
	if table.Missing(p[fLat]) || table.Missing(p[fLng]) {
		r.count(&r.NoPosition)
		return nil
	}
	if p.garbledName() {
		return table.ErrEncoding
	}
	if chosen, err := r.choose(p[fUser], p[fDevice]); !chosen {
		return err
	}
	if l.garbledValue(&p) {
		r.flaw(1, table.ErrEncoding)
		return nil
	}
	if !r.Outliers && r.flag(&l.of[fOutlier], p[fOutlier]) {
		r.count(&r.Outlier)
		return nil
	}
	if !r.Outliers && noFix(p[fValid]) {
		r.count(&r.NoFix)
		return nil
	}
	at, err := l.position(&p)
	if err != nil {
		r.flawedPosition(&p, err)
		return nil
	}
	if at == (geo.Point{}) {
		r.count(&r.NoPosition)
		return nil
	}
	switch ts, known, err := r.timeOf(l, &p); {
	case err != nil && !l.native && r.track == nil && l.doubtsColumn(err):
		return fmt.Errorf("the time %w", err)
	case err != nil:
		r.flaw(1, fmt.Errorf("the time %w", err))
	case !known:
		r.count(&r.NoTime)
	case !r.Replay && (ts < wire.MinTime || ts > r.Now+model.Ahead):
		r.count(&r.BadTime)
	default:
		row := r.row(&p, at, ts)
		if err := r.measure(l, &p, &row.Fix); err != nil {
			return err
		}
		if r.Fixes++; ts < r.Oldest && r.Oldest > 0 {
			r.Expired++
		}
		r.compare(l, &p, &row.Fix)
		r.stopped = r.each(row)
	}
	return r.stopped
}

// choose reports whether the points of a person are read. An import takes only one person.
func (r *reader) choose(user, device string) (bool, error) {
	if user = norm.NFC.String(user); user != "" {
		r.People.add(printable(user))
	}
	switch {
	case r.Only != "" && user != norm.NFC.String(r.Only) && (user != "" || device != r.Only && !r.inChosenTrack()):
		if user == "" && device != "" {
			r.TrackNames.add(printable(device))
		}
		if r.count(&r.Others); r.track != nil {
			r.track.others++
		}
		return false, nil
	case r.Replay || user == "":
	case r.person == "":
		r.person = strings.Clone(user)
	case user != r.person:
		return false, refusal{fmt.Errorf("the input has several people, among them %q and %q; choose one with --only NAME, or pass --ignore COLUMN if the column does not name people",
			printable(r.person), printable(user))}
	}
	return true, nil
}

func (r *reader) row(p *point, at geo.Point, ts presence.Millis) Row {
	row := Row{User: p[fUser], Line: r.line, Device: Device, Fix: model.Fix{At: at, Seq: seqFor(at), TS: ts, Sent: ts}}
	name := p[fDevice]
	if seq, ok := whole(p[fSeq]); ok && name != "" {
		row.Fix.Seq = seq
		if sent, err := r.parseTime(p[fSent]); err == nil {
			row.Fix.Sent = sent
		}
	} else if table.Missing(name) {
		name = r.Device
	}
	if name != "" {
		row.Device = deviceFor(model.DeviceID(name))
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

func (p *point) decimalComma() bool {
	return strings.Contains(p[fLat], ",") || strings.Contains(p[fLng], ",")
}

var errValue = errors.New("is out of range")

// measure reads the optional values. An invalid or ambiguous one is left out. Only an ambiguous
// accuracy in a table is an error: the user can correct it, and the fix would seem exact without it.
func (r *reader) measure(l *layout, p *point, f *model.Fix) error {
	for i, m := range [...]struct {
		value       *float32
		least, most float64
	}{
		{&f.Accuracy, 0, model.MaxAccuracy},
		{&f.Altitude, -wire.MaxAltitude, wire.MaxAltitude},
		{&f.Speed, 0, wire.MaxSpeed},
		{&f.Heading, 0, 360},
		{&f.Battery, 0, 1},
	} {
		field := fAccuracy + i
		if *m.value = presence.Unset(); table.Missing(p[field]) || field >= fSpeed && p[field] == "-1" { // unknown, on iOS
			continue
		}
		v, err := r.quantity(l, p, field)
		switch {
		case errors.Is(err, table.ErrThousands) && field == fAccuracy && !l.native && r.track == nil:
			return fmt.Errorf("the accuracy %w", err)
		case err != nil || v < m.least || v > m.most:
			r.invalid(&l.of[field], cmp.Or(err, errValue))
		case v == 0 && l.of[field].zeroIsUnknown:
		default:
			*m.value = float32(v)
		}
	}
	if f.Heading == 360 {
		f.Heading = 0
	}
	f.Mock = r.flag(&l.of[fMock], p[fMock])
	return nil
}

// quantity converts a measurement from the unit after the number, or else that of its column.
func (r *reader) quantity(l *layout, p *point, field int) (float64, error) {
	c, text := &l.of[field], p[field]
	number := strings.TrimRightFunc(text, func(c rune) bool { return !unicode.IsDigit(c) && c != '.' })
	factor := c.factor
	switch unit := strings.TrimSpace(text[len(number):]); {
	case unit == "" || unit == "°" && field == fHeading:
	case unit == "%" && field == fBattery:
		factor = percent
	default:
		if factor = spellings[field].units[table.Name(unit)]; factor == 0 {
			return 0, table.ErrNumber
		}
	}
	decimalComma := p.decimalComma()
	if field >= fSpeed { // too small for a thousands separator
		decimalComma = strings.Contains(number, ",")
	}
	v, err := table.Number(number, decimalComma)
	switch {
	case err != nil:
		return 0, err
	case field == fAccuracy && r.Replay && (v < 0 || v > model.MaxAccuracy):
		return model.MaxAccuracy, nil // as a node reads it
	case field == fHeading && v != -1 && (r.Replay || -180 <= v && v < 0):
		return math.Mod(math.Mod(v, 360)+360, 360), nil
	case field == fBattery && factor == 0 && !l.export:
		return r.file.battery.level(v), nil
	case field == fSpeed && factor == 0 && !l.export && !r.assumedSpeed:
		r.assumedSpeed = true
		r.note("reading %s as metres per second; for another unit, pass --columns speed_kmh=NAME, speed_mph=NAME or speed_knots=NAME", printable(c.title))
	}
	return v * cmp.Or(factor, 1), nil
}

// batteryUnit is what a file has shown about battery levels without a unit.
type batteryUnit struct{ above, below, one bool } // some level is above 1, between 0 and 1, or 1

func (b *batteryUnit) level(v float64) float64 {
	b.above, b.below, b.one = b.above || 1 < v && v <= 100, b.below || 0 < v && v < 1, b.one || v == 1
	if b.above {
		return v / 100
	}
	return v
}

func (r *reader) explainBattery() {
	switch b := r.file.battery; {
	case b.above:
		r.note("reading battery levels as percent, because some exceed 1")
	case b.one && !b.below:
		r.note("reading a battery level of 1 as full; if it is in percent, name the column battery_percent")
	}
}

func (r *reader) flag(c *column, text string) bool {
	set, err := table.Bool(text)
	if err != nil {
		r.invalid(c, err)
	}
	return set
}

// invalid counts a value that is left out, and explains the first of each column.
func (r *reader) invalid(c *column, err error) {
	if r.Measurement++; !c.warned {
		c.warned = true
		r.noteAt(r.line, "%s %v; such values are ignored", printable(c.title), err)
	}
}
