package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
)

// channels are the ways in which a position is shown. Each must show some in the default seeds.
//
// All frames of the watchers' sockets are searched for coordinates. To add a channel, list it here, and
// either add a watcher and a case in channelOf, or pass its output to receive in poll.
var channels = []string{"friends", "far", "last known", "SOS", "rooms", "kept rooms", "room actors", "strangers", "OwnTracks", "OwnTracks rooms", "nearby", "follow links", "arrivals", "introductions"}

// watcher has a socket, on which it sends these frames after each connect.
type watcher struct {
	user   string
	north  float64
	frames []msg
}

var watchers = []watcher{
	{"bob", 0, append(joins(), msg{"type": "far", "on": true})},
	{"fay", 50_000, []msg{{"type": "far", "on": true}}},
	{"gus", 0, joins()}, // see invitedBy
	{"ivy", 0, []msg{{"type": "far", "on": true}}},
	{"rex", 0, joins()},
	{"sam", 0, []msg{{"type": "strangers", "on": true, "for_s": 86_400}}},
}

var (
	annsFriends = []string{"bob", "fay", "otto"}
	annsRooms   = []string{"plain", "kept", "trip"}
)

func joins() (all []msg) {
	for _, room := range annsRooms {
		all = append(all, msg{"type": "room", "op": "join", "room": room})
	}
	return all
}

// TestForbiddenPositions lets ann report, choose and lose her connection at random, while the node
// restarts and is restored, and its store refuses writes. Nobody may receive a position that was taken
// while her choices forbade it.
func TestForbiddenPositions(t *testing.T) { playPrivacyWorlds(t, 1, seedsOf(t, 12), 70) }

// TestForbiddenPositionsOnThreeNodes adds the Go SDK, and faults of nodes, links, Redis and the database.
func TestForbiddenPositionsOnThreeNodes(t *testing.T) {
	playPrivacyWorlds(t, 3, seedsOf(t, 2), shortened(70, 25))
}

func playPrivacyWorlds(t *testing.T, nodes int, seeds []int, steps int) {
	t.Parallel()
	var mu sync.Mutex
	shown, worlds := map[string]int{}, 0
	t.Cleanup(func() {
		t.Log("positions shown:", shown)
		for _, channel := range channels {
			assert.True(t, worlds < 10 || shown[channel] > 0, "the channel %q has shown no position", channel)
		}
	})
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			onNodes(t, nodes, func(_ *testing.T, tw *town) {
				age := revtest.Begin(uint64(seed), tw.skipRevisions)
				d := newAnnsDay(tw, uint64(seed))
				d.beginArrivals(uint64(seed))
				d.beginIntroductions(uint64(seed))
				for range steps {
					age.Pass()
					d.step()
					d.stepFaults()
					if d.faults.calmFor(0) { // their calls would only wait for the end of a fault
						d.stepArrivals()
						d.stepIntroductions()
					}
				}
				mu.Lock()
				defer mu.Unlock()
				worlds++
				for channel, n := range d.shown {
					shown[channel] += n
				}
			})
		})
	}
}

// Each restriction ends, a fix from its time arrives before or after that, and ann then stays silent.
func TestAFixOfARestrictionIsNeverShownLater(t *testing.T) {
	t.Parallel()
	share := func(friend string, mode precision, lasts time.Duration) [2]func(*annsDay) {
		end := func(d *annsDay) { d.share(friend, thePoint, 0, 0) }
		if lasts > 0 {
			end = func(d *annsDay) { d.pass(lasts) }
		}
		return [2]func(*annsDay){func(d *annsDay) { d.share(friend, mode, lasts, thePoint) }, end}
	}
	block := func(by, of string) [2]func(*annsDay) {
		return [2]func(*annsDay){func(d *annsDay) { d.block(by, of, true) }, func(d *annsDay) { d.block(by, of, false) }}
	}
	off := func(d *annsDay) { d.position("trip", false) }
	for name, c := range map[string][2]func(*annsDay){
		"hide": share("", noPosition, 0), "timed hide": share("", noPosition, time.Minute),
		"area": share("", theCell, 0), "timed area": share("", theCell, time.Minute),
		"hide from one": share("bob", noPosition, 0), "timed area for one": share("bob", theCell, time.Minute),
		"timed hide from one who is offline": share("otto", noPosition, time.Minute),
		"block of a friend":                  block("ann", "bob"), "block by a peer": block("rex", "ann"), "block of a stranger": block("ann", "sam"),
		"position off":           {off, func(d *annsDay) { d.position("trip", true) }},
		"position off and leave": {off, func(d *annsDay) { d.rejoin("trip") }},
	} {
		for _, backlog := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " backlog=", backlog), func(t *testing.T) {
				onOneNode(t, func(t *testing.T, tw *town) {
					d := newAnnsDay(tw, 0)
					phone := d.devices[0]
					fix, send := func() { d.take(phone, false) }, func() { d.upload(phone) }
					d.do(func() { d.connect(phone) }, fix, send, func() { c[0](d) }, fix)
					if backlog {
						d.do(func() { c[1](d) }, d.crash, func() { d.connect(phone) }, send)
					} else {
						d.do(send, func() { c[1](d) })
					}
					d.do(d.poll, func() { d.pass(5 * time.Minute) }, func() { d.hangUp(phone) }, func() { d.pass(time.Minute) }, d.reconnectWatchers, d.poll)

					clear(d.shown)
					d.do(func() { d.connect(phone) }, fix, send)
					require.Positive(t, d.shown["friends"]*d.shown["far"]*d.shown["rooms"]*d.shown["room actors"], "the next fix is shown: %v", d.shown)
				})
			})
		}
	}
}

// A phone at rest sends no further fix, so a still must end the wait. That of another device must not.
func TestAStillAfterAHideShowsThePosition(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		d := newAnnsDay(tw, 0)
		phone, tablet := d.devices[0], d.devices[1]
		d.connect(phone)
		d.connect(tablet)
		d.share("", noPosition, 0, 0)
		d.take(phone, false)
		d.upload(phone)
		d.pass(time.Minute)
		d.share("", thePoint, 0, 0)
		d.still(tablet)
		d.pass(2 * time.Second)
		require.Empty(t, d.shown)
		require.Contains(t, tw.ask("ann", "GET", "/v1/nearby", nil), `"near":[]`)
		phone.socket.send(msg{"type": "far", "on": true})
		require.Len(t, phone.socket.await("far", nil)["far"], 2, "she sees her friends meanwhile")

		d.still(phone)
		d.pass(2 * time.Second)
		require.Positive(t, d.shown["friends"]*d.shown["far"]*d.shown["rooms"], d.shown)
		require.GreaterOrEqual(t, tw.as("bob", anyNode).near()["ann"].TS, tw.now.now().Add(-3*time.Second).UnixMilli(), "it does not say since when")
	})
}

// check judges all that has arrived.
func (d *annsDay) check() {
	d.checkWatchers()
	// A new socket has frames that must be judged by the choices of their time.
	if d.adoptDialed() {
		d.checkWatchers()
	}
	d.checkLink()
	for len(d.tracked) > 0 {
		d.judged(receipt{channel: "room actors", viewers: []string{"bob", "rex"}, room: "trip", at: <-d.tracked})
	}
	d.checked = d.frozen(d.tw.now.now())
	d.noteDenials()
}

func (d *annsDay) checkWatchers() {
	for _, w := range watchers {
		s := d.sockets[w.user]
		s.mu.Lock()
		frames := s.unread
		s.unread = nil
		s.mu.Unlock()
		for _, text := range frames {
			frame := decodeAs[map[string]any](d.tw.t, text)
			room, _ := frame["room"].(string)
			d.receive(receipt{viewers: []string{w.user}, room: room}, fmt.Sprint(frame["type"]), frame)
			d.noteMarker(w.user, text)
		}
		d.judgeMarker(w.user)
	}
}

// poll uses the channels that show positions on request.
func (d *annsDay) poll() {
	report := fmt.Sprintf(`{"_type":"location","lat":52.5,"lon":13.4,"tst":%d}`, d.tw.now.now().Unix())
	get := func(r receipt, method, path string, body any) {
		d.receive(r, "", decodeAs[any](d.tw.t, d.tw.ask(r.viewers[0], method, path, body)))
	}
	get(receipt{channel: "OwnTracks", viewers: []string{"otto"}}, "POST", "/owntracks", report)
	get(receipt{channel: "OwnTracks rooms", viewers: []string{"olga"}, room: "kept"}, "POST", "/owntracks", report)
	get(receipt{channel: "nearby", viewers: []string{"bob"}}, "GET", "/v1/nearby", nil)
	if d.tw.disturbed() {
		d.visitKept()
		return
	}
	newcomer := d.tw.user("nell")
	d.receive(receipt{viewers: []string{"nell"}, room: "kept"}, "room", map[string]any(newcomer.look("kept")))
	newcomer.do("leave", msg{"room": "kept"})
	newcomer.hangUp()
}

// receive judges every position in a JSON value. path names the keys that lead to it.
func (d *annsDay) receive(r receipt, path string, value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			d.receive(r, path, item)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			d.receive(r, path+"."+key, v[key])
		}
		r.at.lat, _ = v["lat"].(float64)
		r.at.lng, _ = cmp.Or(v["lng"], v["lon"]).(float64)
		r.bucket, _ = v["bucket"].(string)
		if r.channel = cmp.Or(r.channel, channelOf(path, v)); r.at.lat != 0 || r.bucket != "" {
			require.True(d.tw.t, d.judged(r) || v["user"] != "ann" && r.bucket == "", "ann has never been there: %s %v", path, v)
		}
	}
}

func channelOf(path string, entry map[string]any) string {
	switch frame, _, _ := strings.Cut(path, "."); {
	case frame == "far" && entry["state"] == "offline":
		return "last known"
	case frame == "room" && strings.Contains(path, "absent"):
		return "kept rooms"
	default:
		return cmp.Or(map[string]string{"room": "rooms", "sos": "SOS"}[frame], frame)
	}
}

func (d *annsDay) judged(r receipt) bool {
	shown, leak := d.judge(r, d.tw.now.now())
	if shown && !slices.ContainsFunc(r.viewers, d.introductions.mayKnowAnn) && len(r.viewers) > 0 {
		leak = fmt.Errorf("%s: %v received a position before both had agreed", r.channel, r.viewers)
	}
	if leak != nil {
		d.tw.t.Fatal(leak)
	}
	if shown {
		d.shown[r.channel]++
	}
	return shown
}

// tracker is a room's actor that passes on the positions of ann.
type tracker chan<- degrees

func (to tracker) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	if e, ok := m.(*actors.RoomEvent); ok && e.Type == actors.PeerMoved && e.User == "ann" {
		to <- degreesOf(e.Position.At)
	}
}
