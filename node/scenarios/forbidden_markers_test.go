package scenarios

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// annsMarker is what a watcher's map shows of ann. After a hide or a block it must not stay, even as a last known position.
type annsMarker struct {
	near, far bool      // she is in that list
	denied    time.Time // since when the watcher may see nothing; zero = he may see her
}

// noteMarker applies a frame to a watcher's map.
func (d *annsDay) noteMarker(watcher, text string) {
	m := d.markers[watcher]
	listed := map[string]*bool{"friends": &m.near, "far": &m.far}[typeOf(text)]
	if listed == nil {
		return
	}
	frame := decodeAs[struct {
		Full            bool
		Near, Far, Gone []kith.Friend
	}](d.tw.t, text)
	isAnn := func(f kith.Friend) bool { return f.User == "ann" }
	if frame.Full || slices.ContainsFunc(frame.Gone, isAnn) {
		*listed = false
	}
	if slices.ContainsFunc(slices.Concat(frame.Near, frame.Far), isAnn) {
		*listed = true
	}
}

func (d *annsDay) judgeMarker(watcher string) {
	m, now := d.markers[watcher], d.tw.now.now()
	switch {
	case d.frozen(now).allow([]string{watcher}, "") != noPosition:
		m.denied = time.Time{}
	case m.denied.IsZero():
		m.denied = now
	case d.sockets[watcher].over.Load(): // his map says that it is offline
	case now.Sub(m.denied) >= hideSettles && (m.near || m.far):
		d.tw.t.Fatalf("ann is still on the map of %s, who has been allowed nothing since %s", watcher, m.denied.Format(time.TimeOnly))
	}
}
