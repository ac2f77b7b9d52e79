package scenarios

import (
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

// dayWorld is a node with a family's settings, ann's devices, and bob, who watches from her home.
// It records what the node has received.
type dayWorld struct {
	ann     *annsDay
	tw      *town
	began   time.Time
	now     time.Duration
	devices []*dayDevice
	bob     *dayFriend
	fixes   map[degrees]*dayFix
	sent    []dayReport // on one node, the same as reports
	reports []dayReport
	sos     bool
	lines   []string

	annID     presence.UserID
	rules     map[model.DeviceID]string // the last line of noteRules about each device
	explained int                       // the length of lines at the last noteRules

	// The rest is for a cluster.

	faults *faultDriver
	ada    *dayFriend
	calls  []*backgroundCall // that are not answered yet
}

// dayFix is a measurement. Its coordinates are unique, and identify it when a friend sees it.
type dayFix struct {
	device     *dayDevice
	at         spot
	acc, speed float64 // a negative speed is not sent
	stray      bool    // it is much further off than acc says
	seq        int
	taken      time.Duration
	claims     []time.Duration // dayReport.made of each of its reports that the node may have
}

// dayReport says that a device was at a fix when the report was made.
type dayReport struct {
	*dayFix
	kind           string // fix, or still
	made, received time.Duration
}

const metresPerDegreeEast = 67_691 // at the latitude of the origin

func roundedDegrees(lat, lng float64) degrees {
	return degrees{math.Round(lat*1e6) / 1e6, math.Round(lng*1e6) / 1e6}
}

func (s spot) degrees() degrees { return roundedDegrees(latNorth(s.y), 13.4+s.x/metresPerDegreeEast) }
func (s spot) text() string     { return fmt.Sprintf("(%.0f,%.0f)", s.x, s.y) }

func dayClock(t time.Duration) string { return time.Time{}.Add(t).Format(time.TimeOnly) }

func newDayWorld(tw *town, changes ...func(*config.Config)) *dayWorld {
	tw.opt.Log, tw.settings.StatsEvery = slog.New(slog.NewJSONHandler(&tw.log, &slog.HandlerOptions{Level: slog.LevelWarn})), time.Hour
	// The phase of periodic jobs differs between processes. Start at the same phase and time in each.
	time.Sleep(task.UntilTick(time.Hour))
	tw.now.by.Store(int64(time.Until(dawn.AddDate(-1, 0, 1))))
	tw.start(append(changes, defaultPresence, keepingLastKnown, often)...)
	tw.befriend("ann", "bob")
	tw.befriend("ann", "fay")
	w := &dayWorld{ann: &annsDay{tw: tw}, tw: tw, fixes: map[degrees]*dayFix{}, annID: tw.id("ann"), rules: map[model.DeviceID]string{}}
	if tw.cluster != nil {
		w.faults = &faultDriver{tw: tw, note: w.note}
		tw.befriend("ann", "ada")
	}
	w.watch()
	w.began = tw.now.now().Truncate(time.Minute).Add(time.Minute + 137*time.Millisecond)
	tw.later(w.began.Sub(tw.now.now()))
	return w
}

func (w *dayWorld) note(format string, args ...any) {
	w.lines = append(w.lines, dayClock(w.now)+" "+fmt.Sprintf(format, args...))
}

// noteRules logs the rule that has let each device lead or has refused it, if that has changed.
func (w *dayWorld) noteRules() {
	if len(w.devices) < 2 || len(w.lines) == w.explained {
		return
	}
	for _, n := range w.tw.nodes() {
		// Only her home is asked, because a question to other nodes would wait for the faults of their links.
		if session, _ := n.Views.Here(w.tw.t.Context(), w.annID); session == 0 {
			continue
		}
		ann, _, _ := n.Views.Inspect(w.tw.t.Context(), w.annID, true)
		for _, d := range ann.Devices {
			verdict := "does not lead"
			if d.Leads {
				verdict = "leads"
			}
			line := fmt.Sprintf("RULE   %s %s: %s", d.Device, verdict, d.Rule)
			if d.Rule != "" && line != w.rules[d.Device] {
				w.note("%s", line)
			}
			w.rules[d.Device] = line
		}
	}
	w.explained = len(w.lines)
}

// settle lets the node deliver what is due. The rest of a step is skipped, which saves its idle polls.
func (w *dayWorld) settle() {
	if w.tw.wait(0); w.sos {
		w.tw.wait(time.Second) // its positions pass through the store
	}
	w.noteRules()
	for _, f := range w.maps() {
		f.read()
	}
}

// maps returns the friends whose maps stay open.
func (w *dayWorld) maps() []*dayFriend {
	if w.ada == nil {
		return []*dayFriend{w.bob}
	}
	return []*dayFriend{w.bob, w.ada}
}

func (w *dayWorld) nextStep() {
	w.now += dayStep
	left := w.began.Add(w.now).Sub(w.tw.now.now())
	if w.faults == nil {
		require.Positive(w.tw.t, left, "the node took longer than a step to answer")
		w.tw.later(left)
	} else {
		require.Greater(w.tw.t, left, -time.Minute, "a node took too long to start")
		w.faults.pass(left, w.tend)
	}
	if w.now%(9*time.Minute) == 0 {
		for _, f := range w.maps() {
			f.socket.send(msg{"type": "still"})
		}
	}
}

// share takes two seconds, so that no fix is within the second of the change.
func (w *dayWorld) share(mode precision) {
	w.note("ann shares %s", mode)
	w.tw.wait(2 * time.Second)
	w.ann.choose("ann", msg{"type": "share", "mode": mode.String()})
	w.tw.wait(task.Grid)
}

func (w *dayWorld) restart(crash bool) {
	w.note("RESTART, crash: %t", crash)
	if w.tw.wait(3 * time.Second); crash { // the periodic writers have missed the skipped time
		w.tw.kill(0)
	}
	w.tw.close()
	for _, d := range w.devices {
		d.hangUp()
	}
	w.tw.open()
	w.watch()
}

// dayFriend is an open map.
type dayFriend struct {
	w              *dayWorld
	name           string
	socket         *rawClient
	near, far, sos *dayMarker
	lastDot        *dayFix
	earlierDot     *dayFix // lastDot before the step dotStep
	dotStep        time.Duration
	received       []*dayMarker // including those that were replaced at once
	alarmed        bool         // ann's SOS is on, with or without a position
	connected      time.Time    // zero while a fault keeps the map from connecting
}

// dayMarker is a position of ann on a map.
type dayMarker struct {
	kith.Friend // State is "sos" for an SOS
	at          spot
	acc         float64
	dated       time.Duration
	fix         *dayFix // nil for a cell
	after       *dayFix // of the dot that the friend had before the step in which this SOS arrived
}

func (m *dayMarker) live() bool { return m != nil && (m.State == "live" || m.State == "idle") }

func (m *dayMarker) String() string {
	if m == nil {
		return "nothing"
	}
	source := m.Precision
	if m.fix != nil {
		source = fmt.Sprintf("%s#%d", m.fix.device.name, m.fix.seq)
	}
	return fmt.Sprintf("%s %s %s±%.0f ts %s", m.State, source, m.at.text(), m.acc, dayClock(m.dated))
}

func (w *dayWorld) openMap(name string) *dayFriend {
	f := &dayFriend{w: w, name: name, socket: w.tw.user(name), connected: w.tw.now.now()}
	f.socket.send(msg{"type": "far", "on": true})
	w.tw.wait(task.Grid)
	f.read()
	return f
}

func (w *dayWorld) watch() {
	w.bob = w.openMap("bob")
	w.bob.socket.at(0)
	if w.faults != nil {
		w.ada = w.openMap("ada")
		w.ada.socket.at(0)
	}
	w.settle()
}

// glance opens and closes the map of a friend who has no position, and therefore only a far list.
func (w *dayWorld) glance(name string) *dayFriend {
	f := w.openMap(name)
	f.socket.hangUp()
	w.tw.wait(0)
	f.socket.takeUnread() // the close
	return f
}

func (s *rawClient) takeUnread() (frames []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	frames, s.unread = s.unread, nil
	return frames
}

func (f *dayFriend) dot() *dayMarker {
	if f.near != nil {
		return f.near
	}
	return f.far
}

func (f *dayFriend) read() {
	t := f.w.tw.t
	for _, text := range f.socket.takeUnread() {
		switch typeOf(text) {
		case "friends":
			m := decodeAs[kith.Friends](t, text)
			f.update(&f.near, m.Full || len(m.Gone) > 0, m.Near...)
		case "far":
			m := decodeAs[struct {
				Full      bool
				Far, Gone []kith.Friend
			}](t, text)
			f.update(&f.far, m.Full || len(m.Gone) > 0, m.Far...)
		case "sos":
			m := decodeAs[kith.Friend](t, text)
			if m.State, f.sos = "sos", nil; m.Lat != 0 {
				f.update(&f.sos, true, m)
				f.sos.after = f.dotBeforeStep()
			}
			f.alarmed = decodeAs[kith.SOS](t, text).On
		case "connected":
			f.resume()
		case "closed", "error":
			require.True(t, f.w.tw.disturbed(), "the map of %s has failed: %s", f.name, text)
			f.w.note("    -> %s gets %s", f.name, text)
			f.connected = time.Time{}
			f.socket.hangUp()
		}
	}
}

// dotBeforeStep leaves out the dots of this step, which may overtake an SOS on its way through the store.
func (f *dayFriend) dotBeforeStep() *dayFix {
	if f.dotStep == f.w.now {
		return f.earlierDot
	}
	return f.lastDot
}

// update relies on ann being the viewer's only friend.
func (f *dayFriend) update(marker **dayMarker, remove bool, items ...kith.Friend) {
	if remove {
		*marker = nil
	}
	for _, item := range items {
		m := &dayMarker{Friend: item, at: spot{(item.Lng - 13.4) * metresPerDegreeEast, (item.Lat - 52.5) * 111_195}}
		if m.dated = time.UnixMilli(item.TS).Sub(f.w.began).Round(time.Second); item.Accuracy != nil {
			m.acc = *item.Accuracy
		}
		if item.Precision == "exact" {
			m.fix = f.w.fixes[roundedDegrees(item.Lat, item.Lng)]
			require.NotNil(f.w.tw.t, m.fix, "no device has reported %s", m)
		}
		if *marker, f.received = m, append(f.received, m); marker != &f.sos {
			f.earlierDot = f.dotBeforeStep()
			f.lastDot, f.dotStep = m.fix, f.w.now
		}
	}
}
