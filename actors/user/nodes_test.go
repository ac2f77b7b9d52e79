package user_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/courier"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/testkit/clustertest"
	"github.com/kith-nearby/kith/presence"
)

// Views are the twin's also where friends live at several nodes, whose links are late
// and lose batches, which die, and between which users move.
func TestU15_ViewsEqualTheTwinsOverNodes(t *testing.T) {
	first, count := worlds(t)
	var carried, broken, died, moves, cheap int
	for seed := first; seed < first+count; seed++ {
		s := newScene(seed)
		s.useCache()
		s.useNodes()
		s.alsoHappens, s.cfg.Routed = s.mayMove, true
		s.cache.TTL = time.Hour * 24 // in place of Renew
		if seed%2 == 0 {             // a full resync would repair what moves have lost
			s.cfg.MaxSpeed, s.steadyCache = 0, true
		}
		s.world.Tracing = count == 1
		if !s.play() {
			if count == 1 {
				t.Log(s.world.Story())
			}
			t.Fatalf("seed %d: %s\nrun again with KITH_SEED=%d", seed, s.failure, seed)
		}
		carried, broken, died = carried+s.carried, broken+s.broken, died+s.died
		moves, cheap = moves+s.moves, cheap+s.cheapMoves
	}
	t.Logf("%d worlds: %d batches carried, links broken %d times, %d nodes died, %d moves (%d without a read)", count, carried, broken, died, moves, cheap)
	if count >= 100 {
		require.Greater(t, carried, 1000)
		require.Greater(t, broken, 10)
		require.Greater(t, died, 10)
		require.Greater(t, cheap, 100)
	}
}

// regions are the nodes of a scene. All use the same numbers for each other, from 1.
type regions struct {
	net    *clustertest.Net
	links  map[mesh.Node]clustertest.Link // of those that live
	living []mesh.Node
	last   mesh.Node
	homes  map[presence.UserID]mesh.Node // of the actor that runs, or ran last
	listed map[presence.UserID]mesh.Node // by the location cache
	dying  map[mesh.Node]time.Time       // when nobody may return from there any more
	buried mesh.Nodes

	waiting map[clustertest.Way][]transit.Delivery   // for others to go along
	broke   map[presence.UserID]*protocol.LinksBroke // on its way

	moving presence.UserID // who is being handed over

	carried, broken, died, moves, cheapMoves int
}

// useNodes spreads the people of a scene with a cache over nodes.
func (s *scene) useNodes() {
	s.regions = &regions{
		net: clustertest.New(), links: map[mesh.Node]clustertest.Link{},
		waiting: map[clustertest.Way][]transit.Delivery{}, broke: map[presence.UserID]*protocol.LinksBroke{},
		dying: map[mesh.Node]time.Time{},
		homes: map[presence.UserID]mesh.Node{}, listed: map[presence.UserID]mesh.Node{},
	}
	for range 2 + s.rng.IntN(3) {
		s.openNode()
	}
	start, watch := s.world.Factory, s.world.Watch
	s.world.Factory = func(to actors.Address, now time.Time) actors.Core {
		s.homes[presence.UserID(to.ID)] = s.living[s.rng.IntN(len(s.living))]
		return start(to, now)
	}
	s.world.Watch = func(from actors.Address, e *actors.Effect) {
		if id := presence.UserID(from.ID); e.Kind == protocol.CacheEffect && !s.cache.Away {
			s.listed[id] = s.homes[id]
		}
		if presence.UserID(from.ID) != s.moving || e.Kind != actors.Stop && e.Kind != protocol.CloseEffect {
			watch(from, e)
		}
	}
	s.world.Post, s.world.Found = s.post, s.found
}

func (s *scene) openNode() {
	s.last++
	s.living = append(s.living, s.last)
	e := &end{s: s, node: s.last}
	e.Courier = s.openCourier(func(d transit.Delivery) { s.arrive(e.node, presence.UserID(d.To.ID), d.Message) })
	s.links[s.last] = s.net.Open(s.last, e)
}

// post takes a message to who is at the node that it is for when it arrives.
func (s *scene) post(from, to actors.Address, m actors.Message) {
	id, here, there := presence.UserID(to.ID), s.homes[presence.UserID(from.ID)], to.Node
	if there == 0 || there == here {
		s.world.After(s.someTime(s.world.Faults.Delay), func() { s.arrive(here, id, m) })
		return
	}
	way := clustertest.Way{From: here, To: there}
	if s.waiting[way] == nil {
		s.world.After(s.someTime(min(50*time.Millisecond, s.world.Faults.Delay)), func() { s.carry(way) })
	}
	s.waiting[way] = append(s.waiting[way], transit.Delivery{To: to, Message: m})
}

func (s *scene) arrive(at mesh.Node, id presence.UserID, m actors.Message) {
	if s.homes[id] == at {
		s.world.Send(protocol.User(id), m)
	}
}

func (s *scene) someTime(most time.Duration) time.Duration {
	return time.Duration(s.rng.Int64N(int64(most) + 1))
}

func (s *scene) openCourier(deliver func(transit.Delivery)) *courier.Courier {
	cfg := courier.Default()
	cfg.Now = func() time.Time { return s.world.Now }
	c, err := courier.Open(cfg, deliver, nil)
	if err != nil {
		panic(err) // it has no types and no metrics that could be refused
	}
	return c
}

// carry sends what waits as one batch, which arrives some time later or breaks the link.
func (s *scene) carry(way clustertest.Way) {
	all := s.waiting[way]
	delete(s.waiting, way)
	link, lives := s.links[way.From]
	_, reachable := s.links[way.To]
	if !lives || !reachable {
		return
	}
	sender := s.openCourier(nil)
	sender.Use(link)
	sender.Send(all)
	sender.Close(context.Background()) // waits for its goroutine, so the world stays deterministic
	s.carried++
	s.world.After(s.someTime(s.world.Faults.Delay), func() {
		if s.rng.Float64() < s.world.Faults.Drop/8 {
			s.broken++
			s.net.Break(way)
		} else {
			s.net.Deliver(way)
		}
	})
}

// found says where those are who are in the cache, as the asker's node sees it.
func (s *scene) found(by actors.Address, l *protocol.Located) {
	here, online := s.homes[presence.UserID(by.ID)], l.Online
	l.Online = nil
	for _, id := range online {
		switch node := s.listed[id]; {
		case node == here && (s.homes[id] != here || !s.world.Running(protocol.User(id))):
		case node == here:
			l.Online, l.Nodes = append(l.Online, id), append(l.Nodes, 0)
		case !s.buried.Has(node):
			l.Online, l.Nodes = append(l.Online, id), append(l.Nodes, node)
		}
	}
}

// end is a node's end of its links.
type end struct {
	*courier.Courier // only receives

	s    *scene
	node mesh.Node
}

// Resync tells users in their own time, as a node does. News that is on its way serves
// for a second loss too.
func (e *end) Resync(with mesh.Node) {
	for _, p := range e.s.people {
		if e.s.homes[p.id] != e.node {
			continue
		}
		broke := e.s.broke[p.id]
		if broke == nil {
			broke = &protocol.LinksBroke{}
			e.s.broke[p.id] = broke
			e.s.world.After(e.s.world.Faults.Delay+e.s.someTime(2*time.Second), func() {
				delete(e.s.broke, p.id)
				e.s.world.Send(protocol.User(p.id), broke)
			})
		}
		broke.With.Add(with)
	}
}

// mayMove sometimes moves all users of p's node at once, so that their greetings cross.
func (s *scene) mayMove(p *person) {
	if s.rng.IntN(8) > 0 {
		return
	}
	from := s.homes[p.id]
	for _, other := range s.people {
		if s.homes[other.id] == from {
			s.move(other)
		}
	}
}

// move hands p over to a random node, where the clients reconnect. Messages that are on
// their way to the former home are lost.
func (s *scene) move(p *person) {
	if _, listed := s.cache.Get(s.world.Now, p.public); !listed || !p.running || !p.located || len(p.conns) == 0 || s.disturbed || s.cfg.MaxSpeed != 0 {
		return
	}
	to, from := protocol.User(p.id), s.homes[p.id]
	s.latest = max(s.latest+1_000_000, model.Session(s.world.Now.UnixMicro()))
	s.moving = p.id
	c := s.world.Ask(to, func(a actors.Ask) actors.Message { return &protocol.HandOver{Ask: a, Session: s.latest} }).(*protocol.Checkpoint)
	s.moving = 0
	s.world.Start(to, &actors.Begin{}) // chooses the node
	s.listed[p.id] = s.homes[p.id]
	s.cache.Put(s.world.Now, model.Entry{User: p.public, Session: s.sessions[p.id], First: true})
	if s.moves++; c.Carried != nil {
		s.cheapMoves++
		for i := range c.Carried.Friends {
			if f := &c.Carried.Friends[i]; f.Node == 0 {
				f.Node = from
			}
		}
	}
	s.world.Send(to, &protocol.Claimed{User: p.public, Session: s.sessions[p.id], Resume: c})
	for _, device := range devices {
		if p.conns[device] != nil {
			s.conns++
			fresh := &client{conn: s.conns, owner: p, radius: p.radius, view: map[presence.PublicID]model.Near{}}
			s.clients[fresh.conn], p.conns[device] = fresh, fresh
			s.world.Send(to, &protocol.Attach{Conn: fresh.conn, Device: device, Radius: p.radius})
		}
	}
}

// disturbNodes lets a node die or return.
func (s *scene) disturbNodes() {
	if s.regions == nil {
		return
	}
	switch s.rng.IntN(60) {
	case 0:
		if len(s.living) > 1 {
			s.killNode(s.rng.IntN(len(s.living)))
		}
	case 1:
		if len(s.living) < 5 && s.last < 200 {
			s.openNode()
		}
	}
}

// killNode ends a node with all who are there. Friends see them for a grace longer.
func (s *scene) killNode(i int) {
	node := s.living[i]
	s.living = append(s.living[:i:i], s.living[i+1:]...)
	s.net.Kill(node)
	delete(s.links, node)
	s.died++
	grace := presence.Millis(s.cfg.Grace.Milliseconds())
	for _, p := range s.people {
		if s.homes[p.id] != node || !p.running {
			continue
		}
		s.world.Crash(protocol.User(p.id))
		before := p.ghost
		s.vanish(p)
		shown := s.now() + grace + 5000 // and the time that the news of it take
		p.ghost = max(before, shown-presence.Millis(s.cfg.StaleAfter.Milliseconds())-areaLag)
	}
	s.dying[node] = s.world.Now.Add(s.cfg.Grace)
}

// buryNodes tells all who are dead for longer than the grace.
func (s *scene) buryNodes() {
	if s.regions == nil {
		return
	}
	before := s.buried
	for node, at := range s.dying {
		if !s.world.Now.Before(at) {
			s.buried.Add(node)
			delete(s.dying, node)
		}
	}
	if s.buried == before {
		return
	}
	for _, p := range s.people {
		s.world.Later(protocol.User(p.id), &protocol.NodesDied{Nodes: s.buried})
	}
}
