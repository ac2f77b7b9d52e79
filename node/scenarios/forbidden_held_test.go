package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Ann's home changes during the ten minutes, and again before her phone says that it has not moved.
func TestHeld_ABareStillOnANewSocketShowsNoEarlierFix(t *testing.T) {
	for name, c := range map[string]struct {
		lastHome int
		fault    func(*town)
	}{
		"the first home": {0, func(*town) {}},
		"a third home":   {2, func(*town) {}},
		"cut link":       {0, func(tw *town) { tw.cluster.CutLink(0, 1) }},
		"partition":      {0, func(tw *town) { tw.cluster.Partition(1) }},
		"drain":          {0, func(tw *town) { tw.drain(1) }},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				bob := tw.as("bob", 0).connect("phone").at(0)
				tw.reportAt(0, 50)
				tw.refuseHide()
				tw.reportAt(0, 100)
				last := tw.ago(0, 200)
				tw.reportAt(1, 200)
				tw.wait(9 * time.Minute)
				c.fault(tw)
				tw.wait(time.Minute)

				bob.at(0)
				phone := tw.phoneAt(c.lastHome)
				phone.send(msg{"type": "still"})
				tw.wait(5 * time.Second)
				require.False(t, bob.saw("ann", 100), "an earlier position of the ten minutes is shown")
				phone.send(stillAt(last))
				bob.sees("ann", 200)
			})
		})
	}
}

func stillAt(fix msg) msg {
	return msg{"type": "still", "ts": fix["ts"], "lat": fix["lat"], "lng": fix["lng"]}
}

// restingPhone follows the rule of the SDKs of release 0.10: a still has the last fix only in another session.
type restingPhone struct {
	*rawClient
	tw              *town
	last            msg
	session, toldIn any
}

func (p *restingPhone) reconnect() {
	if p.rawClient != nil {
		p.hangUp()
	}
	p.rawClient = p.tw.as("ann", 0).connect("phone")
	p.session = p.hello["session"]
}

func (p *restingPhone) report(metres float64) {
	p.last, p.toldIn = p.tw.ago(0, metres), p.session
	p.send(msg{"type": "fixes", "fixes": []msg{p.last}})
	p.await("ack", nil)
}

func (p *restingPhone) still() {
	if p.toldIn == p.session {
		p.send(msg{"type": "still"})
	} else {
		p.send(stillAt(p.last))
	}
	p.toldIn = p.session
	p.tw.wait(time.Second)
}

func TestHeld_ARestingPhoneReappears(t *testing.T) {
	const hold = 10 * time.Minute
	for name, c := range map[string]struct {
		play  func(p *restingPhone)
		shown float64
	}{
		"on the same socket":         {func(p *restingPhone) { p.report(200); p.tw.wait(hold) }, 200},
		"without a fix in the hold":  {func(p *restingPhone) { p.tw.wait(hold) }, 50},
		"without a fix, reconnected": {func(p *restingPhone) { p.reconnect(); p.still(); p.tw.wait(hold) }, 50},
		"reconnected after the hold": {func(p *restingPhone) { p.report(200); p.tw.wait(hold); p.reconnect() }, 200},
		"reconnected twice in the hold": {func(p *restingPhone) {
			p.report(200)
			for range 2 {
				p.reconnect()
				p.still()
			}
			p.tw.wait(hold)
		}, 200},
		"reconnected in a second hold": {func(p *restingPhone) {
			p.report(200)
			p.tw.wait(hold)
			p.still()
			p.tw.refuseHide()
			p.reconnect()
			p.still()
			p.tw.wait(hold)
		}, 200},
		"after an upload beside the socket": {func(p *restingPhone) {
			p.report(100)
			p.tw.wait(time.Minute)
			p.last = p.tw.ago(0, 200)
			p.tw.ask("ann", "POST", "/v1/fixes", msg{"device": "phone", "fixes": []msg{p.last}})
			p.tw.wait(hold)
			p.still()
			p.closed()
			p.reconnect()
		}, 200},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				phone := &restingPhone{tw: tw}
				phone.reconnect()
				phone.report(50)
				tw.wait(10 * time.Second)
				tw.refuseHide()
				c.play(phone)
				phone.still()

				bob := tw.user("bob").at(0)
				bob.sees("ann", c.shown)
				require.False(t, bob.saw("ann", 100))
			})
		})
	}
}

// requireSOSAt checks the last frame of ann's SOS against a fix.
func (e *emergency) requireSOSAt(friend *rawClient, fix msg) {
	calls := e.calls(friend)
	require.InDelta(e.t, fix["lat"], calls[len(calls)-1].Lat, 1e-6)
	require.EqualValues(e.t, fix["ts"], calls[len(calls)-1].TS)
}

func TestHeld_AnSOSShowsTheNewestFixWithinReachWithItsOwnTime(t *testing.T) {
	for name, cut := range map[string]bool{"all nodes answer": false, "cut link": true} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				e := newEmergency(tw)
				tw.refuseHide()
				var fixes [2]msg
				for slot := range fixes {
					phone := tw.phoneAt(slot)
					fixes[slot] = tw.ago(0, 2000*float64(slot+1))
					phone.send(msg{"type": "fixes", "fixes": []msg{fixes[slot]}})
					phone.await("ack", nil)
					phone.hangUp()
					tw.wait(time.Minute)
				}
				phone, want := tw.phoneAt(0), fixes[1]
				if cut {
					tw.cluster.CutLink(0, 1)
					want = fixes[0]
				}
				e.press(phone)
				tw.wait(15 * time.Second)
				e.requireSOSAt(e.ben, want)
			})
		})
	}
}

// The first SOS reads history, which must not turn its fixes into held ones for the second.
func TestHeld_AnSOSShowsNoHeldFixFromHistory(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		tw.reportAt(1, 50)
		tw.refuseHide()
		tw.reportAt(1, 2000)
		tw.drain(1)
		tw.wait(time.Minute)
		phone := tw.phoneAt(0)
		for range 2 {
			e.press(phone)
			tw.wait(15 * time.Second)
		}
		e.neverShowed(2000)
	})
}

// The fix is older than presence.stale_after, but the phone has just said that it is still there.
func TestHeld_AnSOSShowsWhereAReconnectedPhoneRests(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		e := newEmergency(tw)
		phone := &restingPhone{tw: tw}
		phone.reconnect()
		phone.report(2000)
		for range 10 {
			tw.wait(2 * time.Minute)
			phone.still()
		}
		tw.refuseHide()
		phone.reconnect()
		phone.still()
		e.press(phone.rawClient)
		tw.wait(15 * time.Second)
		e.requireSOSAt(e.ben, phone.last)
	})
}

// The tablet leads only in the later session, and sends its last fix to the earlier one. Ann hides throughout.
func TestHeld_AnSOSAfterAPartitionHasTheTimeOfItsFix(t *testing.T) {
	for name, phoneLeads := range map[string]bool{"the tablet leads both sessions": false, "the phone leads the old session": true} {
		inClusterEmergency(t, name, func(e *emergency, phone *rawClient) {
			tablet := e.as("ann", annsHome).connect("tablet")
			e.share("", "none")
			e.send(tablet, e.fix(0))
			leader := tablet
			if phoneLeads {
				leader = phone
			}
			require.Equal(e.t, "ok", leader.request(msg{"type": "lead"})["type"])
			underWay := e.fix(0)
			underWay["speed"] = 5
			e.send(leader, underWay)
			e.cluster.Isolate(annsHome)
			e.wait(30 * time.Second)
			reachable := e.fix(100)
			e.post("tablet", reachable)
			e.wait(10 * time.Second)
			last := e.fix(700)
			e.send(tablet, last)
			if !phoneLeads { // the old session forwards its position
				reachable = last
			}
			e.heal()
			e.wait(2 * time.Minute)
			e.share("", "exact")
			e.pressOverHTTP("tablet")
			e.wait(15 * time.Second)
			e.requireSOSAt(e.ben, reachable)
		})
	}
}
