package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// leakScript is what ann and her viewers do, in both runs. While it is written, it works out from
// docs/privacy.md how precisely the viewers may know each fix.
//
// The viewers are bob, a friend; rex, who shares a room with both; and "link", who has a follow link.
type leakScript struct {
	viewers []string
	nodes   int
	config  []func(*config.Config)
	steps   []leakStep
	fixes   []*twinFix
	now     time.Duration

	jumpHold time.Duration

	shares    map[string]timedShare // by friend; "" is everyone
	blocked   map[string]bool       // by ann, or the reverse
	roomOff   bool
	sos       bool
	connected map[string]bool       // by device
	unsent    map[string][]*twinFix // by device
	sent      map[string][]*twinFix // by device, in the order in which they were taken
}

type leakStep struct {
	after time.Duration
	what  func() string // called once the script is complete
	do    func(*leakWorld)
}

// twinFix is a fix of ann. Only its position differs between the runs.
type twinFix struct {
	seq      int
	taken    time.Duration
	received time.Duration
	accuracy int
	at       [2]geo.Point  // in each run
	allowed  presence.Mode // the most that any viewer may learn of it
}

type timedShare struct {
	mode, then presence.Mode
	until      time.Duration // 0 = no end
}

func (s timedShare) at(now time.Duration) presence.Mode {
	if s.until != 0 && now >= s.until {
		return s.then
	}
	return s.mode
}

const areaTick = time.Duration(presence.AreaTick) * time.Millisecond

const (
	goodFix   = 10 // accuracies, in metres
	roughFix  = 400
	coarseFix = 1500
)

var leakOrigin = presence.AreaGrid.Snap(geo.Point{Lat: 52.5 * geo.Units, Lng: 13.4 * geo.Units})

// spotAt returns the point so many metres north and east of the centre of a cell in Berlin.
func spotAt(north, east float64) geo.Point { return shiftedBy(leakOrigin, north, east) }

func shiftedBy(p geo.Point, north, east float64) geo.Point {
	return geo.Offset(geo.Offset(p, north, 0), east, 90)
}

func spotName(p geo.Point) string {
	const metresPerUnit = 111_195.0 / geo.Units
	return fmt.Sprintf("(%.0f N, %.0f E)", float64(p.Lat-leakOrigin.Lat)*metresPerUnit, float64(p.Lng-leakOrigin.Lng)*metresPerUnit*0.6088)
}

func newLeakScript(viewers ...string) *leakScript {
	return &leakScript{
		viewers: viewers, nodes: 1, now: 2 * time.Second, jumpHold: time.Second, shares: map[string]timedShare{}, blocked: map[string]bool{},
		connected: map[string]bool{}, unsent: map[string][]*twinFix{}, sent: map[string][]*twinFix{},
	}
}

// stepTime is no whole number of seconds, or an event would race with the timer of an earlier one.
const stepTime = 2060 * time.Millisecond

// step adds an event, which takes stepTime.
func (s *leakScript) step(do func(*leakWorld), format string, args ...any) {
	s.steps = append(s.steps, leakStep{s.now, func() string { return fmt.Sprintf(format, args...) }, do})
	s.wait(stepTime)
}

func (s *leakScript) wait(d time.Duration) {
	end := s.now + d
	s.revealBySOS()
	for _, share := range s.shares {
		if endsMeanwhile := s.now < share.until && share.until < end; endsMeanwhile {
			then := *s
			then.now = share.until
			then.revealBySOS()
		}
	}
	s.now = end
	s.revealBySOS()
}

// allowedTo returns how precisely a viewer may see a fix that is taken now.
func (s *leakScript) allowedTo(viewer string) presence.Mode {
	if s.blocked[viewer] || viewer == "rex" && s.roomOff {
		return presence.None
	}
	return max(s.shares[""].at(s.now), s.shares[viewer].at(s.now))
}

func (s *leakScript) reveal(f *twinFix) {
	for _, viewer := range s.viewers {
		f.allowed = min(f.allowed, s.allowedTo(viewer))
	}
}

// revealBySOS is the exemption that an SOS "shows the newest position that Kith can reach", as
// precisely as the present shares allow.
func (s *leakScript) revealBySOS() {
	if !s.sos || !slices.Contains(s.viewers, "bob") {
		return
	}
	mode := s.allowedTo("bob")
	for _, fixes := range s.sent {
		if mode == presence.Exact {
			fixes[len(fixes)-1].allowed = mode
			continue
		}
		// The area may be that of an earlier fix, behind which the newest one waits as a jump.
		mayBeHeld := s.now <= fixes[len(fixes)-1].received+s.jumpHold
		for i, f := range slices.Backward(fixes) {
			f.allowed = min(f.allowed, mode)
			// A rough fix is deferred only if the good one before it has not been held as a jump.
			if i+1 < len(fixes) && fixes[i+1].received <= f.received+s.jumpHold {
				mayBeHeld = mayBeHeld || f.accuracy == goodFix && fixes[i+1].accuracy != goodFix
			}
			if !mayBeHeld && s.replacesEarlier(f, mode) {
				break
			}
		}
	}
}

// replacesEarlier reports whether no earlier fix can be the current position instead of f.
func (s *leakScript) replacesEarlier(f *twinFix, mode presence.Mode) bool {
	mayBeDeferred, awaitsTick := f.accuracy != goodFix, mode == presence.Area && s.now-f.received <= areaTick
	return !mayBeDeferred && !awaitsTick
}

// take has a device take a fix, without sending it. It is at the same point in both runs.
func (s *leakScript) take(device string, at geo.Point, accuracy int) *twinFix {
	f := &twinFix{seq: len(s.fixes) + 1, taken: s.now, accuracy: accuracy, at: [2]geo.Point{at, at}, allowed: presence.None}
	s.reveal(f)
	s.fixes, s.unsent[device] = append(s.fixes, f), append(s.unsent[device], f)
	s.steps = append(s.steps, leakStep{s.now, func() string { return device + " takes " + f.String() }, func(*leakWorld) {}})
	return f
}

func (f *twinFix) String() string {
	text := fmt.Sprintf("fix %d at %s ±%d m", f.seq, spotName(f.at[0]), f.accuracy)
	if f.at[0] == f.at[1] {
		return text
	}
	return fmt.Sprintf("%s, which is withheld (%v) and moved to %s", text, f.allowed, spotName(f.at[1]))
}

// mayMove reports whether the viewers are not allowed to tell the two positions of f apart.
func (f *twinFix) mayMove() bool {
	switch f.allowed {
	case presence.None:
		return true
	case presence.Area:
		return presence.AreaGrid.Snap(f.at[0]) == presence.AreaGrid.Snap(f.at[1])
	}
	return f.at[0] == f.at[1]
}

func (s *leakScript) upload(device string) {
	fixes := s.unsent[device]
	if len(fixes) == 0 {
		return
	}
	for _, f := range fixes {
		f.received = s.now
	}
	s.unsent[device], s.sent[device] = nil, append(s.sent[device], fixes...)
	s.step(func(w *leakWorld) { w.upload(device, fixes) }, "%s uploads", device)
}

// report is take and upload.
func (s *leakScript) report(device string, at geo.Point, accuracy int) *twinFix {
	f := s.take(device, at, accuracy)
	s.upload(device)
	return f
}

// repeat sends the last fixes of a device again, as after a lost acknowledgement.
func (s *leakScript) repeat(device string, count int) {
	if fixes := s.sent[device]; len(fixes) > 0 {
		fixes = fixes[max(0, len(fixes)-count):]
		s.step(func(w *leakWorld) { w.upload(device, fixes) }, "%s repeats its last %d fixes", device, len(fixes))
	}
}

// still is the exemption "Her phone reports that she is still there, so that spot is shown as her
// present position": that takes the device's last fix again.
func (s *leakScript) still(device string) {
	s.connect(device)
	s.upload(device)
	if fixes := s.sent[device]; len(fixes) > 0 {
		s.reveal(fixes[len(fixes)-1])
	}
	s.step(func(w *leakWorld) { w.devices[device].send(msg{"type": "still"}) }, "%s is still", device)
}

func (s *leakScript) connect(device string) {
	if !s.connected[device] {
		s.connected[device] = true
		s.step(func(w *leakWorld) { w.connect(device) }, "%s connects", device)
	}
}

func (s *leakScript) hangUp(device string) {
	if s.connected[device] {
		s.connected[device] = false
		s.step(func(w *leakWorld) { w.hangUp(device) }, "%s hangs up", device)
	}
}

// share changes ann's share with a friend, or with everyone ("").
func (s *leakScript) share(friend string, mode presence.Mode) { s.shareFor(friend, mode, 0, 0) }

func (s *leakScript) shareFor(friend string, mode presence.Mode, lasts time.Duration, then presence.Mode) {
	share, text := timedShare{mode: mode, then: then}, mode.String()
	if lasts != 0 {
		share.until = s.now + lasts - 500*time.Millisecond // between two events
		text = fmt.Sprintf("%v for %v, then %v,", mode, lasts, then)
	}
	s.shares[friend] = share
	s.step(func(w *leakWorld) { w.share(friend, share) }, "ann shares %s with %q", text, friend)
}

// toggleBlock blocks a viewer, or lifts the block. With byViewer, the viewer blocks ann.
func (s *leakScript) toggleBlock(viewer string, byViewer bool) {
	by, of, op := "ann", viewer, "block"
	if byViewer {
		by, of = of, by
	}
	if s.blocked[viewer] = !s.blocked[viewer]; !s.blocked[viewer] {
		op = "unblock"
	}
	s.step(func(w *leakWorld) {
		w.choose(by, msg{"type": "friend", "op": op, "user": of})
		if op == "unblock" && viewer == "bob" {
			w.tw.befriend("ann", "bob")
		}
	}, "%s %ss %s", by, op, of)
}

func (s *leakScript) toggleRoomPosition() {
	on := s.roomOff
	s.roomOff = !on
	s.step(func(w *leakWorld) {
		w.choose("ann", msg{"type": "room", "op": "position", "room": leakRoom, "on": on})
	}, "ann sets her position in the room to %t", on)
}

func (s *leakScript) toggleSOS() {
	on := !s.sos
	s.sos = on
	s.step(func(w *leakWorld) { w.choose("ann", msg{"type": "sos", "on": on}) }, "ann sets her SOS to %t", on)
}

func (s *leakScript) addPlace(name string, at geo.Point) {
	lat, lng := at.Degrees()
	s.step(func(w *leakWorld) {
		w.ann().ok("PUT", "/v1/me/places/"+name, msg{"name": name, "lat": lat, "lng": lng, "radius_m": 150})
	}, "ann adds the place %s at %s", name, spotName(at))
}

// probe has bob claim a position and choose a radius.
func (s *leakScript) probe(at geo.Point, radius int) {
	s.step(func(w *leakWorld) { w.probe(at, radius) }, "bob stands at %s with a radius of %d m", spotName(at), radius)
}

func (s *leakScript) poll() { s.step((*leakWorld).poll, "the viewers read over HTTP") }

func (s *leakScript) reconnectViewers() { s.step((*leakWorld).connectViewers, "the viewers reconnect") }

func (s *leakScript) restart(crash bool) {
	clear(s.connected)
	s.step(func(w *leakWorld) { w.restart(crash) }, "the node restarts, after a crash: %t", crash)
	s.wait(30 * time.Second)
	s.reconnectViewers()
}
