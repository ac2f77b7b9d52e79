package roomactor

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// bench connects a Driver and a wrapped Core by mailboxes that the test empties.
type bench struct {
	now, until time.Time
	driver     *Driver
	actor      actors.Core
	mailbox    []actors.Effect // of the actor
	calls      []any           // to the store, unanswered
	posts      []actors.RoomSend
	replies    []any
	checks     int

	seen    []string
	respond func(actors.Message, *actors.Outbox)
}

type request struct {
	actors.Msg
	calls []any
}

func newBench(saved Saved) *bench {
	b := &bench{now: time.UnixMilli(1_000_000), driver: NewDriver(&model.Room{Key: 1}, 3, actors.FirstAppKind, nil)}
	b.until = b.now.Add(time.Hour)
	b.room(nil)
	b.store(Loaded{Saved: saved}, nil)
	return b
}

func (b *bench) Positions(func(presence.PublicID, *presence.Position)) {}
func (b *bench) Post(s actors.RoomSendAbout)                           { b.posts = append(b.posts, s.RoomSend) }
func (b *bench) Forget(presence.PublicID)                              {}
func (b *bench) Members() []presence.RoomPeer                          { return nil }
func (b *bench) Until() presence.Millis                                { return 1 << 40 }
func (b *bench) Begin(*Vitals, actors.Message)                         {}
func (b *bench) End()                                                  {}
func (b *bench) Report(Fault)                                          {}
func (b *bench) CheckTenure()                                          { b.checks++ }

// Step is the application's Core.
func (b *bench) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case request:
		for _, c := range m.calls {
			out.Call(c)
		}
		out.Reply(out.Asker, "ok")
	case *actors.RoomBegan:
		b.seen = append(b.seen, "began "+string(m.State))
	case *actors.RoomEvent:
		b.seen = append(b.seen, fmt.Sprint("event ", m.Type))
	}
	if b.respond != nil {
		b.respond(m, out)
	}
}

func (b *bench) room(m actors.Message) {
	var out actors.Outbox
	if p, ok := m.(posted); ok {
		b.driver.Posted(b.now, p.why, &out)
	}
	b.driver.Handle(b.now, m, &out)
	b.driver.Drive(b.now, b.until, b, &out)
	for _, e := range out.Effects {
		switch e.Kind {
		case actors.Send, actors.Start:
			b.mailbox = append(b.mailbox, e)
		case actors.Call:
			if _, fault := e.Value.(SaveFault); !fault {
				b.calls = append(b.calls, e.Value)
			}
		}
	}
}

type posted struct {
	actors.Msg
	why protocol.Refusal
}

// store answers the pending call, and returns it.
func (b *bench) store(value any, err error) any {
	call := b.calls[0]
	b.calls = b.calls[1:]
	b.room(&actors.Result{Request: call, Value: value, Err: err})
	return call
}

func (b *bench) wait(d time.Duration) {
	b.now = b.now.Add(d)
	b.room(&actors.Tick{})
}

func (b *bench) ask(calls ...any) {
	b.mailbox = append(b.mailbox, actors.Effect{Message: request{calls: calls}, Ask: 1})
	b.run()
}

// run lets the actor empty its mailbox.
func (b *bench) run() {
	for len(b.mailbox) > 0 {
		m := b.mailbox[0]
		if b.mailbox = b.mailbox[1:]; m.Kind == actors.Start && b.actor == nil {
			b.actor = Wrap(func(uint64, time.Time) actors.Core { return b }, nil, b)
		} else if b.actor == nil {
			continue
		}
		out := actors.Outbox{Self: b.driver.actor, Asker: m.Ask}
		b.actor.Step(b.now, m.Message, &out)
		for _, e := range out.Effects {
			switch {
			case e.Kind == actors.Send && e.To == protocol.Room(1):
				b.room(e.Message)
			case e.Kind == actors.Reply:
				b.replies = append(b.replies, e.Value)
			case e.Kind == actors.Stop, e.Value == calls.Move:
				b.actor = nil
				b.room(&actors.Down{Actor: b.driver.actor})
			}
		}
	}
}

var fired = fmt.Sprint("event ", actors.DeadlinePassed)

func TestD1_NoStepWithoutTheGrant(t *testing.T) {
	for name, end := range map[string]func(*bench){
		"expired": func(b *bench) { b.now = b.until },
		"revoked": func(b *bench) { b.driver.Revoke() },
	} {
		b := newBench(Saved{State: []byte("s")})
		b.run()
		b.driver.Tell(actors.RoomEvent{Type: actors.PeerSaid})
		b.room(nil)
		b.mailbox = append([]actors.Effect{{Message: request{}, Ask: 1}}, b.mailbox...)
		end(b)
		b.run()
		require.Equal(t, []string{"began s"}, b.seen, name)
		require.Equal(t, []any{Failure{}}, b.replies, name)
	}
}

func TestD2_ReplyWaitsUntilTheStoreAccepts(t *testing.T) {
	b := newBench(Saved{})
	b.ask(actors.RoomSave{State: []byte("a")}, actors.RoomSave{State: []byte("b")})
	b.store(nil, errors.New("down"))
	b.wait(time.Second)
	b.store(nil, ErrTenure)
	b.run()
	require.Empty(t, b.replies)
	require.Equal(t, 1, b.checks)
	b.wait(time.Second)
	require.Equal(t, Save{Load{1, 3}, 3, Saved{State: []byte("b")}, false}, b.store(nil, nil))
	b.run()
	require.Equal(t, []any{"ok"}, b.replies)
	require.Empty(t, b.calls)
}

func TestD3_DeadlineOutlastsItsSend(t *testing.T) {
	b := newBench(Saved{State: []byte("s"), Wake: 1})
	b.respond = func(m actors.Message, out *actors.Outbox) {
		if _, ok := m.(*actors.RoomEvent); ok {
			out.Call(actors.RoomSend{Text: "alarm"})
		}
	}
	b.run()
	b.room(posted{why: protocol.NotNow})
	b.wait(time.Second)
	require.Empty(t, b.calls)
	require.Equal(t, b.posts[0], b.posts[1], "a retry has the same key")
	b.room(posted{})
	require.Equal(t, Saved{State: []byte("s")}, b.store(nil, nil).(Save).Saved)
	b.run()
	require.Equal(t, []string{"began s", fired}, b.seen)
}

func TestD3_ReplacedDeadlineDoesNotFire(t *testing.T) {
	b := newBench(Saved{Wake: 1_001_000})
	b.ask(actors.RoomSave{Wake: b.now.Add(time.Minute)})
	b.wait(time.Second) // the store still has the first deadline
	b.run()
	b.store(nil, nil)
	b.run()
	require.NotContains(t, b.seen, fired)
	b.wait(time.Minute)
	b.run()
	require.Contains(t, b.seen, fired)
}

func TestD4_LostDeliveryRestartsTheActor(t *testing.T) {
	b := newBench(Saved{Wake: 1_001_000})
	b.run()
	b.wait(time.Second)
	b.mailbox = nil
	for range 2 {
		b.wait(5 * time.Second)
		b.run()
	}
	require.Equal(t, []string{"began ", "began ", fired}, b.seen)
}

func TestD5_PendingRequestsAreBounded(t *testing.T) {
	b := newBench(Saved{})
	for range maxPending/actors.MaxRoomState + 1 {
		b.ask(actors.RoomSave{State: make([]byte, actors.MaxRoomState)})
	}
	require.ErrorIs(t, b.replies[0].(Failure), actors.ErrRoomBacklog)
	b.store(nil, nil)
	b.store(nil, nil)
	b.ask()
	b.ask(actors.RoomSave{})
	require.Len(t, b.calls, 1)
}
