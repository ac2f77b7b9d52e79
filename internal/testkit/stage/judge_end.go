package stage

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// end looks at everything once all has come to rest: Redis, gossip and every
// process say what is true, and nothing is left of the dead.
func (j *judge) end() {
	live := j.living()
	j.closed()
	for x, key := range j.s.Redis.Named() {
		if _, ok := live[x]; !ok {
			j.s.fail("4", "%v is dead, and named by %+v", x, key)
		}
	}
	for x, p := range live {
		j.registry(x, p)
	}
	for _, p := range j.s.procs {
		if p.alive() {
			j.memory(p)
			j.reaper(p)
			j.views(p)
		}
	}
	for r := range j.s.Redis.Rooms() {
		if r.Owner == (model.Instance{}) && r.Peers == 0 {
			j.s.fail("23", "room %s is left without owner and peers", r.Room)
		}
	}
}

// well says whether end would find nothing by now.
func (j *judge) well() bool {
	j.trying = true
	j.end()
	well := j.s.failure == ""
	j.trying, j.s.failure = false, ""
	return well
}

// count adds what the reapers have counted to the tally.
func (j *judge) count() {
	for _, p := range j.s.procs {
		snapshot, ok := j.snapshot(p)
		if !ok {
			continue
		}
		for reason, n := range snapshot.Counts.Reaps {
			j.s.Tally["reap "+reason] += int(n)
		}
		for alarm, n := range snapshot.Counts.Alarms {
			j.s.Tally["alarm "+alarm] += int(n)
		}
		j.s.Tally["orphans found"] += int(snapshot.Counts.Orphans)
		j.s.Tally["index entries mended"] += int(snapshot.Counts.Mended)
		j.s.Tally["sweeps"] += int(snapshot.Counts.Sweeps)
	}
}

func (j *judge) snapshot(p *process) (*reaper.Snapshot, bool) {
	s, ok := j.s.World.Ask(p.address(protocol.ReaperKind), func(a actors.Ask) actors.Message { return &protocol.Inspect{Ask: a} }).(*reaper.Snapshot)
	return s, ok
}

// living are the lives that there are.
func (j *judge) living() map[model.Instance]*process {
	live := map[model.Instance]*process{}
	names := map[string]bool{}
	for _, p := range j.s.procs {
		if !p.alive() {
			continue
		}
		if names[p.slot.name] {
			j.s.fail("6", "two processes are left of %s", p.slot.name)
		}
		names[p.slot.name] = true
		if p.standing.Phase != registry.Serving {
			j.s.fail("23", "%v is %v", p, p.standing.Phase)
		}
		live[p.life().Instance] = p
	}
	return live
}

func (j *judge) registry(x model.Instance, p *process) {
	for life, state := range j.s.Redis.Registered() {
		if life == p.life() && state == registry.Live {
			return
		}
	}
	j.s.fail("23", "%v is not live in the registry", x)
}

// closed: rows, indexes and pointers agree.
func (j *judge) closed() {
	type entry struct {
		owner model.Instance
		item  registry.Item
	}
	indexed := map[entry]bool{}
	for x, i := range j.s.Redis.Indexed() {
		indexed[entry{x, i}] = true
	}
	rows := map[entry]bool{}
	for r := range j.s.Redis.Rooms() {
		if r.Owner != (model.Instance{}) {
			rows[entry{r.Owner, registry.Item{Room: r.Room}}] = true
		}
	}
	guests := map[[2]string]model.PeerID{}
	for i, p := range j.s.Redis.Peers() {
		rows[entry{p.Owner, i}] = true
		at := [2]string{string(i.Room), string(p.Guest)}
		if other, ok := guests[at]; ok {
			j.s.fail("15", "guest %s of %s is two peers, %s and %s", p.Guest, i.Room, other, i.Peer)
		}
		guests[at] = i.Peer
	}
	for e := range indexed {
		if !rows[e] {
			j.s.fail("15", "%v is indexed for %v and has no such row", e.item, e.owner)
		}
	}
	for e := range rows {
		if !indexed[e] {
			j.s.fail("15", "%v of %v is not indexed", e.item, e.owner)
		}
	}
	if j.evicted {
		return // pointers are mended by nobody
	}
	for g, peer := range j.s.Redis.Guests() {
		at := [2]string{string(g.Room), string(g.Guest)}
		if guests[at] != peer {
			j.s.fail("15", "guest %s of %s points to %s and is %s", g.Guest, g.Room, peer, guests[at])
		}
		delete(guests, at)
	}
	for at := range guests {
		j.s.fail("15", "nothing points to guest %s of %s", at[1], at[0])
	}
}

// memory: what a node keeps is what Redis has of it.
func (j *judge) memory(p *process) {
	w, life := p.workload, p.life()
	if j.evicted {
		return
	}
	peers := map[registry.Item]bool{}
	for _, r := range w.rooms {
		if row := j.s.Redis.Room(r.id); !row.Exists || row.Owner != life.Instance || !w.serves(r.id) {
			j.s.fail("23", "%v has %s, serving it: %t, and Redis says %+v", p, r.id, w.serves(r.id), row)
		}
		for _, peer := range r.peers {
			item := registry.Item{Room: r.id, Peer: peer.Peer}
			peers[item] = true
			if row, ok := j.s.Redis.Peer(item); !ok || row.Owner != life.Instance || row.Version != peer.Version {
				j.s.fail("23", "%v has peer %s of %s, and Redis says %+v", p, peer.Peer, r.id, row)
			}
		}
	}
	for row := range j.s.Redis.Rooms() {
		if row.Owner == life.Instance && w.room(row.Room) == nil {
			j.s.fail("23", "%v does not know its room %s", p, row.Room)
		}
	}
	for i, row := range j.s.Redis.Peers() {
		if row.Owner == life.Instance && !peers[i] {
			j.s.fail("23", "%v does not know its peer %s of %s", p, i.Peer, i.Room)
		}
	}
}

func (j *judge) reaper(p *process) {
	snapshot, ok := j.snapshot(p)
	if !ok {
		j.s.fail("23", "the reaper of %v does not answer", p)
		return
	}
	if snapshot.Brake || snapshot.Waiting > 0 || snapshot.UnderWay > 2 {
		j.s.fail("23", "the reaper of %v is not at rest: brake %t, waiting %d, under way %d", p, snapshot.Brake, snapshot.Waiting, snapshot.UnderWay)
	}
	if snapshot.Counts.Orphans > 0 && !j.lossy {
		j.s.fail("4", "%v found %d orphans although nothing was lost", p, snapshot.Counts.Orphans)
	}
}

// views: gossip shows who lives.
func (j *judge) views(p *process) {
	if j.s.gossip.off {
		return
	}
	var seen []string
	for _, s := range j.s.gossip.members(p) {
		seen = append(seen, s.String())
	}
	var live []string
	for _, q := range j.s.procs {
		if q.alive() {
			live = append(live, q.life().Instance.String())
		}
	}
	slices.Sort(seen)
	slices.Sort(live)
	if !slices.Equal(seen, live) {
		j.s.fail("23", "%v sees %v; there are %v", p, seen, live)
	}
}
