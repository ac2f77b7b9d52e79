package scenarios

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/node/nodetest"
)

// dayStory is a short day that a test directs. Positions are metres north of home.
type dayStory struct {
	*dayWorld
	t                            *testing.T
	nearEvents                   *atomic.Int32 // friend.near webhooks
	app, sdk, page, tablet, desk *dayDevice
}

func tellStory(t *testing.T, name string, story func(*dayStory)) {
	t.Run(name, func(t *testing.T) {
		onOneNode(t, func(t *testing.T, tw *town) {
			// newBackend would reject the signatures, because the node's clock is ahead.
			near := new(atomic.Int32)
			b := backend{url: tw.serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				var e wire.Event
				if json.NewDecoder(r.Body).Decode(&e) == nil && e.Type == wire.FriendNear {
					near.Add(1)
				}
			}))}
			w := newDayWorld(tw, b.hooks)
			t.Cleanup(func() {
				if t.Failed() {
					t.Log("\n" + strings.Join(w.lines, "\n"))
				}
			})
			story(&dayStory{
				dayWorld: w, t: t, nearEvents: near, app: w.device("app", onPhone, true), sdk: w.device("sdk", onPhone, false),
				page: w.device("page", onPhone, false), tablet: w.device("tablet", onTablet, true), desk: w.device("desk", onLaptop, false),
			})
		})
	})
}

func fixNorth(metres float64) dayFix { return dayFix{at: spot{y: metres}, acc: 10, speed: -1} }

func (s *dayStory) pass(span time.Duration) {
	s.tw.wait(time.Second)
	for end := s.now + span; s.now < end; s.settle() {
		s.nextStep()
	}
}

// upload sends the queue of a device, and lets one step pass.
func (s *dayStory) upload(d *dayDevice) {
	if !d.tracker && d.socket == nil {
		d.connect()
	}
	d.flush()
	s.pass(dayStep)
}

func (s *dayStory) report(d *dayDevice, f dayFix) *dayFix {
	d.take(f)
	s.upload(d)
	return d.last
}

func (s *dayStory) at(d *dayDevice, north float64) *dayFix { return s.report(d, fixNorth(north)) }

func (s *dayStory) ping(d *dayDevice) {
	d.still()
	s.upload(d)
}

// drive reports five fixes on the way from the device's last one, and one after it has stopped.
func (s *dayStory) drive(d *dayDevice, to float64) {
	from := d.last.at.y
	for i := 1.0; i <= 5; i++ {
		s.pass(45 * time.Second)
		s.report(d, dayFix{at: spot{y: from + (to-from)*i/5}, acc: 10, speed: 10})
	}
	s.report(d, dayFix{at: spot{y: to}, acc: 10})
}

// commute has a device report from home, and then on the way to school.
func (s *dayStory) commute(d *dayDevice) {
	s.at(d, 0)
	s.drive(d, school)
}

// look opens the page for one fix.
func (s *dayStory) look(north float64) {
	s.at(s.page, north)
	s.page.hangUp()
}

func (s *dayStory) choose(d *dayDevice, north float64) {
	d.connect()
	d.lead()
	s.at(d, north)
}

func (s *dayStory) setShare(mode precision) {
	s.share(mode)
	s.pass(dayStep)
}

func (s *dayStory) shows(m *dayMarker, north float64) {
	s.t.Helper()
	require.True(s.t, m != nil && m.at.to(spot{y: north}) < 50, "want %.0f m north, got %s", north, m)
}

// liveAt checks an open map and a new one.
func (s *dayStory) liveAt(north float64) {
	s.t.Helper()
	for _, m := range []*dayMarker{s.bob.dot(), s.glance("fay").dot()} {
		s.shows(m, north)
		require.True(s.t, m.live(), "want a live position, got %s", m)
	}
}

// neverSaw requires that a map has received neither a fix nor its cell.
func (s *dayStory) neverSaw(friend *dayFriend, f *dayFix) {
	s.t.Helper()
	friend.read()
	for _, m := range friend.received {
		require.Greater(s.t, m.at.to(f.at), 1000.0, "%s has seen %s", friend.name, m)
	}
}

func TestDayStories_SOS(t *testing.T) {
	t.Parallel()
	tellStory(t, "does not return to the old fix of the page", func(s *dayStory) {
		s.look(0)
		s.commute(s.app)
		s.pass(10 * time.Minute)
		s.bob.received = nil
		s.page.connect()
		s.page.sos(true)
		s.pass(dayStep)
		s.shows(s.bob.sos, school)
		s.neverSaw(s.bob, s.page.last)
	})
	tellStory(t, "does not move an area to the old fix of a page that wakes with a coarse one", func(s *dayStory) {
		s.setShare(theCell)
		s.at(s.app, -9000)
		s.look(-9000)
		old := s.page.last
		s.drive(s.app, school)
		s.pass(6 * time.Minute)
		s.bob.received = nil
		s.page.connect()
		s.page.sos(true)
		s.report(s.page, dayFix{at: spot{y: school}, acc: 1400, speed: -1})
		s.at(s.page, school)
		s.pass(6 * time.Minute)
		s.neverSaw(s.bob, old)
		require.Less(s.t, s.bob.sos.at.to(spot{y: school}), float64(cellTolerance))
	})
	tellStory(t, "follows a page that had confirmed an old fix", func(s *dayStory) {
		s.at(s.page, 0)
		s.commute(s.app)
		s.ping(s.page)
		s.app.sos(true)
		s.pass(3 * time.Minute)
		s.report(s.page, dayFix{at: spot{y: school + 800}, acc: 10, speed: 10})
		s.shows(s.bob.sos, school+800)
	})
	for name, lock := range map[string]func(*dayDevice){"closed": (*dayDevice).hangUp, "frozen": func(*dayDevice) {}} {
		tellStory(t, "follows the app once the page is "+name, func(s *dayStory) {
			s.commute(s.app)
			s.page.connect()
			s.page.sos(true)
			s.report(s.page, dayFix{at: spot{y: school + 150}, acc: 10, speed: 10})
			lock(s.page)
			s.drive(s.app, 6000)
			s.shows(s.bob.sos, 6000)
		})
	}
}

func TestDayStories_AppAndPage(t *testing.T) {
	t.Parallel()
	lookAtSchool := func(s *dayStory) {
		s.look(0)
		s.commute(s.app)
		s.pass(15 * time.Minute)
		s.ping(s.app)
		s.look(school)
	}
	tellStory(t, "pings count after a look at the map", func(s *dayStory) {
		lookAtSchool(s)
		for range 5 {
			s.pass(14 * time.Minute)
			s.liveAt(school)
			s.ping(s.app)
		}
	})
	tellStory(t, "one fix moves her after a look at the map", func(s *dayStory) {
		lookAtSchool(s)
		s.pass(11 * time.Minute)
		s.at(s.app, school+900)
		s.liveAt(school + 900)
	})
	tellStory(t, "a ping updates the battery level", func(s *dayStory) {
		s.at(s.app, 0)
		s.pass(15 * time.Minute)
		s.app.battery = 9
		s.ping(s.app)
		s.liveAt(0)
		require.NotNil(s.t, s.bob.dot().Battery)
		assert.InDelta(s.t, 0.09, *s.bob.dot().Battery, 0.001)
	})
}

func TestDayStories_SeveralDevices(t *testing.T) {
	t.Parallel()
	tellStory(t, "a tablet confirms its return after she has left again", func(s *dayStory) {
		s.at(s.tablet, 1200)
		s.at(s.app, 1200)
		s.drive(s.app, 0)
		s.at(s.tablet, 0)
		s.drive(s.app, school)
		for range 4 {
			s.pass(10 * time.Minute)
			s.ping(s.app)
			s.at(s.tablet, 5)
			s.liveAt(school)
		}
	})
	for name, between := range map[string]func(*dayStory){"a pause": func(*dayStory) {}, "a restart": func(s *dayStory) { s.restart(false) }} {
		tellStory(t, "a chosen laptop leads after "+name, func(s *dayStory) {
			s.commute(s.app)
			s.pass(5 * time.Minute)
			s.choose(s.desk, 5000)
			between(s)
			s.bob.received = nil
			s.upload(s.desk)
			s.ping(s.desk)
			s.ping(s.app)
			s.liveAt(5000)
			s.neverSaw(s.bob, s.app.last)
		})
	}
	tellStory(t, "two moving devices do not alternate", func(s *dayStory) {
		for i := range 20 {
			if i == 3 {
				s.bob.received = nil
			}
			s.report(s.sdk, dayFix{at: spot{y: 300 * float64(i)}, acc: 10, speed: 10})
			s.report(s.tablet, dayFix{at: spot{y: -300 * float64(i)}, acc: 10, speed: 10})
		}
		require.GreaterOrEqual(s.t, len(s.bob.received), 17)
		for _, m := range s.bob.received {
			require.Equal(s.t, s.bob.dot().fix.device.name, m.fix.device.name)
		}
	})
}

func TestDayStories_TabletStaysAtHome(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*dayStory){
		"the phone reports":  func(s *dayStory) { s.ping(s.sdk) },
		"the phone is quiet": func(*dayStory) {},
		"the phone hangs up": func(s *dayStory) { s.sdk.hangUp() },
		"the node restarts": func(s *dayStory) {
			if s.sdk.socket != nil {
				s.restart(false)
			}
		},
	} {
		for transport, tracker := range map[string]bool{"over HTTP": true, "on a socket": false} {
			tellStory(t, transport+" while "+name, func(s *dayStory) {
				s.tablet.tracker = tracker
				s.at(s.tablet, 0)
				s.commute(s.sdk)
				s.bob.received = nil
				for range 9 {
					meanwhile(s)
					s.at(s.tablet, 10)
					s.pass(8 * time.Minute)
					s.ping(s.tablet)
					s.neverSaw(s.bob, s.tablet.last)
				}
				s.shows(s.glance("fay").dot(), school)
			})
		}
	}
}

func TestDayStories_RestrictedFix(t *testing.T) {
	t.Parallel()
	hide := func(s *dayStory) (secret *dayFix) {
		s.setShare(noPosition)
		secret = s.at(s.sdk, school)
		s.choose(s.desk, 0)
		s.setShare(thePoint)
		return secret
	}
	tellStory(t, "does not return with the lead", func(s *dayStory) {
		secret := hide(s)
		for range 11 {
			s.report(s.sdk, dayFix{at: spot{y: 500}, acc: 1500, speed: -1})
			s.ping(s.desk)
			s.pass(30 * time.Second)
		}
		s.sdk.lead()
		s.pass(time.Minute)
		s.neverSaw(s.bob, secret)
		s.neverSaw(s.glance("fay"), secret)
	})
	tellStory(t, "does not return with an SOS", func(s *dayStory) {
		secret := hide(s)
		for range 4 {
			s.pass(3 * time.Minute)
			s.ping(s.desk)
		}
		s.sdk.sos(true)
		s.pass(dayStep)
		s.neverSaw(s.bob, secret)
		s.shows(s.bob.sos, 0)
	})
	tellStory(t, "does not replace a coarse fix in a new session", func(s *dayStory) {
		s.at(s.tablet, 0)
		s.setShare(theCell)
		s.commute(s.app)
		s.pass(2 * time.Minute)
		last := s.report(s.app, dayFix{at: spot{y: 7000}, acc: 1500, speed: -1})
		s.setShare(thePoint)
		s.restart(false)
		s.at(s.tablet, 0)
		s.page.sos(true)
		s.pass(dayStep)
		for _, m := range s.bob.received {
			// The coarse fix is restricted too, but it was her position when the node stopped.
			require.False(s.t, m.fix != nil && m.fix.device == s.app && m.fix != last, "bob has seen %s", m)
		}
		s.shows(s.bob.sos, 7000)
	})
}

func TestDayStories_LateFix(t *testing.T) {
	t.Parallel()
	tellStory(t, "becomes the position with its own time", func(s *dayStory) {
		s.at(s.app, 0)
		s.pass(10 * time.Minute)
		late := s.app.take(fixNorth(school))
		s.pass(19 * time.Minute)
		s.upload(s.app)
		s.shows(s.bob.dot(), school)
		s.pass(28 * time.Minute) // an app's fix lasts 45 minutes
		s.page.sos(true)
		s.pass(dayStep)
		for _, m := range []*dayMarker{s.bob.dot(), s.glance("fay").dot(), s.bob.sos} {
			s.shows(m, school)
			assert.True(s.t, m.dated == late.taken && !m.live(), "%s", m)
		}
	})
	tellStory(t, "is not shown if it is from a suspension", func(s *dayStory) {
		s.at(s.app, 0)
		s.tw.operator(http.MethodPut, "/v1/users/ann/suspension", nil)
		s.pass(time.Minute)
		late := s.app.take(fixNorth(school))
		s.pass(19 * time.Minute)
		s.tw.operator(http.MethodDelete, "/v1/users/ann/suspension", nil)
		s.upload(s.app)
		s.neverSaw(s.glance("fay"), late)
		s.at(s.app, school)
		s.liveAt(school)
	})
	tellStory(t, "does not replace a later fix of an earlier session", func(s *dayStory) {
		s.at(s.sdk, 0)
		s.tablet.take(fixNorth(0))
		s.drive(s.sdk, school)
		s.sdk.hangUp()
		s.tw.wait(5 * time.Second)
		s.pass(19 * time.Minute)
		s.upload(s.tablet)
		s.shows(s.glance("fay").dot(), school)
	})
	tellStory(t, "is only the last known position once it is stale", func(s *dayStory) {
		s.at(s.sdk, 20_000)
		s.sdk.hangUp()
		s.pass(20 * time.Minute)
		late := s.sdk.take(fixNorth(school))
		s.pass(19 * time.Minute)
		s.bob.received = nil
		s.upload(s.sdk)
		s.pass(dayGrace)
		s.tw.wait(5 * time.Second)
		assert.Zero(s.t, s.nearEvents.Load(), "webhooks")
		for _, m := range s.bob.received {
			assert.False(s.t, m.live(), "%s", m)
		}
		for _, m := range []*dayMarker{s.bob.dot(), s.glance("fay").dot()} {
			s.shows(m, school)
			assert.Equal(s.t, late.taken, m.dated)
		}
		s.at(s.sdk, school)
		eventually(s.t, func() bool { return s.nearEvents.Load() > 0 }, "a new fix causes friend.near")
	})
}

func TestDayStories_LateFixKeepsItsAudience(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]func(*dayStory){
		"minutes later":   func(s *dayStory) { s.pass(19 * time.Minute) },
		"hours later":     func(s *dayStory) { s.pass(2 * time.Hour) },
		"after a restart": func(s *dayStory) { s.pass(2 * time.Hour); s.restart(false); s.pass(time.Minute) },
	} {
		for transport, tracker := range map[string]bool{" over HTTP": true, " on a socket": false} {
			tell := func(viewer string, before, after func(*dayStory)) func(*dayStory) {
				return func(s *dayStory) {
					s.app.tracker = tracker
					s.at(s.app, 0)
					s.app.hangUp()
					before(s)
					s.pass(5 * time.Minute)
					s.app.take(fixNorth(school))
					s.pass(time.Minute)
					after(s)
					delay(s)
					late := s.app.last
					s.uploadUnseenBy(viewer)
					seen := slices.ContainsFunc(s.bob.received, func(m *dayMarker) bool { return m.fix == late })
					require.Equal(s.t, viewer == "nell", seen, "a friend of that time sees the fix, unless she was hiding")
				}
			}
			tellStory(t, "hidden, "+name+transport, tell("fay",
				func(s *dayStory) { s.joinRoom("fay"); s.setShare(noPosition) }, func(s *dayStory) { s.setShare(thePoint) }))
			tellStory(t, "new friend, "+name+transport, tell("nell",
				func(*dayStory) {}, func(s *dayStory) { s.tw.befriend("ann", "nell"); s.joinRoom("nell") }))
		}
	}
}

// joinRoom makes ann and a friend the members of a kept room.
func (s *dayStory) joinRoom(friend string) {
	s.tw.holder(nodetest.Key, anyNode).ok("PUT", "/v1/rooms/kept", msg{"owner": friend, "keep": true, "open": true})
	for _, user := range []string{friend, "ann"} {
		s.ann.choose(user, msg{"type": "room", "op": "join", "room": "kept"})
	}
}

// uploadUnseenBy sends the app's queued fix. It must not reach the viewer's far list or room, with or
// without an SOS, whereas a new fix from that spot must.
func (s *dayStory) uploadUnseenBy(viewer string) {
	open, late := s.openMap(viewer), s.app.last
	peer := s.tw.as(viewer, anyNode).connect("peer")
	peer.look("kept")
	inRoom := func() bool {
		frames := peer.takeUnread()
		peer.look("kept")
		return slices.ContainsFunc(append(frames, peer.last), func(text string) bool {
			return typeOf(text) == "room" && strings.Contains(text, fmt.Sprint(late.at.degrees().lat))
		})
	}
	if !s.app.tracker {
		s.app.connect()
		s.app.socket.look("kept")
	}
	s.upload(s.app)
	for _, sos := range []bool{false, true} {
		if sos {
			s.app.sos(true)
		}
		s.pass(6 * time.Minute)
		s.neverSaw(open, late)
		open.socket.hangUp()
		open = s.openMap(viewer)
		s.neverSaw(open, late)
		require.False(s.t, inRoom(), "the room shows the late fix")
	}
	s.at(s.app, school)
	open.read()
	s.shows(open.dot(), school)
	s.shows(open.sos, school)
	require.True(s.t, inRoom(), "the room does not show the new fix")
}
