package scenarios

import (
	"net/http"
	"slices"
	"time"
)

// annsLink is a follow link of TestForbiddenPositions, with one viewer.
type annsLink struct {
	followLink
	made   time.Time
	viewer *rawClient
}

// replaceLink ends ann's link, if she has one, and makes another.
func (d *annsDay) replaceLink() {
	d.note("ann makes a new link")
	ann := d.tw.as("ann", anyNode)
	if d.link != nil {
		d.checkLink()
		ann.served(http.MethodDelete, "/v1/me/links/"+d.link.ID, nil) // a restore may have lost it
		d.replaceRefused(msg{"type": "link"})
		d.endedLinks = append(d.endedLinks, d.link.followLink)
	}
	d.link = &annsLink{followLink: ann.createLink(msg{"for_s": 86_400}), made: d.tw.now.now()}
	d.reconnectViewer()
}

func (d *annsDay) reconnectViewer() {
	if d.link == nil {
		return
	}
	if d.link.viewer != nil {
		d.checkLink()
		d.link.viewer.hangUp()
	}
	d.link.viewer = d.tw.anonymous().dial(msg{"invite": d.link.secret})
	for _, l := range d.endedLinks {
		if d.faults.calmFor(0) { // a fault has its own refusals
			d.tw.requireEnded(l)
		}
	}
	d.tw.wait(0)
}

func (d *annsDay) checkLink() {
	for _, text := range d.link.viewer.unreadFrames() {
		d.receive(receipt{channel: "follow links", viewers: []string{"viewer"}, since: d.link.made}, "", decodeAs[any](d.tw.t, text))
	}
}

// noteReport tracks the longest pause between two reports of a device.
func (d *annsDay) noteReport(device *annsDevice) {
	now := d.tw.now.now()
	if !device.reported.IsZero() {
		d.longestPause = max(d.longestPause, now.Sub(device.reported))
	}
	device.reported = now
}

// wasStale reports whether f was stale at a moment, and has not been confirmed since. The fix of a
// device that reports rarely lasts for three of its pauses, up to an hour.
func (o *oracle) wasStale(f *markedFix, when time.Time) bool {
	lasts := max(10*time.Minute, min(3*o.longestPause, time.Hour))
	return !slices.ContainsFunc(f.taken, func(w wishes) bool { return when.Sub(w.when) < lasts })
}
