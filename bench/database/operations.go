//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/presence"
)

type node struct {
	ctx    context.Context
	db     *postgres.DB
	active int
	turns  atomic.Int64 // counts arrivals and departures
}

// operation is repeated by some goroutines. do returns how many it has made.
type operation struct {
	workers    int
	do         func() int
	withBlocks bool
}

func (n *node) operations() map[string]operation {
	return map[string]operation{
		"login":             {workers: 16, do: n.login},
		"logout":            {workers: 1, do: n.logout},
		"map":               {workers: 8, do: n.openMap},
		"change":            {workers: 64, do: n.change},
		"hide":              {workers: 64, do: n.hide},
		"arrival":           {workers: 3, do: func() int { return n.arrive(false) }},
		"arrival, far":      {workers: 3, do: func() int { return n.arrive(true) }},
		"block":             {withBlocks: true},
		"block, arrivals":   {workers: 3, do: func() int { return n.arrive(false) }, withBlocks: true},
		"last known, read":  {workers: 8, do: n.readLastKnown},
		"last known, write": {workers: 3, do: n.writeLastKnown},
	}
}

func now() presence.Millis { return presence.Millis(time.Now().UnixMilli()) }

func publicID(id presence.UserID) presence.PublicID {
	return presence.PublicID(fmt.Sprintf("user-%011d", uint64(id)*2654435761%100_000_000_000))
}

func (n *node) user() presence.UserID { return presence.UserID(10 * (1 + rand.IntN(n.active))) }

// inRange returns four friends of an active user; see populate in package bench.
func (n *node) inRange(user presence.UserID) (ids []presence.UserID, names []presence.PublicID) {
	for i := range presence.UserID(4) {
		id := 10*((user/10+i)%presence.UserID(n.active)) + 1
		ids, names = append(ids, id), append(names, publicID(id))
	}
	return ids, names
}

func (n *node) login() int {
	id := must(n.db.User(n.ctx, publicID(n.user()))).ID
	must(n.db.NextSession(n.ctx, id, 0))
	l, w, err := n.db.LoginWithWatchlist(n.ctx, id)
	if check(err); len(l.Friends) < 400 || len(w.Fences) != 1 {
		check(errors.New("a login is incomplete"))
	}
	if must(n.db.Arrival(n.ctx, id)).SOS {
		must(n.db.ActiveSOS(n.ctx, id, now()))
	}
	_, names := n.inRange(id)
	must(n.db.Cards(n.ctx, names))
	return 1
}

func (n *node) logout() int {
	var all [64]store.Sighting
	for i := range all {
		all[i] = store.Sighting{User: n.user(), At: now()}
	}
	check(n.db.Seen(n.ctx, all[:]))
	return len(all)
}

// openMap reads every page of GET /v1/me, and GET /v1/visits.
func (n *node) openMap() int {
	id := n.user()
	for after := presence.PublicID(""); ; {
		page := must(n.db.People(n.ctx, id, after, 201)).Friends
		if len(page) <= 200 {
			break
		}
		after = page[199].Public
	}
	_, names := n.inRange(id)
	must(n.db.VisitsOf(n.ctx, id, names, now()))
	return 1
}

// change makes a friendship between two active users, changes its share and ends it.
func (n *node) change() int {
	a, b := n.user(), n.user()
	if a == b || !must(n.db.Do(n.ctx, store.Befriend, a, b, now())).Became {
		return 0
	}
	must(n.db.SetShare(n.ctx, a, b, presence.Area, 0, nil))
	must(n.db.Do(n.ctx, store.Separate, a, b, now())) // after a Remove, the pair could not be drawn again
	return 3
}

func (n *node) hide() int {
	id := n.user()
	for _, mode := range [...]presence.Mode{presence.None, presence.Exact} {
		check(n.db.Seen(n.ctx, []store.Sighting{{User: id, At: now()}}))
		must(n.db.SetAll(n.ctx, id, mode, 0, nil))
	}
	return 2
}

// block returns how long a block took, and undoes it.
func (n *node) block() time.Duration {
	a, start := n.user(), time.Now()
	b := a%presence.UserID(10*n.active) + 10
	must(n.db.Do(n.ctx, store.Block, a, b, now()))
	took := time.Since(start)
	must(n.db.Do(n.ctx, store.Unblock, a, b, now()))
	return took
}

// arrive records a batch as alerts.Recorder does. Users take turns, and so alternately arrive and leave.
func (n *node) arrive(far bool) int {
	var all [16]*model.Observation
	for i := range all {
		turn := int(n.turns.Add(1) - 1)
		id := presence.UserID(10 * (1 + turn*7919%n.active))
		all[i] = &model.Observation{
			Kind: model.PlaceAlert, User: id, Place: "home", Rev: 1, On: turn/n.active%2 == 0, TS: now(), Shares: 100_000_000, Everywhere: far,
		}
		all[i].InRange, _ = n.inRange(id)
		slices.Sort(all[i].InRange)
	}
	check(n.db.Observe(n.ctx, all[:], store.AlertRules{Now: now(), Mutual: true, Push: true, MaxWaiting: 1000}))
	return len(all)
}

func (n *node) readLastKnown() int {
	if len(must(n.db.LastKnown(n.ctx, n.user(), 0, now()))) < 400 {
		check(errors.New("last known positions are missing"))
	}
	return 1
}

func (n *node) writeLastKnown() int {
	var all [64]*model.LastKnown
	for i := range all {
		s := model.Sighting{Position: &presence.Position{TS: now()}, Heard: now(), Rev: 100_000_000}
		all[i] = &model.LastKnown{User: n.user(), Taken: now(), Sightings: []model.Sighting{s}}
	}
	check(n.db.SaveLastKnown(n.ctx, all[:]))
	return len(all)
}
