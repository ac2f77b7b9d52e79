package trackfile

// gpxFields are the elements in a track point, at any depth: GPX 1.0 has speed and course as
// children, and 1.1 leaves them to extensions.
var gpxFields = map[string]int{"time": fTime, "ele": fAltitude, "speed": fSpeed, "course": fHeading, "accuracy": fAccuracy, "fix": fValid}

type gpxReader struct {
	*xmlReader
	pointDepth int // of the open track point; 0 = none
	point      point

	ofKith  bool // the file is Kith's export, which names each track after its device
	device  string
	virtual bool
}

func (g *gpxReader) open(e tag) {
	switch name := e.name; {
	case len(g.path) == 1:
		creator := e.attribute("creator")
		g.ofKith, g.virtual = creator == "Kith", virtualProgram.MatchString(creator)
	case g.pointDepth > 0:
	case name == "wpt" || name == "rtept":
		g.count(&g.Waypoints)
	case name == "trk" && len(g.path) == 2:
		g.track = &track{verdict: verdict{virtual: g.virtual}}
	case name == "trkpt":
		g.pointDepth, g.point = len(g.path), point{fDevice: g.device, fLat: e.attribute("lat"), fLng: e.attribute("lon")}
	}
}

func (g *gpxReader) close(name string) error {
	switch depth := len(g.path); {
	case depth == g.pointDepth:
		g.pointDepth = 0
		return g.add(g.point)
	case g.pointDepth > 0:
		if f, ok := gpxFields[name]; ok && (g.point[f] == "" || depth == g.pointDepth+1) {
			g.point[f] = g.value()
		}
	case name == "trk" && depth == 2:
		g.endTrack(g.track)
	case name == "type" && depth == 3 && g.track != nil && virtualType(g.value()):
		return g.markVirtual()
	case name == "name" && depth == 3:
		if g.ofKith {
			g.device = g.value()
		}
		if g.track != nil {
			g.track.name = g.value()
		}
	}
	return nil
}
