// Package ring describes which Redis server carries which channel of the location feed.
// Channels hash to named slots, and each slot has a server, so replacing a server moves no
// other channel. Errors never contain a URL, which may have a password.
//
// Rendezvous hashing needs no virtual nodes, and takes a few lines in any language.
//
// When the ring changes, subscribers move first. If publishers switched first, paced resubscriptions would lose
// positions, and publishing to both servers would deliver duplicates. No step compares clocks, and an interrupted
// change leaves only unused subscriptions.
package ring

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/rendezvous"
	"github.com/kith-nearby/kith/redisbridge"
)

// Limits of a valid ring.
const (
	MaxSlots    = 256
	MaxStandbys = 64
	MaxMove     = 10 * time.Minute
)

// Server is the URL of a Redis server. It prints as its address.
type Server string

// Address identifies the server without its credentials. It is "" for an invalid URL.
func (s Server) Address() string {
	address, _ := redisbridge.PubSubAddress(string(s))
	return address
}

func (s Server) String() string { return s.Address() }

// Slot is a share of the channels, and the server that carries it.
type Slot struct {
	Name   string `json:"name"`
	Server Server `json:"server"`
}

// Ring is the value stored in etcd. Copies share their slices, so treat those as immutable.
type Ring struct {
	Slots    []Slot   `json:"slots"`
	Standbys []Server `json:"standbys,omitempty"`
	// Next announces the slots that will apply in MoveMS milliseconds, so that subscribers
	// can subscribe there beforehand. Nothing is published by it.
	Next   []Slot `json:"next,omitempty"`
	MoveMS int64  `json:"move_ms,omitempty"`
}

// Table returns the hash table whose owners are indexes into slots.
func Table(slots []Slot) rendezvous.Table {
	names := make([]string, len(slots))
	for i, slot := range slots {
		names[i] = slot.Name
	}
	return rendezvous.New(names)
}

// Servers returns each address once: those of the slots in order, then announced servers,
// then standbys.
func (r Ring) Servers() []Server {
	var all []Server
	for _, slot := range slices.Concat(r.Slots, r.Next) {
		all = append(all, slot.Server)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(append(all, r.Standbys...), func(s Server) bool {
		address := s.Address()
		duplicate := seen[address]
		seen[address] = true
		return duplicate
	})
}

// Decode parses and validates a ring. It ignores unknown fields.
func Decode(data []byte) (Ring, error) {
	var r Ring
	if json.Unmarshal(data, &r) != nil {
		return Ring{}, errors.New(`expected JSON like {"slots":[{"name":"s1","server":"redis://HOST"}],"standbys":["redis://HOST"]}`)
	}
	if err := r.Validate(); err != nil {
		return Ring{}, err
	}
	return r, nil
}

// Encode returns the ring as JSON, including any passwords.
func (r Ring) Encode() []byte {
	data, _ := json.Marshal(r) // strings and integers cannot fail
	return data
}

// Fixed returns the ring for entries of the form URL or URL#NAME. A slot's name defaults to
// its server's address.
func Fixed(entries []string) (Ring, error) {
	var r Ring
	for i, entry := range entries {
		slot, err := parseSlot(entry)
		if err != nil {
			return Ring{}, fmt.Errorf("entry %d: %w", i+1, err)
		}
		if slot.Name == "" {
			slot.Name = slot.Server.Address()
		}
		r.Slots = append(r.Slots, slot)
	}
	return r, r.Validate()
}

var (
	validName = regexp.MustCompile(`^[A-Za-z0-9._:\[\]-]{1,260}$`)
	errName   = errors.New("a slot name has 1 to 260 characters of A-Z a-z 0-9 . _ : [ ] - (write a # in a password as %23)")
)

func parseSlot(entry string) (Slot, error) {
	url, name, named := strings.Cut(entry, "#")
	switch {
	case named && !validName.MatchString(name):
		return Slot{}, errName
	case strings.Contains(url, "|"):
		return Slot{}, errors.New("a slot has one server, and standbys need a ring in etcd (write a | in a password as %7C)")
	}
	return Slot{Name: name, Server: Server(url)}, redisbridge.CheckURL(url)
}

// Validate returns the first reason why the ring cannot be used, or nil.
func (r Ring) Validate() error {
	switch {
	case len(r.Slots) == 0:
		return errors.New("a ring needs at least one slot")
	case len(r.Slots) > MaxSlots || len(r.Next) > MaxSlots || len(r.Standbys) > MaxStandbys:
		return fmt.Errorf("a ring has at most %d slots and %d standbys", MaxSlots, MaxStandbys)
	case r.MoveMS < 0 || r.MoveMS > MaxMove.Milliseconds():
		return fmt.Errorf("move_ms must be between 0 and %d", MaxMove.Milliseconds())
	}
	if err := validate(r.Next, nil); err != nil {
		return fmt.Errorf("next: %w", err)
	}
	return validate(r.Slots, r.Standbys)
}

func validate(slots []Slot, standbys []Server) error {
	names, addresses := map[string]bool{}, map[string]bool{}
	use := func(role string, s Server) error {
		address, err := redisbridge.PubSubAddress(string(s))
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", role, err)
		case !validName.MatchString(address): // it appears in logs and metric labels
			return fmt.Errorf("%s: the host or master name is too long or has unsupported characters", role)
		case addresses[address]:
			return fmt.Errorf("server %s cannot be in the ring twice", address)
		}
		addresses[address] = true
		return nil
	}
	for i, slot := range slots {
		switch err := use(fmt.Sprint("slot ", i+1), slot.Server); {
		case err != nil:
			return err
		case !validName.MatchString(slot.Name):
			return fmt.Errorf("slot %d: %w", i+1, errName)
		case names[slot.Name]:
			return fmt.Errorf("two slots are named %s", slot.Name)
		}
		names[slot.Name] = true
	}
	for i, standby := range standbys {
		if err := use(fmt.Sprint("standby ", i+1), standby); err != nil {
			return err
		}
	}
	return nil
}
