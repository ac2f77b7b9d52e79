package trackfile

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// kmlReader reads KML 2.2 with Google's extensions, and KML 2.3, which adopted them.
type kmlReader struct {
	*xmlReader
	folders []*track // the open Folders and Documents; each is the track of the single points in it
	mark    *placemark
	arrays  kmlArrays // of the open Track

	mode, sharedMode string // the altitudeMode of the open geometry, and of its MultiTrack
	dataName         string // of the open Data or SimpleData
	tuple            []byte // the incomplete one of a list of coordinates
	spaced           bool   // white space has followed it

	recorded, marked bool // the document has a Track with times, and a named Point that was read as a visit
}

// placemark is what is known of the open Placemark. Its time may follow its geometry.
type placemark struct {
	track   *track // of its lines and Tracks
	depth   int
	counted int // points and shapes before it
	when    string
	data    properties
	saved   bool // its Points are saved places, and its TimeStamp says when they were saved

	single  []point // of its Points
	excess  int     // Points beyond maxSingles
	journey         // its TimeSpan, and its lines and Tracks without times
}

// maxSingles bounds the Points of one Placemark, which are kept until its end.
const maxSingles = 100

// malformedTuple is in place of the latitude and longitude of coordinates that cannot be split.
const malformedTuple = "\x01"

var (
	errTuple    = errors.New("the coordinates are malformed; write each position as longitude,latitude or longitude,latitude,altitude, with decimal points")
	yearOrMonth = regexp.MustCompile(`^\d{4}(?:-\d\d)?$`)
)

func (k *kmlReader) open(e tag) {
	if e.prefix == "mwm" || e.name == "ExtendedData" && e.attribute("mwm") != "" { // Organic Maps and related apps
		if k.mark != nil {
			k.mark.saved = true
		} else if folder := k.folder(); folder != nil {
			folder.places = true
		}
	}
	switch name := e.name; {
	case name == "NetworkLink":
		k.noteAt(0, "links to other KML files are not followed; import those files")
	case k.mark == nil && (name == "Folder" || name == "Document"):
		k.folders = append(k.folders, &track{within: k.folder(), places: k.folder() != nil && k.folder().places})
	case k.mark == nil && name == "Placemark":
		k.mark, k.sharedMode = &placemark{track: &track{within: k.folder()}, depth: len(k.path), counted: k.points + k.Shapes.Count}, ""
	case k.mark == nil:
	case name == "Point" || name == "LineString" || name == "Track":
		k.mode = k.sharedMode
	case name == "Polygon", name == "LinearRing" && !slices.Contains(k.path, "Polygon"), name == "Model" && k.above(1) != "Track":
		k.count(&k.Shapes)
	case name == "coordinates" && (k.above(1) == "Point" || k.above(1) == "LineString"):
		k.stream, k.tuple = k.takeCoordinates, k.tuple[:0]
	case name == "Data" || name == "SimpleData":
		k.dataName = e.attribute("name")
	case name == "SimpleArrayData" && k.above(3) == "Track":
		k.arrays.choose(k.reader, e.attribute("name"))
	}
}

// folder returns the innermost Folder or Document, or nil.
func (k *kmlReader) folder() *track {
	if len(k.folders) == 0 {
		return nil
	}
	return k.folders[len(k.folders)-1]
}

func (k *kmlReader) close(name string) error {
	if len(k.path) == 1 && k.recorded && k.marked {
		k.noteAt(0, "named points with a time are read as visits; if they are saved places, choose the recorded track with --only")
	}
	switch parent := k.above(1); {
	case k.mark != nil && len(k.path) == k.mark.depth:
		return k.endPlacemark()
	case k.mark != nil:
		return k.closeInPlacemark(parent, name)
	case name == "Folder" || name == "Document":
		k.endTrack(k.folder())
		k.folders = k.folders[:len(k.folders)-1]
	case name == "name" && (parent == "Folder" || parent == "Document"):
		k.folder().name = k.value()
	}
	return nil
}

func (k *kmlReader) closeInPlacemark(parent, name string) error {
	m := k.mark
	ownTime := k.above(2) == "Placemark" // and not that of a camera
	switch {
	case parent == "Placemark" && name == "name":
		m.track.name = k.value()
	case parent == "Placemark" && name == "styleUrl":
		m.saved = m.saved || bookmarkStyle(k.value())
	case ownTime && parent == "TimeStamp" && name == "when":
		m.when = k.time()
	case ownTime && parent == "TimeSpan" && name == "begin":
		m.begin = k.time()
	case ownTime && parent == "TimeSpan" && name == "end":
		m.end = k.time()
	case parent == "MultiTrack" && name == "altitudeMode":
		k.sharedMode = k.value()
	case name == "altitudeMode" && (parent == "Point" || parent == "LineString" || parent == "Track"):
		k.mode = k.value()
	case name == "coordinates" && k.stream != nil:
		k.endTuple()
	case name == "Point" && len(m.single) > 0:
		k.applyMode(&m.single[len(m.single)-1])
	case name == "LineString":
		k.applyMode(&m.last)
		k.applyMode(&m.first)
	case name == "SimpleData", parent == "Data" && name == "value":
		m.addData(k.dataName, k.value())
	case parent == "Track" && name == "when":
		return k.arrays.times.add(k.time())
	case parent == "Track" && name == "coord":
		return k.arrays.positions.add(k.value())
	case parent == "Track" && name == "angles": // they turn the icon, and need not be the course
		k.Ignored.add(name)
	case parent == "SimpleArrayData" && name == "value" && k.above(4) == "Track":
		return k.arrays.addValue(k.value())
	case name == "Track":
		return k.endArrays(false)
	}
	return nil
}

// time returns the text of a time. KML also allows a year or a month, which does not date a fix.
func (k *kmlReader) time() string {
	if text := k.value(); !yearOrMonth.MatchString(text) {
		return text
	}
	return ""
}

func (m *placemark) addData(name, value string) {
	if m.data == nil {
		m.data = properties{}
	}
	if len(m.data) < maxNames && len(name) <= maxValue && len(value) <= maxValue {
		m.data[name], _ = jsontext.AppendQuote(nil, value) // invalid UTF-8 is replaced
	}
}

// takeCoordinates splits text into tuples at white space, except beside a comma.
func (k *kmlReader) takeCoordinates(text []byte) {
	for _, c := range text {
		if c <= ' ' {
			k.spaced = true
			continue
		}
		if n := len(k.tuple); k.spaced && c != ',' && n > 0 && k.tuple[n-1] != ',' {
			k.endTuple()
		}
		if k.spaced = false; len(k.tuple) <= maxValue {
			k.tuple = append(k.tuple, c)
		}
	}
}

// endTuple keeps a position that a time of the Placemark could apply to, and counts the others.
func (k *kmlReader) endTuple() {
	m, text := k.mark, string(k.tuple)
	switch k.tuple = k.tuple[:0]; {
	case k.above(1) != "Point":
		if text != "" {
			m.addVertex(tuplePoint(text))
		}
	case len(m.single) == maxSingles:
		m.excess++
	default:
		m.single = append(m.single, tuplePoint(text))
	}
}

// tuplePoint reads "lng,lat,alt" of coordinates, or "lng lat alt" of a coord. The altitude is optional.
func tuplePoint(text string) (p point) {
	parts := strings.Fields(text)
	if len(parts) == 1 || strings.Contains(text, ", ") {
		parts = strings.Split(text, ",")
	}
	if len(parts) == 1 || len(parts) > 3 || len(text) > maxValue {
		return point{fLat: malformedTuple, fLng: malformedTuple}
	}
	for axis, value := range parts {
		p.setAxis(axis, strings.TrimSpace(value))
	}
	return p
}

// applyMode removes an altitude that is not above sea level. With the default mode, which draws on
// the ground, programs write either the true altitude or 0.
func (k *kmlReader) applyMode(p *point) {
	if p[fAltitude] == "" || k.mode == "absolute" {
		return
	}
	v, err := angle(p[fAltitude])
	switch {
	case err == nil && v == 0:
		p[fAltitude] = ""
	case strings.HasPrefix(k.mode, "relative"):
		p[fAltitude] = ""
		k.noteAt(0, "altitudes that are relative to the ground are ignored")
	}
}

func (k *kmlReader) endPlacemark() error {
	m := k.mark
	if k.mark = nil; k.points+k.Shapes.Count == m.counted && m.vertices == 0 && len(m.single) == 0 {
		m.single = []point{{}} // it has no position, or only an address
	}
	k.track = m.track
	if err := k.addEnds(k.native, m.journey); err != nil {
		return err
	}
	k.endTrack(m.track)
	if m.begin == "" && m.end == "" && (m.saved || m.data.savedPlace() || k.inPlaces()) {
		k.Waypoints.Count += len(m.single) + m.excess
		return nil
	}
	k.marked = k.marked || len(m.single) > 0 && m.when != "" && m.track.name != "" && m.data == nil
	k.NoTime.Count += m.excess
	k.track, k.label = k.folder(), m.track.name
	defer func() { k.track, k.label = nil, "" }()
	times := []string{cmp.Or(m.when, m.begin, m.end)}
	if m.when == "" && m.begin != "" && m.end != "" && m.end != m.begin { // a stay
		times = append(times, m.end)
	}
	for _, at := range m.single {
		for _, when := range times {
			l, p := k.pointOf(m.data)
			if when != "" {
				p[fTS], p[fStamp], p[fDate], p[fTime] = "", "", "", when
			}
			if err := k.addAt(l, p, at); err != nil {
				return err
			}
		}
	}
	return nil
}

// inPlaces reports whether the innermost folder holds saved places.
func (k *kmlReader) inPlaces() bool {
	folder := k.folder()
	return folder != nil && (folder.places || placesFolder.MatchString(folder.name))
}
