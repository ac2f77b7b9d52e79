package scenarios

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/node/kinds"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// order makes a witness save or send. The answer is the state with which it began.
type order struct {
	actors.Msg
	Save *actors.RoomSave
	Send *actors.RoomSend
}

// journal has a line for each message of the witnesses of a town.
type journal struct {
	tw     *town
	mu     sync.Mutex
	lines  []string
	before func(line string) // runs in the Step
}

type witness struct {
	*journal
	began *actors.RoomBegan
}

func (w *witness) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.RoomBegan:
		w.began = m
		w.note("began %.20s", m.State)
	case order:
		if m.Send != nil {
			out.Call(*m.Send)
		}
		if m.Save != nil {
			out.Call(*m.Save)
		}
		out.Reply(out.Asker, string(w.began.State))
	case *actors.Result:
		if m.Err != nil {
			w.note("failed")
		}
	case *actors.RoomEvent:
		switch m.Type {
		case actors.PeerMoved:
			w.note("%s %v", m.User, m.Position.Precision)
		case actors.PeerLeft, actors.RoomEnded:
			w.note("%s %v", m.User, m.Why)
		case actors.DeadlinePassed:
			w.note("deadline")
			out.Call(actors.RoomSend{Text: "alarm", Key: "alarm"})
		default:
			w.note("%s %s", m.User, map[actors.RoomEventType]string{actors.PeerJoined: "joined", actors.PeerHidden: "hidden", actors.PeerErased: "erased"}[m.Type]+m.Text)
		}
	}
}

func (w *witness) note(format string, args ...any) {
	line := string(w.began.Room) + " " + strings.TrimSpace(fmt.Sprintf(format, args...))
	w.mu.Lock()
	w.lines = append(w.lines, line)
	before := w.before
	w.mu.Unlock()
	if before != nil {
		before(line)
	}
}

// witnessed gives the nodes that the town opens from now on the kind "witness".
func witnessed(tw *town) *journal {
	j := &journal{tw: tw}
	newWitness := func(uint64, time.Time) actors.Core { return &witness{journal: j} }
	tw.opt.Kinds = []node.Kind{{Spec: host.Spec{Kind: actors.FirstAppKind, Name: "witness", New: newWitness}, Scope: node.Room}}
	tw.opt.Messages = map[string]any{"order": order{}}
	return j
}

func (j *journal) create(room string, body msg) {
	j.tw.befriend("owner-" + room)
	body["kind"], body["keep"], body["open"], body["owner"] = "witness", true, true, "owner-"+room
	j.tw.holder(nodetest.Key, anyNode).ok("PUT", "/v1/rooms/"+room, body)
}

func (j *journal) intercept(before func(line string)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.before = before
}

func (j *journal) count(line string) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(j.lines), func(l string) bool { return l != line }))
}

// adds requires that these are all lines since the last call, after three seconds of virtual time.
func (j *journal) adds(lines ...string) {
	j.tw.t.Helper()
	require.Equal(j.tw.t, lines, j.take())
}

func (j *journal) addsInAnyOrder(lines ...string) {
	j.tw.t.Helper()
	require.ElementsMatch(j.tw.t, lines, j.take())
}

func (j *journal) take() (lines []string) {
	j.tw.wait(3 * time.Second)
	j.mu.Lock()
	defer j.mu.Unlock()
	lines, j.lines = j.lines, nil
	return lines
}

func (j *journal) ask(room string, o order) (any, error) {
	return j.tw.nodes()[0].AskRoom(j.tw.t.Context(), presence.RoomID(room), o)
}

func (j *journal) save(room, state string, wake time.Time) {
	j.tw.t.Helper()
	_, err := j.ask(room, order{Save: &actors.RoomSave{State: []byte(state), Wake: wake}})
	require.NoError(j.tw.t, err)
}

// sleep lets the rooms without peers stop.
func (j *journal) sleep() {
	j.tw.wait(90 * time.Second)
	require.Zero(j.tw.t, j.tw.node.Host.Count(actors.FirstAppKind))
}

func TestRoomActor_SeesItsRoomAndSends(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{})
		j.adds("r began")
		ann := tw.user("ann")
		require.Equal(t, "witness", ann.look("r")["kind"])
		ann.do("send", msg{"room": "r", "text": "hello"})
		j.adds("r ann joined", "r ann hello")

		_, err := j.ask("r", order{Send: &actors.RoomSend{Text: "all"}})
		require.NoError(t, err)
		require.Equal(t, "#witness", ann.await("room", func(m msg) bool { return m["text"] == "all" })["user"])
		_, err = j.ask("r", order{Send: &actors.RoomSend{To: "ann", Data: []byte("7")}})
		require.NoError(t, err)
		require.EqualValues(t, 7, ann.event("signal")["data"])

		ann.at(0)
		j.adds("r ann exact")
		ann.do("leave", msg{"room": "r"})
		j.adds("r ann hidden", "r ann left")
		tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/rooms/r", nil)
		j.adds("r closed")
		require.Zero(t, tw.node.Host.Count(actors.FirstAppKind))
	})
}

func TestRoomActor_ClearErrors(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{})
		status, answer := tw.operator("PUT", "/v1/rooms/other", msg{"owner": "owner-r", "kind": "unknown"})
		require.Equal(t, 4, status/100)
		require.Contains(t, answer, "no such kind")
		tw.holder(nodetest.Key, 0).ok("PUT", "/v1/rooms/plain", msg{"owner": "owner-r"})

		full := strings.Repeat("x", actors.MaxRoomState)
		j.save("r", full, time.Time{})
		_, err := j.ask("r", order{Save: &actors.RoomSave{State: []byte(full + "x")}})
		require.ErrorIs(t, err, actors.ErrRoomRequest)
		require.ErrorContains(t, err, "64 KiB")
		_, err = j.ask("r", order{Send: &actors.RoomSend{Data: []byte("{")}})
		require.ErrorContains(t, err, "JSON")
		_, err = j.ask("r", order{Send: &actors.RoomSend{To: "nobody", Data: []byte("1")}})
		require.ErrorIs(t, err, actors.ErrNoPeer)
		j.adds("r began", "r failed", "r failed", "r failed")

		_, err = j.ask("other", order{})
		require.ErrorIs(t, err, actors.ErrNoRoom)
		_, err = j.ask("plain", order{})
		require.ErrorContains(t, err, "no kind")
		_, err = tw.node.AskRoom(t.Context(), "r", errand{})
		require.ErrorContains(t, err, "node.Options.Messages")
		require.ErrorContains(t, tw.node.Start(actors.Address{Kind: actors.FirstAppKind, ID: 1}, order{}), "AskRoom")

		tw.restart()
		state, err := j.ask("r", order{})
		require.NoError(t, err)
		require.Equal(t, full, state)
	})
}

func TestRoomActor_GetsWhatTheLeastPrivilegedMemberSees(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start().befriend("ann", "bob")
		j.create("r", msg{})
		ann, bob, eve := tw.user("ann"), tw.user("bob"), tw.user("eve")
		change := func(by *rawClient, m msg) { require.Equal(t, "ok", by.request(m)["type"]) }
		change(ann, msg{"type": "share", "user": "bob", "mode": "area"})
		change(ann, msg{"type": "friend", "op": "block", "user": "eve"})
		ann.at(0)
		tw.wait(time.Second)
		ann.look("r")
		j.adds("r began", "r ann joined", "r ann exact")

		bob.look("r")
		j.addsInAnyOrder("r bob joined", "r ann area")
		eve.look("r")
		j.addsInAnyOrder("r eve joined", "r ann hidden")
		eve.hangUp() // she remains a member, and can read the chat later
		tw.wait(time.Minute)
		ann.at(100)
		j.adds("r eve offline")
		tw.user("eve").do("leave", msg{"room": "r"})
		tw.wait(time.Minute)
		j.adds("r eve left", "r ann area")

		change(ann, msg{"type": "share", "user": "bob", "mode": "exact"})
		ann.at(200)
		j.adds("r ann exact")
		ann.do("position", msg{"room": "r", "on": false})
		j.adds("r ann hidden")
		change(ann, msg{"type": "share", "mode": "area"})
		ann.do("position", msg{"room": "r", "on": true})
		j.adds("r ann area")
		change(ann, msg{"type": "share", "mode": "none"})
		j.adds("r ann hidden")
	})
}

func TestRoomActor_WakesWithNobodyOnline(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{"until": in(10 * time.Minute)})
		end := time.Now().Add(10 * time.Minute)
		j.save("r", "s", time.Now().Add(3*time.Minute))
		ann := tw.user("ann")
		ann.look("r")
		ann.do("leave", msg{"room": "r"})
		j.adds("r began", "r ann joined", "r ann left")

		kinds := tw.opt.Kinds
		tw.kill(0)
		tw.opt.Kinds = nil
		tw.open()
		tw.user("bob").look("r")
		tw.wait(4 * time.Minute)
		j.adds()
		tw.opt.Kinds = kinds
		tw.restart()
		j.adds("r began s", "r deadline")

		tw.restart()
		j.adds()
		tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/users/ann", nil)
		j.adds("r began s", "r ann erased")
		j.sleep()
		tw.wait(time.Until(end))
		j.adds("r began s", "r ended")

		j.create("r", msg{})
		j.adds("r began")
		j.sleep()
		tw.holder(nodetest.Key, 0).ok("DELETE", "/v1/rooms/r", nil)
		j.adds("r began", "r closed")
	})
}

func TestRoomActor_PanicsStopNeitherRoomNorDeadline(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{})
		ann := tw.user("ann")
		ann.look("r")
		j.intercept(func(line string) {
			if line == "r deadline" {
				panic("a bug")
			}
		})
		j.save("r", "s", time.Now().Add(time.Second))
		for range 10 {
			tw.wait(10 * time.Second)
			ann.do("send", msg{"room": "r", "text": "hello"})
		}
		require.Greater(t, j.count("r deadline"), kinds.MaxRestarts+1)
		j.intercept(nil)
		ann.await("room", func(m msg) bool { return m["text"] == "alarm" })
		fired := j.count("r deadline")
		tw.wait(time.Minute)
		require.Equal(t, fired, j.count("r deadline"))
		require.False(t, slices.ContainsFunc(ann.seen, func(m msg) bool { return m["event"] == "moved" }))
	})
}

func TestRoomActor_BlockedStopsNoPeer(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		j := witnessed(tw)
		tw.start()
		j.create("r", msg{})
		blocked, release := context.WithCancel(t.Context())
		j.intercept(func(string) { <-blocked.Done() })
		ann := tw.user("ann")
		ann.look("r")
		for i := range 70 { // more than the room queues
			ann.at(float64(i)).do("send", msg{"room": "r", "data": strings.Repeat("x", 16_000)})
			tw.wait(time.Second)
		}
		release()
		j.save("r", "s", time.Time{})
		tw.wait(20 * time.Second)
		require.Equal(t, 2, j.count("r began"))
		require.Equal(t, 1, j.count("r ann joined"))
		require.Equal(t, 1, j.count("r ann exact"))
	})
}

func TestR13_DeadlinesSurviveADeploy(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 3, nil)
	j := witnessed(tw)
	tw.start(onPostgres(t), fastTakeover)
	const rooms = 30
	due := time.Now().Add(time.Hour)
	insist := func(n *Node, room string, o order) (answer any) {
		eventually(t, func() bool { // a busy machine can cost a node its rooms
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			var err error
			if answer, err = n.AskRoom(ctx, presence.RoomID(room), o); err != nil {
				t.Log(room, err, j.count(room+" began"))
			}
			return err == nil
		})
		return answer
	}
	for i := range rooms {
		room := fmt.Sprint("r", i)
		j.create(room, msg{})
		insist(tw.slots[i%3], room, order{Save: &actors.RoomSave{State: []byte(room), Wake: due}})
	}

	// A node that lacks the kind comes to own r0, while the others are replaced or killed.
	kinds := tw.opt.Kinds
	tw.drain(0)
	tw.opt.Kinds = nil
	tw.open(0)
	tw.drain(1)
	tw.kill(2)
	ann := tw.as("ann", 0).connect("default")
	ann.look("r0")
	tw.opt.Kinds = kinds
	tw.open(1, 2)
	insist(tw.slots[1], "r0", order{Send: &actors.RoomSend{Text: "from another node"}})
	ann.await("room", func(m msg) bool { return strings.Contains(fmt.Sprint(m), "#witness") })
	for i := range rooms {
		room := fmt.Sprint("r", i)
		require.Zero(t, j.count(room+" deadline"))
	}
	tw.now.by.Add(int64(time.Hour))
	// The database's clock decides which rooms are woken, and cannot be set forward.
	pgtest.Exec(t, string(tw.slots[1].Config.Store.URL), "UPDATE room_actor SET wake = wake - 3600000 WHERE wake > 0")
	for i := range rooms {
		room := fmt.Sprint("r", i)
		eventually(t, func() bool { return j.count(room+" deadline") > 0 }, room)
		require.Equal(t, room, insist(tw.slots[1+i%2], room, order{}))
	}
}
