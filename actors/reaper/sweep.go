package reaper

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// sweep is a slow reading of all rooms, the registry and all indexes. It finds
// what no heartbeat leads to, and makes rows and indexes agree. A step that fails
// is tried again in the next cycle.
type sweep struct {
	number  uint64
	began   time.Time
	through bool // all pages are read
	buried  bool // old tombstones have gone
	pages   int
	from    registry.Cursor
	server  presence.Millis   // Redis TIME of the last page
	look    []presence.RoomID // to be looked at
	full    []roomAt          // with peers, to be read
	index   []indexAt         // of instances that beat, to be read
	ask     []model.Instance  // who may have a tombstone
	free    []registry.Item   // rooms without owner and peers, long enough
	kept    int               // items of traces
	vain    int               // times in a row that its command failed
}

type roomAt struct {
	room presence.RoomID
	from registry.Cursor
}

type indexAt struct {
	instance model.Instance
	peers    bool
	from     registry.Cursor
}

// sweepOn begins a sweep every W, and the next command of the one under way.
func (t *turn) sweepOn() {
	if !t.free(slotSweep) || t.sweepLeft <= 0 || !t.mayDelete() {
		return
	}
	if t.sweep == nil {
		if !t.swept.IsZero() && t.now.Sub(t.swept) < t.cfg.Confirm {
			return
		}
		t.sweeps++
		t.swept = t.now
		t.sweep = &sweep{number: t.sweeps, began: t.now}
	}
	if c := t.nextSlice(); c != nil {
		t.sweepLeft--
		t.do(slotSweep, c)
		return
	}
	t.endSweep()
}

// nextSlice is the command that comes next; nil at the end. What is full goes
// first, then what is nearest its end, so that little is held at a time.
func (t *turn) nextSlice() registry.Command {
	sw, token := t.sweep, t.lease.token
	if s := t.mendable(registry.MaxPage); s != nil {
		return mending(token, s)
	}
	switch {
	case len(sw.ask) >= registry.MaxPage || (len(sw.ask) > 0 && sw.pageDone()):
		return registry.Buried{Instances: head(sw.ask)}
	case len(sw.free) >= registry.MaxPage || (len(sw.free) > 0 && sw.pageDone()):
		return registry.Reap{Token: token, Items: head(sw.free), Age: t.cfg.roomAge()}
	case len(sw.full) > 0:
		return registry.ScanPeers{Room: sw.full[0].room, From: sw.full[0].from}
	case len(sw.look) > 0:
		return registry.LookRooms{Rooms: head(sw.look)}
	case len(sw.index) > 0:
		at := sw.index[0]
		return registry.ScanIndex{Instance: at.instance, Peers: at.peers, From: at.from}
	case !sw.through:
		return registry.Sweep{From: sw.from}
	}
	if s := t.mendable(1); s != nil {
		return mending(token, s)
	}
	if !sw.buried {
		return registry.Bury{Token: token, Age: millis(registry.TombstoneAge)}
	}
	return nil
}

// pageDone reports whether all that the last page named has been read.
func (sw *sweep) pageDone() bool { return len(sw.full)+len(sw.look)+len(sw.index) == 0 }

// head is the first page of a list, and keeps its memory.
func head[T any](list []T) []T {
	n := min(len(list), registry.MaxPage)
	return list[:n:n]
}

// mendable is an instance with so many entries to be looked after, or, if all
// have too many together, the one with most.
func (t *turn) mendable(least int) *subject {
	sum := 0
	var most *subject
	for _, s := range t.subjects {
		if len(s.mend) == 0 {
			continue
		}
		if !s.beating {
			s.mend = nil // it is no longer its index that must be right
			continue
		}
		if len(s.mend) >= least {
			return s
		}
		if sum += len(s.mend); most == nil || len(s.mend) > len(most.mend) {
			most = s
		}
	}
	if sum >= maxItems {
		return most
	}
	return nil
}

func mending(token registry.Token, s *subject) registry.Command {
	return registry.Mend{Token: token, Instance: s.row.Instance, Items: head(s.mend)}
}

// onSwept takes the answer to a slice, which only now counts as done.
func (t *turn) onSwept(o op, r registry.Reply) bool {
	sw := t.sweep
	if sw == nil {
		return true // it was dropped meanwhile
	}
	sw.vain = 0
	switch c := o.command.(type) {
	case registry.Sweep:
		page, ok := r.(registry.Swept)
		if ok && c.From == sw.from && !sw.through && sw.pageDone() {
			t.onPage(&page)
		}
		return ok
	case registry.LookRooms:
		stamps, ok := r.(registry.Stamps)
		if ok {
			sw.look = drop(sw.look, len(c.Rooms))
			t.onStamps(c.Rooms, stamps.Rooms)
		}
		return ok
	case registry.ScanPeers:
		page, ok := r.(registry.Page)
		if ok && len(sw.full) > 0 && sw.full[0] == (roomAt{c.Room, c.From}) {
			t.onPeers(&page)
		}
		return ok
	case registry.ScanIndex:
		page, ok := r.(registry.Page)
		if ok && len(sw.index) > 0 && sw.index[0] == (indexAt{c.Instance, c.Peers, c.From}) {
			t.onIndex(&page)
		}
		return ok
	case registry.Buried:
		answer, ok := r.(registry.Tombstones)
		if ok {
			sw.ask = drop(sw.ask, len(c.Instances))
			t.onTombstones(c.Instances, answer.Buried)
		}
		return ok
	}
	return t.onTidied(o, r)
}

// onTidied takes the answer to a slice that changes something.
func (t *turn) onTidied(o op, r registry.Reply) bool {
	sw := t.sweep
	switch c := o.command.(type) {
	case registry.Mend:
		codes, ok := r.(registry.Codes)
		if ok && c.Token == t.lease.token {
			t.onMended(&c, codes.Codes)
		}
		return ok
	case registry.Reap:
		codes, ok := r.(registry.Codes)
		if !ok || c.Token != t.lease.token {
			return ok
		}
		sw.free = drop(sw.free, len(c.Items))
		for n := 0; n < min(len(codes.Codes), len(c.Items)) && t.coded(codes.Codes[n]); n++ {
			if codes.Codes[n] == registry.OK {
				t.counts.rooms++
			}
		}
		return true
	case registry.Bury:
		d, ok := r.(registry.Done)
		if ok && c.Token == t.lease.token && t.coded(d.Code) {
			sw.buried = true
		}
		return ok
	}
	return false
}

// onSweepFailed lets the command be tried again in the next cycle, and after
// maxIdle of those lets go of the sweep: what fails for ever must not stop the
// purge, which an error ends for a cycle.
func (t *turn) onSweepFailed() {
	if t.sweep == nil {
		return
	}
	if t.sweep.vain++; t.sweep.vain >= maxIdle {
		t.counts.alarms[stuck]++
		t.sweep, t.swept = nil, t.now
	}
}

func drop[T any](list []T, n int) []T { return list[min(n, len(list)):] }

// onPage takes a page of keys.
func (t *turn) onPage(p *registry.Swept) {
	sw := t.sweep
	sw.pages++
	sw.server, sw.from, sw.through = p.Now, p.Next, p.Next == ""
	sw.look = slices.Clone(p.Rooms[:min(len(p.Rooms), maxItems)])
	for i := range p.Rows {
		// A heartbeat entry that the last List had not: it registered since.
		if r := &p.Rows[i]; r.Beat == 0 && r.State != registry.Absent {
			if s := t.name(r.Instance, registry.Item{}); s != nil {
				s.row, s.trace.registered = *r, true
			}
		}
	}
	for _, i := range p.Indexes {
		if s := t.find(i); s != nil && s.listed {
			if s.beating && len(sw.index) < maxItems {
				sw.index = append(sw.index, indexAt{instance: i}, indexAt{instance: i, peers: true})
			}
			continue
		}
		t.name(i, registry.Item{})
	}
}

// onStamps takes the owners of rooms.
func (t *turn) onStamps(asked []presence.RoomID, stamps []registry.Stamp) {
	sw := t.sweep
	for _, st := range stamps[:min(len(stamps), len(asked))] {
		if !st.Exists {
			continue
		}
		if st.Peers > 0 && len(sw.full) < maxItems {
			sw.full = append(sw.full, roomAt{room: st.Room})
		}
		item := registry.Item{Room: st.Room}
		switch {
		case st.Owner != model.Instance{}:
			t.name(st.Owner, item)
		case st.Peers > 0:
		case sw.server-st.Released >= t.cfg.roomAge():
			sw.free = append(sw.free, item)
		}
	}
}

func (t *turn) onPeers(p *registry.Page) {
	sw := t.sweep
	for _, it := range p.Items[:min(len(p.Items), maxItems)] {
		if it.Peer != "" {
			t.name(it.Owner, it.Item)
		}
	}
	if sw.full[0].from = p.Next; p.Next == "" {
		sw.full = sw.full[1:]
	}
}

func (t *turn) onIndex(p *registry.Page) {
	sw := t.sweep
	if s := t.find(sw.index[0].instance); s != nil && s.listed && s.beating {
		for _, it := range p.Items[:min(len(p.Items), maxItems)] {
			s.mend = append(s.mend, it.Item)
		}
	}
	if sw.index[0].from = p.Next; p.Next == "" {
		sw.index = sw.index[1:]
	}
}

func (t *turn) onTombstones(asked []model.Instance, buried []bool) {
	for n := range min(len(asked), len(buried)) {
		if s := t.find(asked[n]); s != nil && s.trace != nil {
			s.trace.asked, s.row.Buried = true, buried[n]
		}
	}
}

func (t *turn) onMended(c *registry.Mend, codes []registry.Code) {
	if s := t.find(c.Instance); s != nil {
		s.mend = drop(s.mend, len(c.Items))
	}
	for n := 0; n < min(len(codes), len(c.Items)); n++ {
		if codes[n] == registry.Changed {
			t.counts.mended++
		} else if !t.coded(codes[n]) {
			return
		}
	}
}

// endSweep compares what this sweep saw of instances without a heartbeat entry
// with what the last ones saw. What nothing names any more is forgotten.
func (t *turn) endSweep() {
	sw := t.sweep
	t.sweep = nil
	t.counts.sweeps++
	t.subjects = slices.DeleteFunc(t.subjects, func(s *subject) bool {
		if s.trace == nil {
			return false
		}
		if s.trace.sweep != sw.number {
			s.trace = nil
			return !s.listed && !s.claimed
		}
		if !s.trace.registered && s.row.State != registry.Absent {
			s.row = registry.Row{Instance: s.row.Instance, Buried: s.row.Buried}
		}
		s.trace.end(sw.began)
		return false
	})
}
