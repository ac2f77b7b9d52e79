package actorstest

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/presence"
)

// The times of a node's job for deadlines.
const (
	dueLate  = time.Second
	dueAgain = 3 * time.Second
)

var errDatabase = errors.New("the database has failed")

// database holds the rows of the durable actors.
type database struct {
	rows   map[actors.Name]*row
	tenure uint64
	erased map[presence.PublicID]bool
	vacant map[actors.Name]uint64 // the latest tenure of a load that found no row
}

type row struct {
	tenure uint64
	state  []byte
	wake   presence.Millis
	users  []presence.PublicID
	timer  int // the number of the current setting of its deadline
}

// Saved returns what a durable actor has committed. It is the zero value if there is no row.
func (w *World) Saved(n actors.Name) actors.Save {
	r := w.database.rows[n]
	if r == nil {
		return actors.Save{}
	}
	s := actors.Save{State: bytes.Clone(r.state), Users: slices.Clone(r.users)}
	if r.wake != 0 {
		s.Wake = time.UnixMilli(int64(r.wake))
	}
	return s
}

// Erase erases a user. The durable actors that list the user receive actors.UserErased.
func (w *World) Erase(user presence.PublicID) {
	w.database.erased[user] = true
	for _, n := range slices.SortedFunc(maps.Keys(w.database.rows), compareNames) {
		w.watchRow(n, w.database.rows[n])
	}
}

func compareNames(a, b actors.Name) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
}

// Move gives a durable actor to another node. For overlap, the nodes disagree, as in a partition:
// requests reach either node, and each runs a copy. The old copy then stops through its stop hook.
// Without an overlap, the move is graceful, as in a deploy: the new copy waits for the old one.
func (w *World) Move(n actors.Name, overlap time.Duration) {
	address := life.AddressOf(n)
	homes := w.homesOf(address)
	old := address
	old.Node = homes[len(homes)-1]
	w.homes[address] = append(homes, old.Node+1)
	leave := func() {
		w.homes[address] = slices.DeleteFunc(w.homes[address], func(n mesh.Node) bool { return n == old.Node })
	}
	if overlap <= 0 {
		leave()
	}
	w.After(overlap, func() {
		leave()
		if s := w.seats[old]; s != nil {
			s.apply(&actors.Effect{Value: calls.Move})
			s.settle()
		}
	})
}

// predecessors returns the copies of a durable actor that still run on its former homes.
func (w *World) predecessors(address actors.Address) (copies []actors.Address) {
	for address.Node = range slices.Max(w.homesOf(address)) {
		if w.Running(address) && !w.isHome(address) {
			copies = append(copies, address)
		}
	}
	return copies
}

// isPredecessor reports whether other is the address of an earlier copy of a durable actor.
func (w *World) isPredecessor(of, other actors.Address) bool {
	k := w.kinds[of.Kind]
	return k != nil && k.durable && of.Kind == other.Kind && of.ID == other.ID && other.Node < of.Node
}

// Kill ends the copies of a durable actor and their children at once, as the death of a node does.
func (w *World) Kill(n actors.Name) {
	address := life.AddressOf(n)
	var doomed []actors.Address
	for _, address.Node = range w.homesOf(address) {
		doomed = append(doomed, address)
	}
	for i := 0; i < len(doomed); i++ {
		doomed = append(doomed, w.childrenOf(doomed[i])...)
	}
	w.remove(actors.NoConnection, false, doomed...)
}

func (w *World) childrenOf(parent actors.Address) (children []actors.Address) {
	for child, p := range w.parents {
		if p == parent {
			children = append(children, child)
		}
	}
	slices.SortFunc(children, func(a, b actors.Address) int { return cmp.Compare(a.ID, b.ID) })
	return children
}

// homesOf returns the nodes that take themselves for the owner of a durable actor, the newest last.
// Each copy runs at the address with its node.
func (w *World) homesOf(address actors.Address) []mesh.Node {
	if address.Node = 0; w.homes[address] != nil {
		return w.homes[address]
	}
	return []mesh.Node{0}
}

func (w *World) anyHome(address actors.Address) actors.Address {
	homes := w.homesOf(address)
	address.Node = homes[w.Rand.IntN(len(homes))]
	return address
}

func (w *World) isHome(address actors.Address) bool {
	return !w.kinds[address.Kind].durable || slices.Contains(w.homesOf(address), address.Node)
}

// route returns the copy that a message for an address reaches. A child reaches its own parent.
func (w *World) route(from, to actors.Address) actors.Address {
	if k := w.kinds[to.Kind]; k == nil || !k.durable {
		return to
	}
	if parent := w.parents[from]; parent.Kind == to.Kind && parent.ID == to.ID {
		return parent
	}
	return w.anyHome(to)
}

// commit carries out an operation after a delay, and answers after another.
func (w *World) commit(from actors.Address, c *durable.Commit) {
	w.seat(from).Await(c, func(s life.Signal) { w.post(from, 0, &letter{message: s}, w.delay()+time.Millisecond) })
	w.After(w.delay(), func() {
		fails := w.Rand.Float64() < w.Faults.Database
		if fails && w.Rand.IntN(2) == 0 {
			c.Done(durable.Outcome{}, errDatabase)
			return
		}
		outcome, err := w.operate(actors.Name{Kind: from.Kind, Key: c.Op.Key}, &c.Op)
		if fails { // the commit's acknowledgement is lost
			err = errDatabase
		}
		c.Done(outcome, err)
	})
}

func (w *World) operate(n actors.Name, op *durable.Op) (o durable.Outcome, err error) {
	db := &w.database
	r := db.rows[n]
	current := r == nil && !op.Exists || r != nil && op.Exists && r.tenure == op.Tenure
	superseded := db.vacant[n] > op.Tenure
	switch {
	case op.Action == durable.Load:
		db.tenure++
		if o.Tenure = db.tenure; r != nil {
			r.tenure, o.Exists, o.State, o.Wake, o.Users = db.tenure, true, bytes.Clone(r.state), r.wake, r.users
		} else {
			db.noteVacancy(n)
		}
	case (!current || superseded) && !w.Unfenced:
		return o, durable.ErrFenced
	case op.Action == durable.Write:
		r = &row{tenure: op.Tenure, state: op.State, wake: op.Wake, users: op.Users}
		db.rows[n] = r
		w.watchRow(n, r)
	case op.Action == durable.Delete:
		delete(db.rows, n)
	}
	if r != nil {
		o.Erased = db.erasedOf(r)
	}
	return o, nil
}

func (db *database) noteVacancy(n actors.Name) {
	if db.vacant == nil {
		db.vacant = map[actors.Name]uint64{}
	}
	db.vacant[n] = db.tenure
}

func (db *database) erasedOf(r *row) []presence.PublicID {
	return slices.DeleteFunc(slices.Clone(r.users), func(user presence.PublicID) bool { return !db.erased[user] })
}

// watchRow wakes the actor once its row is due, and again until the row is replaced.
func (w *World) watchRow(n actors.Name, r *row) {
	r.timer++
	timer := r.timer
	var wake func()
	wake = func() {
		if w.database.rows[n] == r && r.timer == timer {
			w.request(n, &durable.Wake{})
			w.background(dueAgain, wake)
		}
	}
	late := time.Duration(w.Rand.Int64N(int64(dueLate)))
	if len(w.database.erasedOf(r)) > 0 {
		w.background(late, wake)
	} else if r.wake != 0 {
		w.background(max(0, time.UnixMilli(int64(r.wake)).Sub(w.Now.Add(-late))), wake)
	}
}
