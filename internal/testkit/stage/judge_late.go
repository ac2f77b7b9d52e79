package stage

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/presence"
)

// late is what the judge knows of tenures, without the numbers by which Redis
// knows them: what was sent when, and what has come of it; the latter counts no
// more once data was lost.
type late struct {
	pinned map[presence.RoomID]int   // the last Pin that began a tenure: its call
	made   map[presence.RoomID]int   // the Pin that made the room
	asked  map[version]int           // the first call that speaks of a peer with that version
	put    map[registry.Item]upserts // what has come of the Upserts of a peer
	exists bool                      // before the command under way, for Pin: the room
	has    uint64                    // of a peer: the greatest version of what it may change
}

// version is one of a peer.
type version struct {
	item registry.Item
	n    uint64
}

// upserts is the latest version of a peer that has come about, and the call that
// first spoke of it.
type upserts struct {
	version uint64
	call    int
}

func (l *late) issued(k *call) {
	switch c := k.c.(type) {
	case registry.UpsertPeer:
		l.speaks(k, c.Room, c.Peer, c.Version)
	case registry.DeletePeer:
		l.speaks(k, c.Room, c.Peer, c.Version)
	}
}

func (l *late) speaks(k *call, room presence.RoomID, peer model.PeerID, n uint64) {
	v := version{registry.Item{Room: room, Peer: peer}, n}
	if l.asked == nil {
		l.asked = map[version]int{}
	}
	if l.asked[v] == 0 {
		l.asked[v] = k.n
	}
}

func (l *late) before(r *registrytest.Redis, c registry.Command) {
	switch c := c.(type) {
	case registry.Pin:
		l.exists = r.Room(c.Room).Exists
	case registry.UpsertPeer:
		before, _ := r.PeerOf(registrytest.GuestOf{Room: c.Room, Guest: c.Guest})
		l.has = max(versionOf(r, c.Room, c.Peer), before.Version)
	case registry.DeletePeer:
		l.has = versionOf(r, c.Room, c.Peer)
	}
}

func versionOf(r *registrytest.Redis, room presence.RoomID, peer model.PeerID) uint64 {
	row, _ := r.Peer(registry.Item{Room: room, Peer: peer})
	return row.Version
}

// tenures: a command that was sent before a tenure was asked for changes nothing
// of that tenure, however late it comes, and however often.
func (j *judge) tenures(k *call, c registry.Command, reply registry.Reply) {
	l := &j.late
	if p, ok := reply.(registry.Pinned); ok && p.Code == registry.OK {
		l.onPinned(k, c.(registry.Pin))
	}
	d, ok := reply.(registry.Done)
	if !ok || d.Code != registry.OK {
		return
	}
	switch c := c.(type) {
	case registry.Release:
		if l.pinned[c.Room] > k.n {
			j.s.fail("9", "%s of %v, which was sent before %s was pinned, changes it", name(c), c.Instance, c.Room)
		}
	case registry.UpsertPeer:
		item := registry.Item{Room: c.Room, Peer: c.Peer}
		// Who has not heard of an epoch cannot give a later one, if Redis has neither the
		// epoch any more nor the time.
		if l.made[c.Room] > k.n && (!j.lossy || j.stepping == 0) {
			j.s.fail("9", "%s, which was sent before %s was made, puts %s into it", name(c), c.Room, c.Peer)
		}
		if l.has > c.Version {
			j.s.fail("9", "%s with version %d replaces one with version %d", name(c), c.Version, l.has)
		}
		if c.Version > l.put[item].version {
			if l.put == nil {
				l.put = map[registry.Item]upserts{}
			}
			l.put[item] = upserts{c.Version, l.asked[version{item, c.Version}]}
		}
	}
}

func (l *late) onPinned(k *call, c registry.Pin) {
	if l.pinned == nil {
		l.pinned, l.made = map[presence.RoomID]int{}, map[presence.RoomID]int{}
	}
	l.pinned[c.Room] = max(l.pinned[c.Room], k.n)
	if !l.exists {
		l.made[c.Room] = k.n
	}
}

// peerLate: the same of a peer, whose tenures are its versions.
func (j *judge) peerLate(c registry.Command, w registrytest.Write) {
	switch c.(type) {
	case registry.DeletePeer:
		if put := j.late.put[registry.Item{Room: w.Room, Peer: w.Peer}]; put.version == j.late.has && put.call > j.call.n {
			j.s.fail("9", "%s, which was sent before version %d was begun, changes peer %s of %s", name(c), put.version, w.Peer, w.Room)
		}
	}
}
