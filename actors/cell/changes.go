package cell

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// partSize is the most entries in one message. With the longest aliases and cards, they
// fit one batch of the link.
const partSize = 256

func byPlace(a, b protocol.Passer) int {
	return cmp.Or(cmp.Compare(a.Place, b.Place), cmp.Compare(a.User, b.User))
}

func bySquare(a, b *protocol.Crowd) int {
	return cmp.Or(cmp.Compare(a.At.Lat, b.At.Lat), cmp.Compare(a.At.Lng, b.At.Lng), cmp.Compare(a.Pool, b.Pool))
}

// difference returns the changes that turn the crowds was into is. Both are in order of bySquare.
// The unchanged people of is take the strings of was, which the local mirror also holds.
func difference(was, is []*protocol.Crowd) (changes []*protocol.Crowd) {
	for _, c := range was {
		if _, stays := slices.BinarySearchFunc(is, c, bySquare); !stays {
			changes = append(changes, changeOf(c.People, &protocol.Crowd{At: c.At, Pool: c.Pool}))
		}
	}
	for _, c := range is {
		if i, known := slices.BinarySearchFunc(was, c, bySquare); !known {
			changes = append(changes, c)
		} else if change := changeOf(was[i].People, c); len(change.People)+len(change.Gone) > 0 {
			changes = append(changes, change)
		}
	}
	return changes
}

// changeOf compares two states of one crowd. A person who has changed is in both Gone and People.
func changeOf(was []protocol.Passer, is *protocol.Crowd) *protocol.Crowd {
	change := &protocol.Crowd{At: is.At, Pool: is.Pool}
	for rest := is.People; len(was)+len(rest) > 0; {
		switch {
		case len(was) > 0 && len(rest) > 0 && was[0] == rest[0]:
			rest[0] = was[0]
			was, rest = was[1:], rest[1:]
		case len(rest) == 0 || len(was) > 0 && byPlace(was[0], rest[0]) <= 0:
			change.Gone, was = append(change.Gone, was[0].User), was[1:]
		default:
			change.People, rest = append(change.People, rest[0]), rest[1:]
		}
	}
	return change
}

// split divides crowds into at least one part of up to partSize entries.
func split(crowds []*protocol.Crowd) [][]*protocol.Crowd {
	parts, room := make([][]*protocol.Crowd, 1), partSize
	for _, c := range crowds {
		for gone, people := c.Gone, c.People; len(gone)+len(people) > 0; {
			if room == 0 {
				parts, room = append(parts, nil), partSize
			}
			g := min(len(gone), room)
			p := min(len(people), room-g)
			last := &parts[len(parts)-1]
			*last = append(*last, &protocol.Crowd{At: c.At, Pool: c.Pool, Gone: gone[:g], People: people[:p]})
			gone, people, room = gone[g:], people[p:], room-g-p
		}
	}
	return parts
}

// apply replaces the crowds that the pieces of an answer change. It modifies no Crowd.
func apply(crowds map[geo.Point]*protocol.Crowd, pieces []*protocol.Crowd) {
	bySquare := map[geo.Point][]*protocol.Crowd{}
	for _, piece := range pieces {
		bySquare[piece.At] = append(bySquare[piece.At], piece)
	}
	for at, pieces := range bySquare {
		var was []protocol.Passer
		if c := crowds[at]; c != nil {
			was = c.People
		}
		gone, size := map[presence.UserID]bool{}, len(was)
		for _, piece := range pieces {
			for _, id := range piece.Gone {
				gone[id] = true
			}
			size += len(piece.People)
		}
		people := append(make([]protocol.Passer, 0, size), was...)
		people = slices.DeleteFunc(people, func(p protocol.Passer) bool { return gone[p.User] })
		for _, piece := range pieces {
			people = append(people, piece.People...)
		}
		slices.SortFunc(people, byPlace)
		if crowds[at] = (&protocol.Crowd{At: at, Pool: pieces[0].Pool, People: people}); len(people) == 0 {
			delete(crowds, at)
		}
	}
}
