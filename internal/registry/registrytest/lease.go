package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// holder returns whose the lease is; "" = nobody's. A lease that has expired is
// gone for good, also if time steps back.
func (r *Redis) holder() registry.Token {
	if r.leader.until != 0 && r.Now >= r.leader.until {
		r.leader = lease{}
	}
	return r.leader.token
}

func (r *Redis) leads(t registry.Token) bool { return t != "" && r.holder() == t }

func (r *Redis) acquire(c registry.Acquire) registry.Done {
	holder := r.holder()
	d := registry.Done{Now: r.Now, Repaired: holder != "" && r.leader.until == 0}
	until := r.Now + r.lease
	switch {
	case holder == c.Token:
		swap(&r.shared, &r.leader, lease{c.Token, until})
		if r.term == 0 {
			swap(&r.shared, &r.term, uint64(max(r.Now, 1)))
		}
	case holder == "" || r.lapsed(holder, c.Instance):
		swap(&r.shared, &r.leader, lease{c.Token, until})
		swap(&r.shared, &r.term, max(r.term+1, uint64(max(r.Now, 0))))
		r.wrote(Write{Change: LeaseTaken, After: c.Instance})
	default:
		if d.Repaired {
			swap(&r.shared, &r.leader, lease{holder, until})
		}
		d.Code, d.Holder = registry.Held, holder
		return d
	}
	d.Epoch = r.term
	return d
}

// lapsed says whether holder can lead no more: it is an older epoch of the
// caller's name, or has a tombstone.
func (r *Redis) lapsed(holder registry.Token, caller model.Instance) bool {
	x := holderOf(holder)
	return x.Name == caller.Name && x.Epoch < caller.Epoch || r.tombs.has(x)
}

func (r *Redis) renew(c registry.Renew) registry.Done {
	if !r.leads(c.Token) {
		return r.done(registry.NotLeader)
	}
	swap(&r.shared, &r.leader, lease{c.Token, r.Now + r.lease})
	return r.done(registry.OK)
}

func (r *Redis) resign(c registry.Resign) registry.Done {
	if !r.leads(c.Token) {
		return r.done(registry.NotLeader)
	}
	swap(&r.shared, &r.leader, lease{})
	r.wrote(Write{Change: LeaseResigned})
	return r.done(registry.OK)
}
