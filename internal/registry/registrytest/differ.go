package registrytest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Differ gives random commands of few instances, rooms and peers to a subject and
// to the model, and compares each reply, and at the end all that can be read.
// Epochs and tokens differ between the two, since they come of TIME; they are
// compared by which life, or which tenure, they mean. What is about rooms is said
// again at any time, as it is when it comes late or twice. No command depends on milliseconds: what can
// lapse does so after an hour, or at once.
func Differ(t *testing.T, open func(t *testing.T, cfg registry.Config) Subject) {
	cfg := registry.Default()
	cfg.TTL, cfg.Lease = time.Hour, time.Hour
	subject := open(t, cfg)
	rapid.Check(t, func(t *rapid.T) {
		subject.Flush()
		p := &pair{t: t, sides: [2]*side{newSide(t, Model(cfg)), newSide(t, subject)}}
		for range rapid.IntRange(0, 150).Draw(t, "steps") {
			p.step()
		}
		p.compare()
	})
}

// side is one of the two, with the lives that it has registered.
type side struct {
	*fixture
	lives   []registry.Life        // by number, the same on both sides
	numbers map[model.Instance]int // which life that is
	latest  map[string]uint64      // epoch of a name, over all data that was lost
	tenures []uint64               // epochs of rooms, in the order in which they were given
	now     presence.Millis        // of the last reply that told it
}

func newSide(t *rapid.T, s Subject) *side {
	return &side{fixture: &fixture{Subject: s, t: t}, numbers: map[model.Instance]int{}, latest: map[string]uint64{}}
}

// pair is both sides, and what is drawn for both.
type pair struct {
	t       *rapid.T
	sides   [2]*side
	whole   bool // nothing is lost
	flushed bool // so that an epoch might come again
	emptied bool // the same, of a room
	n       int  // counts what must not be the same twice

	said [][2]registry.Command // about rooms, to be said again
}

// draw draws one of n alike. rapid prefers small numbers, which would make most
// histories consist of the first few commands; so what it draws is scattered.
func (p *pair) draw(n int, what string) int {
	x := rapid.Uint64().Draw(p.t, what)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return int((x ^ x>>31) % uint64(n))
}

func (p *pair) room() presence.RoomID {
	return presence.RoomID(fmt.Sprintf("r%d", p.draw(2, "room")))
}

func (p *pair) peer() model.PeerID {
	return model.PeerID(fmt.Sprintf("p%d", p.draw(4, "peer")))
}

func (p *pair) guest() model.GuestID {
	return model.GuestID(fmt.Sprintf("g%d", p.draw(3, "guest")))
}

// limit is an age that is never reached, or always.
func (p *pair) limit() presence.Millis { return presence.Millis(p.draw(2, "limit")) * hour }

// life draws one that was registered, mostly one that may write, and now and
// then one with another boot.
func (p *pair) life() func(s *side) registry.Life {
	i := p.number(4, func(r *Redis, life registry.Life) bool {
		code, _, _ := r.standing(life)
		return code == registry.OK
	})
	foreign := p.draw(20, "boot") == 0
	return func(s *side) registry.Life {
		life := s.lives[i]
		if foreign {
			life.Boot = "ffffffffffffffff"
		}
		return life
	}
}

// dead draws one that was registered, often one that has a tombstone.
func (p *pair) dead() func(s *side) model.Instance {
	i := p.number(3, func(r *Redis, life registry.Life) bool { return r.tombs.has(life.Instance) })
	return func(s *side) model.Instance { return s.lives[i].Instance }
}

// number draws a life, once in n any, else one that is good in the model.
func (p *pair) number(n int, good func(*Redis, registry.Life) bool) int {
	m := p.sides[0]
	var all []int
	for i, life := range m.lives {
		if good(m.Subject.(*inMemory).Redis, life) {
			all = append(all, i)
		}
	}
	if p.draw(n, "any") == 0 || len(all) == 0 {
		return p.draw(len(m.lives), "life")
	}
	return all[p.draw(len(all), "life")]
}

// token draws one of two terms of a life, mostly the first, or no token.
func (p *pair) token() func(s *side) registry.Token {
	if p.draw(3, "leader") > 0 {
		return func(s *side) registry.Token { return s.holder() }
	}
	life, term := p.life(), max(p.draw(3, "term"), 1)
	return func(s *side) registry.Token { return token(life(s).Instance, term) }
}

// both carries out a command on both sides, and compares the replies.
func (p *pair) both(command func(s *side) registry.Command) {
	var replies [2]any
	var said [2]registry.Command
	for i, s := range p.sides {
		said[i] = command(s)
		reply := s.do(said[i])
		s.learn(said[i], reply)
		replies[i] = s.reply(said[i], reply)
	}
	require.Equal(p.t, replies[0], replies[1], "%T%+v of the model\n%T%+v of the subject", said[0], said[0], said[1], said[1])
	if ofRooms(said[0]) {
		p.said = append(p.said, said)
	}
}

func ofRooms(c registry.Command) bool {
	switch c.(type) {
	case registry.Pin, registry.Release, registry.UpsertPeer, registry.DeletePeer, registry.Reap, registry.Mend:
		return true
	}
	return false
}

// again says again what was said before, in the words of each side.
func (p *pair) again() {
	if len(p.said) == 0 {
		p.pin()
		return
	}
	said := p.said[p.draw(len(p.said), "said")]
	p.both(func(s *side) registry.Command {
		if s == p.sides[0] {
			return said[0]
		}
		return said[1]
	})
}

// learn keeps what later commands are made of.
func (s *side) learn(c registry.Command, reply registry.Reply) {
	if r, ok := reply.(registry.Pinned); ok && r.Code == registry.OK && !slices.Contains(s.tenures, r.Epoch) {
		s.tenures = append(s.tenures, r.Epoch)
	}
	d, ok := reply.(registry.Done)
	if !ok {
		return
	}
	s.now = d.Now
	if c, ok := c.(registry.Register); ok {
		life := registry.Life{Instance: model.Instance{Name: c.Name, Epoch: d.Epoch}, Boot: c.Boot}
		s.latest[c.Name] = max(s.latest[c.Name], d.Epoch)
		if _, ok := s.numbers[life.Instance]; !ok {
			s.numbers[life.Instance] = len(s.lives)
			s.lives = append(s.lives, life)
			s.known = append(s.known, life.Instance)
		}
	}
}

// step draws one command.
func (p *pair) step() {
	if len(p.sides[0].lives) == 0 {
		p.register()
		return
	}
	steps := []func(){
		p.register, p.register, p.beat, p.beat, p.ownEnd, p.lease, p.lease, p.lease, p.claim, p.claim, p.reap, p.reap, p.reap, p.mend, p.mend, p.finish,
		p.pin, p.pin, p.pin, p.pin, p.release, p.upsert, p.upsert, p.upsert, p.upsert, p.upsert, p.deletePeer, p.deletePeer,
		p.read, p.lose, p.again, p.again, p.again, p.again,
	}
	steps[p.draw(len(steps), "step")]()
}

func (p *pair) register() {
	p.n++
	boot := registry.Boot(fmt.Sprintf("%016x", p.n))
	name := fmt.Sprintf("n%d", p.draw(3, "name"))
	if n := len(p.sides[0].lives); n > 0 && p.draw(4, "again") == 0 {
		life := p.sides[0].lives[p.draw(n, "life")]
		name, boot = life.Name, life.Boot
	}
	at := address(fmt.Sprintf("%s-%d", name, p.n))
	p.both(func(s *side) registry.Command {
		c := registry.Register{Name: name, Boot: boot, Addresses: at}
		if p.flushed {
			c.After = s.latest[name]
		}
		return c
	})
}

func (p *pair) beat() {
	life, draining := p.life(), p.draw(4, "draining") == 0
	switch p.draw(6, "beat") {
	case 0:
		window := p.limit()
		p.both(func(s *side) registry.Command {
			return registry.Reassert{Life: life(s), Addresses: address("again"), Draining: draining, LastAck: s.now, Window: window}
		})
	case 1:
		other := p.life()
		p.both(func(s *side) registry.Command {
			return registry.Publish{Life: life(s), Seen: []registry.Seen{{Life: other(s), Witness: registry.Dead}}, TTL: hour}
		})
	default:
		marker := []string{"", "one", "two"}[p.draw(3, "marker")]
		p.both(func(s *side) registry.Command {
			return registry.Beat{Life: life(s), Draining: draining, Marker: marker}
		})
	}
}

func (p *pair) ownEnd() {
	life, leave := p.life(), p.draw(2, "leave") == 0
	p.both(func(s *side) registry.Command {
		if leave {
			return registry.Leave{Life: life(s)}
		}
		return registry.Deregister{Life: life(s)}
	})
}

func (p *pair) lease() {
	life, tok, term := p.life(), p.token(), max(p.draw(3, "term"), 1)
	switch p.draw(6, "lease") {
	case 0:
		p.both(func(s *side) registry.Command { return registry.Renew{Token: tok(s)} })
	case 1:
		p.both(func(s *side) registry.Command { return registry.Resign{Token: tok(s)} })
	case 2:
		p.both(func(s *side) registry.Command { return registry.Bury{Token: tok(s), Age: hour} })
	default:
		p.both(func(s *side) registry.Command {
			x := life(s)
			return registry.Acquire{Life: x, Token: token(x.Instance, term)}
		})
	}
}

// claim expects what is so, or something else.
func (p *pair) claim() {
	life, tok := p.life(), p.token()
	right, superseded := p.draw(4, "right") > 0, p.draw(3, "superseded") == 0
	p.both(func(s *side) registry.Command {
		x := life(s).Instance
		row := s.row(x)
		c := registry.Claim{Token: tok(s), Instance: x, Expect: row.State, Seq: row.Seq, Beat: row.Beat, Superseded: superseded}
		if !right {
			c.Seq++
			c.Beat = 0
		}
		return c
	})
}

// items draws rooms, or peers.
func (p *pair) items() []registry.Item {
	all := make([]registry.Item, 1+p.draw(3, "items"))
	peers := p.draw(2, "peers") == 0
	for i := range all {
		all[i].Room = p.room()
		if peers {
			all[i].Peer = p.peer()
		}
	}
	return all
}

func (p *pair) reap() {
	dead, tok, all, age := p.dead(), p.token(), p.items(), p.limit()
	unowned := all[0].Peer == "" && p.draw(3, "unowned") == 0
	p.both(func(s *side) registry.Command {
		c := registry.Reap{Token: tok(s), Instance: dead(s), Items: all, Age: age}
		if unowned {
			c.Instance = model.Instance{}
		}
		return c
	})
}

func (p *pair) mend() {
	life, tok, all := p.life(), p.token(), p.items()
	p.both(func(s *side) registry.Command {
		return registry.Mend{Token: tok(s), Instance: life(s).Instance, Items: all}
	})
}

func (p *pair) finish() {
	dead, tok := p.dead(), p.token()
	p.both(func(s *side) registry.Command { return registry.Finish{Token: tok(s), Instance: dead(s)} })
}

func (p *pair) pin() {
	life, room, takeover := p.life(), p.room(), hour
	if p.draw(8, "silent") == 0 {
		takeover = 0
	}
	p.n++
	meta := fmt.Appendf(nil, "meta %d", p.n)
	after := p.tenure()
	if p.emptied || p.draw(2, "latest") == 0 {
		after = len(p.sides[0].tenures)
	}
	p.both(func(s *side) registry.Command {
		return registry.Pin{Life: life(s), Room: room, After: s.epochOfTenure(after), Meta: meta, Takeover: takeover}
	})
}

// tenure draws the number of a tenure; 0 = none.
func (p *pair) tenure() int { return p.draw(len(p.sides[0].tenures)+1, "tenure") }

func (s *side) epochOfTenure(n int) uint64 {
	if n == 0 {
		return 0
	}
	return s.tenures[n-1]
}

// release draws a Release, mostly said by the owner in the tenure that it has.
func (p *pair) release() {
	life, room, right, present := p.life(), p.room(), p.draw(3, "right") > 0, p.draw(4, "present") > 0
	tenure := p.tenure()
	p.both(func(s *side) registry.Command {
		x := life(s)
		if n, ok := s.numbers[s.stamp(room).Owner]; ok && right {
			x = s.lives[n]
		}
		epoch := s.epochOfTenure(tenure)
		if present {
			epoch = s.epochOf(room)
		}
		return registry.Release{Life: x, Room: room, Epoch: epoch}
	})
}

func (p *pair) upsert() {
	life, room, id, guest := p.life(), p.room(), p.peer(), p.guest()
	version := uint64(p.draw(6, "version"))
	if p.draw(3, "later") > 0 {
		p.n++
		version = uint64(p.n) + 10
	}
	data := fmt.Appendf(nil, "data %d", version)
	tenure, present := p.tenure(), p.draw(3, "present") > 0
	p.both(func(s *side) registry.Command {
		epoch := s.epochOfTenure(tenure)
		if present {
			epoch = s.epochOf(room)
		}
		return registry.UpsertPeer{Life: life(s), Room: room, Epoch: epoch, Peer: id, Guest: guest, Version: version, Data: data}
	})
}

// deletePeer draws a DeletePeer, mostly said by the peer's owner.
func (p *pair) deletePeer() {
	life, room, id, right := p.life(), p.room(), p.peer(), p.draw(3, "right") > 0
	other, drawn := p.draw(4, "other") == 0, uint64(p.draw(6, "version"))
	p.both(func(s *side) registry.Command {
		x, version := life(s), drawn
		for _, row := range s.owners(room) {
			if n, ok := s.numbers[row.Owner]; ok && right && row.Peer == id {
				x = s.lives[n]
			}
			if row.Peer == id && !other {
				version = row.Mark
			}
		}
		return registry.DeletePeer{Life: x, Room: room, Peer: id, Version: version}
	})
}

func (p *pair) read() {
	room, stale := p.room(), p.limit()
	switch p.draw(3, "read") {
	case 0:
		p.both(func(*side) registry.Command { return registry.List{} })
	case 1:
		p.both(func(*side) registry.Command { return registry.ReadRoom{Room: room, Stale: stale} })
	case 2:
		p.both(func(s *side) registry.Command { return registry.Votes{Of: s.known} })
	}
}

// losable are the keys that a pair loses now and then.
var losable = []KeyKind{MarkerKey, LeaseKey, RegistryKey, BeatEntry, TombEntry, VotesKey, RoomIndexKey, PeerIndexKey, PeersKey, RoomIndexKey, PeerIndexKey}

// lose loses a key, or everything.
func (p *pair) lose() {
	if p.whole {
		p.read()
		return
	}
	if p.draw(10, "everything") == 0 {
		p.flushed, p.emptied, p.said = true, true, nil
		for _, s := range p.sides {
			s.Flush()
		}
		return
	}
	life, room, kind := p.life(), p.room(), rapid.SampledFrom(losable).Draw(p.t, "key")
	// An epoch that nothing in Redis remembers might be given again on one side
	// and not on the other.
	p.flushed = true
	for _, s := range p.sides {
		s.Evict(Key{Kind: kind, Instance: life(s).Instance, Room: room})
	}
}

// compare compares all that can be read.
func (p *pair) compare() {
	var all [2]keyspace
	for i, s := range p.sides {
		all[i] = s.keyspace(s.read())
	}
	require.Equal(p.t, all[0], all[1])
	p.both(func(s *side) registry.Command { return registry.Votes{Of: s.known} })
}
