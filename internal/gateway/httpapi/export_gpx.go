package httpapi

import (
	"bufio"
	"encoding/xml"
	"fmt"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// gpxGap starts a new segment. It is well above the 15 minutes between the reports
	// of a phone at rest.
	gpxGap presence.Millis = 60 * 60 * 1000
	// gpxMaxHeld bounds the fixes that wait in memory for their device's track.
	gpxMaxHeld = 20_000
)

// gpxEncoder writes one track per device. Fixes arrive in time order, so it streams one
// device and holds back the others. When it holds too many it writes them, and a device
// may then continue in another track of the same name.
//
// Accuracy has no element in GPX (hdop is another thing), so it is left out.
type gpxEncoder struct {
	w      *bufio.Writer
	open   bool
	device model.DeviceID  // of the open track
	last   presence.Millis // of its last point

	held  map[model.DeviceID][]model.Fix
	order []model.DeviceID // keys of held, by first appearance
	count int              // fixes in held
}

func newGPX(w *bufio.Writer) encoder {
	fmt.Fprint(w, xml.Header, `<gpx xmlns="http://www.topografix.com/GPX/1/1" version="1.1" creator="Kith">`)
	return &gpxEncoder{w: w, held: map[model.DeviceID][]model.Fix{}}
}

func (e *gpxEncoder) row(r *ports.HistoryRow) {
	if !e.open || r.Device == e.device {
		e.point(r.Device, &r.Fix)
		return
	}
	if e.held[r.Device] == nil {
		e.order = append(e.order, r.Device)
	}
	e.held[r.Device] = append(e.held[r.Device], r.Fix)
	if e.count++; e.count < gpxMaxHeld {
		return
	}
	for _, device := range e.order {
		if device != r.Device {
			e.release(device)
		}
	}
	e.release(r.Device) // last, so that the track of an active device stays open
	e.order, e.count = nil, 0
}

func (e *gpxEncoder) release(device model.DeviceID) {
	for _, fix := range e.held[device] {
		e.point(device, &fix)
	}
	delete(e.held, device)
}

func (e *gpxEncoder) point(device model.DeviceID, f *model.Fix) {
	switch {
	case !e.open || device != e.device:
		e.closeTrack()
		fmt.Fprint(e.w, "<trk><name>")
		_ = xml.EscapeText(e.w, []byte(device))
		fmt.Fprint(e.w, "</name><trkseg>\n")
	case f.TS-e.last > gpxGap:
		fmt.Fprint(e.w, "</trkseg><trkseg>\n")
	}
	e.open, e.device, e.last = true, device, f.TS
	lat, lng := f.At.Degrees()
	if lng == 180 { // the schema's range excludes it
		lng = -180
	}
	fmt.Fprintf(e.w, `<trkpt lat="%s" lon="%s">`, degrees(lat), degrees(lng))
	if presence.IsSet(f.Altitude) {
		fmt.Fprintf(e.w, "<ele>%s</ele>", decimal(f.Altitude))
	}
	fmt.Fprintf(e.w, "<time>%s</time></trkpt>\n", rfc3339(f.TS))
}

func (e *gpxEncoder) closeTrack() {
	if e.open {
		fmt.Fprint(e.w, "</trkseg></trk>")
	}
}

func (e *gpxEncoder) end(string) {
	for _, device := range e.order {
		e.release(device)
	}
	e.closeTrack()
	fmt.Fprint(e.w, "</gpx>\n")
}
