package apps

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"slices"
	"strings"
)

// lenient keeps a malformed Wi-Fi name from costing a batch.
var lenient = json.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))

// object has undecoded members, so that a wrong type affects only the member itself.
type object map[string]jsontext.Value

// asObject returns nil if v is not an object.
func asObject(v jsontext.Value) (o object) {
	_ = json.Unmarshal(v, &o, lenient)
	return o
}

// elements returns at most limit elements of v, or none if v is not an array.
func elements(v jsontext.Value, limit int) (list []jsontext.Value) {
	d := jsontext.NewDecoder(bytes.NewBuffer(v), lenient)
	if start, err := d.ReadToken(); err != nil || start.Kind() != '[' {
		return nil
	}
	for len(list) < limit && d.PeekKind() != ']' {
		element, err := d.ReadValue()
		if err != nil {
			break
		}
		list = append(list, slices.Clone(element))
	}
	return list
}

// Text is text for the decoder of OwnTracks messages.
func Text(v jsontext.Value) string { return text(v) }

// text returns the content of a string, "" for null, and any other value as it is written.
func text(v jsontext.Value) (s string) {
	if v.Kind() != '"' && v.Kind() != 'n' {
		return string(v)
	}
	_ = json.Unmarshal(v, &s, lenient)
	return strings.TrimSpace(s)
}

func decodeJSON(body []byte) (Format, []point, error) {
	var root object
	if json.Unmarshal(body, &root, lenient) != nil {
		return "", nil, errors.New("the body is not a valid JSON object")
	}
	switch {
	case root["_type"] != nil:
		return OwnTracks, nil, nil
	case root["locations"].Kind() == '[':
		points, err := decodeBatch(elements(root["locations"], MaxPoints+1), overlandPoint)
		// During a backlog, current is the newest position. A later batch repeats it.
		if current, ok := overlandPoint(asObject(root["current"])); ok {
			points = append(points, current)
		}
		return Overland, points, err
	case text(root["type"]) == "Feature": // in OwnTracks mode, Overland sends the entries of its queue singly
		p, _ := overlandPoint(root)
		return Overland, []point{p}, nil
	case root["location"].Kind() == '[':
		points, err := decodeBatch(elements(root["location"], MaxPoints+1), traccarPoint)
		return Traccar, points, err
	case root["lat"] != nil && root["lon"] != nil: // Colota posts its parameters as an object
		all := parameters{}
		for name, value := range root {
			all[name] = text(value)
		}
		if p := all.point(); p.time != "" { // otherwise the time has an unknown name
			return Parameters, []point{p}, nil
		}
	}
	points, err := decodeBatch([]jsontext.Value{root["location"]}, traccarPoint)
	return Traccar, points, err
}

// decodeBatch fails if no item has the expected shape: that is another format, whose
// sender would delete its data after a 200.
func decodeBatch(items []jsontext.Value, decode func(object) (p point, recognized bool)) ([]point, error) {
	if len(items) > MaxPoints {
		return nil, ErrTooLarge
	}
	points, known := make([]point, len(items)), len(items) == 0
	for i, item := range items {
		p, recognized := decode(asObject(item))
		points[i], known = p, known || recognized
	}
	if !known {
		return nil, errUnknown
	}
	return points, nil
}

func traccarPoint(location object) (point, bool) {
	coords := asObject(location["coords"])
	// The versions of Traccar Client 9 mark a heartbeat in different ways.
	heartbeat := text(location["event"]) == "heartbeat" || text(location["heartbeat"]) == "true" ||
		text(asObject(location["extras"])["heartbeat"]) == "true"
	// With a location template, the app's library moves the extras into the location itself.
	sos := isSOS(text(asObject(location["extras"])["alarm"])) || isSOS(text(location["alarm"]))
	return point{
		lat: text(coords["latitude"]), lng: text(coords["longitude"]), time: text(location["timestamp"]),
		accuracy: text(coords["accuracy"]), altitude: text(coords["altitude"]), heading: text(coords["heading"]),
		speed: text(coords["speed"]), speedUnit: 1,
		battery: text(asObject(location["battery"])["level"]), batteryUnit: 1,
		charging: text(asObject(location["battery"])["is_charging"]) == "true",
		mock:     text(location["mock"]) == "true", heartbeat: heartbeat, sos: sos,
	}, coords != nil || heartbeat || sos
}

// OverlandEvent reports whether the properties of a feature are those of a visit, a trip summary or
// an app event. A visit combines the place that was left with the time at which iOS reported it.
func OverlandEvent(properties map[string]jsontext.Value) bool {
	return text(properties["action"]) != "" || text(properties["type"]) == "trip"
}

func overlandPoint(feature object) (point, bool) {
	if text(feature["_type"]) == "location" { // queued before the user left OwnTracks mode
		return point{
			lat: text(feature["lat"]), lng: text(feature["lon"]), time: text(feature["tst"]),
			accuracy: text(feature["acc"]), battery: text(feature["batt"]), batteryUnit: percent,
		}, true
	}
	props, geometry := asObject(feature["properties"]), asObject(feature["geometry"])
	if text(props["action"]) == "paused_location_updates" { // iOS has found the phone at rest
		return point{time: text(props["timestamp"]), heartbeat: true}, true
	}
	p := point{
		time:     text(props["timestamp"]),
		accuracy: text(props["horizontal_accuracy"]), altitude: text(props["altitude"]), heading: text(props["course"]),
		speed: text(props["speed"]), speedUnit: 1,
		battery: text(props["battery_level"]), batteryUnit: 1,
		charging: text(props["battery_state"]) == "charging" || text(props["battery_state"]) == "full",
		event:    OverlandEvent(props),
	}
	if at := elements(geometry["coordinates"], 2); len(at) == 2 {
		p.lng, p.lat = text(at[0]), text(at[1])
	}
	if v, _ := parseNumber(text(props["vertical_accuracy"])); v < 0 && p.altitude == "0" { // iOS has no altitude
		p.altitude = ""
	}
	return p, geometry != nil || text(feature["type"]) == "Feature"
}
