package scenarios

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// clusterDevice carries the reports of a dayDevice through faults: with the real Go SDK, or for
// OwnTracks with a queue that is sent in order. None of its methods waits for an answer.
type clusterDevice struct {
	*dayDevice

	sdk         *sdkDevice
	wanted      bool // the application wants a socket
	blocked     bool // the network forbids one
	page        bool // it decides by itself when to vouch for its fix
	unconfirmed map[uint64]dayReport

	posting *backgroundCall // of the first of backlog
	backlog []dayReport
}

func (d *clusterDevice) choosing() bool { return d.sdk != nil && len(d.sdk.Choices()) > 0 }

func (d *clusterDevice) connect() {
	d.w.note("%-6s connects, sockets forbidden: %t", d.name, d.blocked)
	reloaded := d.last == nil && !d.choosing()
	if d.sdk == nil || reloaded {
		d.sdk.stop()
		d.sdk = d.w.tw.sdkDevice("ann", d.name, !d.page)
		clear(d.unconfirmed)
	}
	d.wanted, d.opened = true, d.w.now
	d.sdk.run(!d.blocked)
	d.w.tw.wait(logDelay)
}

// hangUp closes the application, but not before its SOS is confirmed.
func (d *clusterDevice) hangUp() {
	if !d.sdk.running() || d.choosing() {
		return
	}
	d.w.note("%-6s hangs up", d.name)
	d.read()
	d.wanted = false
	d.sdk.stop()
	d.w.tw.wait(0)
}

func (d *clusterDevice) lead() {
	d.sdk.command(func(ctx context.Context) { _ = d.sdk.TakeLead(ctx) }) // the page does not repeat it either
}

func (d *clusterDevice) sos(on bool) {
	d.w.sos = on
	if d.tracker || !on {
		d.w.calls = append(d.w.calls, d.w.tw.persist("ann", "/v1/me/sos", msg{"on": on, "device": d.name}))
		return
	}
	if d.sdk == nil {
		d.sdk = d.w.tw.sdkDevice("ann", d.name, !d.page)
	}
	if !d.sdk.running() {
		d.sdk.run(false)
	}
	d.sdk.command(func(ctx context.Context) { _, _ = d.sdk.SetSOS(ctx, true) })
}

func (d *clusterDevice) flush() {
	if len(d.queue) == 0 {
		return
	}
	for _, r := range d.queue {
		if d.noteSent(r); d.tracker {
			d.backlog = append(d.backlog, r)
			continue
		}
		at := r.at.degrees()
		f := kith.Fix{Lat: at.lat, Lng: at.lng, TS: d.w.began.Add(r.taken).UnixMilli(), Accuracy: &r.acc}
		if r.speed >= 0 {
			f.Speed = &r.speed
		}
		seq, err := d.sdk.Fix(f)
		require.NoError(d.w.tw.t, err)
		d.unconfirmed[seq] = r
	}
	d.queue = nil
	for d.read(); len(d.backlog)+len(d.unconfirmed) > 0; { // while the answers come at once
		before := len(d.w.reports)
		d.w.tw.wait(3 * linkDelay)
		if d.read(); len(d.w.reports) == before {
			break
		}
	}
}

// still has no answer, so it counts as received only far from a fault. That of a page never does,
// because it does not tell a new session where the device is.
func (d *clusterDevice) still(r dayReport) {
	if !d.sdk.running() || !d.sdk.hasSocket() {
		return
	}
	d.flush()
	d.sdk.Still()
	if d.noteSent(r); !d.page && d.w.faults.calmFor(recovery) {
		d.w.tw.wait(0)
		d.noteReceived(r)
	}
}

// read records the reports that have been confirmed, and sends the next of the backlog.
func (d *clusterDevice) read() {
	if d.posting != nil && d.posting.accepted(d.w.tw.t) {
		d.noteReceived(d.backlog[0])
		d.posting, d.backlog = nil, d.backlog[1:]
	}
	if d.posting == nil && len(d.backlog) > 0 {
		d.posting = d.w.tw.persist("ann", "/owntracks", d.ownTracks(d.backlog[0]))
	}
	for _, seq := range slices.Sorted(maps.Keys(d.unconfirmed)) {
		if d.sdk.delivered(seq) {
			d.noteReceived(d.unconfirmed[seq])
			maps.DeleteFunc(d.unconfirmed, func(earlier uint64, _ dayReport) bool { return earlier <= seq })
		}
	}
	if d.sdk != nil {
		d.sdk.locked(func() { d.self = d.sdk.self })
	}
}

// waiting reports whether the device has timers that must run.
func (d *clusterDevice) waiting() bool {
	if !d.sdk.running() {
		return d.posting != nil
	}
	reconnecting := !d.sdk.noSockets.Load() && !d.sdk.hasSocket()
	reporting := len(d.unconfirmed) > 0 && (d.sdk.hasSocket() || d.w.sos)
	return reconnecting || reporting || d.choosing()
}

// tend lets all clients act on their answers, and reports whether any is still waiting.
func (w *dayWorld) tend() (waiting bool) {
	for _, d := range w.devices {
		d.read()
		waiting = waiting || d.remote.waiting()
	}
	w.calls = slices.DeleteFunc(w.calls, func(c *backgroundCall) bool { return c.accepted(w.tw.t) })
	for _, f := range w.maps() {
		if f.read(); f.connected.IsZero() {
			f.redial()
			waiting = true
		}
	}
	return waiting || len(w.calls) > 0
}

// noteOwnStills records the stills that an SDK may have sent by itself.
func (w *dayWorld) noteOwnStills() {
	for _, d := range w.devices {
		vouches := !d.remote.page && d.remote.sdk.running() && !d.remote.sdk.noSockets.Load()
		if vouches && d.last != nil {
			d.noteSent(dayReport{dayFix: d.last, kind: "still", made: w.now})
		}
	}
}

func (f *dayFriend) redial() {
	if !f.socket.over.Load() {
		return
	}
	f.read() // its end
	tw := f.w.tw
	if s := tw.as(f.name, anyNode).tryDial(msg{"token": tw.token(f.name)}); s != nil {
		f.socket = s
	}
}

// resume follows a reconnect. The server sends the view and an active SOS again.
func (f *dayFriend) resume() {
	f.w.note("    -> %s has reconnected", f.name)
	f.near, f.far, f.sos, f.alarmed, f.connected = nil, nil, nil, false, f.w.tw.now.now()
	f.socket.send(msg{"type": "far", "on": true})
	f.socket.at(0)
}

// settled reports whether the map has been connected for long enough to have its view.
func (f *dayFriend) settled() bool {
	return !f.connected.IsZero() && f.w.tw.now.now().Sub(f.connected) >= 3*time.Second
}
