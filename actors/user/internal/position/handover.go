package position

import (
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Checkpoint returns what the user's next home needs to decide as this one would.
func (s *Set) Checkpoint(c *Context) (all []protocol.DeviceCheckpoint) {
	t := turn{Set: s, Context: *c}
	t.begin()
	for i := range s.All() {
		d := t.at(i)
		m := protocol.Motion{
			Leads: d.Is(leading), Moved: d.Is(hasMoved), Halted: d.Is(resting), Mock: d.Is(mocked), Pause: d.pause,
			Anchor:  model.Fix{At: d.anchor.at, TS: d.anchor.ts, Accuracy: float32(d.accuracy)},
			Carried: d.Is(carried), Guides: d.Is(guiding), Doubts: d.doubts(),
			Sighting: d.times(), Requested: d.requested, SOS: d.sos, Recalled: d.recalled,
			Precise: model.Fix{At: d.precise.at, TS: d.precise.until, Accuracy: d.precise.accuracy},
		}
		if d.known() {
			m.Newest = new(d.fix)
		}
		if j := d.jump; j != nil {
			m.JumpFrom, m.JumpTo, m.JumpElapsed, m.JumpHeard = j.from, j.to, j.elapsed, j.heard
		}
		all = append(all, protocol.DeviceCheckpoint{ID: d.ID, Seq: d.seq, Last: d.last, Sent: d.sent, Heard: d.reported, Every: d.every, Motion: m})
	}
	return all
}

// Resume continues with the devices and the position of the previous home. There must be no position yet.
func (s *Set) Resume(c *Context, from *protocol.Checkpoint) Change {
	t := turn{Set: s, Context: *c}
	if len(from.Devices) > 0 {
		t.resumeDevices(from.Devices)
	}
	t.begin()
	n := len(from.Fixes)
	if n == 0 {
		t.end(0)
		return t.change
	}
	fix := &from.Fixes[n-1]
	if d := t.leader(); !d.none() && d.last <= fix.TS && d.known() && d.fix.At == fix.At {
		d.Mark(shown, true)
	}
	t.Position = &presence.Position{At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy, Speed: fix.Speed}
	t.inherited, t.Heard = from, min(from.Heard, c.Now)
	t.settle()
	if t.change.Fix.Coarse() && !from.Fixes[0].Coarse() {
		t.change.Precise = &from.Fixes[0]
	}
	return t.change
}

func (t *turn) resumeDevices(all []protocol.DeviceCheckpoint) {
	t.rewind()
	record := make([]model.LeadDevice, len(all))
	for i := range all {
		was, m := &all[i], &all[i].Motion
		record[i] = model.LeadDevice{
			AnchorTS: m.Anchor.TS, Anchor: &m.Anchor, Moved: m.Moved, LastTS: was.Last, Heard: was.Heard, Every: presence.Millis(was.Every),
			Carried: m.Carried, Guides: m.Guides, Sighting: m.Sighting,
		}
	}
	guide := guideOf(record, slices.IndexFunc(all, func(d protocol.DeviceCheckpoint) bool { return d.Motion.Leads }))
	for i := range all {
		d, m := t.at(t.add(&t.Context, all[i].ID)), &all[i].Motion
		d.restore(&record[i], guide)
		d.seq, d.sent, d.pause, d.requested, d.sos = all[i].Seq, all[i].Sent, m.Pause, m.Requested, m.SOS
		d.recalled = m.Recalled
		d.Mark(leading, m.Leads)
		d.Mark(mocked, m.Mock)
		if d.setDoubts(m.Doubts); m.Doubts > 0 && d.leaving == 0 {
			d.leaving = d.last
		}
		if m.JumpHeard != 0 {
			d.jump = &jump{from: m.JumpFrom, to: m.JumpTo, elapsed: m.JumpElapsed, heard: m.JumpHeard, due: m.JumpHeard + t.JumpHold}
		}
		if m.Newest != nil {
			d.adopt(m.Newest)
		}
		if m.Precise.At != (geo.Point{}) {
			d.precise = spotOf(&m.Precise)
		}
	}
}
