package trackfile

import (
	"bytes"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// feature is a GeoJSON feature (RFC 7946), which has no standard place for times.
type feature struct {
	Geometry *struct {
		Type        string         `json:"type"`
		Coordinates jsontext.Value `json:"coordinates"`
	} `json:"geometry"`
	Properties map[string]jsontext.Value `json:"properties"`
}

func (f *feature) addTo(r *reader) error {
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

func (f *feature) addPoint(r *reader) error {
	var p point
	names := slices.Sorted(maps.Keys(f.Properties))
	for field, i := range findFields(names) {
		if i >= 0 {
			p[field] = textOf(f.Properties[names[i]])
		}
	}
	p[fLat], p[fLng] = "", ""
	for axis, value := range leaves(f.Geometry.Coordinates) {
		p.setAxis(axis, value)
	}
	return r.add(p)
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
			p, open = point{}, true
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

// times returns the array with the times of a line, or nil.
func (f *feature) times() jsontext.Value {
	var nested struct {
		Times jsontext.Value `json:"times"`
	}
	_ = json.Unmarshal(f.Properties["coordinateProperties"], &nested, lenient) // may be absent
	for _, v := range []jsontext.Value{nested.Times, f.Properties["coordTimes"], f.Properties["times"], f.Properties["timestamps"]} {
		if v.Kind() == '[' {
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
