package apps

import (
	"errors"
	"net/url"
	"strings"
)

// maxForm bounds a form in bytes. It holds one point.
const maxForm = 16 << 10

type parameters map[string]string

// parseParameters keeps a value that is not properly escaped. url.ParseQuery would drop
// it, and an unexpanded time=%TIME would then pass for a point without a time.
func parseParameters(s string) parameters {
	all := parameters{}
	for pair := range strings.SplitSeq(s, "&") {
		name, value, _ := strings.Cut(pair, "=")
		if plain, err := url.QueryUnescape(value); err == nil {
			value = plain
		}
		all[name] = strings.TrimSpace(value)
	}
	return all
}

// first returns the first of the named values that is not empty.
func (all parameters) first(names ...string) string {
	for _, name := range names {
		if v := all[name]; v != "" {
			return v
		}
	}
	return ""
}

func decodeParameters(query, form string) ([]point, error) {
	if len(form) > maxForm {
		return nil, errUnknown
	}
	all := parseParameters(query + "&" + form)
	p := point{
		lat: all.first("lat", "latitude"), lng: all.first("lon", "lng", "longitude"),
		time: all.first("timestamp", "time"), timeOptional: true,
		accuracy: all.first("accuracy", "acc"), altitude: all.first("altitude", "alt"),
		heading: all.first("bearing", "heading", "dir", "direction"),
		speed:   all.first("speed", "spd", "s"), speedUnit: 1,
		battery: all.first("batt", "battery", "batproc"), batteryUnit: percent,
		mock: all["mock"] == "true",
	}
	// The apps use the same names with different units. Only OsmAnd counts milliseconds.
	// Traccar Client always sends id, and never hdop or time.
	osmAnd := isMillis(p.time)
	traccar := all["id"] != "" && !osmAnd && all.first("hdop", "time") == ""
	if traccar && all["speed"] != "" {
		p.speedUnit = knot
	}
	if osmAnd && p.accuracy == "" {
		p.accuracy = all["hdop"] // metres, despite the name
	}
	_, latOK := parseNumber(p.lat)
	_, lngOK := parseNumber(p.lng)
	_, timeOK := parseTime(p.time)
	switch {
	case traccar && timeOK && p.lat == "" && p.lng == "" && all["location"] == "":
		// A heartbeat without a position must not block the app's queue.
	case p.lat == "" || p.lng == "":
		return nil, errUnknown
	case !latOK || !lngOK:
		return nil, errors.New("lat and lon must be decimal degrees with a point; check the placeholders in the app's URL")
	case p.time != "" && !timeOK:
		return nil, errors.New("the timestamp must be Unix seconds, Unix milliseconds or ISO 8601 with a time zone; check the placeholders in the app's URL")
	}
	return []point{p}, nil
}
