package main

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // registers the driver

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/presence"
)

// part is stored data that only some rows need. fill gets the hubs of those rows.
type part struct {
	fill func(s *seeder, hubs []string)
}

var (
	history   = &part{(*seeder).history}
	places    = &part{(*seeder).places}
	greetings = &part{(*seeder).greetings}
	strangers = &part{(*seeder).strangers}
	reports   = &part{(*seeder).reports}
	rooms     = &part{(*seeder).rooms}
	actors    = &part{(*seeder).actors}

	allParts = []*part{history, places, strangers, greetings, reports, rooms, actors}
)

// The history is old enough for the archive.
const historyAge = 5 * 24 * time.Hour

type seedStore interface {
	store.Database
	ApplyDurable(context.Context, []durable.Op, presence.Millis) ([]*durable.Outcome, error)
}

// seeder fills a database through the store, before the node starts.
type seeder struct {
	ctx    context.Context
	db     seedStore
	size   size
	random *rand.Rand
	now    presence.Millis
	home   geo.Point
}

func (w *world) fill(rows []row) {
	s := &seeder{ctx: w.life, size: w.size, random: rand.New(rand.NewPCG(w.seed, 0)), now: presence.Millis(time.Now().UnixMilli())}
	s.home, _ = geo.FromDegrees(homeLat, homeLng)
	if w.database == onSQLite {
		s.db = must(sqlite.Open(w.life, filepath.Join(w.dir, "kith.db"), sqlite.Options{Synchronous: "NORMAL"}))
	} else {
		s.db = must(postgres.Open(w.life, w.storeURL, postgres.Options{Timeout: time.Minute}))
		defer w.analyze()
	}
	defer s.db.Close()
	s.friendships(hubsOf(rows, func(row) bool { return true }))
	if w.database == onPostgres {
		w.analyze()
	}
	for _, p := range allParts {
		if hubs := hubsOf(rows, func(r row) bool { return slices.Contains(r.group.needs, p) }); hubs != nil {
			p.fill(s, hubs)
		}
	}
}

// analyze does what autovacuum would otherwise do during some row.
func (w *world) analyze() {
	db := must(sql.Open("pgx", w.storeURL))
	defer db.Close()
	must(db.ExecContext(w.life, "VACUUM ANALYZE"))
}

func hubsOf(rows []row, wanted func(row) bool) (hubs []string) {
	for _, r := range rows {
		if wanted(r) && !slices.Contains(hubs, hub(r.hub)) {
			hubs = append(hubs, hub(r.hub))
		}
	}
	return hubs
}

func (s *seeder) id(user string) presence.UserID {
	return must(s.db.User(s.ctx, presence.PublicID(user))).ID
}

// friendships creates all users. Beside the hubs, a resident has two friends on average, who are not both online.
func (s *seeder) friendships(hubs []string) {
	var pairs []store.Pair
	add := func(a, b string) { pairs = append(pairs, store.Pair{A: presence.PublicID(a), B: presence.PublicID(b)}) }
	half := s.size.users() / 2
	for i := range half {
		add(resident(i), resident(half+i))
		add(resident(i), resident(half+(i+1+s.random.IntN(half-1))%half))
	}
	for i := range extras {
		add(extra(i), extra(extras+i))
	}
	for i := range couples {
		add(bystander(2*i), bystander(2*i+1))
	}
	for _, h := range hubs {
		for i := range s.size.friends() {
			add(h, resident(i))
		}
	}
	must(s.db.ImportFriends(s.ctx, func(yield func(store.Pair, error) bool) {
		for _, p := range pairs {
			if !yield(p, nil) {
				return
			}
		}
	}, s.now, func(int) {}))
}

func (s *seeder) history(hubs []string) {
	track := func(user string, n int) *model.Batch {
		b := &model.Batch{User: s.id(user), Device: "watch", Received: presence.Micros(s.now) * 1000}
		at, unset := s.home, presence.Unset()
		for i := range n {
			at = geo.Offset(at, 20*s.random.Float64(), 360*s.random.Float64())
			ts := s.now - presence.Millis(historyAge.Milliseconds()) + presence.Millis(i)*10_000
			b.Fixes = append(b.Fixes, model.Fix{At: at, Seq: uint64(i + 1), TS: ts, Sent: ts, Accuracy: 8, Altitude: unset, Speed: 1.4, Heading: unset, Battery: unset})
		}
		return b
	}
	var all []*model.Batch
	for i := range s.size.users() {
		all = append(all, track(resident(i), 1))
	}
	check(s.db.Append(s.ctx, all))
	for _, h := range hubs {
		check(s.db.Append(s.ctx, []*model.Batch{track(h, s.size.history())}))
	}
}

// places are away from home, so that no fix is an arrival.
func (s *seeder) places(hubs []string) {
	for _, h := range hubs {
		for i := range s.size.places() {
			at := geo.Offset(s.home, 2000+1000*s.random.Float64(), 360*s.random.Float64())
			_, _, err := s.db.PutGeofence(s.ctx, s.id(h), model.Geofence{ID: model.PlaceID(fmt.Sprint("place", i)), Name: "A place", At: at, Radius: 100}, &model.Fence{}, s.now)
			check(err)
		}
	}
}

// strangers linger in the hubs' cell, and the hubs have opted in.
func (s *seeder) strangers(hubs []string) {
	const tick, radius = presence.Millis(time.Hour / time.Millisecond), 2000 // as in settings, and the default
	since := s.now - s.now%tick - tick
	at := presence.AreaGrid.Snap(s.home)
	users := slices.Clone(hubs)
	for i := range s.size.strangers() {
		users = append(users, s.size.stranger(i))
	}
	listings := make([]model.Listing, len(users))
	inParallel(len(users), func(i int) {
		change := model.MeetingChange{Until: s.now + 2*tick, Name: new("Kim"), Pool: new(pool), Linger: new(true)}
		listings[i] = model.Listing{User: s.id(users[i]), Since: since, Cell: model.StrangerCells(radius).At(at), At: at, Heard: since}
		must(s.db.OptIn(s.ctx, listings[i].User, store.OptIn{MeetingChange: change, Now: since - tick, Tick: since - tick, Pools: model.NewPools([]string{pool})}))
	})
	for some := range slices.Chunk(listings, store.MaxListings) {
		check(s.db.SaveListings(s.ctx, some, nil))
	}
}

func (s *seeder) encounter(user, other string) store.Encounter {
	return store.Encounter{User: s.id(user), Other: s.id(other), ID: "s~" + other, Now: s.now}
}

func (s *seeder) greetings(hubs []string) {
	for _, h := range hubs {
		inParallel(s.size.greetings(), func(i int) {
			sender := s.size.greeter(i)
			change := model.MeetingChange{Until: s.now + 7_200_000, Name: new("Kim"), Pool: new(pool)}
			must(s.db.OptIn(s.ctx, s.id(sender), store.OptIn{MeetingChange: change, Now: s.now, Tick: s.now, Pools: model.NewPools([]string{pool})}))
			opening := greeting.Opening{Text: "Hello", Own: greeting.Profile{Name: "Kim"}}
			must(s.db.SendGreeting(s.ctx, s.encounter(sender, h), opening, store.DeliverRequest))
		})
	}
}

func (s *seeder) reports([]string) {
	inParallel(s.size.reports(), func(i int) {
		e := s.encounter(s.size.stranger(i), s.size.stranger(i+1))
		must(s.db.BlockStranger(s.ctx, e, "Kim", &store.StrangerEvent{Kind: store.ReportEvents, Reason: "Spam"}))
	})
}

func (s *seeder) rooms([]string) {
	inParallel(s.size.rooms(), func(i int) {
		room := store.NewRoom{ID: presence.RoomID(fmt.Sprint("room", i)), Owner: s.id(s.size.stranger(i)), Capacity: 10, Until: s.now + 86_400_000}
		_, _, err := s.db.CreateRoom(s.ctx, room, s.now)
		check(err)
	})
}

// actors stores three kinds, because two rows each remove one. Each actor refers to a user.
func (s *seeder) actors([]string) {
	var all []durable.Op
	for _, kind := range []string{"order", "cart", "quote"} {
		for i := range s.size.actors() {
			all = append(all, durable.Op{Row: durable.Row{Kind: kind, Key: fmt.Sprint("k", i)}})
		}
	}
	for i, loaded := range s.apply(all) {
		all[i].Action, all[i].Tenure, all[i].State = durable.Write, loaded.Tenure, []byte(`{"total":1}`)
		all[i].Users = []presence.PublicID{presence.PublicID(resident(s.random.IntN(s.size.users())))}
	}
	s.apply(all)
}

// apply repeats ApplyDurable, which takes only as many operations as fit into a transaction.
func (s *seeder) apply(ops []durable.Op) (outcomes []*durable.Outcome) {
	for len(outcomes) < len(ops) {
		rest := ops[len(outcomes):]
		outcomes = append(outcomes, must(s.db.ApplyDurable(s.ctx, rest[:min(len(rest), 200)], s.now))...)
	}
	return outcomes
}
