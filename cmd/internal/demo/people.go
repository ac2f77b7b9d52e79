package demo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// devNear are the simulated friends of those whom one may be, by how near they live to the
// middle: some around the corner, few at the other end of the town.
var devNear = []int{5, 9, 15, 26, 44, 60, 75}

const devTTL = 24 * time.Hour

// devNames are the people whom one may be. They are friends of each other, and
// of simulated people near them; nobody moves them but who is them.
var devNames = []string{"alice", "bob", "carol", "dave", "erin", "frank"}

// Numbers of a population for trying: enough to see, on a laptop.
const (
	devFriends  = 12 // of one simulated person
	devScatter  = 900
	devInterval = time.Second
)

// Persona is one whom one may be, as the map page reads it.
type Persona struct {
	User  string  `json:"user"`
	Name  string  `json:"name"`
	Token string  `json:"token"`
	Lat   float64 `json:"lat"` // degrees; where to begin
	Lng   float64 `json:"lng"`
}

// Town is everybody in a kith dev.
type Town struct {
	Personas personas // serves the personas after MoveIn

	city     sim.City
	people   *sim.Population
	personas []Persona
	pairs    []store.Pair
	streets  *sim.Streets // nil = none are known there
	cards    []model.Person
	auth     *edge.Auth // once they have moved in
}

// NewTown makes the people of one city.
func NewTown(city sim.City, people int, seed uint64) (*Town, error) {
	p, err := sim.Make{
		Seed: seed, Users: people, Friends: devFriends, SameCity: 1, Town: &city, Scatter: devScatter, Prefix: "-",
	}.Population()
	if err != nil {
		return nil, err
	}
	t := &Town{city: city, people: p, streets: sim.StreetsAt(city.Lat, city.Lng)}
	for i, user := range devNames {
		at := Persona{User: user, Name: named(user), Lat: around(city.Lat, i, 7, 0.0019), Lng: around(city.Lng, i, 5, 0.0082)}
		if user == "bob" {
			at.Lat, at.Lng = roadTo(t.streets, city.Lat, city.Lng, devOff)
		}
		t.personas = append(t.personas, at)
		t.name(user, at.Name)
		if user == "bob" {
			t.cards[len(t.cards)-1].Card.Color = "#3b62c4"
		}
		for _, other := range devNames[:i] {
			t.befriend(other, user)
		}
	}
	t.name(rideNames[0], "") // creates the user, who can own a room before connecting
	t.name(greeterUser, named(greeterUser))
	for _, who := range extra {
		t.name(who.user, who.name)
		for _, user := range devNames {
			if who.friend {
				t.befriend(user, who.user)
			}
		}
	}
	byDistance := slices.DeleteFunc(slices.Clone(p.People), func(h sim.Human) bool { return strings.ContainsAny(h.Name, "0123456789") }) // one Ada is enough
	slices.SortFunc(byDistance, func(a, b sim.Human) int { return cmp.Compare(t.far(&a), t.far(&b)) })
	for _, rank := range devNear {
		for _, user := range devNames {
			if rank < len(byDistance) {
				t.befriend(user, byDistance[rank].Name)
			}
		}
	}
	for i := range p.People {
		t.name(p.People[i].Name, named(p.People[i].Name))
	}
	return t, p.Each(func(a, b string) error {
		t.befriend(a, b)
		return nil
	})
}

// far is how far from the middle somebody lives, metres.
func (t *Town) far(h *sim.Human) float64 {
	return math.Hypot(sim.Between([2]float64{t.city.Lat, t.city.Lng}, [2]float64{h.Lat, h.Lng}))
}

// named is the name of a user, by the id: "Ada", and "Ada B." for ada2.
func named(user string) string {
	first := strings.TrimRight(user, "0123456789")
	name := strings.ToUpper(first[:1]) + first[1:]
	if n, err := strconv.Atoi(user[len(first):]); err == nil {
		name += " " + string(rune('A'+(n-1)%26)) + "."
	}
	return name
}

func (t *Town) name(user, name string) {
	t.cards = append(t.cards, model.Person{User: presence.PublicID(user), Card: presence.Card{Name: name}})
}

// around is a degree near the middle for the i-th person: the first is there,
// the second a step beside, the others spread by a stride.
func around(middle float64, i, stride int, step float64) float64 {
	where := float64(i)
	if i > 1 {
		where = float64(i*stride%11 - 5)
	}
	return math.Round((middle+where*step)*1e4) / 1e4
}

func (t *Town) befriend(a, b string) {
	t.pairs = append(t.pairs, store.Pair{A: presence.PublicID(a), B: presence.PublicID(b)})
}

// MoveIn makes the users, friendships and tokens of a town on a node where
// nobody is yet.
func (t *Town) MoveIn(ctx context.Context, n Server, cfg *config.Config) error {
	all := func(yield func(store.Pair, error) bool) {
		for _, pair := range t.pairs {
			if !yield(pair, nil) {
				return
			}
		}
	}
	if err := n.ImportFriends(ctx, all); err != nil {
		return fmt.Errorf("create the simulated users: %w", err)
	}
	if err := n.SetCards(ctx, t.cards); err != nil {
		return fmt.Errorf("set the names of the simulated users: %w", err)
	}
	var err error
	if t.auth, err = node.NewAuth(cfg); err != nil {
		return err
	}
	for i := range t.personas {
		p := &t.personas[i]
		if p.Token, err = t.auth.Issue(presence.PublicID(p.User), devTTL, time.Now()); err != nil {
			return err
		}
	}
	text, err := json.Marshal(t.personas)
	t.Personas.json.Store(&text)
	return err
}

// Live lets the simulated people live on a node until ctx ends.
func (t *Town) Live(ctx context.Context, n Server, seed uint64) error {
	cfg := sim.Default()
	cfg.URL, cfg.People, cfg.Seed = n.SocketURL(), t.people, seed
	cfg.Token = func(user string) (string, error) { return t.auth.Issue(presence.PublicID(user), devTTL, time.Now()) }
	cfg.Interval, cfg.Joins, cfg.Dropouts, cfg.Judge = devInterval, 200, 1, false
	cfg.Strangers, cfg.StrangerCard = devStrangers, devCard
	cfg.Streets, cfg.Pace, cfg.Flaws = t.streets, devPace, sim.Flaws{}
	var err error
	if cfg.Mix, err = sim.ParseMix("still=25,walk=60,drive=15"); err != nil {
		return err
	}
	s, err := sim.New(cfg)
	if err != nil {
		return err
	}
	r := s.Run(ctx)
	return errors.Join(r.Lost...)
}
