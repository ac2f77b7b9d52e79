package trackfile

type gpxReader struct {
	*xmlReader
	ofKith  bool // the file is Kith's export, which names each track after its device
	device  string
	virtual bool
}

func (g *gpxReader) open(e tag) {
	switch name := e.name; {
	case len(g.path) == 1:
		creator := e.attribute("creator")
		g.ofKith, g.virtual = creator == "Kith", virtualProgram.MatchString(creator)
	case g.inPoint():
		g.openInPoint(e)
	case name == "wpt" || name == "rtept":
		g.count(&g.Waypoints)
	case name == "trk" && len(g.path) == 2:
		g.track = &track{verdict: verdict{virtual: g.virtual}}
	case name == "trkpt":
		g.beginPoint(point{fDevice: g.device, fLat: e.attribute("lat"), fLng: e.attribute("lon")})
	}
}

func (g *gpxReader) close(name string) error {
	switch depth := len(g.path); {
	case g.inPoint():
		return g.closeInPoint(name)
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
