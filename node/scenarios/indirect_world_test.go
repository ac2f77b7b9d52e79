package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

const leakRoom = "club"

// leakWorld is one run of a leakScript.
type leakWorld struct {
	*recording
	script  *leakScript
	run     int       // selects twinFix.at
	start   time.Time // of the script
	devices map[string]*rawClient
	sockets map[string]*recordedSocket // by viewer
	link    followLink

	annsURL string // of the node that her devices connect to; the viewers use the town's

	bobAt     geo.Point
	bobRadius int
	bobSeq    int
}

// requireNoLeak runs a script twice, and returns what was compared.
func requireNoLeak(t *testing.T, s *leakScript) []received {
	for _, f := range s.fixes {
		require.True(t, f.mayMove(), "the viewers may see %v", f)
	}
	return requireSameInBothRuns(t, s.nodes, func(r *recording, second bool) {
		w := &leakWorld{
			recording: r, script: s, devices: map[string]*rawClient{}, sockets: map[string]*recordedSocket{},
			bobAt: leakOrigin, bobRadius: 8000,
		}
		if second {
			w.run = 1
		}
		w.open()
		for _, step := range s.steps {
			w.waitUntil(step.after)
			r.note("%s", step.what())
			step.do(w)
		}
		w.waitUntil(s.now)
	})
}

func (w *leakWorld) open() {
	tw := w.tw
	tw.configure(func(c *config.Config) {
		c.Gateway.FixesPerS = 1000
		c.Presence.MaxSpeedMPS, c.Presence.JumpHold = config.Default().Presence.MaxSpeedMPS, w.script.jumpHold
		c.Presence.Far, c.Presence.LastKnown, c.Presence.KeepArrivals = true, 24*time.Hour, 24*time.Hour
	})
	for _, change := range w.script.config {
		change(&tw.cfg)
	}
	tw.open()
	w.chooseNodes()
	w.note("the viewers are %v", w.script.viewers)
	tw.befriend("ann", "bob")
	tw.befriend("ann", "cat")
	tw.holder(nodetest.Key, anyNode).ok("PUT", "/v1/rooms/"+leakRoom, msg{"owner": "cat", "keep": true, "open": true})
	w.ann().ok("PUT", "/v1/me", msg{"share_arrivals": true})
	w.choose("ann", msg{"type": "room", "op": "join", "room": leakRoom})
	if w.views("link") {
		w.link = w.ann().createLink(msg{"for_s": 86_400})
	}
	w.connectViewers()
	w.start = w.began.Add(w.script.startsAfter()) // the times of fixes are not whole seconds
}

func (w *leakWorld) waitUntil(after time.Duration) {
	pause := time.Until(w.start.Add(after))
	require.GreaterOrEqual(w.tw.t, pause, time.Duration(0), "the previous event has taken too long")
	if pause > 0 {
		w.tw.wait(pause)
		w.noteLeadingDevice()
	}
}

// storedDevices returns the record of ann's devices, or nil while she has used only one.
func (w *leakWorld) storedDevices() []model.LeadDevice {
	if len(w.script.sent) < 2 {
		return nil
	}
	login, err := w.tw.node.Store.Login(w.tw.t.Context(), w.tw.id("ann"))
	require.NoError(w.tw.t, err)
	return decodeAs[[]model.LeadDevice](w.tw.t, cmp.Or(login.Lead, "[]"))
}

// noteLeadingDevice is the exemption "Which one is shown can depend on how they moved during the restriction".
func (w *leakWorld) noteLeadingDevice() {
	var roles []string
	for i, d := range w.storedDevices() {
		roles = append(roles, fmt.Sprintf("%s leads: %t, guides places: %t, has stayed behind: %t", d.ID, i == 0, d.Guides, d.Sighting.Behind))
	}
	w.stopIfDifferent("devices", fmt.Sprint(roles))
}

// noteIntervals is the rest of that exemption: "and for how long it counts as live".
func (w *leakWorld) noteIntervals() {
	for _, d := range w.storedDevices() {
		w.stopIfDifferent("interval of "+string(d.ID), fmt.Sprint(model.StaleAt(0, presence.Millis(w.tw.cfg.Presence.StaleAfter.Milliseconds()), model.Lasts(d.Every))))
	}
}

func (w *leakWorld) views(viewer string) bool { return slices.Contains(w.script.viewers, viewer) }

func (w *leakWorld) connectViewers() {
	for _, viewer := range w.script.viewers {
		if old := w.sockets[viewer]; old != nil {
			old.hangUp()
			w.tw.wait(20 * time.Millisecond)
		}
		if viewer == "link" {
			w.sockets[viewer] = w.listen(viewer, msg{"invite": w.link.secret})
			continue
		}
		s := w.listen(viewer, msg{"token": w.tw.token(viewer), "radius_m": w.bobRadius, "allowed": true})
		w.sockets[viewer] = s
		s.send(msg{"type": "room", "op": "join", "room": leakRoom})
		if viewer == "bob" {
			w.probe(w.bobAt, w.bobRadius)
			s.send(msg{"type": "far", "on": true})
		}
	}
}

func (w *leakWorld) probe(at geo.Point, radius int) {
	if !w.views("bob") {
		return
	}
	w.bobAt, w.bobRadius = at, radius
	w.bobSeq++
	lat, lng := at.Degrees()
	w.sockets["bob"].send(msg{"type": "fix", "seq": w.bobSeq, "lat": lat, "lng": lng, "mock": true})
	w.sockets["bob"].send(msg{"type": "radius", "radius_m": radius})
}

func (w *leakWorld) poll() {
	if w.views("rex") {
		w.read("rex", "GET /v1/rooms/"+leakRoom, nil)
	}
	if !w.views("bob") {
		return
	}
	for _, path := range []string{"/v1/nearby", "/v1/visits", "/v1/me/arrivals?user=ann", "/v1/me"} {
		w.read("bob", "GET "+path, nil)
	}
	lat, lng := w.bobAt.Degrees()
	w.read("bob", "POST /owntracks", fmt.Sprintf(`{"_type":"location","lat":%.7f,"lon":%.7f,"tst":%d}`, lat, lng, time.Now().Unix()))
}

func (w *leakWorld) connect(device string) {
	w.devices[device] = w.ann().connect(device)
	w.devices[device].request(msg{"type": "room", "op": "join", "room": leakRoom})
}

func (w *leakWorld) hangUp(device string) {
	w.devices[device].hangUp()
	delete(w.devices, device)
}

// upload uses the device's socket, or else HTTP.
func (w *leakWorld) upload(device string, fixes []*twinFix) {
	var list []msg
	for _, f := range fixes {
		lat, lng := f.at[w.run].Degrees()
		list = append(list, msg{"seq": f.seq, "ts": w.start.Add(f.taken).UnixMilli(), "lat": lat, "lng": lng, "acc": f.accuracy})
	}
	if s := w.devices[device]; s != nil {
		s.send(msg{"type": "fixes", "fixes": list})
	} else {
		w.ann().ok("POST", "/v1/fixes", msg{"device": device, "fixes": list})
	}
}

// choose sends a frame from ann's phone if that is connected, and otherwise from a device that never reports.
func (w *leakWorld) choose(user string, frame msg) {
	s := w.devices["phone"]
	if s == nil || user != "ann" {
		caller := w.tw.as(user, anyNode)
		if user == "ann" {
			caller = w.ann()
		}
		s = caller.connect("laptop")
		defer s.hangUp()
		w.tw.wait(20 * time.Millisecond)
	}
	answer := s.request(frame)
	require.Equal(w.tw.t, "ok", answer["type"], "%v: %v", frame, answer)
	w.tw.wait(20 * time.Millisecond)
}

func (w *leakWorld) share(friend string, share timedShare) {
	frame := msg{"type": "share", "mode": share.mode.String()}
	if friend != "" {
		frame["user"] = friend
	}
	if share.until != 0 {
		frame["until"], frame["then"] = w.start.Add(share.until).UnixMilli(), share.then.String()
	}
	w.choose("ann", frame)
}

func (w *leakWorld) restart(crash bool) {
	for viewer, s := range w.sockets { // a drain closes sockets at random times
		s.hangUp()
		delete(w.sockets, viewer)
	}
	for device := range w.devices {
		w.hangUp(device)
	}
	w.tw.wait(540 * time.Millisecond) // for the writes that this causes, which would race with a crash
	if crash {
		w.tw.kill(0)
	}
	w.tw.restart()
	w.noteIntervals()
}
