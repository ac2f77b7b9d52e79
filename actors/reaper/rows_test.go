package reaper_test

import (
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// replyRows answers what is about rows.
func (m *rig) replyRows(c registry.Command) registry.Reply {
	switch c := c.(type) {
	case registry.Sweep:
		return m.sweep()
	case registry.LookRooms:
		m.touched = max(m.touched, len(c.Rooms))
		var s registry.Stamps
		for _, id := range c.Rooms {
			st := registry.Stamp{Room: id}
			if r := m.rooms[id]; r != nil {
				st = *r
				st.Exists, st.Peers = true, len(m.peersOf(id))
			}
			s.Rooms = append(s.Rooms, st)
		}
		return s
	case registry.ScanPeers:
		var p registry.Page
		for _, it := range m.peersOf(c.Room) {
			p.Items = append(p.Items, registry.Stamped{Item: it, Owner: m.peers[it]})
		}
		return p
	case registry.ScanIndex:
		var p registry.Page
		for _, it := range m.indexOf(c.Instance, c.Peers) {
			if len(p.Items) < registry.MaxPage {
				p.Items = append(p.Items, registry.Stamped{Item: it, Owner: c.Instance})
			}
		}
		return p
	case registry.Buried:
		m.touched = max(m.touched, len(c.Instances))
		var t registry.Tombstones
		for _, i := range c.Instances {
			t.Buried = append(t.Buried, m.graves[i])
		}
		return t
	case registry.Claim:
		return m.claim(c)
	case registry.Reap:
		return m.reap(c)
	case registry.Mend:
		return m.mend(c)
	case registry.Finish:
		d := m.finish(c)
		m.note("finish %v %v", c.Instance, d.Code)
		return d
	case registry.Bury:
		if m.lease != c.Token {
			return registry.Done{Code: registry.NotLeader}
		}
		return registry.Done{}
	}
	return nil
}

func byItem(a, b registry.Item) int {
	return strings.Compare(string(a.Room)+"/"+string(a.Peer), string(b.Room)+"/"+string(b.Peer))
}

func (m *rig) peersOf(room presence.RoomID) []registry.Item {
	var all []registry.Item
	for it := range m.inside[room] {
		all = append(all, it)
	}
	slices.SortFunc(all, byItem)
	return all
}

func (m *rig) indexOf(i model.Instance, peers bool) []registry.Item {
	var all []registry.Item
	for it := range m.index[i] {
		if (it.Peer != "") == peers {
			all = append(all, it)
		}
		if len(all) == 2*registry.MaxPage {
			break // an index of thousands is read in no order
		}
	}
	slices.SortFunc(all, byItem)
	return all
}

// put adds a row and its index entry.
func (m *rig) put(owner model.Instance, it registry.Item) {
	m.enter(owner, it)
	if it.Peer != "" {
		m.peers[it] = owner
		if m.inside[it.Room] == nil {
			m.inside[it.Room] = map[registry.Item]bool{}
		}
		m.inside[it.Room][it] = true
		return
	}
	m.rooms[it.Room] = &registry.Stamp{Room: it.Room, Owner: owner}
}

func (m *rig) enter(owner model.Instance, it registry.Item) {
	if m.index[owner] == nil {
		m.index[owner] = map[registry.Item]bool{}
	}
	m.index[owner][it] = true
}

func (m *rig) sweep() registry.Reply {
	s := registry.Swept{Now: m.time()}
	for id := range m.rooms {
		s.Rooms = append(s.Rooms, id)
	}
	slices.Sort(s.Rooms)
	for i, r := range m.rows {
		if r.State != registry.Absent {
			s.Names, s.Rows = append(s.Names, i.Name), append(s.Rows, *r)
		}
	}
	for i, r := range m.reg {
		s.Names, s.Rows = append(s.Names, i.Name), append(s.Rows, r)
	}
	for i, entries := range m.index {
		if len(entries) > 0 {
			s.Indexes = append(s.Indexes, i)
		}
	}
	slices.SortFunc(s.Indexes, func(a, b model.Instance) int { return strings.Compare(a.String(), b.String()) })
	return s
}

func (m *rig) claim(c registry.Claim) registry.Reply {
	d := registry.Done{Now: m.time(), Code: m.odd["Claim"]}
	r := m.rows[c.Instance]
	later := false
	for i := range m.rows {
		later = later || i.Name == c.Instance.Name && i.Epoch > c.Instance.Epoch
	}
	have := registry.Row{}
	if r != nil {
		have = *r
	} else if half, ok := m.reg[c.Instance]; ok {
		have = half
	}
	expect := have.State == c.Expect && (have.State == registry.Absent && have.Beat == c.Beat || have.State != registry.Absent && have.Seq == c.Seq)
	switch {
	case d.Code != registry.OK:
	case c.Token != m.lease:
		d.Code = registry.NotLeader
	case c.Superseded && !later, !c.Superseded && !expect:
		d.Code = registry.Changed
	default:
		m.graves[c.Instance] = true
		if r != nil {
			r.State, r.Buried = registry.Reaping, true
		}
	}
	how := c.Expect.String()
	if c.Superseded {
		how = "superseded"
	}
	m.note("claim %v %s %v", c.Instance, how, d.Code)
	return d
}

func (m *rig) reap(c registry.Reap) registry.Reply {
	m.touched = max(m.touched, len(c.Items))
	var codes registry.Codes
	count := map[string]int{}
	for _, it := range c.Items {
		code := m.reapOne(c, it)
		count[code.String()]++
		codes.Codes = append(codes.Codes, code)
		if code == registry.NotLeader {
			break
		}
	}
	of := "nobody"
	if c.Instance.Name != "" {
		of = c.Instance.String()
	}
	for _, code := range []string{"ok", "busy", "changed", "gone", "notleader"} {
		if n := count[code]; n > 0 {
			m.note("reap of %s: %d %s", of, n, code)
		}
	}
	return codes
}

func (m *rig) reapOne(c registry.Reap, it registry.Item) registry.Code {
	nobody := c.Instance == model.Instance{}
	switch {
	case c.Token != m.lease:
		return registry.NotLeader
	case !nobody && !m.graves[c.Instance]:
		return registry.Changed
	case it.Peer != "":
		owner, ok := m.peers[it]
		delete(m.index[c.Instance], it)
		switch {
		case !ok:
			return registry.Missing
		case owner != c.Instance:
			return registry.Changed
		}
		delete(m.peers, it)
		delete(m.inside[it.Room], it)
		return registry.OK
	}
	r := m.rooms[it.Room]
	delete(m.index[c.Instance], it)
	switch {
	case r == nil:
		return registry.Missing
	case r.Owner != c.Instance:
		return registry.Changed
	case nobody && m.time()-r.Released < c.Age:
		return registry.Busy
	case len(m.peersOf(it.Room)) > 0:
		r.Owner, r.Released = model.Instance{}, m.time()
		return registry.Busy
	}
	delete(m.rooms, it.Room)
	return registry.OK
}

func (m *rig) mend(c registry.Mend) registry.Reply {
	m.touched = max(m.touched, len(c.Items))
	var codes registry.Codes
	for _, it := range c.Items {
		if c.Token != m.lease {
			return registry.Codes{Codes: append(codes.Codes, registry.NotLeader)}
		}
		stamped := m.peers[it] == c.Instance
		if r := m.rooms[it.Room]; it.Peer == "" {
			stamped = r != nil && r.Owner == c.Instance
		}
		code := registry.OK
		if m.index[c.Instance][it] != stamped {
			code = registry.Changed
			m.note("mend %v %s/%s", c.Instance, it.Room, it.Peer)
			if stamped {
				m.enter(c.Instance, it)
			} else {
				delete(m.index[c.Instance], it)
			}
		}
		codes.Codes = append(codes.Codes, code)
	}
	return codes
}

func (m *rig) finish(c registry.Finish) registry.Done {
	switch {
	case c.Token != m.lease:
		return registry.Done{Code: registry.NotLeader}
	case !m.graves[c.Instance]:
		return registry.Done{Code: registry.Changed}
	case len(m.index[c.Instance]) > 0:
		return registry.Done{Code: registry.Busy}
	}
	delete(m.rows, c.Instance)
	delete(m.reg, c.Instance)
	delete(m.beats, c.Instance)
	return registry.Done{}
}

func sortedKeys(m map[string]uint64) []string {
	var keys []string
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
