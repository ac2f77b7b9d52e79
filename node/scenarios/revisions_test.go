package scenarios

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/revtest"
	"github.com/kith-nearby/kith/node/config"
)

// longAgo is more revisions than 32 bits can order.
const longAgo = 3_000_000_000

func (tw *town) skipRevisions(n uint64) uint64 {
	if tw.cfg.Store.Postgres() {
		return revtest.Postgres(tw.t, string(tw.cfg.Store.URL))(n)
	}
	return revtest.SQLite(tw.t, filepath.Join(tw.cfg.Node.Data, "kith.db"))(n)
}

// startOnEitherStore starts one node on SQLite, or a cluster on PostgreSQL.
func (tw *town) startOnEitherStore() {
	if tw.clustered() {
		onPostgres(tw.t)(&tw.cfg)
	}
	tw.start(instantPlaces, func(c *config.Config) { c.Presence.OfflineGrace = time.Second })
}

func TestRevisions_ARestrictionOfAnOldFriendHolds(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		tw.startOnEitherStore()
		choices := map[string]func(p *person, friend string) error{
			"block":  func(p *person, friend string) error { return p.Friend(t.Context(), "block", friend) },
			"remove": func(p *person, friend string) error { return p.Friend(t.Context(), "remove", friend) },
			"hide":   func(p *person, friend string) error { return p.Share(t.Context(), friend, "none", 0) },
			"ghost":  func(p *person, _ string) error { return p.Share(t.Context(), "", "none", 0) },
		}
		for _, old := range []string{"friendship", "session"} {
			for choice := range choices {
				tw.befriend(old+"-"+choice, old+"-"+choice+"-friend")
			}
			if old == "friendship" {
				tw.skipRevisions(longAgo)
			}
			people := map[string]*person{}
			for choice := range choices {
				name := old + "-" + choice
				people[name], people[name+"-friend"] = tw.person(name, "phone"), tw.person(name+"-friend", "phone")
				people[name].at(100)
				people[name+"-friend"].at(0)
				people[name+"-friend"].seesAt(name, 100)
			}
			if old == "session" {
				tw.skipRevisions(longAgo)
			}
			for choice, choose := range choices {
				name := old + "-" + choice
				eventually(t, func() bool { return choose(people[name], name+"-friend") == nil })
				people[name].at(150)
			}
			for choice := range choices {
				name := old + "-" + choice
				eventually(t, func() bool {
					_, shown := people[name+"-friend"].View()[name]
					return !shown
				}, "the friend still sees %s", name)
			}
		}
	})
}

func TestRevisions_NewFriendsOfAnOldUserAreToldOfArrivals(t *testing.T) {
	onOneAndThreeRealNodes(t, func(t *testing.T, tw *town) {
		tw.startOnEitherStore()
		tw.befriend("bob", "ann")
		bob := tw.person("bob", "phone")
		for _, mode := range []string{"none", "exact"} {
			eventually(t, func() bool { return bob.Share(t.Context(), "", mode, 0) == nil })
		}
		bob.leave()
		tw.skipRevisions(longAgo)
		tw.befriend("bob", "cy")
		tw.ask("bob", http.MethodPut, "/v1/me/places/work", msg{"name": "Work", "lat": latNorth(2000), "lng": 13.4, "radius_m": 100})

		friends := []*person{tw.person("ann", "phone"), tw.person("cy", "phone")}
		bob = tw.person("bob", "phone")
		bob.at(100)
		for _, friend := range friends {
			friend.at(0)
			friend.seesAt("bob", 100)
			bob.seesAt(string(friend.user), 100)
		}
		bob.at(2000)
		for _, friend := range friends {
			friend.sees("arrived bob Work")
		}
	})
}
