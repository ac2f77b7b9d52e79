package node_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

type reserve struct {
	actors.Returns[bool]
	Rider presence.PublicID
}

type parked struct {
	actors.Msg
	At geo.Point
}

type scooter struct {
	actors.Row // has Key and Wake
	Rider      presence.PublicID
	At         geo.SavedPoint
}

func newScooter() *scooter { return &scooter{} }

func (s *scooter) Users() []presence.PublicID { return []presence.PublicID{s.Rider} }

func (s *scooter) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case reserve:
		if s.Rider == "" {
			s.Rider, s.Wake = m.Rider, now.Add(10*time.Minute)
		}
		m.Reply(out, s.Rider == m.Rider, nil) // waits for the commit
	case parked:
		s.At = geo.SavedPoint(m.At)
	case *actors.Due, *actors.UserErased:
		s.Rider, s.Wake = "", time.Time{}
	}
}

const scooterKind = 33

var scooterSpec = host.Spec{Kind: scooterKind, Name: "scooter", New: actors.Persist(newScooter)}

var options = node.Options{
	Kinds:    []node.Kind{{Spec: scooterSpec, Scope: node.Durable}},
	Messages: map[string]any{"reserve": reserve{}, "parked": parked{}},
}

// withScooters runs f on a new node, which has the users ann and bob.
func withScooters(cfg config.Config, f func(context.Context, *node.Node)) {
	ctx, opt := context.Background(), options
	opt.Log = slog.New(slog.DiscardHandler)
	n, err := node.Open(ctx, cfg, opt)
	if err != nil {
		log.Fatal(err)
	}
	if err := n.ImportFriends(ctx, func(yield func(store.Pair, error) bool) { yield(store.Pair{A: "ann", B: "bob"}, nil) }); err != nil {
		log.Fatal(err)
	}
	f(ctx, n)
	if err := n.Close(ctx); err != nil {
		log.Fatal(err)
	}
}

// The reservation survives a restart of the node.
func ExampleAsk() {
	cfg, remove := temporaryConfig()
	defer remove()
	for _, rider := range []presence.PublicID{"ann", "bob"} {
		withScooters(cfg, func(ctx context.Context, n *node.Node) {
			reserved, err := node.Ask(ctx, n, actors.Name{Kind: scooterKind, Key: "s-17"}, reserve{Rider: rider})
			fmt.Println(rider, reserved, err)
		})
	}
	// Output:
	// ann true <nil>
	// bob false <nil>
}

func parkAndReserve(ctx context.Context, n *node.Node, at geo.Point) (reserved bool, err error) {
	s17 := actors.Name{Kind: scooterKind, Key: "s-17"}
	if err := n.Tell(s17, parked{At: at}); err != nil {
		return false, err
	}
	return node.Ask(ctx, n, s17, reserve{Rider: "ann"})
}

func ExampleNode_Tell() {
	cfg, remove := temporaryConfig()
	defer remove()
	at, err := geo.FromDegrees(47.14, 9.52)
	if err != nil {
		log.Fatal(err)
	}
	withScooters(cfg, func(ctx context.Context, n *node.Node) { fmt.Println(parkAndReserve(ctx, n, at)) })
	// Output: true <nil>
}

func Example_simulation() {
	const seed = 1
	w := actorstest.NewWorld(seed, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	w.Add(scooterSpec, true) // durable
	w.Faults = actorstest.Faults{Delay: 40 * time.Millisecond, Reorder: true}

	s17 := actors.Name{Kind: scooterKind, Key: "s-17"}
	fmt.Println(w.Request(s17, reserve{Rider: "ann"}))
	w.Move(s17, 5*time.Second) // two copies run for 5 s
	fmt.Println(w.Request(s17, reserve{Rider: "bob"}))
	w.Kill(s17)
	w.RunFor(11 * time.Minute) // the deadline starts it again
	fmt.Println(len(w.Saved(s17).State))
	// Output:
	// true <nil>
	// false <nil>
	// 0
}

const kioskKind = 34

// kiosk asks for a scooter until the answer is known.
type kiosk struct{ reserved bool }

func (k *kiosk) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case reserve:
		to := actors.Name{Kind: scooterKind, Key: "s-17"}
		out.Call(actors.Request{To: to, Message: m, Timeout: 2 * time.Second})
	case *actors.Result:
		request := m.Request.(actors.Request).Message.(reserve)
		reserved, err := request.Answer(m.Value, m.Err)
		if err != nil { // the scooter may or may not have handled it
			out.After("retry", now.Add(time.Second), request)
			return
		}
		k.reserved = reserved
	}
}

func Example_request() {
	w, k := actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)), &kiosk{}
	w.Add(scooterSpec, true)
	w.Add(host.Spec{Kind: kioskKind, Name: "kiosk", New: func(uint64, time.Time) actors.Core { return k }}, false)
	w.Faults.Database = 1
	w.Start(actors.Address{Kind: kioskKind, ID: 1}, reserve{Rider: "ann"})
	w.RunFor(10 * time.Second)
	fmt.Println(k.reserved)
	w.Faults.Database = 0
	w.RunFor(10 * time.Second)
	fmt.Println(k.reserved)
	// Output:
	// false
	// true
}
