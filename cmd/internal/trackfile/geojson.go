package trackfile

import (
	"bytes"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/kith-nearby/kith/cmd/internal/table"
	"github.com/kith-nearby/kith/internal/gateway/apps"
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
	return r.add(point{})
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
	l, p := r.pointOf(f.Properties)
	p[fLat], p[fLng], p[fNorth], p[fEast] = "", "", "", ""
	altitude := p[fAltitude]
	for axis, value := range leaves(f.Geometry.Coordinates) {
		p.setAxis(axis, value)
	}
	// What the titles say about units and hemispheres does not apply to the geometry.
	if l.has(fLat) || l.has(fLng) || l.has(fNorth) || l.has(fEast) {
		l = new(*l)
		l.drop(fLat, fLng, fNorth, fEast)
	}
	if p[fAltitude] != altitude && l.of[fAltitude].factor != 0 {
		p[fAltitude] += " m"
	}
	return r.addIn(l, p)
}

// setAxis sets an element of a GeoJSON position.
func (p *point) setAxis(axis int, value string) {
	if order := [...]int{fLng, fLat, fAltitude}; axis < len(order) {
		p[order[axis]] = value
	}
}

var errTimes = errors.New("the line has different numbers of positions and times; give each position one time")

// addLine pairs positions with times, without decoding either array into memory.
func (f *feature) addLine(r *reader) error {
	times := f.times()
	nextTime, stop := iter.Pull2(leaves(times))
	defer stop()
	_, shared := r.pointOf(f.Properties)
	var p point
	open := false
	finish := func() error {
		if !open {
			return nil
		}
		var more bool
		if _, p[fTime], more = nextTime(); !more && times != nil {
			return errTimes
		}
		return r.add(p)
	}
	for axis, value := range leaves(f.Geometry.Coordinates) {
		if axis == 0 {
			if err := finish(); err != nil {
				return err
			}
			p, open = point{fUser: shared[fUser], fDevice: shared[fDevice]}, true
		}
		p.setAxis(axis, value)
	}
	if err := finish(); err != nil {
		return err
	}
	if _, _, more := nextTime(); more {
		return errTimes
	}
	return nil
}

// times removes the array with the times of a line from the properties, and returns it or nil.
func (f *feature) times() jsontext.Value {
	var nested struct {
		Times jsontext.Value `json:"times"`
	}
	_ = json.Unmarshal(f.Properties["coordinateProperties"], &nested, lenient) // may be absent
	if nested.Times.Kind() == '[' {
		delete(f.Properties, "coordinateProperties")
		return nested.Times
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
