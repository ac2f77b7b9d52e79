package trackfile

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/gateway/apps"
	"github.com/kith-nearby/kith/internal/wire"
)

// feature is a GeoJSON feature (RFC 7946), which has no standard place for times.
type feature struct {
	Geometry *struct {
		Type        string         `json:"type"`
		Coordinates jsontext.Value `json:"coordinates"`
	} `json:"geometry"`
	Properties properties `json:"properties"`

	inBatch bool // it is in an array called locations, as Overland sends them
}

// overlandEvent reports whether f is one of the records that live intake drops. Other programs
// may mean something else by the same properties.
func (f *feature) overlandEvent() bool {
	p := f.Properties
	overland := f.inBatch || p["battery_state"] != nil || p["arrival_date"] != nil
	return overland && apps.OverlandEvent(p)
}

func (f *feature) addTo(r *reader) error {
	if f.overlandEvent() {
		r.points++
		r.count(&r.Events)
		return nil
	}
	if f.Geometry == nil {
		return r.add(point{})
	}
	switch f.Geometry.Type {
	case "Point":
		return f.addPoint(r)
	case "LineString", "MultiLineString", "MultiPoint":
		return f.addLine(r)
	}
	r.points++
	r.count(&r.Shapes)
	return nil
}

// properties are the members of a JSON object, which are read like the columns of a table.
type properties map[string]jsontext.Value

// maxLayouts bounds the sets of names whose meaning is remembered.
const maxLayouts = 256

func (r *reader) pointOf(m properties) (*layout, point) {
	names := slices.Sorted(maps.Keys(m))
	key := strings.Join(names, "\x00")
	l := r.layouts[key]
	if l == nil {
		titles, values := r.visible(names), table.Row{}
		for _, name := range names {
			values.Fields = append(values.Fields, textOf(m[name]))
		}
		l = layoutOf(titles)
		if !l.has(fUser) {
			l.of[fUser] = l.of[fVehicle]
		}
		l.drop(fVehicle, fID)
		if m["google_maps_url"] != nil { // Google's saved places and reviews are dated, but are not visits
			l.drop(fDate)
		}
		if err := l.useDateAlone(titles, values); err != nil {
			r.note("%v", err)
			l.drop(fDate)
		}
		r.recognizeTraccar(l, names)
		r.explain(l, names)
		if len(r.layouts) == maxLayouts {
			clear(r.layouts)
		}
		if len(key) < bufferSize {
			r.layouts[key] = l
		}
	}
	var p point
	for f := range p {
		if at := l.of[f].at; at >= 0 && at < len(names) {
			p[f] = textOf(m[names[at]])
		}
	}
	return l, p
}

func (f *feature) addPoint(r *reader) error {
	if f.Properties.savedPlace() {
		r.points++
		r.count(&r.Waypoints)
		return nil
	}
	l, p := r.pointOf(f.Properties)
	var at point
	for axis, value := range leaves(f.Geometry.Coordinates) {
		r.setCoordinate(&at, axis, value)
	}
	r.takeTime(&p, at)
	return r.addAt(l, p, at)
}

const furtherCoordinates = "coordinates after the altitude"

// setCoordinate is setAxis for GeoJSON, where many programs add a time after the altitude, or in
// its place. Others add a distance or a heart rate.
func (r *reader) setCoordinate(p *point, axis int, value string) {
	const altitudeAxis = 2
	switch {
	case axis >= altitudeAxis && p[fTime] == "" && resemblesTime(value):
		p[fTime] = value
	case axis <= altitudeAxis:
		p.setAxis(axis, value)
	case value != "":
		r.Ignored.add(furtherCoordinates)
	}
}

// resemblesTime reports whether a coordinate has a time of day, or is too large for anything but a Unix time.
func resemblesTime(value string) bool {
	n, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return strings.Contains(value, ":")
	}
	return n >= float64(wire.MinTime/1000)
}

// takeTime gives p the time among the coordinates of a geometry, unless the properties have one.
func (r *reader) takeTime(p *point, geometry point) {
	switch {
	case geometry[fTime] == "":
	case table.Missing(p[fTS]) && table.Missing(p[fStamp]) && table.Missing(p[fTime]):
		p[fTime] = geometry[fTime]
	default:
		r.Ignored.add(furtherCoordinates)
	}
}

// setAxis sets an element of a position of GeoJSON or KML.
func (p *point) setAxis(axis int, value string) {
	if order := [...]int{fLng, fLat, fAltitude}; axis < len(order) {
		p[order[axis]] = value
	}
}

var errTimes = errors.New("the line or track has different numbers of positions and times; give each position one time")

// addLine pairs positions with times and measurements, without decoding any array into memory.
func (f *feature) addLine(r *reader) error {
	r.track = &track{name: textOf(f.Properties["name"]), verdict: verdict{virtual: virtualType(textOf(f.Properties["type"]))}}
	defer r.endTrack(r.track)
	times, j, timed := f.times(), f.span(), false
	for at := range r.positions(f.Geometry.Coordinates) {
		j.addVertex(at)
		timed = timed || at[fTime] != ""
	}
	if times != nil && countLeaves(times) != j.vertices {
		r.reject(max(j.vertices, 1), errTimes)
		return nil
	}
	named, shared := r.pointOf(f.Properties)
	l, arrays := f.arrays(r, named, times, j.vertices)
	if shared[fDevice] != "" {
		l = new(*l)
		l.of[fDevice].title = named.of[fDevice].title
	}
	hasSpan := j.begin != "" && j.end != ""
	if hasSpan && len(arrays) == 0 && !timed {
		j.first[fUser], j.first[fDevice], j.last[fUser], j.last[fDevice] = shared[fUser], shared[fDevice], shared[fUser], shared[fDevice]
		return r.addEnds(l, j)
	}
	var next [fields]func() (int, string, bool)
	for field, array := range arrays {
		var stop func()
		next[field], stop = iter.Pull2(leaves(array))
		defer stop()
	}
	for at := range r.positions(f.Geometry.Coordinates) {
		p := point{fUser: shared[fUser], fDevice: shared[fDevice]}
		for field, value := range next {
			if value != nil {
				_, p[field], _ = value()
			}
		}
		r.takeTime(&p, at)
		p.moveTo(l, at)
		if err := r.addIn(l, p); err != nil {
			return err
		}
	}
	return nil
}

// span removes the times of a line's ends from the properties, where converters of KML put its TimeSpan.
func (f *feature) span() journey {
	ends, names := f.Properties, []string{"begin", "end"}
	if nested := (&message{value: f.Properties["timespan"]}).members(); nested != nil {
		ends, names = nested, []string{"timespan"}
	}
	j := journey{begin: textOf(ends["begin"]), end: textOf(ends["end"])}
	if j.begin != "" && j.end != "" {
		for _, name := range names {
			delete(f.Properties, name)
		}
	}
	return j
}

// arrays returns the properties that have a value for each point of a line, by field, and their layout.
func (f *feature) arrays(r *reader, named *layout, times jsontext.Value, points int) (*layout, map[int]jsontext.Value) {
	l, arrays, names := r.native, map[int]jsontext.Value{}, slices.Sorted(maps.Keys(f.Properties))
	if times != nil {
		arrays[fTime] = times
	}
	for field, c := range named.of {
		if c.at < 0 || c.at >= len(names) {
			continue
		}
		isTime := fTS <= field && field <= fZone
		switch v := f.Properties[names[c.at]]; {
		case v.Kind() != '[' && (field == fUser || field == fDevice):
		case v.Kind() != '[' || field < fTS || isTime && times != nil:
			r.Ignored.add(printable(names[c.at]))
		case r.aligned(names[c.at], countLeaves(v), points):
			if l == r.native {
				l = nativeLayout()
				l.drop(fLat, fLng, fNorth, fEast)
			}
			l.of[field], l.native, arrays[field] = c, l.native && !isTime, v
		}
	}
	return l, arrays
}

// positions iterates over the positions in nested arrays.
func (r *reader) positions(coordinates jsontext.Value) iter.Seq[point] {
	return func(yield func(point) bool) {
		var p point
		open := false
		for axis, value := range leaves(coordinates) {
			if axis == 0 {
				if open && !yield(p) {
					return
				}
				p, open = point{}, true
			}
			r.setCoordinate(&p, axis, value)
		}
		if open {
			yield(p)
		}
	}
}

func countLeaves(v jsontext.Value) (n int) {
	for range leaves(v) {
		n++
	}
	return n
}

// times removes the array with the times of a line from the properties, and returns it or nil.
// The arrays that converters nest in coordinateProperties become properties too.
func (f *feature) times() jsontext.Value {
	nested := (&message{value: f.Properties["coordinateProperties"]}).members()
	if nested != nil {
		delete(f.Properties, "coordinateProperties")
		maps.Copy(f.Properties, nested)
	}
	if nested["times"].Kind() == '[' {
		delete(f.Properties, "times")
		return nested["times"]
	}
	for _, name := range [...]string{"coordTimes", "times", "timestamps"} {
		if v := f.Properties[name]; v.Kind() == '[' {
			delete(f.Properties, name)
			return v
		}
	}
	return nil
}

// leaves iterates over the values in nested arrays, each with its index in the innermost one.
func leaves(v jsontext.Value) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		in := jsontext.NewDecoder(bytes.NewBuffer(v), lenient)
		for i := 0; ; i++ {
			for kind := in.PeekKind(); kind == '[' || kind == ']'; kind = in.PeekKind() {
				if _, err := in.ReadToken(); err != nil {
					return
				}
				i = 0
			}
			leaf, err := in.ReadValue()
			if err != nil || !yield(i, textOf(leaf)) { // v is valid, so an error is its end
				return
			}
		}
	}
}
