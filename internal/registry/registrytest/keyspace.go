package registrytest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// keyspace is all that can be read, sorted.
type keyspace struct {
	marker string
	holder registry.Token
	rows   []registry.Row
	names  []registry.Row // of the registry, by name
	rooms  []roomSpace
	index  []registry.Stamped
	buried []bool // of the instances that the fixture knows
	left   []Departure
}

// roomSpace is all that can be read of a room.
type roomSpace struct {
	stamp  registry.Stamp
	row    registry.RoomRow
	peers  []Peer
	owners []registry.Stamped
}

// maxPages is more pages than a suite fills. A reading that takes more goes
// round in circles.
const maxPages = 200

// read reads the keyspace.
func (s *fixture) read() keyspace {
	s.t.Helper()
	l := s.do(registry.List{}).(registry.Listing)
	k := keyspace{marker: l.Marker, holder: l.Holder, rows: l.Rows, left: s.Departures()}
	swept := s.sweep()
	k.names = swept.Rows
	for _, id := range swept.Rooms {
		k.rooms = append(k.rooms, s.readRoom(id))
	}
	for _, x := range swept.Indexes {
		k.index = append(k.index, s.index(x, false)...)
		k.index = append(k.index, s.index(x, true)...)
	}
	for len(k.buried) < len(s.known) {
		some := s.known[len(k.buried):min(len(k.buried)+registry.MaxPage, len(s.known))]
		k.buried = append(k.buried, s.do(registry.Buried{Instances: some}).(registry.Tombstones).Buried...)
	}
	return k
}

func (s *fixture) readRoom(id presence.RoomID) roomSpace {
	s.t.Helper()
	return roomSpace{stamp: s.stamp(id), row: s.room(id), peers: s.peers(id), owners: s.owners(id)}
}

// sweep sweeps to the end, and leaves out what came twice.
func (s *fixture) sweep() registry.Swept {
	s.t.Helper()
	var all registry.Swept
	pages(s.t, func(from registry.Cursor) registry.Cursor {
		p := s.do(registry.Sweep{From: from}).(registry.Swept)
		all.Rooms = append(all.Rooms, p.Rooms...)
		require.Len(s.t, p.Rows, len(p.Names))
		for i, row := range p.Rows {
			require.Equal(s.t, p.Names[i], row.Name)
		}
		all.Rows = append(all.Rows, p.Rows...)
		all.Indexes = append(all.Indexes, p.Indexes...)
		return p.Next
	})
	all.Rooms, all.Indexes = unique(all.Rooms, cmp.Compare), unique(all.Indexes, compare)
	all.Rows = unique(all.Rows, func(a, b registry.Row) int { return compare(a.Instance, b.Instance) })
	return all
}

func unique[T comparable](all []T, compare func(a, b T) int) []T {
	slices.SortFunc(all, compare)
	return slices.Compact(all)
}

func (s *fixture) peers(id presence.RoomID) []Peer {
	all := s.PeersIn(id)
	slices.SortFunc(all, func(a, b Peer) int { return cmp.Compare(a.Peer, b.Peer) })
	return all
}

func (s *fixture) owners(id presence.RoomID) []registry.Stamped {
	s.t.Helper()
	return s.scan(func(from registry.Cursor) registry.Command { return registry.ScanPeers{Room: id, From: from} })
}

func (s *fixture) index(x model.Instance, peers bool) []registry.Stamped {
	s.t.Helper()
	return s.scan(func(from registry.Cursor) registry.Command {
		return registry.ScanIndex{Instance: x, Peers: peers, From: from}
	})
}

// scan reads all pages of a command and leaves out what came twice.
func (s *fixture) scan(command func(registry.Cursor) registry.Command) []registry.Stamped {
	s.t.Helper()
	var all []registry.Stamped
	pages(s.t, func(from registry.Cursor) registry.Cursor {
		p := s.do(command(from)).(registry.Page)
		all = append(all, p.Items...)
		return p.Next
	})
	slices.SortFunc(all, func(a, b registry.Stamped) int {
		return strings.Compare(string(a.Room)+"/"+string(a.Peer), string(b.Room)+"/"+string(b.Peer))
	})
	return slices.Compact(all)
}

// pages calls read until there is no next.
func pages(t tb, read func(registry.Cursor) registry.Cursor) {
	t.Helper()
	var from registry.Cursor
	for range maxPages {
		if from = read(from); from == "" {
			return
		}
	}
	require.Fail(t, "a paged reading does not end")
}
