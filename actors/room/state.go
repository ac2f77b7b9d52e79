package room

import (
	"fmt"
	"math"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// State is the Core of one room.
type State struct {
	cfg  *Config
	key  model.RoomKey
	room *model.Room // nil until the store has said
	v, n uint64      // of the last change of who is there, and of the last message

	id        presence.RoomID // known from the first Enter
	tenure    uint64
	curbReads uint64 // how many have begun
	ownership
	roster
	absentees
	journal
	transfer
	app      *application // nil = the room has no kind, or this node lacks it
	yielding bool         // see onWake
	handover handover

	peers    []*peer // in the order in which they came
	by       map[presence.UserID]*peer
	messages []*presence.RoomMessage // oldest first
	bytes    int                     // of messages

	waiting []actors.Message           // until the store has said what the room is
	absent  map[presence.UserID]uint64 // visits that are over, for the store
	noting  bool                       // it is being told

	// When something is due; 0 = nothing is.
	wake, retryAt, moveAt, emptyAt, rollAt presence.Millis
	movedAt, rolledAt                      presence.Millis // when positions were told last, and who is there
	warned                                 bool            // that the room ends soon
}

// New returns the Core of a room of which nothing is known yet.
func New(cfg *Config, key model.RoomKey) *State {
	return &State{cfg: cfg, key: key, by: map[presence.UserID]*peer{}, retryAt: 1}
}

var _ actors.Core = (*State)(nil)

// turn is one Step.
type turn struct {
	*State
	now   presence.Millis
	clock time.Time // now, with its monotonic reading
	out   *actors.Outbox
}

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	t := turn{State: s, now: presence.Millis(now.UnixMilli()), clock: now, out: out}
	if t.handsOver(m) {
		return
	}
	if s.yielding {
		t.yield(m)
		return
	}
	if !t.granted() && s.room != nil {
		t.suspend()
	}
	if s.room == nil && t.awaitRoom(m) {
		t.rearm()
		return
	}
	if s.app != nil && s.app.Handle(now, m, out) || t.handle(m) {
		if s.app != nil {
			t.driveApp()
		}
		t.rearm()
	}
}

// handle does what m asks for, and reports whether the room goes on.
func (t *turn) handle(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.Placed:
		t.onPlaced(m)
	case *protocol.Say:
		t.onSay(m)
	case *protocol.Signal:
		t.onSignal(m)
	case *protocol.Enter:
		if m.Stay.Tenure > t.tenure {
			t.greet(m.Stay.User, m.Node)
			return t.vacate()
		}
		t.onEnter(m)
	case *protocol.Grant:
		return t.onGrant(m)
	case *actors.Down: // the ledger; its successor does not know this room
		t.changedPeers()
	case *protocol.Resync:
		t.onResync()
	case *protocol.Part:
		t.onPart(m)
	case *protocol.CurbsChanged:
		t.onCurbsChanged(m)
	case *protocol.Withdrawn:
		t.onWithdrawn(m)
	case *protocol.Forget:
		if t.onForget(m); !m.Kicked {
			t.forgetAbout(m.User)
		}
	case *protocol.RoomChanged:
		t.onRoomChanged(m)
	case *protocol.Consulted:
		return t.onConsulted(m)
	case *protocol.CloseRoom:
		return t.end(presence.WhyClosed)
	case *actors.Tick:
		return t.onTick()
	case *protocol.Inspect:
		t.onInspect(m)
	case *roomactor.Inspect: // no actor runs here
		t.out.Reply(t.out.Asker, roomactor.Status{})
	case *roomactor.Wake:
		return t.onWake(m)
	default:
		protocol.Count(t.out, protocol.Unhandled, 1)
	}
	return true
}

// onTick does all that is due, and reports whether the room goes on.
func (t *turn) onTick() bool {
	t.wake = 0
	switch {
	case t.room != nil && t.now >= t.room.Until:
		return t.end(presence.WhyEnded)
	case t.emptyAt != 0 && t.now >= t.emptyAt && !t.noting:
		return t.stop()
	case t.room == nil && !t.granted() && t.grantBy != 0 && t.now >= t.grantBy:
		return t.vacate()
	}
	t.retry()
	t.roll()
	if t.room != nil {
		t.warn()
		t.tellMoves()
		t.expireAbsent()
		t.check()
	}
	return true
}

// rearm asks for a Tick when the next thing is due.
func (t *turn) rearm() {
	switch {
	case len(t.peers) > 0 || len(t.waiting) > 0 || t.app != nil && t.app.Busy(t.now):
		t.emptyAt = 0
	case t.emptyAt == 0:
		linger := t.cfg.Linger
		if len(t.messages) > 0 && !t.room.Keep {
			linger = t.cfg.LingerWritten
		}
		t.emptyAt = t.now + millis(linger)
	}
	next := presence.Millis(math.MaxInt64)
	for _, at := range [...]presence.Millis{t.retryAt, t.moveAt, t.emptyAt, t.rollAt, t.checkAt, t.expiresAt, t.endsSoonAt(), t.endsAt(), t.appAt()} {
		if at != 0 {
			next = min(next, at)
		}
	}
	if next = max(next, t.now); t.wake == 0 || next < t.wake {
		t.wake = next
		t.out.Timer(time.UnixMilli(int64(next)))
	}
}

func (s *State) endsAt() presence.Millis {
	if s.room == nil {
		return 0
	}
	return s.room.Until
}

func (s *State) endsSoonAt() presence.Millis {
	if s.room == nil || s.warned || s.suspended {
		return 0
	}
	return max(s.room.Until-model.RoomEndsSoon, 1)
}

// warn tells everybody that the room ends soon.
func (t *turn) warn() {
	if at := t.endsSoonAt(); at != 0 && t.now >= at {
		t.warned = true
		t.tellAll(t.endsSoon())
	}
}

func (s *State) endsSoon() *model.RoomNews {
	return &model.RoomNews{Event: model.RoomEnding, Until: s.room.Until}
}

// end tells everybody that the room is over.
func (t *turn) end(why presence.Why) bool {
	for _, p := range t.peers {
		t.tellLast(p, &model.RoomNews{Event: model.RoomClosed, Why: why}, 0)
	}
	for _, m := range t.waiting {
		if m, ok := m.(*protocol.Enter); ok {
			t.tellLast(&peer{stay: m.Stay, node: m.Node}, &model.RoomNews{Event: model.RoomClosed, Why: why}, 0)
		}
	}
	t.refuseAll(protocol.NotThere)
	if t.app != nil && !t.suspended {
		t.app.End(t.clock, why, t.out)
	}
	return t.stop()
}

// stop ends the actor, which serves the room no more.
func (t *turn) stop() bool {
	if t.app != nil {
		t.app.Revoke()
	}
	if t.cfg.Listed && t.id != "" {
		t.out.Send(protocol.Ledger, &protocol.Roll{Room: t.id, Key: t.key})
	}
	t.out.Stop()
	return false
}

// The ledger hears who is there once a second at most, and once a minute at least.
const (
	rollSoon  = presence.Millis(1000)
	rollAgain = presence.Millis(60_000)
)

// changedPeers has the ledger told.
func (t *turn) changedPeers() {
	if t.cfg.Listed {
		t.rollAt = max(t.now, t.rolledAt+rollSoon)
		t.roll()
	}
}

// roll tells the ledger who is there, if it is time.
func (t *turn) roll() {
	if t.rollAt == 0 || t.now < t.rollAt {
		return
	}
	t.rolledAt, t.rollAt = t.now, t.now+rollAgain
	if !t.granted() {
		t.rollAt = t.now + rollSoon // the ledger may have restarted
	}
	m := &protocol.Roll{Room: t.id, Key: t.key, Served: true, Peers: make([]protocol.RollPeer, 0, len(t.peers))}
	for _, p := range t.peers {
		m.Peers = append(m.Peers, protocol.RollPeer{
			Peer: model.PeerID(fmt.Sprintf("%d-%d", p.stay.User, p.came)), Guest: model.GuestID(p.stay.Public), Version: p.came,
		})
	}
	t.out.Monitor(protocol.Ledger) // first, so that a Roll which finds no ledger is repeated
	t.out.Send(protocol.Ledger, m)
}

// Snapshot is how a room stands, without positions and words.
type Snapshot struct {
	ID       presence.RoomID
	V, N     uint64
	Peers    []presence.PublicID // in the order in which they came
	Messages int
	Bytes    int // of messages
}

func (t *turn) onInspect(m *protocol.Inspect) {
	s := Snapshot{ID: t.room.ID, V: t.v, N: t.n, Messages: len(t.messages), Bytes: t.bytes}
	for _, p := range t.peers {
		s.Peers = append(s.Peers, p.stay.Public)
	}
	t.out.Reply(m.Ask, s)
}

func millis(d time.Duration) presence.Millis { return presence.Millis(d.Milliseconds()) }
