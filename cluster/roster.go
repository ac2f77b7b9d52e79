package cluster

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
)

// MaxOthers is how many other instances have a number at a time.
const MaxOthers = math.MaxUint8

// entry is a life that gossip has shown. What gossip calls it is its process's name,
// and one process may have several lives.
type entry struct {
	Member
	gossip string
	since  time.Time // when its State began
	news   bool      // it has gone, and Look has not said so

	presumed bool // it is Dead, although gossip still shows it
}

// roster gives instances their numbers and keeps how they are. It has no lock.
type roster struct {
	self    Member
	entries []entry       // at most MaxOthers, in order of Node
	last    mesh.Node     // the number given last
	forget  time.Duration // a number stays with who has gone for so long
}

// show notes that the process called gossip lives as m. false: there is no number left.
func (r *roster) show(now time.Time, gossip string, m Member) bool {
	for i := range r.entries {
		if e := &r.entries[i]; e.gossip == gossip && e.Life != m.Life {
			e.end(now, registry.Dead) // the process goes on, and that life does not
		}
	}
	i := slices.IndexFunc(r.entries, func(e entry) bool { return e.Life == m.Life })
	if i < 0 {
		node, ok := r.free(now)
		if !ok {
			return false
		}
		i, _ = slices.BinarySearchFunc(r.entries, node, func(e entry, n mesh.Node) int { return cmp.Compare(e.Node, n) })
		r.entries = slices.Insert(r.entries, i, entry{Member: Member{Node: node}})
		// Users address their friends by number, so the number stays with the process,
		// and its former life takes the new one.
		if k := slices.IndexFunc(r.entries, func(e entry) bool { return e.gossip == gossip && e.Epoch == m.Former }); k >= 0 {
			r.entries[i] = r.entries[k]
			r.entries[i].Node, i = node, k
		}
	}
	m.Node, m.State = r.entries[i].Node, registry.Alive
	r.entries[i] = entry{Member: m, gossip: gossip, since: now}
	return true
}

// lose notes that the process called gossip has gone.
func (r *roster) lose(now time.Time, gossip string, how registry.Witness) {
	for i := range r.entries {
		if e := &r.entries[i]; e.gossip == gossip {
			e.end(now, how)
		}
	}
}

// find returns the entry of a life, or nil.
func (r *roster) find(life registry.Life) *entry {
	if i := slices.IndexFunc(r.entries, func(e entry) bool { return e.Life == life }); i >= 0 {
		return &r.entries[i]
	}
	return nil
}

// presume begins or ends a presumption of death.
func (e *entry) presume(now time.Time, dead bool) (changed bool) {
	switch {
	case dead && e.Here():
		e.State = registry.Dead
	case !dead && e.presumed:
		e.State = registry.Alive
	default:
		return false
	}
	e.since, e.news, e.presumed = now, dead, dead
	return true
}

func (e *entry) end(now time.Time, how registry.Witness) {
	e.presumed = false
	// A node that was slow may have been taken for dead before its goodbye came.
	if e.State == registry.Alive || e.State == registry.Dead && how == registry.Goodbye {
		e.State, e.since, e.news = how, now, true
	}
}

// free returns a number that is nobody's: the next after the last one given, so that
// one comes back as late as can be. If there is none, that of who has gone longest is
// taken.
func (r *roster) free(now time.Time) (mesh.Node, bool) {
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool { return !e.Here() && now.Sub(e.since) >= r.forget })
	if len(r.entries) == MaxOthers {
		oldest := -1
		for i := range r.entries {
			if e := &r.entries[i]; !e.Here() && (oldest < 0 || e.since.Before(r.entries[oldest].since)) {
				oldest = i
			}
		}
		if oldest < 0 {
			return 0, false
		}
		r.entries = slices.Delete(r.entries, oldest, oldest+1)
	}
	for {
		r.last++
		taken := slices.ContainsFunc(r.entries, func(e entry) bool { return e.Node == r.last })
		if r.last != 0 && !taken {
			return r.last, true
		}
	}
}

// view is how all are. Of one name the latest epoch counts: earlier ones have gone,
// whatever gossip still shows.
func (r *roster) view() *View {
	latest := map[string]uint64{r.self.Name: r.self.Epoch}
	for i := range r.entries {
		m := &r.entries[i].Member
		latest[m.Name] = max(latest[m.Name], m.Epoch)
	}
	v := &View{Self: r.self, Others: make([]Member, len(r.entries))}
	for i := range r.entries {
		m := r.entries[i].Member
		if m.Here() && m.Epoch < latest[m.Name] {
			m.State = registry.Dead
		}
		v.Others[i] = m
	}
	return v
}

// seen is who is here, as gossip itself has it, and who has gone since the last call.
func (r *roster) seen() (all []registry.Seen) {
	if r.self.State == registry.Alive {
		all = append(all, registry.Seen{Life: r.self.Life, Witness: registry.Alive})
	}
	for i := range r.entries {
		if e := &r.entries[i]; e.Here() || e.news {
			all = append(all, registry.Seen{Life: e.Life, Witness: e.State})
			e.news = false
		}
	}
	return all
}
