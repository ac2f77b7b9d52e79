package trackfile

import "slices"

// tcxFields are the elements in a Trackpoint of Garmin's Training Center format, at any depth.
// Speed is in the extension TPX, in metres per second.
var tcxFields = map[string]int{"Time": fTime, "LatitudeDegrees": fLat, "LongitudeDegrees": fLng, "AltitudeMeters": fAltitude, "Speed": fSpeed}

type tcxReader struct {
	*xmlReader
	pointDepth int // of the open Trackpoint; 0 = none
	point      point
	earlier    int // tracks of the file before this document
}

func (t *tcxReader) open(e tag) {
	switch name := e.name; {
	case t.pointDepth > 0:
	case name == "CoursePoint", name == "Trackpoint" && slices.Contains(t.path, "Course"):
		t.count(&t.Waypoints) // a course is a plan, and its times only set the pace
	case name == "Trackpoint":
		t.pointDepth, t.point = len(t.path), point{}
	case name == "Activity":
		t.endTrack(t.track)
		t.track = &track{verdict: verdict{virtual: virtualType(e.attribute("Sport"))}}
	}
}

func (t *tcxReader) close(name string) error {
	switch {
	case len(t.path) == t.pointDepth:
		t.pointDepth = 0
		return t.add(t.point)
	case t.pointDepth > 0:
		if f, ok := tcxFields[name]; ok && (t.point[f] == "" || len(t.path) == t.pointDepth+1) {
			t.point[f] = t.value()
		}
	case name == "Id" && t.above(1) == "Activity" && t.track != nil:
		t.track.name = t.value()
	case name == "Activity":
		t.endTrack(t.track)
	case name != "Name" || !virtualProgram.Match(t.text):
	case t.above(1) == "Creator" && t.track != nil:
		return t.markVirtual()
	case t.above(1) == "Author": // it follows all activities
		for ; t.earlier < t.tracks; t.earlier++ {
			if err := t.revise(t.earlier+1, verdict{virtual: true}); err != nil {
				return err
			}
		}
	}
	return nil
}
