package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// standing says whether life may write, which is OK, Denied or Missing, and who
// has its name if that is why not.
func (r *Redis) standing(life registry.Life) (registry.Code, entry, uint64) {
	e, ok := r.registry.get(life.Name)
	var other uint64
	if ok && (e.epoch > life.Epoch || e.epoch == life.Epoch && e.boot != life.Boot) {
		other = e.epoch
	}
	switch {
	case r.tombs.has(life.Instance):
		return registry.Denied, e, other
	case !ok, e.epoch < life.Epoch: // what is there is older than the life
		return registry.Missing, entry{}, 0
	case e.epoch != life.Epoch || e.boot != life.Boot || e.state == registry.Reaping:
		return registry.Denied, e, other
	}
	return registry.OK, e, 0
}

// allowed is standing as a reply.
func (r *Redis) allowed(life registry.Life) (entry, registry.Done) {
	code, e, other := r.standing(life)
	return e, registry.Done{Code: code, Now: r.Now, Epoch: other}
}

// alive writes what shows that an instance lives.
func (r *Redis) alive(x model.Instance, e entry) {
	r.registry.set(&r.shared, x.Name, e)
	r.beats.set(&r.shared, x, r.Now)
	r.pulses.set(&r.shared, x, r.Now+r.ttl)
}

func (r *Redis) register(c registry.Register) registry.Done {
	old, ok := r.registry.get(c.Name)
	x := model.Instance{Name: c.Name, Epoch: old.epoch}
	e := entry{boot: c.Boot, addresses: c.Addresses, state: registry.Live}
	if ok && old.boot == c.Boot && (old.state == registry.Live || old.state == registry.Draining) && !r.tombs.has(x) {
		e.epoch, e.state, e.seq = old.epoch, old.state, old.seq+1
	} else {
		x.Epoch = max(r.epoch+1, old.epoch+1, c.After+1, uint64(max(r.Now, 0)))
		for r.tombs.has(x) {
			x.Epoch++
		}
		e.epoch = x.Epoch
		swap(&r.shared, &r.epoch, x.Epoch)
	}
	r.alive(x, e)
	r.wrote(Write{Change: Registered, After: x})
	return registry.Done{Now: r.Now, Epoch: x.Epoch, Marker: r.marker, Server: r.Server}
}

func (r *Redis) beat(c registry.Beat) registry.Done {
	e, d := r.allowed(c.Life)
	if d.Code == registry.OK {
		e.seq++
		e.state = state(e.state, c.Draining)
		r.alive(c.Instance, e)
		if r.marker == "" && c.Marker != "" {
			swap(&r.shared, &r.marker, c.Marker)
		}
		d.Seq = e.seq
		r.wrote(Write{Change: Beaten, After: c.Instance})
	}
	d.Marker, d.Server = r.marker, r.Server
	return d
}

// state is what an instance that beats is: once it has said goodbye, that stays.
func state(now registry.State, draining bool) registry.State {
	switch {
	case now == registry.Gone:
		return now
	case draining:
		return registry.Draining
	}
	return registry.Live
}

func (r *Redis) reassert(c registry.Reassert) registry.Done {
	e, d := r.allowed(c.Life)
	if d.Code != registry.Denied && r.Now-c.LastAck >= c.Window {
		d.Code = registry.Denied
	}
	if d.Code != registry.Denied {
		if d.Code == registry.OK {
			e.seq++
		}
		e.epoch, e.boot, e.addresses, e.state = c.Epoch, c.Boot, c.Addresses, state(e.state, c.Draining)
		d.Code = registry.OK
		if c.Epoch > r.epoch {
			swap(&r.shared, &r.epoch, c.Epoch)
		}
		r.alive(c.Instance, e)
		r.wrote(Write{Change: Registered, After: c.Instance})
	}
	d.Marker, d.Server = r.marker, r.Server
	return d
}

func (r *Redis) leave(c registry.Leave) registry.Done {
	e, d := r.allowed(c.Life)
	if d.Code == registry.OK {
		e.state = registry.Gone
		r.registry.set(&r.shared, c.Name, e)
	}
	return d
}

func (r *Redis) deregister(c registry.Deregister) registry.Done {
	_, d := r.allowed(c.Life)
	if d.Code != registry.OK {
		return d
	}
	if r.owns(c.Instance) {
		d.Code = registry.Busy
		return d
	}
	r.entomb(c.Instance)
	r.forget(c.Instance)
	return d
}

func (r *Redis) publish(c registry.Publish) registry.Done {
	_, d := r.allowed(c.Life)
	if d.Code == registry.OK {
		r.seen.set(&r.shared, c.Instance, published{c.Seen, r.Now + c.TTL})
	}
	return d
}

// owns says whether an index set of x has entries.
func (r *Redis) owns(x model.Instance) bool {
	return r.indexes.has(indexKey{x, false}) || r.indexes.has(indexKey{x, true})
}

// entomb gives x a tombstone. One that it has keeps its age.
func (r *Redis) entomb(x model.Instance) {
	if r.tombs.has(x) {
		return
	}
	r.tombs.set(&r.shared, x, r.Now)
	r.wrote(Write{Change: Entombed, After: x})
}

// forget removes all that names x but rows, indexes and the tombstone.
func (r *Redis) forget(x model.Instance) {
	if r.beats.del(&r.shared, x) {
		r.wrote(Write{Change: Silenced, Before: x})
	}
	r.pulses.del(&r.shared, x)
	r.seen.del(&r.shared, x)
	if e, ok := r.registry.get(x.Name); ok && e.epoch == x.Epoch {
		r.registry.del(&r.shared, x.Name)
		r.wrote(Write{Change: Unregistered, Before: x})
	}
}
