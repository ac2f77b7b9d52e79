package actors

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Core is the whole of an actor's behaviour. now is the server's clock.
type Core interface {
	Step(now time.Time, m Message, out *Outbox)
}

// Shared is storage for the Cores of one shard, which never run at the same time. It lets them
// allocate memory together; they must not communicate through it.
type Shared struct{ Value any }

// Releaser is a Core that holds memory in Shared. Release is called once when the actor has
// ended, also after a panic, and must not panic itself.
type Releaser interface {
	Release()
}

// Kind is a kind of actor.
type Kind uint8

// The built-in kinds. A host.Spec can register any other number.
const (
	NoKind Kind = iota
	UserKind
	InstanceKind
	ReaperKind
	RoomKind
	CellKind
	MirrorKind
	LedgerKind
)

// FirstAppKind is the lowest number that no release will give to a built-in kind.
const FirstAppKind Kind = 32

var kindNames = [...]string{
	NoKind: "none", UserKind: "user", InstanceKind: "instance", ReaperKind: "reaper",
	RoomKind: "room", CellKind: "cell", MirrorKind: "mirror", LedgerKind: "ledger",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("kind%d", uint8(k))
}

// Address names an actor.
type Address struct {
	Kind Kind
	Node mesh.Node // where it lives; 0 = here
	ID   uint64
}

// User is the address of a user's actor.
func User(id presence.UserID) Address { return Address{Kind: UserKind, ID: uint64(id)} }

// Room is the address of a room's actor.
func Room(key model.RoomKey) Address { return Address{Kind: RoomKind, ID: uint64(key)} }

// AllRooms addresses every room actor of a node. No room has the key 0.
var AllRooms = Address{Kind: RoomKind}

// Delivery is a message on its way to an actor.
type Delivery struct {
	To      Address
	Message Message
	Start   bool // start the actor if there is none
}

// Here are the addresses of what a node has one of.
var (
	Self   = Address{Kind: InstanceKind, ID: 1}
	Reaper = Address{Kind: ReaperKind, ID: 1}
	Ledger = Address{Kind: LedgerKind, ID: 1}
)

func (a Address) String() string {
	if a.Node != 0 {
		return fmt.Sprintf("%s:%d@%d", a.Kind, a.ID, a.Node)
	}
	return fmt.Sprintf("%s:%d", a.Kind, a.ID)
}

// EffectKind says what an Effect is.
type EffectKind uint8

// The effects of a Core, each with the fields of Effect that it uses.
const (
	// Send (To, Message): deliver to an actor; dropped and counted if there is
	// none. Never starts one.
	Send EffectKind = iota
	// Start (To, Message): as Send, and starts the actor if there is none.
	Start
	// Tell (Conn, Value *model.RoomNews): news of a room, to one client connection, in
	// order; positions are conflated there.
	Tell
	// Consult (Value *RoomWish): what a room wants of the store; answered by Consulted.
	Consult
	// Welcome (Conn, Welcome): a connection is attached; precedes all else on it.
	Welcome
	// Push (Conn, Change): to one client connection, conflated there. The Change is
	// valid only until the effects of this Step have been applied.
	Push
	// Notify (Conn, Notice): to one client connection, in order, not conflated.
	Notify
	// Close (Conn, Code): end one client connection.
	Close
	// Timer (At): wake the Core with a Tick at that time.
	Timer
	// LoadFriends: read all friendships of this user; answered by FriendsLoaded.
	LoadFriends
	// LoadFriend (User): read one friendship; answered by FriendLoaded.
	LoadFriend
	// Remember (Value *Remembering): keep a Place of this user; answered by Remembered.
	Remember
	// Permit (Value *Permitting): may this user look at strangers; answered by Permitted.
	Permit
	// Locate (Users, Value []presence.PublicID or nil): which of these are online;
	// answered by Located. Value has their public ids, in the same order, for those
	// who are to be found beyond this node.
	Locate
	// Reply (Ask, Value): answer a question that came from outside.
	Reply
	// Cache (Value *model.Entry): write the user's entry of the location cache.
	// What it replaced comes back only if it is news: Resync if the entry was lost,
	// Superseded, with its session, if it is of a later one. What one Core has cached is seen by
	// every Locate that it asks for later. Node is left for the cache to fill in.
	Cache
	// Uncache (Value *model.Entry): delete that entry, if it is of this session.
	Uncache
	// Publish (Value *model.Transition): tell other services that the view has changed.
	Publish
	// Do (Value registry.Command): ask Redis, gossip or a peer; answered by Done. A
	// Core has only a few under way at a time, and they may be carried out in any
	// order.
	Do
	// Stand (Value *registry.Standing): tell the node how its instance stands.
	Stand
	// Stop: this Core is done. Always the last effect.
	Stop
	// Call (Value, the request): I/O by the service that the host has for the request's
	// type. Answered by Result, unless that service is one-way. New features use Call
	// instead of adding an EffectKind.
	Call
	// Monitor (To): answered by one Down when that actor ends.
	Monitor
	// Demonitor (To): cancel that.
	Demonitor
)

var effectNames = [...]string{
	Send: "send", Start: "start", Tell: "tell", Consult: "consult", Welcome: "welcome", Push: "push", Notify: "notify", Close: "close", Timer: "timer",
	LoadFriends: "load-friends", LoadFriend: "load-friend", Remember: "remember", Permit: "permit", Locate: "locate", Reply: "reply",
	Cache: "cache", Uncache: "uncache", Publish: "publish", Do: "do", Stand: "stand", Stop: "stop", Call: "call",
	Monitor: "monitor", Demonitor: "demonitor",
}

func (k EffectKind) String() string { return effectNames[k] }

// Effect is one thing that a Core wants done. Which fields count is said at the
// EffectKind.
type Effect struct {
	Kind    EffectKind
	Tracked bool // of Send and Start; Ask holds the argument of Outbox.Track
	Code    model.CloseCode
	Notice  model.Notice
	To      Address
	Conn    model.ConnID
	User    presence.UserID
	At      time.Time
	Message Message
	Welcome *model.Welcome
	Change  *model.Change
	Users   []presence.UserID
	Ask     Ask
	Value   any
}

// Outbox collects the effects of one Step. It is reused by the host: a Core
// never keeps it.
type Outbox struct {
	Effects []Effect
	Counts  [Counters]uint64 // what happened, for metrics

	// The host sets these before each Step. A test that calls Step sets those that its Core uses.
	Self   Address // of this actor
	Asker  Ask     // for Reply, if the message came from Host.Ask or a Request; otherwise 0
	LastID uint64  // Spawn uses the next one
	Shared *Shared // of this actor's shard; nil = it has none

	change model.Change
}

// Reset empties the outbox and lets go of what it pointed to. Counts go on.
func (o *Outbox) Reset() {
	// While the collector marks, clearing a struct runs a write barrier for each of its pointers.
	for i := range o.Effects {
		switch e := &o.Effects[i]; e.Kind {
		case Send:
			e.To, e.Message, e.Tracked, e.Ask = Address{}, nil, false, 0
		case Reply:
			e.Kind, e.Ask, e.Value = 0, 0, nil
		case Push:
			e.Kind, e.Conn, e.Change = 0, 0, nil
		default:
			*e = Effect{}
		}
	}
	o.Effects = o.Effects[:0]
	c := &o.change
	for i := range c.Near {
		c.Near[i].Position = nil
	}
	clear(c.Gone)
	c.Near = c.Near[:0]
	c.Gone = c.Gone[:0]
	c.Full = false
	if c.Self != nil || c.Far != nil {
		c.Self, c.Far = nil, nil
	}
}

// Change returns an empty Change to fill and push. There is one a Step: nearly
// every Step pushes one, and it need not be allocated for that.
func (o *Outbox) Change() *model.Change { return &o.change }

// Count adds n to a counter.
func (o *Outbox) Count(c Counter, n int) { o.Counts[c] += uint64(n) }

// next appends an empty effect. The frequent effects are filled in place, which saves a copy.
func (o *Outbox) next() *Effect {
	n := len(o.Effects)
	if n < cap(o.Effects) {
		o.Effects = o.Effects[:n+1] // Reset has cleared it
	} else {
		o.Effects = append(o.Effects, Effect{})
	}
	return &o.Effects[n]
}

// Send appends a message to an actor.
func (o *Outbox) Send(to Address, m Message) {
	e := o.next()
	e.Kind, e.To, e.Message = Send, to, m
}

// Start appends a message to an actor, which is started if there is none.
func (o *Outbox) Start(to Address, m Message) {
	o.Effects = append(o.Effects, Effect{Kind: Start, To: to, Message: m})
}

// Spawn starts an actor with a fresh id, and returns its address. A host draws these ids
// from random ranges above 1<<63, so they differ across nodes and restarts too.
func (o *Outbox) Spawn(kind Kind, first Message) Address {
	o.LastID++
	child := Address{Kind: kind, ID: o.LastID}
	o.Start(child, first)
	return child
}

// Tell appends news of a room for one connection.
func (o *Outbox) Tell(conn model.ConnID, n *model.RoomNews) {
	o.Effects = append(o.Effects, Effect{Kind: Tell, Conn: conn, Value: n})
}

// Consult appends what a room wants of the store.
func (o *Outbox) Consult(w *RoomWish) { o.Effects = append(o.Effects, Effect{Kind: Consult, Value: w}) }

// Welcome appends the answer to an Attach.
func (o *Outbox) Welcome(conn model.ConnID, w *model.Welcome) {
	o.Effects = append(o.Effects, Effect{Kind: Welcome, Conn: conn, Welcome: w})
}

// Push appends a change of view for one connection.
func (o *Outbox) Push(conn model.ConnID, c *model.Change) {
	e := o.next()
	e.Kind, e.Conn, e.Change = Push, conn, c
}

// Notify appends a notice for one connection.
func (o *Outbox) Notify(conn model.ConnID, n model.Notice) {
	o.Effects = append(o.Effects, Effect{Kind: Notify, Conn: conn, Notice: n})
}

// Close appends the end of one connection.
func (o *Outbox) Close(conn model.ConnID, code model.CloseCode) {
	o.Effects = append(o.Effects, Effect{Kind: Close, Conn: conn, Code: code})
}

// Timer asks for a Tick at at.
func (o *Outbox) Timer(at time.Time) {
	o.Effects = append(o.Effects, Effect{Kind: Timer, At: at})
}

// LoadFriends asks the store for all friendships.
func (o *Outbox) LoadFriends() { o.Effects = append(o.Effects, Effect{Kind: LoadFriends}) }

// LoadFriend asks the store for one friendship.
func (o *Outbox) LoadFriend(id presence.UserID) {
	o.Effects = append(o.Effects, Effect{Kind: LoadFriend, User: id})
}

// Remember asks the store to keep a Place.
func (o *Outbox) Remember(r *Remembering) {
	o.Effects = append(o.Effects, Effect{Kind: Remember, Value: r})
}

// Call appends a request for I/O. Like a message, a request is immutable once sent.
func (o *Outbox) Call(request any) {
	o.Effects = append(o.Effects, Effect{Kind: Call, Value: request})
}

// Permit asks whether the user may look at strangers.
func (o *Outbox) Permit(p *Permitting) {
	o.Effects = append(o.Effects, Effect{Kind: Permit, Value: p})
}

// Locate asks which of ids are online.
func (o *Outbox) Locate(ids []presence.UserID) {
	o.Effects = append(o.Effects, Effect{Kind: Locate, Users: ids})
}

// LocateNamed asks which of ids are online, here or elsewhere; names are their
// public ids, in the same order.
func (o *Outbox) LocateNamed(ids []presence.UserID, names []presence.PublicID) {
	o.Effects = append(o.Effects, Effect{Kind: Locate, Users: ids, Value: names})
}

// Reply answers a question from outside.
func (o *Outbox) Reply(ask Ask, answer any) {
	e := o.next()
	e.Kind, e.Ask, e.Value = Reply, ask, answer
}

// Cache appends a write to the location cache.
func (o *Outbox) Cache(e *model.Entry) {
	o.Effects = append(o.Effects, Effect{Kind: Cache, Value: e})
}

// Uncache appends the end of an entry of the location cache.
func (o *Outbox) Uncache(e *model.Entry) {
	o.Effects = append(o.Effects, Effect{Kind: Uncache, Value: e})
}

// Publish appends a transition for other services.
func (o *Outbox) Publish(t *model.Transition) {
	o.Effects = append(o.Effects, Effect{Kind: Publish, Value: t})
}

// Do appends a command.
func (o *Outbox) Do(c registry.Command) { o.Effects = append(o.Effects, Effect{Kind: Do, Value: c}) }

// Stand appends how the instance stands now.
func (o *Outbox) Stand(s *registry.Standing) {
	o.Effects = append(o.Effects, Effect{Kind: Stand, Value: s})
}

// Stop ends the Core.
func (o *Outbox) Stop() { o.Effects = append(o.Effects, Effect{Kind: Stop}) }

// String lists the effects, one a line, without positions: what golden files hold.
func (o *Outbox) String() string {
	var b strings.Builder
	for i := range o.Effects {
		b.WriteString(o.Effects[i].String())
		b.WriteByte('\n')
	}
	return b.String()
}

// String describes the effect without positions.
func (e *Effect) String() string {
	switch e.Kind {
	case Send, Start:
		return fmt.Sprintf("%v %v %v", e.Kind, e.To, e.Message)
	case Tell:
		return fmt.Sprintf("tell conn=%d %v", e.Conn, e.Value)
	case Monitor, Demonitor:
		return fmt.Sprintf("%v %v", e.Kind, e.To)
	case Call:
		return e.describeCall()
	case Consult:
		return fmt.Sprintf("consult %v", e.Value)
	case Welcome:
		return fmt.Sprintf("welcome conn=%d session=%d radius=%.0f exit=%.0f", e.Conn, e.Welcome.Session, e.Welcome.Radius, e.Welcome.ExitRadius)
	case Push:
		return fmt.Sprintf("push conn=%d %v", e.Conn, e.Change)
	case Notify:
		return fmt.Sprintf("notify conn=%d %v %s", e.Conn, e.Notice.Kind, e.Notice.User)
	case Close:
		return fmt.Sprintf("close conn=%d %d", e.Conn, e.Code)
	case Timer:
		return fmt.Sprintf("timer %s", e.At.UTC().Format("15:04:05.000"))
	case LoadFriend:
		return fmt.Sprintf("load-friend %d", e.User)
	case Locate:
		return fmt.Sprintf("locate %v", e.Users)
	case Reply:
		return fmt.Sprintf("reply %d %T", e.Ask, e.Value)
	case Cache, Uncache, Permit:
		return fmt.Sprintf("%s %v", e.Kind, e.Value)
	case Publish:
		t := e.Value.(*model.Transition)
		return fmt.Sprintf("publish friend=%d near=%t", t.Friend, t.Near)
	case Do:
		return fmt.Sprintf("do %s", describe(e.Value))
	case Stand:
		s := e.Value.(*registry.Standing)
		return fmt.Sprintf("stand %v %v lost=%t draining=%t exit=%t", s.Instance, s.Phase, s.Lost, s.Draining, s.Exit)
	}
	return e.Kind.String()
}

func (e *Effect) describeCall() string {
	switch call := e.Value.(type) {
	case calls.After:
		return fmt.Sprintf("after %q %s %T", call.Key, e.At.UTC().Format("15:04:05.000"), e.Message)
	case calls.SpawnChild:
		return fmt.Sprintf("spawn-child %v %T", e.To, e.Message)
	case calls.StopChild:
		return fmt.Sprintf("stop-child %v", e.To)
	case Request:
		return fmt.Sprintf("request %v %T", call.To, call.Message)
	}
	return fmt.Sprintf("call %T", e.Value)
}

// describe is the type and the fields of a command or a reply, without its
// package. Neither holds a position. (%+v would show one that embeds an Instance
// as that alone.)
func describe(v any) string {
	fields := reflect.ValueOf(v)
	if fields.Kind() != reflect.Struct {
		return fmt.Sprintf("%T", v)
	}
	all := make([]string, fields.NumField())
	for i := range all {
		all[i] = fmt.Sprintf("%s:%+v", fields.Type().Field(i).Name, fields.Field(i))
	}
	return fields.Type().Name() + "{" + strings.Join(all, " ") + "}"
}
