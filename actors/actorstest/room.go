package actorstest

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Room runs a room actor in virtual time, as a room with keep does, but without a node. Each
// method returns when all its consequences have happened. A panic of the Core fails the test, and
// so does a request that a node refuses. The room ends after 30 days, and belongs to the user "owner".
type Room struct {
	Sent   []actors.RoomSend   // that were carried out, in order
	Kicked []presence.PublicID // by the actor, in order
	Calls  []any               // the actor's other requests; answer them with Send
	// Refused, if it is set, gets each refusal, and the test goes on.
	Refused func(error)

	world     *World
	room      model.Room
	driver    *roomactor.Driver // nil once the room has ended
	tenure, n uint64
	stored    roomactor.Loaded
	kept      []*presence.RoomMessage
	erased    []presence.PublicID // that the actor has yet to handle
	members   []presence.PublicID
	peers     map[presence.PublicID]*presence.Position
}

const testOwner = "owner"

var (
	roomItself = protocol.Room(1)
	roomActor  = actors.Address{Kind: actors.FirstAppKind, ID: roomItself.ID}
)

// NewRoom starts an actor in an empty room at the time now. newCore is the kind's Spec.New.
func NewRoom(newCore func(id uint64, now time.Time) actors.Core, now time.Time) *Room {
	r := &Room{
		world: NewWorld(1, now), members: []presence.PublicID{testOwner}, peers: map[presence.PublicID]*presence.Position{},
		room: model.Room{Key: 1, ID: "test", Kind: "test", Keep: true, Until: presence.Millis(now.UnixMilli()) + model.LongestRoom},
	}
	r.world.Watch = r.serve
	r.world.Factory = func(to actors.Address, _ time.Time) actors.Core {
		if to == roomActor {
			return roomactor.Wrap(newCore, nil, modelWatch{r})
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
	if r.stored.Wake > 0 {
		wake = time.UnixMilli(int64(r.stored.Wake))
	}
	return r.stored.State, wake
}

// RunFor lets time pass.
func (r *Room) RunFor(d time.Duration) { r.world.RunFor(d) }

// Kept returns the messages that a newcomer reads.
func (r *Room) Kept() (all []presence.RoomMessage) {
	for _, m := range r.kept {
		all = append(all, *m)
	}
	return all
}

// Ended reports whether the room was closed or has reached its end.
func (r *Room) Ended() bool { return r.driver == nil }

// SetUntil changes the end of the room. The actor learns of it in its next RoomBegan.
func (r *Room) SetUntil(end time.Time) {
	r.room.Until = presence.Millis(end.UnixMilli())
	r.step(&actors.Tick{})
}

// Stall keeps the actor from handling anything until Restart or Drain, as a slow Step does.
// The room goes on, and keeps the peers' messages.
func (r *Room) Stall() { r.world.Freeze(roomActor) }

// Drain moves the room to another node, as a deploy does. The actor stops, and begins again as after Restart.
func (r *Room) Drain() {
	r.step(&protocol.Grant{Revoked: true})
	r.world.Thaw(roomActor)
	r.RunFor(0)
	r.Restart()
}

// Restart replaces the actor, as after the death of its node. Only its saved state remains, and
// the kept messages after that are replayed.
func (r *Room) Restart() {
	r.world.Crash(roomItself, roomActor)
	r.tenure++
	r.driver = roomactor.NewDriver(&r.room, r.tenure, roomActor.Kind, r.kept)
	for _, user := range slices.Sorted(maps.Keys(r.peers)) {
		r.driver.Tell(actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: roleOf(user)})
	}
	r.step(&actors.Tick{})
	for _, user := range slices.Clone(r.erased) {
		r.step(&roomactor.Wake{Erased: user})
	}
}

// Join adds a member.
func (r *Room) Join(user presence.PublicID) {
	if r.peers[user] = nil; !slices.Contains(r.members, user) {
		r.members = append(r.members, user)
	}
	r.open().Tell(actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: roleOf(user)})
	r.step(&actors.Tick{})
}

// Leave removes a peer. With presence.WhyOffline, the user remains a member.
func (r *Room) Leave(user presence.PublicID, why presence.Why) {
	r.remove(user, why)
	r.step(&actors.Tick{})
}

func (r *Room) remove(user presence.PublicID, why presence.Why) {
	if delete(r.peers, user); why != presence.WhyOffline {
		r.members = slices.DeleteFunc(r.members, func(m presence.PublicID) bool { return m == user })
	}
	if why == presence.WhyKicked {
		r.kept = slices.DeleteFunc(r.kept, func(m *presence.RoomMessage) bool { return m.User == user })
	}
	r.open().Tell(actors.RoomEvent{Type: actors.PeerLeft, User: user, Why: why})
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
	if err := roomactor.CheckSend(&actors.RoomSendAbout{RoomSend: actors.RoomSend{Text: text, Data: data}}); err != nil {
		r.refuse(err)
		return
	}
	m := &presence.RoomMessage{User: user, Text: text, Data: slices.Clone(data)}
	r.keep(m)
	r.open().Said(m)
	r.step(&actors.Tick{})
}

// Signal sends a peer's private signal to the actor. data is JSON.
func (r *Room) Signal(user presence.PublicID, data []byte) {
	if _, online := r.peers[user]; !online || !json.Valid(data) {
		r.refuse(errors.New("a signal needs a peer who has joined, and JSON"))
	} else if r.open().Signal(presence.Millis(r.Now().UnixMilli()), user, slices.Clone(data)) != protocol.NotRefused {
		r.refuse(errors.New("too many events wait for the actor"))
	}
	r.step(&actors.Tick{})
}

// Erase erases a user, with the kept messages by and about that user.
func (r *Room) Erase(user presence.PublicID) {
	if slices.Contains(r.members, user) {
		r.Leave(user, presence.WhyLeft)
	}
	(&modelRoom{Room: r}).Forget(user)
	r.erased = append(r.erased, user)
	r.step(&roomactor.Wake{Erased: user})
}

// Close ends the room.
func (r *Room) Close() { r.step(&protocol.CloseRoom{}) }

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

func (r *Room) open() *roomactor.Driver {
	if r.driver == nil {
		panic("actorstest: the room is closed")
	}
	return r.driver
}

func (r *Room) step(m actors.Message) {
	r.open()
	r.world.Start(roomItself, m)
	r.RunFor(0)
}
