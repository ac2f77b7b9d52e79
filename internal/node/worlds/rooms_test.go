package worlds

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/loader"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// hall is rooms in one history: the real Cores, the real store and what people do there,
// with a model of Redis. Clients check everything that they are told.
type hall struct {
	*worldtest.World
	t       testing.TB
	seed    uint64
	db      *sqlite.DB
	rooms   *account.Rooms
	users   user.Config
	room    room.Config
	cfg     registry.Config
	redis   *registrytest.Redis
	down    time.Time // until when Redis does not answer
	running map[actors.Address]bool
	ids     []presence.RoomID
	people  []*visitor
	conns   map[model.ConnID]*sitter
	last    model.ConnID
	asks    actors.Ask
	said    map[actors.Ask]*saying
	log     map[string]string       // what was written under a number, by room and number
	made    map[presence.RoomID]int // how many rooms have had an id: each counts anew
	done    map[string]int
	// lossy: as in a cluster, rooms depend on Redis and messages are lost. Rooms also crash.
	lossy bool
}

// visitor is a user or a guest, with their devices.
type visitor struct {
	id      presence.UserID
	public  presence.PublicID
	token   string // of a guest
	devices []*sitter
	texts   int
	left    time.Time // when the last device hung up
	away    time.Duration
}

// sitter is one client.
type sitter struct {
	who   *visitor
	conn  model.ConnID // 0 = it has none
	views map[presence.RoomID]*view
}

// view is what a client knows of a room, by the rules of the protocol.
type view struct {
	v, n  uint64
	peers map[presence.PublicID]geo.Point
	texts map[presence.PublicID]int // the last that came of each
}

type saying struct {
	by   *visitor
	room presence.RoomID
	text string
}

const grace = 30 * time.Second

func newHall(t testing.TB, db *sqlite.DB, seed uint64) *hall {
	h := &hall{
		t: t, seed: seed, db: db, World: worldtest.NewWorld(seed, time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(seed%100_000)*time.Hour)),
		users: user.Default(), room: room.Default(), cfg: registry.Default(), running: map[actors.Address]bool{},
		conns: map[model.ConnID]*sitter{}, said: map[actors.Ask]*saying{}, log: map[string]string{}, done: map[string]int{},
		made: map[presence.RoomID]int{},
	}
	h.users.Grace, h.users.MaxSpeed = grace, 0
	h.room.Listed, h.room.LingerWritten = true, 2*time.Minute
	h.users.RoomCheck, h.room.Silence = protocol.RoomCheck, grace+2*protocol.RoomCheck
	h.room.Absence, h.lossy = 2*grace, seed%2 == 0
	if h.lossy {
		h.users.RoomsShared, h.room.Shared, h.Faults.Drop = true, true, 0.05
	}
	h.redis = registrytest.NewRedis(h.cfg)
	h.Faults.Delay = 20 * time.Millisecond
	h.Loader = storeLoader{loader.Loader{Store: db}}
	now := func() time.Time { return h.Now }
	h.rooms = &account.Rooms{
		Accounts: &account.Accounts{Store: db, Tell: h.Send, Now: now, Grace: grace},
		Page:     func() string { return "" },
		Ask: func(_ context.Context, to actors.Address, question func(actors.Ask) actors.Message) (any, error) {
			return h.Ask(to, question), nil
		},
	}
	direct := func(context.Context) error { return nil } // this world has no queue and no change log
	wishes := loader.Counsel{Store: db, Now: now, Flush: direct, Sync: direct}
	h.Consult = func(key model.RoomKey, w *protocol.RoomWish) *protocol.Consulted {
		if h.Rand.IntN(40) == 0 {
			return &protocol.Consulted{Wish: w, Err: store.ErrUnavailable}
		}
		return wishes.Consult(t.Context(), key, w)
	}
	h.Factory, h.Watch, h.Do = h.make, h.watch, h.command
	h.Stand = func(_ actors.Address, s *registry.Standing) { h.Send(protocol.Ledger, &protocol.Stood{Standing: *s}) }
	h.boot()
	for i := range 3 {
		h.ids = append(h.ids, presence.RoomID(fmt.Sprintf("r%d-%d", seed, i)))
	}
	for i := range 5 {
		u, _, err := db.Ensure(t.Context(), presence.PublicID(fmt.Sprintf("u%d-%d", seed, i)), h.millis())
		require.NoError(t, err)
		h.join(&visitor{id: u.ID, public: u.Public}, 1+i%2)
	}
	return h
}

// storeLoader is Loader as a World asks.
func (h *hall) join(p *visitor, devices int) {
	for range devices {
		p.devices = append(p.devices, &sitter{who: p})
	}
	h.people = append(h.people, p)
}

func (h *hall) millis() presence.Millis { return presence.Millis(h.Now.UnixMilli()) }

func (h *hall) make(to actors.Address, now time.Time) actors.Core {
	h.running[to] = true
	switch to.Kind {
	case protocol.RoomKind:
		return room.New(&h.room, model.RoomKey(to.ID))
	case protocol.LedgerKind:
		if h.lossy {
			return ledger.NewShared(&h.cfg, func(model.Instance) (mesh.Node, bool) { return 0, false })
		}
		return ledger.New(&h.cfg)
	case protocol.InstanceKind:
		return instance.New(&instance.Config{Config: h.cfg, Name: "n1"}, rand.New(rand.NewPCG(h.Rand.Uint64(), 1)))
	case protocol.ReaperKind:
		c := reaper.Default()
		c.Config = h.cfg
		return reaper.New(&c, rand.New(rand.NewPCG(h.Rand.Uint64(), 2)))
	}
	return user.New(&h.users, presence.UserID(to.ID), model.Session(now.UnixMicro()))
}

// boot starts the actors of a node, and has the visits of the one before end.
func (h *hall) boot() {
	before, err := h.db.LastVisit(h.t.Context())
	require.NoError(h.t, err)
	h.After(2*grace, func() { require.NoError(h.t, h.db.EndVisits(h.t.Context(), before)) })
	h.Start(protocol.Reaper, &actors.Begin{})
	h.Start(protocol.Ledger, &protocol.Stood{})
	h.Start(protocol.Self, &actors.Begin{})
}

// command does what a Core wants of Redis.
func (h *hall) command(from actors.Address, c registry.Command) {
	life := h.Life(from)
	answer := func(after time.Duration, reply registry.Reply, err error) {
		h.After(after, func() { h.World.Answer(from, life, &protocol.Done{Command: c, Reply: reply, Err: err}) })
	}
	switch c.(type) {
	case registry.Look:
		answer(0, registry.View{}, nil)
		return
	case registry.Join, registry.Nudge:
		answer(0, registry.Done{}, nil)
		return
	case registry.Probe:
		answer(0, registry.Probed{}, nil)
		return
	}
	h.redis.Now = h.millis()
	if h.Now.Before(h.down) {
		if h.Rand.IntN(2) == 0 { // carried out, and nobody hears of it
			h.redis.Do(c)
		}
		answer(h.cfg.Deadline(), nil, registry.ErrUnreachable)
		return
	}
	answer(time.Duration(h.Rand.IntN(3))*time.Millisecond, h.redis.Do(c), nil)
}

// watch hears what clients are told.
func (h *hall) watch(from actors.Address, e *actors.Effect) {
	switch e.Kind {
	case protocol.TellEffect:
		if s := h.conns[protocol.ArgsOf(e).Conn]; s != nil {
			h.hear(s, e.Value.(*model.RoomNews))
		}
	case protocol.CloseEffect:
		if s := h.conns[protocol.ArgsOf(e).Conn]; s != nil {
			if s.who.token != "" { // the room is over
				h.After(0, func() { h.hangUp(s) })
				return
			}
			require.Fail(h.t, "a client was closed", "seed %d: %v %d", h.seed, s.who.public, protocol.ArgsOf(e).Code)
		}
	case actors.Reply:
		say := h.said[e.Ask]
		if a, ok := e.Value.(protocol.RoomAnswer); ok && say != nil {
			delete(h.said, e.Ask)
			if a.Refusal == protocol.NotRefused {
				h.done["message"]++
				h.written(say.room, a.N, say.by.public, say.text)
			}
		}
	}
}

// written checks that a number has one message only.
func (h *hall) written(room presence.RoomID, n uint64, by presence.PublicID, text string) {
	key, what := fmt.Sprint(room, " ", h.made[room], " ", n), fmt.Sprint(by, " ", text)
	if was, ok := h.log[key]; ok {
		require.Equal(h.t, was, what, "seed %d: message %s", h.seed, key)
	}
	h.log[key] = what
}

// hear applies news by the rules of the protocol. Clients do not ask for the state after a
// gap: the actors must repair it.
func (h *hall) hear(s *sitter, n *model.RoomNews) {
	r := s.views[n.Room]
	if n.Event == model.RoomState {
		r = &view{v: n.V, n: n.State.N, peers: map[presence.PublicID]geo.Point{}, texts: map[presence.PublicID]int{}}
		for _, p := range n.State.Peers {
			r.peers[p.User] = placeOf(p.Position)
		}
		for _, m := range n.State.Messages {
			h.read(r, n.Room, m)
		}
		s.views[n.Room] = r
		return
	}
	if r == nil {
		require.NotEqual(h.t, model.PeerCame, n.Event, "seed %d: %s hears of %s before its state", h.seed, s.who.public, n.Room)
		return
	}
	if n.V != 0 {
		// In a World, a state that is in transit survives a restart, and the next tenure then replaces it.
		restarted := n.Event == model.RoomMoved && n.V > r.v && h.done["restart"] > 0
		require.True(h.t, restarted || h.follows(r.v, n.V), "seed %d: %s has a gap in v of %s: %v", h.seed, s.who.public, n.Room, n)
		r.v = n.V
	}
	switch n.Event {
	case model.PeerCame:
		r.peers[n.Peer.User] = placeOf(n.Peer.Position)
	case model.PeerLeft:
		if n.Why == presence.WhyOffline {
			h.wasAway(n.User)
		}
		if n.User == s.who.public {
			delete(s.views, n.Room)
		}
		delete(r.peers, n.User)
	case model.PeersMoved:
		for _, p := range n.Positions {
			if !h.lossy {
				require.Contains(h.t, r.peers, p.User)
			}
			r.peers[p.User] = placeOf(p.Position)
		}
	case model.RoomSaid:
		require.True(h.t, h.follows(r.n, n.Message.N), "seed %d: %s has a gap in n of %s", h.seed, s.who.public, n.Room)
		r.n = n.Message.N
		h.read(r, n.Room, n.Message)
	case model.RoomClosed:
		delete(s.views, n.Room)
		if s.who.token != "" {
			h.After(0, func() { h.hangUp(s) }) // as the gateway does
		}
	}
}

func (h *hall) follows(last, next uint64) bool { return next == last+1 || h.lossy && next > last }

func placeOf(p *presence.Position) geo.Point {
	if p == nil {
		return geo.Point{}
	}
	return p.At
}

func (h *hall) read(r *view, room presence.RoomID, m *presence.RoomMessage) {
	h.written(room, m.N, m.User, m.Text)
	k, err := strconv.Atoi(m.Text)
	require.NoError(h.t, err)
	require.Greater(h.t, k, r.texts[m.User], "seed %d: messages of %s in order, once", h.seed, m.User)
	r.texts[m.User] = k
}

// wasAway checks that somebody who left as offline had hung up for the grace.
func (h *hall) wasAway(public presence.PublicID) {
	for _, p := range h.people {
		if p.public == public {
			now := time.Duration(0)
			if !p.online() {
				now = h.Now.Sub(p.left)
			}
			if p.token != "" && h.lossy && max(now, p.away) < grace-time.Millisecond {
				_, err := h.rooms.Guest(h.t.Context(), "", p.token, "")
				if err != nil {
					continue // the guest was removed, and the message with the reason was lost
				}
			}
			require.GreaterOrEqual(h.t, max(now, p.away), grace-time.Millisecond, "seed %d: %s is seen to leave within the grace", h.seed, public)
		}
	}
}

func (p *visitor) online() bool {
	return slices.ContainsFunc(p.devices, func(s *sitter) bool { return s.conn != 0 })
}

func (h *hall) connect(s *sitter) {
	p := s.who
	if p.token != "" {
		if _, err := h.rooms.Guest(h.t.Context(), "", p.token, ""); err != nil {
			h.done["guest refused"]++
			return
		}
	}
	if !p.online() {
		p.away = h.Now.Sub(p.left)
	}
	h.last++
	s.conn, s.views = h.last, map[presence.RoomID]*view{}
	h.conns[s.conn] = s
	h.Start(protocol.User(p.id), &protocol.Attach{Conn: s.conn, Device: model.DeviceID(fmt.Sprint(slices.Index(p.devices, s)))})
	require.NoError(h.t, h.rooms.Attached(h.t.Context(), p.id, s.conn))
}

func (h *hall) hangUp(s *sitter) {
	if s.conn == 0 {
		return
	}
	h.Send(protocol.User(s.who.id), &protocol.Detach{Conn: s.conn})
	delete(h.conns, s.conn)
	if s.conn = 0; !s.who.online() {
		s.who.left = h.Now
	}
}

// crash ends the node, and another begins.
func (h *hall) crash() {
	h.Crash(slices.Collect(maps.Keys(h.running))...)
	clear(h.running)
	clear(h.said) // nobody knows what became of these
	for _, conn := range slices.Sorted(maps.Keys(h.conns)) {
		h.hangUp(h.conns[conn])
	}
	h.boot()
	for _, p := range h.people {
		for _, s := range p.devices {
			h.After(time.Duration(h.Rand.IntN(20_000))*time.Millisecond, func() { h.connectOnce(s) })
		}
	}
}

func (h *hall) connectOnce(s *sitter) {
	if s.conn == 0 {
		h.connect(s)
	}
}

func pick[T any](h *hall, all []T) T { return all[h.Rand.IntN(len(all))] }

// where is a room for somebody to do something in, mostly one that they are in.
func (h *hall) where(s *sitter, in bool) presence.RoomID {
	if in && len(s.views) > 0 && h.Rand.IntN(8) > 0 {
		return pick(h, slices.Sorted(maps.Keys(s.views)))
	}
	return pick(h, h.ids)
}

// act has somebody do something.
func (h *hall) act() {
	p := pick(h, h.people)
	s := pick(h, p.devices)
	if s.conn == 0 {
		h.connect(s)
		return
	}
	call := func(op string, c ports.RoomCall) ports.RoomDone {
		c.Op, c.RoomCall.Room = op, h.where(s, op != "create" && op != "join")
		done, err := h.rooms.Call(h.t.Context(), p.id, s.conn, &c)
		if op == "leave" && err == nil {
			delete(s.views, c.RoomCall.Room)
		}
		if op == "create" && err == nil {
			h.made[c.RoomCall.Room]++
		}
		h.done[op+map[bool]string{true: "", false: " refused"}[err == nil]]++
		return done
	}
	switch k := h.Rand.IntN(100); {
	case k < 12:
		c := ports.RoomCall{}
		c.Open = h.Rand.IntN(8) > 0
		call("create", c)
	case k < 30:
		call("join", ports.RoomCall{})
	case k < 34:
		call("leave", ports.RoomCall{})
	case k < 38:
		call("position", ports.RoomCall{On: k%2 == 0})
	case k < 42:
		c := ports.RoomCall{}
		c.Key, c.At = "k", &geo.Point{Lat: int32(k), Lng: 1}
		call("pin", c)
	case k < 44:
		c := ports.RoomCall{}
		c.Peer = pick(h, h.people).public
		call("kick", c)
	case k < 45:
		call("close", ports.RoomCall{})
	case k < 50:
		h.invite(call("invite", ports.RoomCall{}).Invite)
	case k < 65:
		h.say(p, h.where(s, true))
	case k < 80:
		at := geo.Point{Lat: int32(h.Rand.IntN(1_000_000)), Lng: int32(p.id % 1000)}
		h.Start(protocol.User(p.id), user.NewReport(&model.Batch{
			User: p.id, Device: "0", Fixes: []model.Fix{{At: at, TS: h.millis()}}, Conn: s.conn, Received: presence.Micros(h.Now.UnixMicro()),
		}))
	case k < 95:
		h.hangUp(s)
		h.After(time.Duration(h.Rand.IntN(200))*time.Millisecond, func() { h.connectOnce(s) })
	default:
		h.hangUp(s) // until it is their turn again
	}
}

// invite has somebody come as a guest, or a guest hop to another room.
func (h *hall) invite(secret string) {
	if secret == "" {
		return
	}
	g, err := h.rooms.Guest(h.t.Context(), secret, "", "Sam")
	if err != nil {
		return
	}
	h.done["guest"]++
	for _, p := range h.people {
		if p.token != "" && h.Rand.IntN(2) == 0 {
			h.hangUp(p.devices[0])
		}
	}
	h.join(&visitor{id: g.ID, public: g.User, token: g.Token}, 1)
	h.connect(h.people[len(h.people)-1].devices[0])
}

func (h *hall) say(p *visitor, room presence.RoomID) {
	p.texts++
	h.asks++
	say := &saying{by: p, room: room, text: strconv.Itoa(p.texts)}
	h.said[1<<40+h.asks] = say
	h.Send(protocol.User(p.id), &protocol.Say{Ask: 1<<40 + h.asks, User: p.id, Room: room, Text: say.text})
}

// run plays a history: a few minutes in which everything goes wrong, then rest.
func (h *hall) run(age *revtest.Age) {
	for end := h.Now.Add(3 * time.Minute); h.Now.Before(end); {
		age.Pass()
		h.act()
		h.RunFor(time.Duration(h.Rand.ExpFloat64() * float64(time.Second)))
		switch h.Rand.IntN(150) {
		case 0:
			h.done["restart"]++
			h.crash()
		case 1:
			h.done["flush"]++
			h.redis.Flush()
		case 2:
			h.done["outage"]++
			h.down = h.Now.Add(time.Duration(h.Rand.IntN(60)) * time.Second)
		case 3, 4, 5:
			if look, err := h.db.LookAtRoom(h.t.Context(), pick(h, h.ids), store.Operator, h.millis()); err == nil && h.lossy {
				h.done["room crash"]++
				h.Crash(protocol.Room(look.Key))
			}
		}
	}
	h.Faults.Drop = 0
	h.RunFor(3 * time.Minute) // outages end, and whoever hung up has left
	h.agree()
	for _, p := range h.people {
		for _, s := range p.devices {
			h.hangUp(s)
		}
	}
	h.RunFor(grace + h.room.LingerWritten + time.Minute)
	for item := range h.redis.Peers() {
		require.Fail(h.t, "a peer is left in redis", "seed %d: %v", h.seed, item)
	}
	h.RunFor(h.cfg.Within() + 2*h.cfg.Confirm + h.cfg.Grace + h.cfg.Stale)
	for left := range h.redis.Rooms() {
		require.Fail(h.t, "a room is left in redis", "seed %d: %+v", h.seed, left)
	}
	require.True(h.t, h.lossy || len(h.said) == 0, "seed %d: every sender hears of each message", h.seed)
	for _, id := range h.ids {
		if _, err := h.db.CloseRoom(h.t.Context(), id, store.Operator, h.millis()); !errors.Is(err, store.ErrNotFound) {
			require.NoError(h.t, err)
		}
	}
}

// agree checks that all who are in a room know the same, which is what the store and Redis say.
func (h *hall) agree() {
	for _, id := range h.ids {
		var all []*view
		var users []presence.PublicID
		for _, s := range h.conns {
			if v := s.views[id]; v != nil {
				all = append(all, v)
				require.Contains(h.t, v.peers, s.who.public, "seed %d", h.seed)
				if !slices.Contains(users, s.who.public) {
					users = append(users, s.who.public)
				}
			}
		}
		for _, v := range all {
			require.Equal(h.t, []any{all[0].v, all[0].n, all[0].peers}, []any{v.v, v.n, v.peers}, "seed %d: all see the same in %s", h.seed, id)
			require.ElementsMatch(h.t, users, slices.Collect(maps.Keys(v.peers)), "seed %d: in %s", h.seed, id)
		}
		look, err := h.db.LookAtRoom(h.t.Context(), id, store.Operator, h.millis())
		if !errors.Is(err, store.ErrNotFound) {
			require.NoError(h.t, err)
		}
		require.Equal(h.t, len(users), look.Peers, "seed %d: the store on %s", h.seed, id)
		require.Equal(h.t, len(users), h.redis.Room(id).Peers, "seed %d: redis on %s", h.seed, id)
	}
}

func TestRoomWorlds(t *testing.T) {
	t.Parallel()
	first, count := uint64(1), uint64(20)
	if s := os.Getenv("KITH_SEED"); s != "" {
		first, _ = strconv.ParseUint(s, 10, 32)
		count = 1
	}
	if s := os.Getenv("KITH_WORLDS"); s != "" {
		count, _ = strconv.ParseUint(s, 10, 32)
	}
	db := lastSQLite(t)
	done, seed := map[string]int{}, first
	for ; seed < first+count; seed++ {
		age := revtest.Begin(seed, db.skip)
		h := newHall(t, db.DB, seed)
		h.Tracing = count == 1
		t.Cleanup(func() {
			if t.Failed() && h.Tracing {
				t.Log(h.Story())
			}
		})
		h.run(age)
		for what, n := range h.done {
			done[what] += n
		}
	}
	t.Logf("%d histories: %v", seed-first, done)
}
