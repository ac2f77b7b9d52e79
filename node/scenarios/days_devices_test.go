package scenarios

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// dayDevice sends what OwnTracks sends over HTTP, or what the JavaScript SDK sends over a socket.
type dayDevice struct {
	w        *dayWorld
	name     string
	hardware dayHardware
	tracker  bool // it is OwnTracks
	battery  int  // percent
	seq      int
	last     *dayFix
	queue    []dayReport

	socket       *rawClient
	opened, told time.Duration // told is when the session last got its position
	session      any           // the one that was told
	self         *kith.Self

	remote *clusterDevice // in a cluster, it replaces the socket and the calls
}

func (w *dayWorld) device(name string, hardware dayHardware, tracker bool) *dayDevice {
	d := &dayDevice{w: w, name: name, hardware: hardware, tracker: tracker, battery: 80}
	if w.faults != nil {
		d.remote = &clusterDevice{dayDevice: d, page: slices.Contains([]string{"page", "desk", "loan"}, name), unconfirmed: map[uint64]dayReport{}}
	}
	w.devices = append(w.devices, d)
	return d
}

// open reports whether the device has a socket, or is getting one.
func (d *dayDevice) open() bool { return d.socket != nil || d.remote != nil && d.remote.wanted }

func (d *dayDevice) hasSocket() bool {
	return d.socket != nil || d.remote != nil && d.remote.sdk.running() && d.remote.sdk.hasSocket()
}

// running reports whether an SDK takes fixes. During an SOS, it needs no socket for that.
func (d *dayDevice) running() bool { return d.open() || d.remote != nil && d.remote.sdk.running() }

// connect repeats the last fix if that is recent, as the SDK does.
func (d *dayDevice) connect() {
	if d.remote != nil {
		d.remote.connect()
		return
	}
	w := d.w
	w.note("%-6s connects", d.name)
	d.socket, d.opened, d.self = w.tw.as("ann", anyNode).dial(msg{"token": w.tw.token("ann"), "device": d.name, "self": true}), w.now, nil
	d.socket.hello = d.socket.await("connected", nil)
	w.settle()
	d.read()
	if len(d.queue) == 0 && d.last != nil && w.now-d.last.taken < 10*time.Minute {
		d.queue = append(d.queue, dayReport{dayFix: d.last, kind: "fix", made: d.last.taken})
	}
}

func (d *dayDevice) read() {
	if d.remote != nil {
		d.remote.read()
		return
	}
	for _, text := range d.socket.takeUnread() {
		require.NotContains(d.w.tw.t, []string{"error", "closed"}, typeOf(text), "%s: %s", d.name, text)
		if typeOf(text) == "self" {
			d.self = decodeAs[struct{ Position *kith.Self }](d.w.tw.t, text).Position
		}
	}
}

func (d *dayDevice) hangUp() {
	if d.remote != nil {
		d.remote.hangUp()
		return
	}
	if d.socket != nil {
		d.w.note("%-6s hangs up", d.name)
		d.socket.hangUp()
		d.socket = nil
		d.w.tw.wait(0)
	}
}

func (d *dayDevice) lead() {
	d.w.note("%-6s LEAD", d.name)
	if d.remote != nil {
		d.remote.lead()
		return
	}
	require.Equal(d.w.tw.t, "ok", d.socket.request(msg{"type": "lead"})["type"])
	d.w.tw.wait(0)
}

func (d *dayDevice) sos(on bool) {
	d.w.note("%-6s SOS %t", d.name, on)
	if d.remote != nil {
		d.remote.sos(on)
		return
	}
	if d.socket == nil {
		d.w.tw.ask("ann", "POST", "/v1/me/sos", msg{"on": on, "device": d.name})
	} else {
		require.Equal(d.w.tw.t, "ok", d.socket.request(msg{"type": "sos", "on": on})["type"])
	}
	d.w.sos = true
	d.w.settle()
	d.w.sos = on
}

// take queues a new fix.
func (d *dayDevice) take(f dayFix) *dayFix {
	for d.w.fixes[f.at.degrees()] != nil {
		f.at.x += 0.1
	}
	d.seq++
	f.device, f.seq, f.taken = d, d.seq, d.w.now
	d.last, d.w.fixes[f.at.degrees()] = &f, &f
	d.queue = append(d.queue, dayReport{dayFix: &f, kind: "fix", made: f.taken})
	return &f
}

// still says that the last fix holds. OwnTracks queues this as a ping, whereas the SDK needs a socket.
func (d *dayDevice) still() {
	r := dayReport{dayFix: d.last, kind: "still", made: d.w.now}
	if d.tracker {
		d.queue = append(d.queue, r)
	} else if d.remote != nil {
		d.remote.still(r)
	} else if d.socket != nil {
		d.flush()
		frame := msg{}
		if d.session != d.socket.hello["session"] || d.w.now-d.told >= 10*time.Minute {
			frame, r.kind = d.encode(d.last), "still with fix"
			delete(frame, "seq")
			delete(frame, "speed")
		}
		frame["type"] = "still"
		d.send(frame, r)
	}
}

// flush sends the queue, oldest report first.
func (d *dayDevice) flush() {
	if d.remote != nil {
		d.remote.flush()
		return
	}
	var fixes []msg
	for _, r := range d.queue {
		if d.tracker {
			d.post(r)
		} else {
			fixes = append(fixes, d.encode(r.dayFix))
		}
	}
	if len(fixes) > 0 {
		d.send(msg{"type": "fixes", "fixes": fixes}, d.queue...)
	}
	d.queue = nil
}

func (d *dayDevice) encode(f *dayFix) msg {
	at := f.at.degrees()
	m := msg{"seq": f.seq, "ts": d.w.began.Add(f.taken).UnixMilli(), "lat": at.lat, "lng": at.lng, "acc": f.acc}
	if f.speed >= 0 {
		m["speed"] = f.speed
	}
	return m
}

func (d *dayDevice) send(frame msg, reports ...dayReport) {
	d.socket.send(frame)
	for _, r := range reports {
		if d.record(r); d.w.now-r.made < 10*time.Minute {
			d.session, d.told = d.socket.hello["session"], d.w.now
		}
	}
	d.read()
}

func (d *dayDevice) post(r dayReport) {
	d.w.tw.ask("ann", "POST", "/owntracks", d.ownTracks(r))
	d.record(r)
}

func (d *dayDevice) ownTracks(r dayReport) msg {
	at := r.at.degrees()
	m := msg{
		"_type": "location", "topic": "owntracks/ann/" + d.name, "m": 1, "lat": at.lat, "lon": at.lng, "acc": r.acc,
		"batt": d.battery, "bs": 1, "tst": d.w.began.Add(r.taken).Unix(), "created_at": d.w.began.Add(r.made).Unix(),
	}
	if r.speed >= 0 {
		m["vel"] = math.Round(r.speed * 3.6)
	}
	if r.kind != "fix" {
		m["t"] = "p"
	}
	return m
}

// record waits until the node has handled r, so that the order of reports is the same in every run.
func (d *dayDevice) record(r dayReport) {
	d.w.tw.wait(0)
	d.noteSent(r)
	d.noteReceived(r)
	d.w.noteRules()
}

// noteSent records a report that the node may have. It justifies what friends see.
func (d *dayDevice) noteSent(r dayReport) {
	r.claims = append(r.claims, r.made)
	d.w.sent = append(d.w.sent, r)
}

// noteReceived records a report that the node has for certain. Friends may expect to see it.
func (d *dayDevice) noteReceived(r dayReport) {
	w := d.w
	r.received = w.now
	w.reports = append(w.reports, r)
	text := fmt.Sprintf("%-6s %s #%d %s±%.0f", d.name, r.kind, r.seq, r.at.text(), r.acc)
	if r.speed >= 0 {
		text += fmt.Sprintf(" %.1fm/s", r.speed)
	}
	if r.taken < w.now {
		text += fmt.Sprint(" age ", w.now-r.taken)
	}
	if r.made < w.now {
		text += fmt.Sprint(" late ", w.now-r.made)
	}
	if r.stray {
		text += " stray"
	}
	w.note("%s", text)
}
