package scenarios

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// allowedWorld has ann, her friends, and rex, who only shares a room with her. Dan never gets an exception.
type allowedWorld struct {
	*town
	rng   *rand.Rand
	story []string

	ann     *allowedClient
	others  map[string]*rawClient
	shares  map[string]model.Share // hers, by friend; "" is everyone
	roomOff bool
	roomEnd presence.Millis
}

var allowedFriends = []string{"bob", "cat", "dan"}

// TestAllowedWorlds compares ann's frame after each random event with visibility.Pair, and with what the others get.
func TestAllowedWorlds(t *testing.T) {
	t.Parallel()
	for nodes, usual := range map[int]int{1: 3, 3: 1} {
		seeds := seedsOf(t, usual)
		if nodes == 1 && !seedsChosen() {
			seeds = append(seeds, 602834343) // the area becomes stale beside a fresh position
		}
		for _, seed := range seeds {
			t.Run(fmt.Sprintf("%d nodes, seed %d", nodes, seed), func(t *testing.T) {
				onNodes(t, nodes, func(t *testing.T, tw *town) {
					w := &allowedWorld{town: tw, rng: rand.New(rand.NewPCG(uint64(seed), uint64(nodes))), shares: map[string]model.Share{}}
					defer func() {
						if t.Failed() {
							t.Log("events:\n" + strings.Join(w.story, "\n"))
						}
					}()
					w.begin()
					for range shortened(120, 60) / nodes {
						w.event()
						w.check()
					}
				})
			})
		}
	}
}

func (w *allowedWorld) note(format string, args ...any) {
	w.story = append(w.story, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

func millisIn(d time.Duration) presence.Millis { return presence.Millis(time.Now().Add(d).UnixMilli()) }

func (w *allowedWorld) begin() {
	w.start(func(c *config.Config) {
		c.Presence.OfflineGrace, c.Presence.StaleAfter, c.Presence.Mutual = time.Second, 90*time.Second, false
		c.Gateway.FixesPerS = 1000
	})
	w.befriend("ann", "bob", "cat", "dan")
	w.roomEnd = millisIn(20 * time.Hour)
	owner := w.user("rex")
	owner.do("create", msg{"room": "club", "open": true, "until": w.roomEnd})
	owner.hangUp()
	w.connect()
}

func (w *allowedWorld) connect() {
	w.ann = w.watchAllowed("ann", "phone")
	w.ann.do("join", msg{"room": "club"})
	w.others = map[string]*rawClient{"bob": w.user("bob"), "cat": w.user("cat"), "dan": w.user("dan"), "rex": w.user("rex")}
}

func (w *allowedWorld) event() {
	switch n := w.rng.IntN(100); {
	case n < 30:
		w.note("ann reports")
		w.ann.at(float64(w.rng.IntN(30)))
	case n < 35:
		w.note("ann rests")
		w.ann.send(msg{"type": "still"})
	case n < 70:
		w.changeShare()
	case n < 78:
		w.roomOff = !w.roomOff
		w.note("ann hides in the room: %t", w.roomOff)
		w.ann.do("position", msg{"room": "club", "on": !w.roomOff})
	case n < 86:
		w.othersAct()
	case n < 95:
		pause := []time.Duration{20 * time.Second, 100 * time.Second, areaTick}[w.rng.IntN(3)]
		w.note("%v pass", pause)
		w.wait(pause)
	default:
		w.interrupt()
	}
}

func (w *allowedWorld) changeShare() {
	modes := []presence.Mode{presence.Exact, presence.Exact, presence.Area, presence.None}
	friend, share := []string{"", "", "bob", "cat"}[w.rng.IntN(4)], model.Share{Mode: modes[w.rng.IntN(4)]}
	frame := msg{"mode": share.Mode.String()}
	if friend != "" {
		frame["user"] = friend
	}
	if w.rng.IntN(3) == 0 {
		share.Until, share.Then = millisIn(time.Duration(10+w.rng.IntN(100))*time.Second), modes[w.rng.IntN(4)]
		frame["until"], frame["then"] = share.Until, share.Then.String()
	}
	w.note("ann shares %v", frame)
	w.shares[friend] = share
	w.ann.share(frame)
}

// othersAct makes choices of other people, which the expected frame does not depend on.
func (w *allowedWorld) othersAct() {
	w.note("bob and rex make choices")
	bob, rex := w.others["bob"], w.others["rex"]
	bob.request(msg{"type": "share", "user": "ann", "mode": []string{"exact", "area", "none"}[w.rng.IntN(3)]})
	rex.do("pin", msg{"room": "club", "key": "door", "lat": 52.5, "lng": 13.4})
}

// interrupt restarts the only node, or hands ann over to another.
func (w *allowedWorld) interrupt() {
	slot, crash := w.homeOf("ann"), !w.clustered() && w.rng.IntN(2) == 0
	w.note("her node stops; crash: %t", crash)
	if crash {
		w.kill(slot)
	} else {
		w.drain(slot)
	}
	if !w.clustered() {
		w.open()
	}
	w.connect()
	if w.clustered() {
		w.heal()
	}
}

// expectedAllowance is the outlook of a pair, found by asking it about each time at which a share ends.
func expectedAllowance(shares visibility.Shares) allowance {
	pair, now := visibility.Pair{User: shares}, millisIn(0)
	a := allowance{Mode: pair.Mode(now).String()}
	for _, end := range slices.Sorted(slices.Values([]presence.Millis{shares.All.Until, shares.One.Until})) {
		if end > now && pair.Mode(end) != pair.Mode(now) {
			a.Until, a.Then = int64(end), pair.Mode(end).String()
			break
		}
	}
	return a
}

func (w *allowedWorld) check() {
	const settling = 3 * time.Second // longer than the grace of a hide
	var frame allowedFrame
	var got map[string]string
	for frames := -1; frames != w.ann.frames; w.ann.settled() { // until nothing has ended meanwhile
		frame = w.ann.settled()
		frames = w.ann.frames
		for _, friend := range allowedFriends {
			w.others[friend].at(50)
		}
		w.wait(settling)
		got = w.observe()
	}
	w.note("\tframe %+v\n\t\tthe others get %v", frame, got)

	want := allowedFrame{Friends: expectedAllowance(visibility.Shares{All: w.shares[""]}), Position: frame.Position}
	allowed := map[string]string{}
	for _, friend := range allowedFriends {
		a := expectedAllowance(visibility.Shares{All: w.shares[""], One: w.shares[friend]})
		if allowed[friend] = a.Mode; a != want.Friends {
			a.User = friend
			want.Exceptions = append(want.Exceptions, a)
		}
	}
	stay := model.Share{Until: w.roomEnd, Then: presence.None}
	if w.roomOff {
		stay.Mode = presence.None
	}
	room := expectedAllowance(visibility.Shares{All: w.shares[""], One: stay})
	room.Room, allowed["rex"] = "club", room.Mode
	want.Rooms, want.Links = []allowance{room}, []allowance{}
	require.Equal(w.t, want, frame)

	precision := map[string]int{"none": 0, "area": 1, "exact": 2}
	for viewer, mode := range got {
		require.LessOrEqual(w.t, precision[mode], precision[allowed[viewer]], "%s gets more than is allowed", viewer)
	}
	switch frame.Position.State {
	case "current":
		require.Equal(w.t, allowed, got)
	case "withheld":
		require.NotEqual(w.t, allowed, got)
	default: // an area lasts until a tick, and a room keeps showing a position with its time
		require.NotContains(w.t, []string{got["bob"], got["cat"], got["dan"]}, "exact")
	}
}

// observe returns how precisely each of the others sees ann.
func (w *allowedWorld) observe() map[string]string {
	got := map[string]string{"bob": "none", "cat": "none", "dan": "none", "rex": "none"}
	for _, friend := range allowedFriends {
		if ann, near := w.as(friend, anyNode).near()["ann"]; near {
			got[friend] = ann.Precision
		}
	}
	rex := w.others["rex"]
	rex.request(msg{"type": "view", "on": false})
	rex.seen = nil
	rex.do("join", msg{"room": "club"})
	for _, peer := range objectsOf(rex.event("state")["peers"]) {
		if peer["user"] == "ann" && peer["lat"] != nil {
			got["rex"] = fmt.Sprint(peer["precision"])
		}
	}
	return got
}
