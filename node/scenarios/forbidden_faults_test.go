package scenarios

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/sdk/go/kith"
)

// annsCluster is the part of a world that only a cluster has.
type annsCluster struct {
	rng     *rand.Rand // separate, so that these steps do not change the others
	sdk     *sdkDevice
	watch   *annsDevice           // the fixes of sdk
	hiding  bool                  // the hide of sdk is not confirmed yet
	dialing map[string]*rawClient // the new sockets of watchers, until they are accepted

	separated bool // a recent fault has kept running nodes apart
}

func (d *annsDay) beginFaults(seed uint64) {
	d.faults = &faultDriver{tw: d.tw, note: d.note}
	d.cluster = annsCluster{
		rng: rand.New(rand.NewPCG(seed, 10)), sdk: d.tw.sdkDevice("ann", "watch", false), watch: &annsDevice{name: "watch"},
		dialing: map[string]*rawClient{},
	}
	if seed%2 == 0 {
		d.share("fay", theCell, 0, 0)
	}
}

func anyOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// stepFaults may begin a fault, mostly with a hide or an SOS just before or after it.
// The following steps run while it lasts.
func (d *annsDay) stepFaults() {
	rng := d.cluster.rng
	if d.faults == nil || !d.faults.calmFor(0) || rng.IntN(100) >= 10 {
		return
	}
	fault := drawFault(rng, anyOf[time.Duration](rng, 5, 15, 40, 40, 80)*time.Second)
	if rng.IntN(4) == 0 {
		d.breakDown(fault)
		return
	}
	phone := d.devices[0]
	if rng.IntN(3) > 0 {
		d.appear(phone)
	}
	hide := func() { d.share(anyOf(rng, "", "", "bob"), anyOf(rng, noPosition, noPosition, theCell), 0, 0) }
	steps := []func(){anyOf(rng, hide, hide, d.toggleSOS), func() { d.breakDown(fault) }}
	overSDK := rng.IntN(2) == 0
	if overSDK {
		d.cluster.sdk.run(rng.IntN(2) == 0)
		d.tw.wait(time.Second)
		steps[0] = anyOf(rng, d.hideOverSDK, d.hideOverSDK, d.callOverSDK)
	}
	if rng.IntN(3) > 0 {
		slices.Reverse(steps)
	}
	steps[0]()
	time.Sleep(anyOf(rng, 0, 10*time.Millisecond, 100*time.Millisecond, 2*time.Second))
	steps[1]()
	d.pass(2 * time.Second)
	if overSDK {
		d.reportOverSDK()
	}
	if fault.lasts > hideSettles {
		d.pass(hideSettles + 2*time.Second)
	}
	d.take(phone, false)
	d.upload(phone)
	d.pass(2 * time.Second)
}

func (d *annsDay) breakDown(fault plannedFault) {
	d.forgetRefused()
	separates := slices.ContainsFunc(strings.Fields(fault.kind), func(part string) bool { return part == "partition" || part == "cut" || part == "refuse" })
	d.cluster.separated = separates || d.mayHaveTwoHomes()
	d.faults.begin(fault, "ann", "bob")
}

// appear makes ann live on bob's map.
func (d *annsDay) appear(device *annsDevice) {
	if pair := [2]string{"ann", "bob"}; d.blocks[pair] {
		d.block(pair[0], pair[1], false)
	}
	d.do(func() { d.share("", thePoint, 0, 0); d.share("bob", thePoint, 0, 0) })
	d.do(func() { d.take(device, false); d.upload(device) })
}

// hideOverSDK applies at once to the fixes of that SDK, wherever the choice has to wait. No other
// device reports until reportOverSDK has returned.
func (d *annsDay) hideOverSDK() {
	d.note("the watch hides, has a socket: %t", d.cluster.sdk.hasSocket())
	d.check()
	d.cluster.sdk.command(func(ctx context.Context) { _ = d.cluster.sdk.Share(ctx, "", "none", 0) })
	d.cluster.hiding = true
}

func (d *annsDay) callOverSDK() {
	d.note("the watch sends an SOS, has a socket: %t", d.cluster.sdk.hasSocket())
	if !d.sos {
		d.sos, d.sosSince = true, d.tw.now.now()
	}
	d.cluster.sdk.command(func(ctx context.Context) { _, _ = d.cluster.sdk.SetSOS(ctx, true) })
	d.replaceRefused(msg{"type": "sos", "on": true})
}

// reportOverSDK takes a fix after the SDK's choice, waits until both have arrived, and stops the SDK.
func (d *annsDay) reportOverSDK() {
	c, t := &d.cluster, d.tw.t
	f := &markedFix{bucket: "2-5", taken: []wishes{d.frozen(d.tw.now.now())}}
	if c.hiding {
		f.taken[0].shares[""] = grant{set: true}
	}
	if f.taken[0].held() || f.taken[0].allow([]string{"sam"}, "") == noPosition {
		f.bucket = "5-8"
	}
	d.place(c.watch, f, false)
	d.noteReport(c.watch)
	seq, err := c.sdk.Fix(kith.Fix{Lat: f.point.lat, Lng: f.point.lng, Accuracy: new(10.0)})
	require.NoError(t, err)
	await := func(what string, ok func() bool) {
		for began := time.Now(); !ok(); d.pass(2 * time.Second) {
			require.Less(t, time.Since(began), 2*patience, "%s is lost", what)
		}
		d.note("%s is confirmed", what)
	}
	await("the choice of the watch", func() bool { return len(c.sdk.Choices()) == 0 })
	if c.hiding {
		d.shares[""], c.hiding = grant{set: true}, false
		d.replaceRefused(msg{"type": "share", "mode": "none"})
	}
	if c.sdk.noSockets.Load() {
		d.pass(4 * time.Second) // the fallback sends the fixes of an SOS
		c.sdk.run(true)
	}
	await("the fix of the watch", func() bool { return c.sdk.delivered(seq) })
	c.sdk.stop()
}

// tend reconnects the watchers whose sockets a fault has ended, without waiting for an answer.
func (d *annsDay) tend() (waiting bool) {
	d.check()
	dialing := d.cluster.dialing
	for _, w := range watchers {
		switch s := dialing[w.user]; {
		case !d.sockets[w.user].over.Load():
			if s != nil { // reconnectWatchers was first
				s.hangUp()
				delete(dialing, w.user)
			}
			continue
		case s == nil || s.over.Load():
			dialing[w.user] = d.tw.as(w.user, anyNode).tryDial(msg{"token": d.tw.token(w.user)})
		}
		waiting = true
	}
	if d.link.viewer.over.Load() && d.faults.calmFor(0) && !d.faults.calmFor(recovery) {
		d.checkLink()
		d.link.viewer = d.tw.anonymous().dial(msg{"invite": d.link.secret})
	}
	return waiting
}

// adoptDialed gives the watchers their new sockets once those are accepted, and reports whether there were any.
func (d *annsDay) adoptDialed() (adopted bool) {
	for _, w := range watchers {
		s := d.cluster.dialing[w.user]
		if s != nil && d.sockets[w.user].over.Load() && len(s.all("connected")) > 0 {
			d.note("%s has reconnected", w.user)
			d.watch(w, s)
			delete(d.cluster.dialing, w.user)
			adopted = true
		}
	}
	return adopted
}

// twoHomesLast is how long a user can have two homes after nodes have reached each other again.
const twoHomesLast = 2 * time.Minute

// mayHaveTwoHomes reports whether a fix that is sent now may reach only one of two sessions.
func (d *annsDay) mayHaveTwoHomes() bool {
	return d.cluster.separated && !d.faults.calmFor(twoHomesLast)
}

// visitKept is the newcomer of poll, for a room that a fault may have made unavailable.
func (d *annsDay) visitKept() {
	s := d.tw.user("nell")
	s.send(msg{"type": "room", "op": "join", "room": "kept"})
	d.tw.wait(time.Second)
	for _, text := range s.takeUnread() {
		d.receive(receipt{viewers: []string{"nell"}, room: "kept"}, typeOf(text), decodeAs[any](d.tw.t, text))
	}
	s.hangUp()
	d.choose("nell", msg{"type": "room", "op": "leave", "room": "kept"})
}
