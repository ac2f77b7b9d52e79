package stage

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/presence"
)

// wrote sees each change of Redis at the instant at which it is made.
func (j *judge) wrote(c registry.Command, w registrytest.Write) {
	if token := tokenOf(c); token != "" {
		if w.Lease != token {
			j.s.fail("2", "%s with token %q changes something; the lease is %q's", name(c), token, w.Lease)
		}
		if j.leader != "" && token != j.leader {
			j.s.fail("3", "%s with token %q changes something after %q took the lease", name(c), token, j.leader)
		}
	}
	j.creates(c, w)
	j.deletes(c, w)
	switch w.Change {
	case registrytest.Registered:
		j.registered(c, w.After)
	case registrytest.Beaten:
		j.alive(w.After)
	case registrytest.Entombed:
		j.entombed(c, w.After)
	case registrytest.Exhumed:
		if bury, ok := c.(registry.Bury); !ok || bury.Age < presence.Millis(registry.TombstoneAge.Milliseconds()) {
			j.s.fail("5", "the tombstone of %v is dropped before its time", w.Before)
		}
	case registrytest.LeaseTaken:
		j.leader, j.led = w.Lease, j.s.World.Now
		j.s.Tally.add("lease taken")
	case registrytest.RoomOwned:
		j.owned(c, w)
	case registrytest.PeerDeparted:
		j.departed[departure(w)] = true
		j.s.Tally.add("departure written")
	case registrytest.PeerDeleted:
		j.peerLate(c, w)
		if _, ok := c.(registry.Reap); ok {
			j.s.Tally.add("peer reaped")
			if !j.departed[departure(w)] {
				j.s.fail("21", "%v is reaped without a departure", departure(w))
			}
		}
	case registrytest.RoomDeleted:
		if _, ok := c.(registry.Reap); ok {
			j.s.Tally.add("room reaped")
		}
	}
}

func departure(w registrytest.Write) registrytest.Departure {
	return registrytest.Departure{Room: w.Room, Peer: w.Peer, Guest: w.Guest, Owner: w.Before}
}

// creates: nothing is made, or refreshed, in the name of the dead.
func (j *judge) creates(c registry.Command, w registrytest.Write) {
	if w.After == (model.Instance{}) || w.Change == registrytest.Entombed || w.Change == registrytest.LeaseTaken {
		return
	}
	if _, ok := c.(registry.Mend); ok {
		return // what is indexed can be reaped
	}
	if f := j.fates[w.After]; f != nil && f.entombed {
		j.s.fail("5", "%s makes change %d for %v, which has a tombstone", name(c), w.Change, w.After)
	}
}

// deletes: what is stamped with an instance goes only by itself, or once that is
// dead; and by its guest, who is elsewhere now.
func (j *judge) deletes(c registry.Command, w registrytest.Write) {
	victim := w.Before
	if victim == (model.Instance{}) {
		return
	}
	f := j.fates[victim]
	switch c := c.(type) {
	case registry.Reap, registry.Finish:
		if w.Change == registrytest.PeerDeparted {
			return
		}
		if f == nil || !f.entombed {
			j.s.fail("1", "%s deletes what is stamped %v, which has no tombstone", name(c), victim)
		}
	case registry.Release, registry.DeletePeer, registry.Deregister:
		if self := lifeOf(c).Instance; victim != self {
			j.s.fail("9", "%s of %v changes what is stamped %v", name(c), self, victim)
		}
	case registry.UpsertPeer:
		if w.Change == registrytest.PeerDeleted && w.Guest != c.Guest {
			j.s.fail("9", "%s of guest %s deletes a peer of guest %s", name(c), c.Guest, w.Guest)
		}
		if w.Change == registrytest.PeerDeleted && victim != c.Instance {
			j.s.Tally.add("guest came from another node")
		}
	case registry.Pin:
		if w.Change != registrytest.RoomOwned && w.Change != registrytest.Unindexed {
			j.s.fail("1", "Pin makes change %d of %v", w.Change, victim)
		}
	}
}

func (j *judge) registered(c registry.Command, x model.Instance) {
	f := j.fates[x]
	if f == nil {
		f = &fate{life: registry.Life{Instance: x}, p: j.call.p, born: j.s.World.Now}
		if r, ok := c.(registry.Register); ok {
			f.life.Boot = r.Boot
		}
		j.fates[x] = f
		j.order = append(j.order, f)
		if last := j.epoch[x.Name]; x.Epoch <= last && (!j.lossy || j.stepping == 0) {
			j.s.fail("6", "%v is registered after epoch %d", x, last)
		}
		j.epoch[x.Name] = max(j.epoch[x.Name], x.Epoch)
		if !j.call.p.died.IsZero() {
			f.died = j.call.p.died
		}
	} else if r, ok := c.(registry.Register); ok && r.Boot != f.life.Boot {
		j.s.fail("6", "%v is registered with another boot", x)
	}
	if _, ok := c.(registry.Reassert); ok {
		f.superseded = time.Time{} // whoever came after it has gone again
	}
	if _, ok := c.(registry.Reassert); ok && j.stepping == 0 && j.s.World.Now.Sub(f.beat) >= j.s.cfg.Stale+tick {
		j.s.fail("5", "%v is registered again %v after its last beat", x, j.s.World.Now.Sub(f.beat))
	}
	for _, older := range j.order {
		if older.life.Name == x.Name && older.life.Epoch < x.Epoch && older.superseded.IsZero() {
			older.superseded = j.s.World.Now
		}
	}
	j.alive(x)
}

func (j *judge) alive(x model.Instance) {
	if f := j.fates[x]; f != nil {
		f.beat = j.s.World.Now
		if f.p != nil {
			f.p.beat = f.beat
		}
	}
}

// owned: the owner of a room changes only for a reason, and never while it still
// serves it.
func (j *judge) owned(c registry.Command, w registrytest.Write) {
	pin, ok := c.(registry.Pin)
	if !ok {
		return
	}
	if w.Before != (model.Instance{}) {
		why := j.mayLose(w.Before, pin.Takeover)
		j.s.Tally.add("takeover " + why)
		if why == "" {
			j.s.fail("8", "%v takes %s from %v without a reason", w.After, w.Room, w.Before)
		}
	}
	if j.s.World.Now.Before(j.excused) || j.s.World.Now.Before(j.unaware) || j.evicted {
		return
	}
	for _, p := range j.s.procs {
		if !p.alive() || p == j.call.p || !p.workload.serves(w.Room) {
			continue
		}
		if j.superseded(p) {
			continue
		}
		j.s.fail("7", "%v gets %s while %v serves it", w.After, w.Room, p)
	}
}

// tick is the grain of Redis TIME as scripts read it: an age may be as much off.
const tick = time.Millisecond

// mayLose is why an owner may be replaced, by what Redis has and by what is true.
func (j *judge) mayLose(x model.Instance, takeover presence.Millis) string {
	f := j.fates[x]
	switch {
	case f == nil:
		return ""
	case f.entombed:
		return "buried"
	case f.left:
		return "left"
	case !f.superseded.IsZero() && j.laterIs(x):
		return "superseded"
	}
	for y, beat := range j.s.Redis.Beats() {
		if y == x && j.s.Redis.Now-beat >= takeover {
			if !j.lossy && j.stepping == 0 && j.s.World.Now.Sub(f.beat) < j.s.cfg.Takeover()-tick {
				return ""
			}
			return "silent"
		}
	}
	return ""
}

func (j *judge) laterIs(x model.Instance) bool {
	for life := range j.s.Redis.Registered() {
		if life.Name == x.Name && life.Epoch > x.Epoch {
			return true
		}
	}
	return false
}

// entombed is a verdict. Nobody who lives gets one, but for reasons.
func (j *judge) entombed(c registry.Command, x model.Instance) {
	f := j.fates[x]
	if f == nil {
		j.s.fail("1", "a tombstone for %v, which never was", x)
		return
	}
	f.entombed, f.claimed = true, j.s.World.Now
	claim, ok := c.(registry.Claim)
	if !ok {
		j.s.Tally.add("tombstone by itself")
		return
	}
	switch {
	case claim.Superseded:
		j.s.Tally.add("claim superseded")
		if f.superseded.IsZero() {
			j.s.fail("12", "%v is claimed as superseded, and is the latest", x)
		}
		return
	case f.left || f.goodbye:
		j.s.Tally.add("claim left")
	case claim.Expect == registry.Absent:
		j.s.Tally.add("claim absent")
	default:
		j.s.Tally.add("claim silent")
	}
	j.s.Tally.add("claim of one who " + map[bool]string{true: "lived", false: "was dead"}[f.died.IsZero()])
	j.silentFor(f, claim)
	j.unseen(f)
	j.sighted(f)
	j.unanswered(f, claim)
	j.brake(f)
	if f.p != nil && f.p.alive() && f.p.life() == f.life && f.p.standing.Serves(f.p.now()) && !j.s.World.Now.Before(j.excused) {
		j.s.fail("1", "%v is claimed while it serves", x)
	}
}

// silentFor: whoever beats is not judged, and two looks W apart agree.
func (j *judge) silentFor(f *fate, claim registry.Claim) {
	cfg, age := &j.s.cfg, j.s.World.Now.Sub(f.beat)
	least, left := cfg.Stale+j.fast(cfg.Confirm), f.left || f.goodbye
	switch {
	case left:
		least = cfg.Stale
	case j.evicted:
		least = j.fast(cfg.Confirm)
	}
	if j.stepping != 0 && least > j.fast(3*cfg.Heartbeat+cfg.Confirm) {
		least = j.fast(3*cfg.Heartbeat + cfg.Confirm)
	}
	if left && j.stepping != 0 {
		least = j.fast(3 * cfg.Heartbeat)
	}
	if left && claim.Expect == registry.Absent {
		least = 0
	}
	leader := j.call.p
	if shown, ok := leader.watch.shown[f.life]; ok && !left && leader.now().Sub(shown) < cfg.Confirm {
		j.s.fail("13", "%v claims %v, which its gossip showed %v ago", leader, f.life.Instance, leader.now().Sub(shown))
	}
	if age < least {
		j.s.fail("11, 12, 13", "%v is claimed %v after its last beat; the least is %v", f.life.Instance, age, least)
	}
}

// unseen: whoever a fresh observer's gossip shows is not judged.
func (j *judge) unseen(f *fate) {
	for _, o := range j.order {
		if o.p == nil || o == f || !o.died.IsZero() || o.entombed || o.published[0].at.IsZero() {
			continue
		}
		last, before := j.s.World.Now.Sub(o.published[1].at), j.s.World.Now.Sub(o.published[0].at)
		if last > j.s.cfg.Heartbeat || before > 5*j.s.cfg.Heartbeat/2 || j.s.World.Now.Sub(o.beat) > 2*j.s.cfg.Heartbeat {
			continue
		}
		if shows(o.published[0], f.life) && shows(o.published[1], f.life) && o.p.runs() && !j.lossy {
			j.s.fail("12", "%v is claimed although the gossip of %v shows it", f.life.Instance, o.life.Instance)
		}
	}
}

// sighted: who judges sees all that beat; else it may be on the smaller side of
// a cut.
func (j *judge) sighted(f *fate) {
	s, leader := j.s, j.call.p
	if s.gossip.off || j.lossy || j.stepping != 0 {
		return
	}
	long := j.slow(2*s.cfg.Heartbeat) + 3*s.cfg.Deadline()
	for _, o := range j.order {
		if o.p == nil || o.p == leader || o == f || !o.died.IsZero() || !o.p.runs() || s.World.Now.Sub(o.p.thaws) < long || s.World.Now.Sub(o.beat) > s.cfg.Heartbeat {
			continue
		}
		since, ok := s.gossip.shows(leader, o.life)
		if !ok && s.World.Now.Sub(since) > long && s.World.Now.Sub(o.born) > long {
			s.fail("12", "%v claims %v, and has not seen %v for %v", leader, f.life.Instance, o.life.Instance, long)
		}
	}
}

// unanswered: whoever has answered probes is not judged.
func (j *judge) unanswered(f *fate, claim registry.Claim) {
	s, leader := j.s, j.call.p
	if f.left || f.goodbye || f.p == nil || f.p.life() != f.life || !f.p.runs() || j.lossy {
		return
	}
	long := j.slow(3*s.cfg.Heartbeat) + 3*s.cfg.Deadline()
	now := s.World.Now
	if s.gossip.answers(leader, f.p, long) && now.Sub(f.p.thaws) > long && now.Sub(leader.thaws) > long {
		s.fail("12", "%v claims %v, which has answered its probes for %v", leader, f.life.Instance, long)
	}
}

func shows(p publication, life registry.Life) bool {
	return slices.Contains(p.seen, registry.Seen{Life: life, Witness: registry.Alive})
}

// brake: not more than max(1, a third) in W, but for those who have said goodbye,
// and those who have been silent for U.
func (j *judge) brake(f *fate) {
	now, cfg := j.s.World.Now, &j.s.cfg
	if f.left || f.goodbye || now.Sub(f.beat) >= j.fast(cfg.Unknown) {
		return
	}
	known, n := 0, 0
	for x := range j.s.Redis.Beats() {
		if other := j.fates[x]; other != nil && other.superseded.IsZero() {
			known++
		}
	}
	j.claims = append(j.claims, claimed{now, j.call.p, known})
	for _, c := range j.claims {
		if c.leader == j.call.p && now.Sub(c.at) < j.fast(cfg.Confirm) {
			n++
			known = max(known, c.known) // the leader's look was before the first of them was finished
		}
	}
	if n > max(1, known/3) {
		j.s.fail("14", "%d claims within W of %d instances", n, known)
	}
}
