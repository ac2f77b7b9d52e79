package main

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// These are the Cores of the example in Kith 0.10, which call actors.Save themselves. They write
// and read the rows in deploy_test.go, so do not update them.

type oldOrder struct {
	id   string
	wake time.Time
	// The exported fields are saved.
	Place   place
	Placed  time.Time
	Status  status
	Attempt int                 // rises with each search for a driver
	Passed  []presence.PublicID // drivers who have let an offer expire
}

func newOldOrder(uint64, time.Time) actors.Core { return &oldOrder{} }

func (o *oldOrder) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		o.id, o.wake = m.Key, m.Wake
		decode(m.State, o)
	case place:
		out.Reply(out.Asker, o.onPlace(now, m, out)) // a reply waits for the save
	case *actors.Result:
		o.onReserved(now, m, out)
	case accept:
		out.Reply(out.Asker, o.advance(m.Driver, offered, riding, now.Add(rideFor), out))
	case finish:
		out.Reply(out.Asker, o.advance(m.Driver, riding, finished, now.Add(keepFor), out))
	case *actors.Due:
		o.onDue(now, out)
	case *actors.UserErased:
		o.onErased(now, m.User, out)
	case check:
		released := m.Attempt != o.Attempt || o.Status.Phase.over()
		if released {
			o.save(o.wake, out) // only a save proves that this copy is not stale
		}
		out.Reply(out.Asker, released)
	case inspect:
		out.Reply(out.Asker, o.Status)
	}
}

// onPlace changes nothing if the request is repeated.
func (o *oldOrder) onPlace(now time.Time, m place, out *actors.Outbox) any {
	if o.Status.Phase == "" {
		o.Place, o.Placed = m, now
		o.search(now, out)
	}
	if m != o.Place {
		return errIDTaken
	}
	return o.Status
}

// search gives up the current driver, if there is one, and asks for the next.
func (o *oldOrder) search(now time.Time, out *actors.Outbox) {
	o.Attempt, o.Status = o.Attempt+1, status{Phase: searching}
	o.askCity(now, out)
}

func (o *oldOrder) askCity(now time.Time, out *actors.Outbox) {
	o.save(now.Add(askEvery), out)
	request := reserve{Order: o.id, Attempt: o.Attempt, At: geo.Point{Lat: o.Place.Lat, Lng: o.Place.Lng}, Passed: slices.Clone(o.Passed)}
	out.Call(actors.Request{To: cityName(o.Place.City), Message: request})
}

// onReserved makes an offer. After an error, the next Due asks again.
func (o *oldOrder) onReserved(now time.Time, r *actors.Result, out *actors.Outbox) {
	if j, ok := r.Value.(job); ok && j.Attempt == o.Attempt && o.Status.Phase == searching {
		o.Status = status{Phase: offered, Driver: j.Driver, Receipt: j.Receipt}
		o.save(now.Add(offerFor), out)
	}
}

// advance takes a driver's step from one phase to the next. The driver may repeat it.
func (o *oldOrder) advance(driver presence.PublicID, from, to phase, deadline time.Time, out *actors.Outbox) any {
	if o.Status.Driver == driver && o.Status.Phase == from {
		o.Status.Phase, o.wake = to, deadline
	}
	o.save(o.wake, out) // also for a refusal, which a stale copy must not give
	if o.Status.Driver != driver || o.Status.Phase != to {
		return errNotYours
	}
	return o.Status
}

func (o *oldOrder) onDue(now time.Time, out *actors.Outbox) {
	switch p := o.Status.Phase; {
	case p.over():
		o.delete(out)
	case p == riding || now.Sub(o.Placed) > searchFor:
		o.Status = status{Phase: expired}
		o.save(now.Add(keepFor), out)
	case p == offered:
		o.Passed = append(o.Passed, o.Status.Driver)
		o.search(now, out)
	default:
		o.askCity(now, out)
	}
}

func (o *oldOrder) onErased(now time.Time, user presence.PublicID, out *actors.Outbox) {
	o.Passed = slices.DeleteFunc(o.Passed, func(d presence.PublicID) bool { return d == user })
	switch {
	case user == o.Place.Rider:
		o.delete(out)
	case user == o.Status.Driver && o.Status.Phase.over():
		o.Status.Driver = ""
		o.save(o.wake, out)
	case user == o.Status.Driver:
		o.search(now, out)
	default:
		o.save(o.wake, out)
	}
}

func (o *oldOrder) delete(out *actors.Outbox) {
	*o = oldOrder{id: o.id}
	o.save(time.Time{}, out)
}

func (o *oldOrder) save(wake time.Time, out *actors.Outbox) {
	if o.wake = wake; o.Status.Phase == "" {
		out.Call(actors.Save{})
		return
	}
	users := append([]presence.PublicID{o.Place.Rider}, o.Passed...)
	if o.Status.Driver != "" {
		users = append(users, o.Status.Driver)
	}
	out.Call(actors.Save{State: encode(o), Wake: wake, Users: users})
}

type oldCity struct {
	seen map[presence.PublicID]geo.Point
	// The exported fields are saved.
	Jobs     map[presence.PublicID]job // by driver
	Receipts int
}

func newOldCity(uint64, time.Time) actors.Core {
	return &oldCity{seen: map[presence.PublicID]geo.Point{}, Jobs: map[presence.PublicID]job{}}
}

func (c *oldCity) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		decode(m.State, c)
		for _, driver := range slices.Sorted(maps.Keys(c.Jobs)) {
			c.checkLater(now, c.Jobs[driver], out)
		}
	case report:
		c.seen[m.Driver] = m.At
		out.After("seen "+string(m.Driver), now.Add(seenFor), lost{m})
		out.Reply(out.Asker, nil)
	case lost:
		delete(c.seen, m.Driver)
	case reserve:
		out.Reply(out.Asker, c.reserve(now, m, out))
	case poll:
		out.Reply(out.Asker, c.Jobs[m.Driver])
	case checkDue:
		out.Call(actors.Request{To: orderName(m.Order), Message: check{job: m.job}})
	case *actors.Result:
		c.onChecked(now, m, out)
	case *actors.UserErased:
		delete(c.seen, m.User)
		c.release(m.User, out)
	}
}

// reserve returns the job of an attempt, which is new unless the order has asked before.
func (c *oldCity) reserve(now time.Time, m reserve, out *actors.Outbox) any {
	for _, j := range c.Jobs {
		if j.Order == m.Order && j.Attempt == m.Attempt {
			return j
		}
	}
	free := slices.DeleteFunc(slices.Sorted(maps.Keys(c.seen)), func(d presence.PublicID) bool { return c.Jobs[d].Order != "" })
	if len(free) == 0 || len(c.Jobs) >= maxJobs {
		return errNoDriver
	}
	// A driver who has let the offer expire is asked again only after all others.
	driver := slices.MinFunc(free, func(a, b presence.PublicID) int {
		return cmp.Or(cmp.Compare(m.passes(a), m.passes(b)), cmp.Compare(geo.Distance(c.seen[a], m.At), geo.Distance(c.seen[b], m.At)))
	})
	c.Receipts++
	j := job{Driver: driver, Order: m.Order, Attempt: m.Attempt, Receipt: c.Receipts}
	c.Jobs[driver] = j
	c.save(out)
	c.checkLater(now, j, out)
	return j
}

// onChecked frees a driver only when the order says so. After an error, it may still need them.
func (c *oldCity) onChecked(now time.Time, r *actors.Result, out *actors.Outbox) {
	switch j := r.Request.(actors.Request).Message.(check).job; {
	case c.Jobs[j.Driver] != j: // the driver was erased meanwhile
	case r.Value == true:
		c.release(j.Driver, out)
	default:
		c.checkLater(now, j, out)
	}
}

func (c *oldCity) checkLater(now time.Time, j job, out *actors.Outbox) {
	out.After("check "+string(j.Driver), now.Add(checkEvery), checkDue{j})
}

func (c *oldCity) release(driver presence.PublicID, out *actors.Outbox) {
	delete(c.Jobs, driver)
	c.save(out)
}

func (c *oldCity) save(out *actors.Outbox) {
	out.Call(actors.Save{State: encode(c), Users: slices.Collect(maps.Keys(c.Jobs))})
}

func encode(state any) []byte {
	text, err := json.Marshal(state)
	if err != nil {
		panic(err)
	}
	return text
}

// decode panics on a state that it cannot read, so that no save overwrites it.
func decode(text []byte, state any) {
	if len(text) == 0 {
		return
	}
	if err := json.Unmarshal(text, state); err != nil {
		panic(err)
	}
}
