package registrytest

import (
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// What follows makes replies of two sides comparable: an epoch becomes the number
// of the life, or of the tenure, that has it, a time becomes 1, and what is empty becomes nil.

func (s *side) instance(x model.Instance) model.Instance {
	if n, ok := s.numbers[x]; ok {
		x.Epoch = uint64(n) + 1
	}
	return x
}

func (s *side) epoch(name string, epoch uint64) uint64 {
	return s.instance(model.Instance{Name: name, Epoch: epoch}).Epoch
}

// tenure is the number of a room's epoch.
func (s *side) tenure(epoch uint64) uint64 {
	return uint64(slices.Index(s.tenures, epoch)) + 1
}

func (s *side) token(t registry.Token) registry.Token {
	_, term, _ := strings.Cut(string(t), ":")
	x := holderOf(t)
	if x == (model.Instance{}) {
		return t
	}
	return registry.Token(s.instance(x).String() + ":" + term)
}

func when(t presence.Millis) presence.Millis { return min(max(t, 0), 1) }

func bytes(b []byte) []byte {
	if len(b) == 0 {
		return nil
	}
	return b
}

// reply makes the answer to c comparable.
func (s *side) reply(c registry.Command, reply registry.Reply) any {
	switch r := reply.(type) {
	case registry.Done:
		return s.doneOf(c, r)
	case registry.Pinned:
		r.Owner, r.Now, r.Epoch = s.instance(r.Owner), when(r.Now), s.tenure(r.Epoch)
		return r
	case registry.Codes:
		// After the first NotLeader none need follow.
		if i := slices.Index(r.Codes, registry.NotLeader); i >= 0 {
			r.Codes = r.Codes[:i+1]
		}
		return r
	case registry.Listing:
		r.Now, r.Server, r.Holder, r.Rows = when(r.Now), "", s.token(r.Holder), s.rows(r.Rows)
		return r
	case registry.RoomRow:
		return s.roomRow(r)
	case registry.Voted:
		return s.votes(r)
	}
	return reply
}

func (s *side) doneOf(c registry.Command, d registry.Done) registry.Done {
	d.Now, d.Server, d.Holder = when(d.Now), "", s.token(d.Holder)
	switch c := c.(type) {
	case registry.Register:
		d.Epoch = s.epoch(c.Name, d.Epoch)
	case registry.Beat:
		d.Epoch = s.epoch(c.Name, d.Epoch)
	case registry.Reassert:
		d.Epoch = s.epoch(c.Name, d.Epoch)
	default:
		d.Epoch = min(d.Epoch, 1)
		if d.Code == registry.Denied {
			d.Epoch = 0 // said to beats
		}
	}
	return d
}

func (s *side) rows(rows []registry.Row) []registry.Row {
	var all []registry.Row
	for _, row := range rows {
		row.Latest = s.epoch(row.Name, row.Latest)
		row.Instance, row.Beat = s.instance(row.Instance), when(row.Beat)
		all = append(all, row)
	}
	return all
}

func (s *side) roomRow(r registry.RoomRow) registry.RoomRow {
	r.Owner, r.Epoch, r.Meta = s.instance(r.Owner), s.tenure(r.Epoch), bytes(r.Meta)
	return r
}

func (s *side) votes(v registry.Voted) registry.Voted {
	var all registry.Voted
	for _, vote := range v.Votes {
		vote.By = s.instance(vote.By)
		seen := vote.Seen
		vote.Seen = nil
		for _, one := range seen {
			one.Instance = s.instance(one.Instance)
			vote.Seen = append(vote.Seen, one)
		}
		all.Votes = append(all.Votes, vote)
	}
	return all
}

func (s *side) stamped(items []registry.Stamped) []registry.Stamped {
	var all []registry.Stamped
	for _, i := range items {
		i.Owner = s.instance(i.Owner)
		if i.Peer == "" {
			i.Mark = s.tenure(i.Mark)
		}
		all = append(all, i)
	}
	return all
}

// keyspace makes all that can be read comparable.
func (s *side) keyspace(k keyspace) keyspace {
	k.holder, k.rows, k.names, k.index = s.token(k.holder), s.rows(k.rows), s.rows(k.names), s.stamped(k.index)
	for i := range k.left {
		k.left[i].Owner = s.instance(k.left[i].Owner)
	}
	for i := range k.rooms {
		r := &k.rooms[i]
		r.stamp.Owner, r.stamp.Released = s.instance(r.stamp.Owner), when(r.stamp.Released)
		r.row, r.owners = s.roomRow(r.row), s.stamped(r.owners)
		for j := range r.peers {
			r.peers[j].Owner, r.peers[j].Data = s.instance(r.peers[j].Owner), bytes(r.peers[j].Data)
		}
	}
	return k
}
