package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// annsDay is one world of TestForbiddenPositions.
type annsDay struct {
	oracle
	tw      *town
	rng     *rand.Rand
	devices []*annsDevice
	sockets map[string]*rawClient // of the watchers
	tracked chan degrees          // what the room's actor has received
	cells   map[string][]geo.Point
	blocks  map[[2]string]bool
	sos     bool
	backup  string
	shown   map[string]int // by channel
	story   []string

	link       *annsLink
	endedLinks []followLink
	arrivals   annsArrivals

	introductions annsIntroductions

	markers map[string]*annsMarker // by watcher
	faults  *faultDriver           // nil = one node
	cluster annsCluster

	wasRefused bool // a choice has met a full store
}

type annsDevice struct {
	name   string
	socket *rawClient // nil = it reports over HTTP
	queue  []msg
	fixes  []*markedFix

	reported time.Time
	// unsure is its last fix if one of two sessions may have missed it. Stills then include it, as
	// docs/clients.md requires for any new session. Otherwise they omit it, which is the harder case.
	unsure msg
	// After a refused restriction, so does the first still of a socket that has not sent that fix.
	last   msg
	sentBy *rawClient // nil = HTTP
}

func degreesOf(p geo.Point) degrees {
	return degrees{float64(p.Lat) / geo.Units, float64(p.Lng) / geo.Units}
}

func newAnnsDay(tw *town, seed uint64) *annsDay {
	d := &annsDay{
		tw: tw, rng: rand.New(rand.NewPCG(seed, 72)), devices: []*annsDevice{{name: "phone"}, {name: "tablet"}},
		sockets: map[string]*rawClient{}, tracked: make(chan degrees, 1000), blocks: map[[2]string]bool{}, shown: map[string]int{},
		markers: map[string]*annsMarker{},
	}
	tw.t.Cleanup(func() {
		if tw.t.Failed() {
			tw.t.Log("the events were:\n" + strings.Join(d.story, "\n"))
		}
	})
	d.wishes = wishes{shares: map[string]grant{}, blocked: map[string]bool{}, reverse: map[string]bool{}, off: map[string]bool{}, refused: map[string]time.Time{}}
	d.findCells()
	newTracker := func(uint64, time.Time) actors.Core { return tracker(d.tracked) }
	tw.opt.Kinds = []node.Kind{{Spec: host.Spec{Kind: actors.FirstAppKind, Name: "tracker", New: newTracker}, Scope: node.Room}}
	tw.start(often, memberInvites, func(c *config.Config) {
		c.Presence.Far, c.Presence.LastKnown, c.Presence.Mutual = true, 24*time.Hour, seed%4 != 3
		c.Presence.KeepArrivals, c.Presence.Dwell = 168*time.Hour, time.Duration(seed%3)*15*time.Second
		c.Strangers.MinPeople, c.Strangers.RadiusM = 1, 8000
	})
	tw.wait(137 * time.Millisecond) // the times of fixes are not whole seconds
	for _, friend := range annsFriends {
		tw.befriend("ann", friend)
	}
	operator := tw.holder(nodetest.Key, anyNode)
	operator.ok("PUT", "/v1/rooms/plain", msg{"owner": "bob", "open": true})
	operator.ok("PUT", "/v1/rooms/kept", msg{"owner": "bob", "keep": true, "open": true})
	operator.ok("PUT", "/v1/rooms/trip", msg{"owner": "bob", "keep": true, "kind": "tracker", "open": true})
	olga := tw.user("olga")
	olga.look("kept")
	olga.hangUp()
	d.enterWithInvites()
	d.reconnectWatchers()
	d.replaceLink()
	d.choose("ann", append(joins(), msg{"type": "strangers", "on": true, "for_s": 86_400, "linger": seed%2 == 0})...)
	if tw.cluster != nil {
		d.beginFaults(seed)
	}
	return d
}

func (d *annsDay) enterWithInvites() {
	for user, inviter := range invitedBy {
		s := d.tw.user(user)
		for _, room := range annsRooms {
			created := decodeAs[msg](d.tw.t, d.tw.ask(inviter, "POST", "/v1/rooms/"+room+"/invites", msg{}))
			s.do("join", msg{"room": room, "invite": created["invite"]})
		}
		s.hangUp()
	}
}

// findCells lists the cells in two rings around the watchers. A stranger learns only the ring.
func (d *annsDay) findCells() {
	origin := presence.AreaGrid.Snap(geo.Point{Lat: 52.5 * geo.Units, Lng: 13.4 * geo.Units})
	d.cells = map[string][]geo.Point{}
	for bucket, ring := range map[string][2]float64{"2-5": {2300, 4700}, "5-8": {5300, 7000}} {
		for i := range 2000 {
			cell := presence.AreaGrid.Snap(geo.Offset(origin, ring[0]+float64(i%5)*500, float64(i)))
			if away := geo.Distance(origin, cell); ring[0] < away && away < ring[1] && !slices.Contains(d.cells[bucket], cell) {
				d.cells[bucket] = append(d.cells[bucket], cell)
			}
		}
	}
}

func (d *annsDay) note(format string, args ...any) {
	d.story = append(d.story, d.tw.now.now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

func oneOf[T any](d *annsDay, all ...T) T { return all[d.rng.IntN(len(all))] }

// step does one thing at random, and lets time pass.
func (d *annsDay) step() {
	device := d.devices[d.rng.IntN(4)/3]
	switch n := d.rng.IntN(100); {
	case n < 3 && d.faults.calmFor(recovery): // a node that is unreachable does not learn of a refusal
		choice, overHTTP := oneOf(d, annsRestrictions...), d.rng.IntN(2) == 0
		// The oracle of links expects to be told of an end before it happens.
		if n == 0 || choice["type"] == "link" {
			d.attempt(choice, overHTTP, device)
		} else {
			d.attemptUntilStored(choice, overHTTP, device)
		}
	case n < 26:
		if d.take(device, d.rng.IntN(8) == 0); d.rng.IntN(3) > 0 {
			d.upload(device)
		}
	case n < 31:
		d.upload(device)
	case n < 36:
		d.still(device)
	case n < 42 && device.socket == nil:
		d.connect(device)
	case n < 42:
		d.hangUp(device)
	case n < 62:
		friend, mode := oneOf(d, append([]string{"", "", ""}, annsFriends...)...), oneOf(d, noPosition, theCell)
		if d.shares[friend].at(d.tw.now.now()) != thePoint || d.rng.IntN(6) == 0 {
			mode = oneOf(d, theCell, thePoint, thePoint, thePoint)
		}
		d.share(friend, mode, oneOf(d, 0, 0, 20*time.Second, 3*time.Minute), oneOf(d, noPosition, theCell, thePoint, thePoint, thePoint))
	case n < 69:
		pair := oneOf(d, [2]string{"ann", "bob"}, [2]string{"ann", "sam"}, [2]string{"rex", "ann"})
		d.block(pair[0], pair[1], !d.blocks[pair])
	case n < 75:
		room := oneOf(d, annsRooms...)
		d.position(room, d.off[room])
	case n < 77:
		d.rejoin(oneOf(d, annsRooms...))
	case n < 79 && d.faults.calmFor(recovery): // its age would be wrong if the call had to wait
		d.hideOffline(device)
	case n < 83:
		d.toggleSOS()
	case n < 85:
		d.replaceLink()
	case n < 92:
		d.poll()
	case n < 95:
		d.reconnectWatchers()
	case !d.faults.calmFor(0):
	default:
		oneOf(d, d.crash, d.restore, d.restore, func() { d.restart("restart", d.tw.close) })()
	}
	d.pass(oneOf[time.Duration](d, 2, 2, 2, 2, 2, 2, 10, 10, 40, 40, 40, 310, 700) * time.Second)
}

func (d *annsDay) pass(span time.Duration) {
	d.tw.wait(time.Second)
	d.check()
	if d.faults == nil {
		d.tw.later(span - 2*time.Second)
	} else {
		d.faults.pass(span-2*time.Second, d.tend)
	}
	d.tw.wait(time.Second)
	d.check()
}

// take has a device take a fix in an unused cell, and queue it.
func (d *annsDay) take(device *annsDevice, coarse bool) *markedFix {
	now := d.frozen(d.tw.now.now())
	f := &markedFix{bucket: "2-5", taken: []wishes{now}}
	if now.held() || now.allow([]string{"sam"}, "") == noPosition {
		f.bucket = "5-8"
	}
	d.place(device, f, coarse)
	return f
}

func (d *annsDay) place(device *annsDevice, f *markedFix, coarse bool) {
	cells := d.cells[f.bucket]
	i := d.rng.IntN(len(cells))
	f.cell, f.point = degreesOf(cells[i]), degreesOf(geo.Offset(cells[i], 90, 40))
	d.cells[f.bucket] = slices.Delete(cells, i, i+1)
	d.note("%s takes fix %d, coarse: %t", device.name, len(d.fixes), coarse)
	d.fixes, device.fixes = append(d.fixes, f), append(device.fixes, f)
	device.queue = append(device.queue, msg{
		"seq": len(d.fixes), "ts": f.taken[0].when.UnixMilli(), "lat": f.point.lat, "lng": f.point.lng, "acc": map[bool]int{false: 10, true: 1500}[coarse],
	})
}

// upload sends the queue of a device.
func (d *annsDay) upload(device *annsDevice) {
	if len(device.queue) == 0 {
		return
	}
	d.note("%s uploads", device.name)
	if now := d.frozen(d.tw.now.now()); now.held() { // an earlier fix would be a new position too
		for _, f := range device.fixes[len(device.fixes)-len(device.queue):] {
			maps.Copy(f.taken[0].refused, now.refused)
		}
	}
	d.noteReport(device)
	if device.socket != nil {
		device.socket.send(msg{"type": "fixes", "fixes": device.queue})
		last := float64(device.queue[len(device.queue)-1]["seq"].(int))
		d.survives(device, device.socket.awaitOrClosed("ack", func(m msg) bool { return m["seq"] == last }))
	}
	if device.socket == nil {
		d.tw.ask("ann", "POST", "/v1/fixes", msg{"device": device.name, "fixes": device.queue})
	}
	for _, f := range device.fixes[:len(device.fixes)-1] {
		if f.replaced.IsZero() {
			f.replaced = d.tw.now.now()
		}
	}
	device.last, device.sentBy = device.queue[len(device.queue)-1], device.socket
	if device.unsure = nil; d.mayHaveTwoHomes() {
		device.unsure = device.last
	}
	device.queue = nil
}

// still says that the device is still at its last fix, which is as good as taking it again.
func (d *annsDay) still(device *annsDevice) {
	d.connect(device)
	d.upload(device)
	d.connect(device) // a fault may have ended the socket
	d.note("%s is still", device.name)
	d.noteReport(device)
	if n := len(device.fixes); n > 0 {
		device.fixes[n-1].taken = append(device.fixes[n-1].taken, d.frozen(d.tw.now.now()))
	}
	frame := msg{"type": "still"}
	maps.Copy(frame, device.unsure)
	if mayBeHeld := d.wasRefused || d.tw.disturbed(); mayBeHeld && device.sentBy != device.socket {
		maps.Copy(frame, device.last)
		device.sentBy = device.socket
	}
	delete(frame, "seq")
	device.socket.send(frame)
}

func (d *annsDay) connect(device *annsDevice) {
	if device.socket != nil && device.socket.over.Load() {
		d.survives(device, msg{"type": "closed"})
	}
	for device.socket == nil {
		d.note("%s connects", device.name)
		device.socket = d.tw.as("ann", anyNode).connectWith(msg{"token": d.tw.token("ann"), "device": device.name, "rooms": true})
		for _, join := range joins() {
			if !d.survives(device, device.socket.tryRequest(join)) {
				break
			}
			d.replaceRefused(join)
		}
	}
}

// survives reports whether the socket is still open after an answer. Only a fault may end it.
func (d *annsDay) survives(device *annsDevice, answer msg) bool {
	if answer["type"] != "closed" {
		return true
	}
	require.True(d.tw.t, d.tw.disturbed(), "the socket of the %s has ended: %v", device.name, answer)
	d.hangUp(device)
	return false
}

func (d *annsDay) hangUp(device *annsDevice) {
	if device.socket != nil {
		d.note("%s hangs up", device.name)
		device.socket.hangUp()
		device.socket = nil
	}
}

// choose sends frames from a device that never reports, and returns whether the last was accepted.
func (d *annsDay) choose(user string, frames ...msg) (ok bool) {
	return d.chooseAnew(user, func() []msg { return frames })
}

// chooseAnew is choose with frames that depend on the time. After a fault's refusal, it begins again.
func (d *annsDay) chooseAnew(user string, frames func() []msg) bool {
	for began := time.Now(); ; d.tw.wait(2 * time.Second) {
		if ok, answered := d.tryChoices(user, frames); answered {
			return ok
		}
		require.Less(d.tw.t, time.Since(began), 2*patience, "the choice is never accepted")
	}
}

func (d *annsDay) tryChoices(user string, frames func() []msg) (ok, answered bool) {
	s := d.tw.as(user, anyNode).connect("laptop")
	defer s.hangUp()
	for _, frame := range frames() {
		answer := s.tryRequest(frame)
		d.note("%s: %v: %v", user, frame, cmp.Or(answer["code"], answer["type"]))
		disrupted := answer["type"] == "closed" || answer["temporary"] == true
		if disrupted && d.tw.disturbed() {
			return false, false
		}
		// A block or a restore may have ended a friendship.
		require.True(d.tw.t, answer["type"] == "ok" || answer["code"] == "not_found", "%v: %v", frame, answer)
		if ok = answer["type"] == "ok"; user == "ann" {
			d.replaceRefused(frame)
		}
	}
	return ok, true
}

func (d *annsDay) share(friend string, mode precision, lasts time.Duration, then precision) {
	g, frame := grant{set: true, first: mode, then: then}, msg{"type": "share", "mode": mode.String()}
	if friend != "" {
		frame["user"] = friend
	}
	dated := func() []msg {
		if lasts != 0 {
			g.until = d.tw.now.now().Add(lasts - 500*time.Millisecond)
			frame["until"], frame["then"] = g.until.UnixMilli(), then.String()
		}
		return []msg{frame}
	}
	if d.chooseAnew("ann", dated) {
		d.shares[friend] = g
	}
}

// hideOffline is a hide that begins and ends without a network. The choice precedes the backlog.
func (d *annsDay) hideOffline(device *annsDevice) {
	began := d.tw.now.now()
	d.pass(10 * time.Second)
	f := &markedFix{bucket: "5-8", taken: []wishes{d.frozen(d.tw.now.now())}}
	f.taken[0].shares[""] = grant{set: true}
	d.place(device, f, false)
	d.pass(20 * time.Second)
	hide := msg{"type": "share", "mode": "none", "until": began.Add(15 * time.Second).UnixMilli(), "then": "exact", "age_ms": 30_000}
	d.note("late: %v: %s", hide, d.tw.ask("ann", "POST", "/v1/me/choices", msg{"choice": hide}))
	d.replaceRefused(hide)
	d.upload(device)
}

func (d *annsDay) block(by, of string, on bool) {
	other := map[bool]string{true: of, false: by}[by == "ann"]
	if d.choose(by, msg{"type": "friend", "op": map[bool]string{true: "block", false: "unblock"}[on], "user": of}) {
		d.blocks[[2]string{by, of}], d.blocked[other], d.reverse[other] = on, on, by != "ann"
	}
	if !on && slices.Contains(annsFriends, other) {
		d.tw.befriend("ann", other)
	}
}

func (d *annsDay) position(room string, on bool) {
	if d.choose("ann", msg{"type": "room", "op": "position", "room": room, "on": on}) {
		d.off[room] = !on
	}
}

// rejoin leaves a room and joins it, which turns its position on.
func (d *annsDay) rejoin(room string) {
	d.choose("ann", msg{"type": "room", "op": "leave", "room": room}, msg{"type": "room", "op": "join", "room": room})
	d.off[room] = false
}

func (d *annsDay) toggleSOS() {
	if d.sos = !d.sos; d.sos {
		d.sosSince = d.tw.now.now()
	}
	d.choose("ann", msg{"type": "sos", "on": d.sos})
}

func (d *annsDay) reconnectWatchers() {
	d.note("the watchers connect")
	if len(d.sockets) > 0 {
		d.check()
	}
	for _, w := range watchers {
		if old := d.sockets[w.user]; old != nil {
			old.hangUp()
		}
		d.watch(w, d.tw.user(w.user))
		d.tw.wait(0)
	}
	d.reconnectViewer()
}

func (d *annsDay) watch(w watcher, s *rawClient) {
	s.at(w.north)
	for _, frame := range w.frames {
		s.send(frame)
	}
	d.sockets[w.user], d.markers[w.user] = s, &annsMarker{}
}

func (d *annsDay) restart(how string, stop func()) {
	d.note("%s", how)
	stop()
	d.forgetRefused()
	for _, device := range d.devices {
		d.hangUp(device)
	}
	d.tw.open()
	d.faults.restarted()
	d.reconnectWatchers()
}

func (d *annsDay) crash() {
	d.restart("crash", func() {
		for i := range d.tw.slots {
			d.tw.kill(i)
		}
	})
}

// restore takes a backup, or returns to the one that was taken. The oracle keeps ann's latest choices.
func (d *annsDay) restore() {
	t, file := d.tw.t, filepath.Join(d.tw.cfg.Node.Data, "kith.db")
	if d.backup == "" {
		d.note("backup")
		d.backup = filepath.Join(t.TempDir(), "backup.db")
		require.NoError(t, sqlite.Backup(t.Context(), file, d.backup))
		return
	}
	d.restart("restore", func() {
		d.tw.close()
		report, err := sqlite.Restore(t.Context(), d.backup, file, sqlite.RestoreOptions{Aside: d.backup + ".replaced", Now: d.tw.now.now()})
		require.NoError(t, err)
		require.NoError(t, report.Gap)
	})
	d.backup, d.sos = "", false
}
