package user

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// outlook is the people that one viewer may see at a tick. It is never changed, and shares the
// crowds with other viewers, so a pool's further pages take no memory.
type outlook struct {
	rules  *model.Strangers
	viewer presence.UserID
	apart  []presence.UserID
	around *protocol.Surroundings
}

// picked is a person of an outlook.
type picked struct {
	*protocol.Passer
	bucket model.Bucket
}

// Page implements model.Pages.
func (o *outlook) Page(n int) (near []model.Stranger, more bool) {
	size := o.pageSize()
	all := o.first((n+1)*size + 1)
	some := all[min(len(all), n*size):min(len(all), (n+1)*size)]
	near = slices.Grow(near, len(some))
	for _, p := range some {
		id := o.rules.PoolID(o.viewer, p.User, o.around.Pool, o.around.Tick)
		near = append(near, model.Stranger{ID: id, User: p.User, Name: p.Name, Card: p.Card, Bucket: p.bucket, Seen: p.Seen})
	}
	slices.SortFunc(near, func(a, b model.Stranger) int {
		return cmp.Or(cmp.Compare(a.Bucket, b.Bucket), bytes.Compare(a.ID[:], b.ID[:]))
	})
	return near, len(all) > (n+1)*size
}

// Digest identifies the people before page n. While it is the same, that page continues the
// earlier ones without omitting anybody. Places are secret, so it reveals nothing more.
func (o *outlook) Digest(n int) string {
	var places uint64
	for _, p := range o.first(n * o.pageSize()) {
		places += p.Place
	}
	own := o.rules.PoolPlace(o.viewer, o.around.Pool, o.around.Tick)
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, own), places))
	return hex.EncodeToString(sum[:6])
}

// pageSize is even if the viewer's own cell overflows a page, because an odd number of
// neighbours cannot be mutual.
func (o *outlook) pageSize() int {
	most := o.rules.Most
	if most%2 == 1 && most > 1 && len(o.around.Crowds) > 0 {
		if c := o.around.Crowds[0].Crowd; c.At == o.around.From && len(o.choose(nil, o.around.Crowds[0], most+1)) > most {
			return most - 1
		}
	}
	return most
}

// first returns up to n people: those of the viewer's cell, and then the others by bucket. Within
// a bucket, those whose places follow the viewer's come first, so everybody is seen about equally often.
func (o *outlook) first(n int) (all []picked) {
	own, crowds := o.rules.PoolPlace(o.viewer, o.around.Pool, o.around.Tick), o.around.Crowds
	if len(crowds) > 0 && crowds[0].At == o.around.From {
		all, crowds = o.choose(all, crowds[0], n), crowds[1:]
	}
	for len(crowds) > 0 && len(all) < n {
		from := len(all)
		for bucket := crowds[0].Bucket; len(crowds) > 0 && crowds[0].Bucket == bucket; crowds = crowds[1:] {
			all = o.choose(all, crowds[0], n-from)
		}
		slices.SortFunc(all[from:], func(a, b picked) int { return cmp.Compare(a.Place-own, b.Place-own) })
	}
	return all[:min(len(all), n)]
}

// choose appends the first people of c that the viewer may see, or none if there are too few.
// In the viewer's own cell it takes them from both sides of the viewer's place in turn, which
// makes the lists mutual.
func (o *outlook) choose(some []picked, c protocol.Surrounding, most int) []picked {
	few := o.rules.MinPeople
	within := c.At == o.around.From
	if within {
		few-- // the viewer is there too
	}
	own, size, began := o.rules.PoolPlace(o.viewer, o.around.Pool, o.around.Tick), len(c.People), len(some)
	up, _ := slices.BinarySearchFunc(c.People, own, func(p protocol.Passer, own uint64) int { return cmp.Compare(p.Place, own) })
	for down := up + size - 1; up <= down && len(some)-began < max(most, few); {
		var p *protocol.Passer
		if within && (len(some)-began)%2 == 1 {
			p, down = &c.People[down%size], down-1
		} else {
			p, up = &c.People[up%size], up+1
		}
		if p.User != o.viewer && !contains(o.apart, p.User) {
			some = append(some, picked{p, c.Bucket})
		}
	}
	if len(some)-began < few {
		return some[:began]
	}
	return some
}
