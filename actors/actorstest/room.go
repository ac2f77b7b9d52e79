package actorstest

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/roomactor"
	"github.com/kith-nearby/kith/presence"
)

// Room runs a room actor in virtual time, as a room with keep does, but without a node. Each
// method returns when all its consequences have happened. A panic of the Core fails the test.
type Room struct {
	Sent  []actors.RoomSend // that were carried out, in order
	Calls []any             // the actor's other requests; answer them with Send

	world  *World
	driver *roomactor.Driver // nil once the room has ended
	tenure uint64
	saved  roomactor.Saved
	peers  map[presence.PublicID]*presence.Position
}

var (
	testRoom  = presence.Room{Key: 1, ID: "test"}
	roomActor = actors.Address{Kind: actors.FirstAppKind, ID: uint64(testRoom.Key)}
)

// NewRoom starts an actor in an empty room at the time now. newCore is the kind's Spec.New.
func NewRoom(newCore func(id uint64, now time.Time) actors.Core, now time.Time) *Room {
	r := &Room{world: NewWorld(1, now), peers: map[presence.PublicID]*presence.Position{}}
	r.world.Watch = r.serve
	r.world.Factory = func(to actors.Address, now time.Time) actors.Core {
		if to == roomActor {
			return roomactor.Wrap(newCore(to.ID, now))
		}
		return &modelRoom{Room: r}
	}
	r.Restart()
	return r
}

// Now returns the virtual time.
func (r *Room) Now() time.Time { return r.world.Now }

// Saved returns the stored state, and the deadline if one is pending.
func (r *Room) Saved() (state []byte, wake time.Time) {
	if r.saved.Wake > 0 {
		wake = time.UnixMilli(int64(r.saved.Wake))
	}
	return r.saved.State, wake
}

// RunFor lets time pass.
func (r *Room) RunFor(d time.Duration) { r.world.RunFor(d) }

// Restart replaces the actor, as after the death of its node. Only its saved state remains.
func (r *Room) Restart() {
	r.world.Crash(actors.Room(testRoom.Key), roomActor)
	r.tenure++
	r.driver = roomactor.NewDriver(&testRoom, r.tenure, roomActor.Kind)
	for _, user := range slices.Sorted(maps.Keys(r.peers)) {
		r.driver.Tell(actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: presence.MemberRole})
	}
	r.step(&actors.Tick{})
}

// Join adds a member.
func (r *Room) Join(user presence.PublicID) {
	r.peers[user] = nil
	r.tell(actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: presence.MemberRole})
}

// Leave removes a peer.
func (r *Room) Leave(user presence.PublicID, why presence.Why) {
	delete(r.peers, user)
	r.tell(actors.RoomEvent{Type: actors.PeerLeft, User: user, Why: why})
}

// Move gives a peer an exact position.
func (r *Room) Move(user presence.PublicID, at geo.Point) {
	unknown := presence.Unset()
	r.Show(user, &presence.Position{
		User: user, At: at, TS: presence.Millis(r.Now().UnixMilli()), Precision: presence.Exact,
		Accuracy: unknown, Speed: unknown, Heading: unknown, Battery: unknown,
	})
}

// Show gives a peer any position, or with nil hides it.
func (r *Room) Show(user presence.PublicID, p *presence.Position) {
	if _, ok := r.peers[user]; !ok {
		panic("actorstest: call Join before a peer moves")
	}
	r.peers[user] = p
	r.step(&actors.Tick{})
}

// Say sends a peer's message.
func (r *Room) Say(user presence.PublicID, text string, data []byte) {
	r.tell(actors.RoomEvent{Type: actors.PeerSaid, User: user, Text: text, Data: data})
}

// Erase erases a user.
func (r *Room) Erase(user presence.PublicID) {
	if _, ok := r.peers[user]; ok {
		r.Leave(user, presence.WhyLeft)
	}
	r.step(&roomactor.Wake{Erased: user})
}

// Close ends the room.
func (r *Room) Close() { r.step(&actors.CloseRoom{}) }

// Send delivers a message to the actor.
func (r *Room) Send(m actors.Message) {
	r.world.Send(roomActor, m)
	r.RunFor(0)
}

// Ask is node.Node.AskRoom for an actor that answers without waiting for time to pass.
func (r *Room) Ask(m actors.Message) (any, error) {
	w := r.world
	w.sent++
	ask := actors.Ask(w.sent)
	w.asking = ask
	w.Send(roomActor, m)
	w.asking = 0
	r.RunFor(0)
	answer, ok := w.replies[ask]
	delete(w.replies, ask)
	if failure, failed := answer.(roomactor.Failure); failed {
		return nil, failure
	} else if !ok {
		return nil, errors.New("the actor did not answer")
	}
	return answer, nil
}

func (r *Room) tell(e actors.RoomEvent) {
	r.driver.Tell(e)
	r.step(&actors.Tick{})
}

func (r *Room) step(m actors.Message) {
	if r.driver == nil {
		panic("actorstest: the room is closed")
	}
	r.world.Start(actors.Room(testRoom.Key), m)
	r.RunFor(0)
}

// serve is the store, and records the actor's other requests.
func (r *Room) serve(from actors.Address, e *actors.Effect) {
	switch {
	case e.Kind != actors.Call:
	case from == roomActor:
		r.Calls = append(r.Calls, e.Value)
	default:
		if s, ok := e.Value.(roomactor.Save); ok {
			r.saved = s.Saved
		}
		r.world.Later(from, &actors.Result{Request: e.Value, Value: r.saved})
	}
}

// modelRoom is the Core that stands for the room.
type modelRoom struct {
	*Room
	out *actors.Outbox // of the current Step
}

func (r *modelRoom) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if _, ok := m.(*actors.CloseRoom); ok {
		r.driver.End(now, presence.WhyClosed, out)
		r.driver, r.saved = nil, roomactor.Saved{}
		out.Stop()
		return
	}
	r.out = out
	r.driver.Handle(now, m, out)
	r.driver.Drive(now, time.Time{}, r, out)
	if next := r.driver.Next(presence.Millis(now.UnixMilli())); next != 0 {
		out.Timer(time.UnixMilli(int64(next)))
	}
}

func (r *modelRoom) Positions(visit func(presence.PublicID, *presence.Position)) {
	for _, user := range slices.Sorted(maps.Keys(r.peers)) {
		visit(user, r.peers[user])
	}
}

func (r *modelRoom) Post(s actors.RoomSend) {
	why := actors.NotRefused
	repeats := func(o actors.RoomSend) bool { return o.To == "" && o.Key == s.Key }
	if _, online := r.peers[s.To]; s.To != "" && !online {
		why = actors.NotThere
	} else if s.To != "" || !slices.ContainsFunc(r.Sent, repeats) {
		r.Sent = append(r.Sent, s)
	}
	r.driver.Posted(r.Now(), why, r.out)
}

func (r *modelRoom) CheckTenure() {}
