package main

import (
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Concurrent dictionary: each client makes n requests to one dictionary, of which a tenth are
// writes. Clients use separate keys, so that the answers do not depend on the schedule.

const (
	dictionaryKind = rootKind + 1 + iota
	clientKind
)

const (
	clients       = 20
	keysPerClient = 500
	writePercent  = 10
)

type (
	useDictionary struct {
		actors.Msg
		root, dictionary actors.Address
		id, n            int
	}
	readKey struct {
		actors.Msg
		from actors.Address
		key  int
	}
	writeKey struct {
		actors.Msg
		from       actors.Address
		key, value int
	}
)

type dictionaryRoot struct{ join }

func (r *dictionaryRoot) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case run:
		r.expect(clients, out)
		dictionary := out.Spawn(dictionaryKind, &actors.Begin{})
		for id := 1; id <= clients; id++ {
			out.Spawn(clientKind, useDictionary{root: out.Self, dictionary: dictionary, id: id, n: m.n})
		}
	case subtotal:
		r.add(m.value, out)
	}
}

type dictionary struct{ entries map[int]int }

func (d *dictionary) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Begin:
		d.entries = map[int]int{}
	case readKey:
		out.Send(m.from, number{value: d.entries[m.key]})
	case writeKey:
		d.entries[m.key] = m.value
		out.Send(m.from, number{value: m.value})
	}
}

type client struct {
	root, dictionary actors.Address
	random           random
	id, left, sum    int
}

func (c *client) Step(_ time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case useDictionary:
		c.root, c.dictionary, c.id, c.left, c.random = m.root, m.dictionary, m.id, m.n, random(m.id)
	case number:
		c.sum += m.value
		c.left--
	}
	if c.left == 0 {
		out.Send(c.root, subtotal{value: c.sum})
		return
	}
	key := c.id*keysPerClient + c.random.below(keysPerClient)
	if c.random.below(100) < writePercent {
		out.Send(c.dictionary, writeKey{from: out.Self, key: key, value: c.left})
	} else {
		out.Send(c.dictionary, readKey{from: out.Self, key: key})
	}
}

func dictionaryResult(n int) (sum int) {
	for id := 1; id <= clients; id++ {
		var values [keysPerClient]int
		r := random(id)
		for left := n; left > 0; left-- {
			key := r.below(keysPerClient)
			if r.below(100) < writePercent {
				values[key] = left
			}
			sum += values[key]
		}
	}
	return sum
}
