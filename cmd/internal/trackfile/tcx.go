package trackfile

import "slices"

// tcxReader reads Garmin's Training Center format.
type tcxReader struct {
	*xmlReader
	earlier int // tracks of the file before this document
}

func (t *tcxReader) open(e tag) {
	switch name := e.name; {
	case t.inPoint():
		t.openInPoint(e)
	case name == "CoursePoint", name == "Trackpoint" && slices.Contains(t.path, "Course"):
		t.count(&t.Waypoints) // a course is a plan, and its times only set the pace
	case name == "Trackpoint":
		t.beginPoint(point{})
	case name == "Activity":
		t.endTrack(t.track)
		t.track = &track{verdict: verdict{virtual: virtualType(e.attribute("Sport"))}}
	}
}

func (t *tcxReader) close(name string) error {
	switch {
	case t.inPoint():
		return t.closeInPoint(name)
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
