package user_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// household is a town with default settings in which ann stays at home and bob has
// several devices. It records published events, and stores bob's record and history.
type household struct {
	*town
	home    geo.Point
	hooks   []string
	self    *model.Self // bob's
	stored  model.Lead
	saves   int
	history map[model.DeviceID][]model.Fix
}

func newHousehold(t *testing.T) *household {
	h := &household{town: newTown(t, 8047, "ann", "bob"), home: point(t, 37.5, 127), history: map[model.DeviceID][]model.Fix{}}
	h.cfg.MaxSpeed, h.cfg.Published = user.Default().MaxSpeed, true
	h.world.Loader = h
	h.world.Watch = func(from actors.Address, e *actors.Effect) {
		h.watch(from, e)
		switch v := e.Value.(type) {
		case *model.Transition:
			h.hooks = append(h.hooks, fmt.Sprint(h.names[v.User-1], " ", v.Near))
		case *model.Lead:
			h.stored = *v
			h.saves++
		}
		if e.Kind == protocol.PushEffect && protocol.ArgsOf(e).Change.Self != nil {
			h.self = protocol.ArgsOf(e).Change.Self
		}
	}
	h.connect("ann", "phone")
	h.fix("ann", h.home)
	h.watchBob()
	return h
}

func (h *household) watchBob() {
	h.world.Send(h.at("bob"), &protocol.WatchSelf{Conn: h.connect("bob", "laptop")})
}

func (h *household) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	m := h.town.LoadFriends(id)
	if id != h.id("bob") {
		return m
	}
	m.Lead = &model.Lead{Devices: slices.Clone(h.stored.Devices)}
	for i := range m.Lead.Devices {
		d := &m.Lead.Devices[i]
		for _, fix := range h.history[d.ID] {
			if fix.TS == d.AnchorTS {
				d.Anchor = &fix
			}
			if i == 0 {
				d.Last = &fix
			}
		}
	}
	return m
}

// pass lets time go by while ann stays present.
func (h *household) pass(d time.Duration) {
	for ; d > 0; d -= 15 * time.Second {
		h.wait(14500 * time.Millisecond)
		h.still("ann")
	}
}

// report posts a fix of bob's, so many metres north of home, and lets 15 s pass.
func (h *household) report(device model.DeviceID, north float64, change ...func(*model.Fix)) {
	now := presence.Millis(h.world.Now.UnixMilli())
	fix := model.Fix{At: geo.Offset(h.home, north, 0), Seq: uint64(now), TS: now, Accuracy: 10}
	for _, c := range change {
		c(&fix)
	}
	h.history[device] = append(h.history[device], fix)
	h.world.Start(h.at("bob"), &protocol.Report{Batch: &model.Batch{Device: device, Fixes: []model.Fix{fix}}})
	h.pass(15 * time.Second)
}

func (h *household) rest(device model.DeviceID) {
	h.world.Send(h.at("bob"), &protocol.Rest{Device: device})
	h.pass(15 * time.Second)
}

func (h *household) restart() {
	h.world.Crash(h.at("bob"))
	h.watchBob()
}

// handOver moves bob to a new home, as a draining node does.
func (h *household) handOver() {
	session := model.Session(h.world.Now.UnixMicro())
	c := h.world.Ask(h.at("bob"), func(a actors.Ask) actors.Message { return &protocol.HandOver{Ask: a, Session: session} })
	h.world.Start(h.at("bob"), &protocol.Claimed{User: "bob", Session: session, Resume: c.(*protocol.Checkpoint)})
	h.watchBob()
	h.pass(15 * time.Second)
}

func (h *household) leads(device model.DeviceID, north float64) {
	h.t.Helper()
	require.Equal(h.t, device, h.self.Device)
	require.InDelta(h.t, north, geo.Distance(h.home, h.self.Position.At), 1)
}

// published requires the events since the last call: one of each user for each of near.
func (h *household) published(near ...bool) {
	h.t.Helper()
	var want []string
	for _, n := range near {
		want = append(want, fmt.Sprint("ann ", n), fmt.Sprint("bob ", n))
	}
	require.ElementsMatch(h.t, want, h.hooks)
	h.hooks = nil
}

// apart has the tablet at home and the leading phone at rest 33 km away.
func apart(t *testing.T) *household {
	h := newHousehold(t)
	h.report("tablet", 300)
	h.report("phone", 32_800)
	h.report("phone", 33_000, travelling)
	h.report("phone", 33_000)
	h.pass(3 * time.Minute)
	h.published(true, false)
	return h
}

func travelling(f *model.Fix) { f.Speed = 1.4 }

func TestU17_WhoTakesTheLead(t *testing.T) {
	for name, run := range map[string]func(*household){
		"not a device that repeats its position": func(h *household) {
			for i := range 40 {
				h.report("phone", 33_000+400*float64(i))
				h.report("tablet", 300)
				h.leads("phone", 33_000+400*float64(i))
			}
			h.published()
			require.LessOrEqual(h.t, h.saves, 12, "80 fixes")
		},
		"not by noise, a coarse fix or one wrong fix": func(h *household) {
			h.report("tablet", 340)
			h.report("tablet", 700, accuracy(400))
			h.report("tablet", 2500, accuracy(1500))
			h.report("tablet", 7000)
			h.report("tablet", 300)
			h.leads("phone", 33_000)
			h.published()
		},
		"a device that moves, however slowly": func(h *household) {
			for north := 320.0; north <= 400; north += 20 {
				h.report("tablet", north)
			}
			h.leads("tablet", 400)
			h.published(true)
		},
		"not a new device while the leader moves": func(h *household) {
			h.report("phone", 33_400, travelling)
			h.report("desk", 100)
			h.pass(5 * time.Minute)
			h.report("desk", 100)
			h.leads("phone", 33_400)
		},
		"not a second moving device until the leader halts": func(h *household) {
			for i := range 10 {
				h.report("phone", 33_400+400*float64(i))
				h.report("tablet", 500+200*float64(i))
			}
			h.published()
			h.rest("phone")
			h.report("tablet", 2500)
			h.leads("tablet", 2500)
		},
		"not a device at rest when the leader is stale": func(h *household) {
			for range 50 {
				h.report("tablet", 300)
				h.rest("tablet")
			}
			h.leads("phone", 33_000)
			require.NotContains(h.t, h.hooks, "ann true")
		},
		"a new page, until the carried phone reports": func(h *household) {
			h.report("laptop", 100)
			h.leads("laptop", 100)
			h.rest("phone")
			h.leads("phone", 33_000)
		},
		"a page that the user has chosen, until the phone moves": func(h *household) {
			h.world.Send(h.at("bob"), &protocol.TakeLead{Device: "laptop"})
			h.report("laptop", 100)
			h.report("phone", 33_010)
			h.leads("laptop", 100)
			h.report("phone", 33_400)
			h.leads("phone", 33_400)
		},
		"a position set by hand, until the phone moves on": func(h *household) {
			h.report("phone", 33_400, travelling)
			h.report("tablet", 310, accuracy(0), func(f *model.Fix) { f.Mock = true })
			h.leads("tablet", 310)
			require.True(h.t, h.self.Mock)
			h.report("phone", 33_800)
			h.leads("phone", 33_800)
		},
		"not after a restart, while the leader sends only stills": func(h *household) {
			for range 100 {
				h.rest("phone")
			}
			h.restart()
			h.report("tablet", 300)
			h.leads("phone", 33_000)
			h.published()
		},
		"a device that moved during a restart": func(h *household) {
			h.restart()
			h.report("tablet", 900, travelling)
			h.leads("tablet", 900)
		},
		"not a device at rest after a restart that outlasts the leader": func(h *household) {
			h.restart()
			h.pass(11 * time.Minute)
			h.hooks = nil
			h.report("tablet", 300)
			require.Nil(h.t, h.self.Position)
			h.published()
		},
	} {
		t.Run(name, func(t *testing.T) { run(apart(t)) })
	}
}

func TestU17_TheLeadersFixIsNewerThanItsRecord(t *testing.T) {
	h := apart(t)
	h.restart()
	now := presence.Millis(h.world.Now.UnixMilli())
	for i, device := range []model.DeviceID{"tablet", "phone"} { // before the record has been read
		fix := model.Fix{At: geo.Offset(h.home, []float64{300, 33_060}[i], 0), TS: now, Accuracy: 30}
		h.world.Start(h.at("bob"), &protocol.Report{Batch: &model.Batch{Device: device, Fixes: []model.Fix{fix}, Rests: now}})
	}
	h.pass(15 * time.Second)
	h.leads("phone", 33_060)
}

func TestU17_ChangeOfLeaderAtOnePlaceCausesNoEvent(t *testing.T) {
	h := newHousehold(t)
	h.report("tablet", 300)
	h.report("phone", 310)
	h.leads("phone", 310)
	h.world.Send(h.at("bob"), &protocol.TakeLead{Device: "tablet"})
	h.pass(15 * time.Second)
	h.leads("phone", 310) // the tablet's fix is older
	h.rest("tablet")
	h.leads("tablet", 300)
	h.published(true)
}

// Bob carries one device at a time. The others rest and report noise, in any order and
// across restarts and changes of home.
func TestU17_TheCarriedDeviceLeads(t *testing.T) {
	for seed := range uint64(20) {
		h, rng := newHousehold(t), rand.New(rand.NewPCG(seed, 17))
		north := []float64{1000, 20_000, 40_000}
		for i, device := range devices {
			h.report(device, north[i])
		}
		for range 5 {
			carried := rng.IntN(len(devices))
			north[carried] += 300
			h.report(devices[carried], north[carried], travelling)
			for round := range 8 {
				for _, i := range rng.Perm(len(devices)) {
					switch rng.IntN(8) {
					case 0:
						h.restart()
					case 1:
						h.handOver()
					}
					noise := rng.Float64()*40 - 20
					if i == carried && round < 3 {
						north[i] += 300
						h.report(devices[i], north[i]+noise, travelling)
					} else {
						h.report(devices[i], north[i]+noise)
					}
					require.Equal(t, devices[carried], h.self.Device, "seed %d, round %d: %+v", seed, round, h.stored)
					require.InDelta(t, north[carried], geo.Distance(h.home, h.self.Position.At), 21, "seed %d", seed)
				}
			}
		}
	}
}

func TestU8_AJumpIsPublishedOnlyWhenConfirmed(t *testing.T) {
	for name, c := range map[string]struct {
		from, to float64
		then     func(*household)
		want     []bool
	}{
		"wrongly near":    {55_000, 300, func(h *household) { h.report("phone", 55_010) }, nil},
		"wrongly far":     {300, 55_000, func(h *household) { h.report("phone", 310) }, nil},
		"two wrong fixes": {55_000, 300, func(h *household) { h.report("phone", 7500); h.report("phone", 55_000) }, nil},
		"really near":     {55_000, 300, func(h *household) { h.report("phone", 300) }, []bool{true}},
		"really far":      {300, 55_000, func(h *household) { h.report("phone", 55_000) }, []bool{false}},
		"by plane":        {7000, 10_750, func(h *household) { h.report("phone", 14_500) }, []bool{false}},
		"a new home":      {55_000, 300, func(h *household) { h.handOver(); h.report("phone", 55_000) }, nil},
		"an early still":  {55_000, 300, func(h *household) { h.rest("phone") }, nil},
		"a long rest":     {55_000, 300, func(h *household) { h.pass(5 * time.Minute); h.rest("phone") }, []bool{true}},
		"silence":         {55_000, 300, func(h *household) { h.pass(15 * time.Minute) }, nil},
		"hiding":          {300, 55_000, func(h *household) { h.share("bob", "", presence.None, 0) }, []bool{false}},
		"a review": {55_000, 300, func(h *household) {
			h.world.Ask(h.at("ann"), func(a actors.Ask) actors.Message { return &protocol.Review{Ask: a} })
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHousehold(t)
			h.report("phone", c.from)
			h.hooks = nil
			h.report("phone", c.to)
			h.published()
			c.then(h)
			h.published(c.want...)
		})
	}
}

func TestU8_WhoFallsSilentAfterAJumpIsPublishedAsGone(t *testing.T) {
	h := newHousehold(t)
	h.report("phone", 300)
	h.published(true)
	h.report("phone", 55_000)
	h.pass(11 * time.Minute)
	require.Equal(t, []string{"ann false"}, h.hooks)
}

func TestU8_AJumpDoesNotMoveTheArea(t *testing.T) {
	h := newHousehold(t)
	h.share("bob", "ann", presence.Area, 0)
	h.report("phone", 55_000)
	h.report("phone", 300)
	h.pass(6 * time.Minute)
	h.published()
}

func TestU18_ARadiusEndsWithItsConnection(t *testing.T) {
	h := newHousehold(t)
	h.disconnect("bob", h.conns)
	attach := func(device model.DeviceID, radius float32) model.ConnID {
		h.conns++
		h.world.Send(h.at("bob"), &protocol.Attach{Conn: h.conns, Device: device, Radius: radius})
		return h.conns
	}
	tab, other := attach("tab", 500), attach("other", 0)
	h.world.Send(h.at("bob"), &protocol.SetRadius{Conn: other, Radius: 900})
	h.report("phone", 2200)
	h.hooks = nil
	h.disconnect("bob", other)
	require.EqualValues(t, 500, h.inspect("bob").Radius)

	h.disconnect("bob", tab)
	h.pass(15 * time.Second)
	tab = attach("tab", 500)
	h.pass(time.Minute)
	require.Empty(t, h.hooks, "a reconnect")

	h.disconnect("bob", tab)
	h.pass(45 * time.Second)
	require.Equal(t, []string{"bob true"}, h.hooks, "after the grace")

	h.disconnect("bob", attach("tab", 500))
	h.report("phone", 2200)
	require.Equal(t, h.cfg.Radius, h.inspect("bob").Radius, "with the phone's next report")
}
