package ring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/rendezvous"
)

// Settled returns a deep copy of r without its announcement. Every edit starts from it.
func (r Ring) Settled() Ring {
	return Ring{Slots: slices.Clone(r.Slots), Standbys: slices.Clone(r.Standbys)}
}

// AddSlot returns r with a slot for URL or URL#NAME. The default name is the first unused
// of s1, s2 and so on. A standby at that address is promoted.
func (r Ring) AddSlot(entry string) (Ring, error) {
	slot, err := parseSlot(entry)
	if err != nil {
		return Ring{}, err
	}
	for n := 1; slot.Name == ""; n++ {
		if name := fmt.Sprint("s", n); r.find(name) < 0 {
			slot.Name = name
		}
	}
	r = r.withoutStandby(slot.Server.Address())
	r.Slots = append(r.Slots, slot)
	return r, r.Validate()
}

// AddStandby returns r with one more standby.
func (r Ring) AddStandby(url string) (Ring, error) {
	r = r.Settled()
	r.Standbys = append(r.Standbys, Server(url))
	return r, r.Validate()
}

// Remove returns r without a slot or standby, given by name, address or URL.
func (r Ring) Remove(which string) (Ring, error) {
	if i := r.find(which); i >= 0 {
		r = r.Settled()
		r.Slots = slices.Delete(r.Slots, i, i+1)
		return r, r.Validate()
	}
	fewer := r.withoutStandby(addressOf(which))
	if len(fewer.Standbys) == len(r.Standbys) {
		return Ring{}, errors.New("no such slot or standby; see kith feed ring status")
	}
	return fewer, nil
}

// Replace returns r with another server in a slot. The slot is given by name, address or
// URL, and the server by its URL or by the address of a standby.
func (r Ring) Replace(which, with string) (Ring, error) {
	i := r.find(which)
	if i < 0 {
		return Ring{}, errors.New("no such slot; see kith feed ring status")
	}
	server := Server(with)
	for _, standby := range r.Standbys {
		if standby.Address() == with {
			server = standby
		}
	}
	r = r.withoutStandby(server.Address())
	r.Slots[i].Server = server
	return r, r.Validate()
}

// Takeover returns r with a standby in a slot, both given by index. The slot's server
// becomes the last standby, so that it is useful again when it recovers.
func (r Ring) Takeover(slot, standby int) Ring {
	next := r.Settled()
	next.Slots[slot].Server = r.Standbys[standby]
	next.Standbys = append(slices.Delete(next.Standbys, standby, standby+1), r.Slots[slot].Server)
	return next
}

func addressOf(addressOrURL string) string {
	return cmp.Or(Server(addressOrURL).Address(), addressOrURL)
}

// find returns the index of a slot, or -1. Names take precedence over addresses.
func (r Ring) find(which string) int {
	if i := slices.IndexFunc(r.Slots, func(s Slot) bool { return s.Name == which }); i >= 0 {
		return i
	}
	return slices.IndexFunc(r.Slots, func(s Slot) bool { return s.Server.Address() == addressOf(which) })
}

func (r Ring) withoutStandby(address string) Ring {
	r = r.Settled()
	r.Standbys = slices.DeleteFunc(r.Standbys, func(s Server) bool { return s.Address() == address })
	return r
}

// Locator returns a function from a channel's key to the address of its server. Without
// slots, the address is "".
func Locator(slots []Slot) func(key string) string {
	table, addresses := Table(slots), make([]string, max(1, len(slots)))
	for i, slot := range slots {
		addresses[i] = slot.Server.Address()
	}
	return func(key string) string { return addresses[table.Owner(rendezvous.Hash(key))] }
}

// Moved counts the keys whose server differs between two rings.
func Moved(from, to Ring, keys []string) (n int) {
	before, after := Locator(from.Slots), Locator(to.Slots)
	for _, key := range keys {
		if before(key) != after(key) {
			n++
		}
	}
	return n
}

// MovedShare is the expected fraction of all channels that change servers in an edit. A key
// stays if its highest-scoring slot of both rings together is unchanged.
func MovedShare(from, to Ring) float64 {
	addresses, unchanged := map[string]string{}, 0
	for _, slot := range slices.Concat(from.Slots, to.Slots) {
		if addresses[slot.Name] == slot.Server.Address() {
			unchanged++
		}
		addresses[slot.Name] = slot.Server.Address()
	}
	return 1 - float64(unchanged)/float64(len(addresses))
}
