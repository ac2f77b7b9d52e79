package actors_test

import (
	"fmt"
	"log"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

const (
	tillKind = 34
	noteKind = 35
)

type balance struct{ actors.Returns[int] }

// wallet is changing its format from euros to cents.
type wallet struct {
	actors.Row
	Euros int `json:",omitempty"` // the old format
	Cents int `json:",omitempty"`

	converts bool // false in the first release, true in the second
}

func (w *wallet) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		if w.converts {
			w.Euros, w.Cents = 0, 100*w.Euros+w.Cents
		}
	case balance:
		m.Reply(out, 100*w.Euros+w.Cents, nil)
	}
}

func (*wallet) Users() []presence.PublicID { return nil }

func ExamplePersist_changingTheFormat() {
	state := []byte(`{"Euros":3}`)
	for _, second := range []bool{false, true, false} { // two deploys and a rollback
		core, out := actors.Persist(func() *wallet { return &wallet{converts: second} })(0, noon), &actors.Outbox{Asker: 1}
		core.Step(noon, &actors.Began{State: state}, &actors.Outbox{})
		core.Step(noon, balance{}, out)
		state = out.Effects[0].Value.(actors.Save).State
		fmt.Println(string(state), out.Effects[1].Value)
	}
	// Output:
	// {"Euros":3} 300
	// {"Cents":300} 300
	// {"Cents":300} 300
}

// charge has an id by which its receiver recognizes a repetition.
type charge struct {
	actors.Returns[bool]
	ID string
}

var accounts = actors.Name{Kind: noteKind, Key: "accounts"}

// till passes on each charge that it has acknowledged.
type till struct {
	actors.Row
	Unsent []charge `json:",omitempty"`
}

func (t *till) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case charge:
		t.Unsent, t.Wake = append(t.Unsent, m), now
		m.Reply(out, true, nil)
	case *actors.Due:
		for _, c := range t.Unsent {
			out.Call(actors.Request{To: accounts, Message: c})
			t.Wake = now.Add(10 * time.Second)
		}
	case *actors.Result:
		if sent := m.Request.(actors.Request).Message; m.Err == nil {
			t.Unsent = slices.DeleteFunc(t.Unsent, func(c charge) bool { return c == sent })
		}
	}
}

func (*till) Users() []presence.PublicID { return nil }

// note saves the id of the last charge, without Persist.
type note struct{ id string }

func (n *note) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began: // always first
		n.id = string(m.State)
	case charge:
		n.id = m.ID
		out.Call(actors.Save{State: []byte(n.id)})
		m.Reply(out, true, nil) // waits for the commit
	}
}

var frontTill = actors.Name{Kind: tillKind, Key: "front"}

func withTills(seed uint64) *actorstest.World {
	w := actorstest.NewWorld(seed, noon)
	w.Add(host.Spec{Kind: tillKind, Name: "till", New: actors.Persist(func() *till { return &till{} })}, true)
	w.Add(host.Spec{Kind: noteKind, Name: "note", New: func(uint64, time.Time) actors.Core { return &note{} }}, true)
	return w
}

func ExamplePersist_reliableDelivery() {
	w := withTills(1)
	if _, err := w.Request(frontTill, charge{ID: "ride-17"}); err != nil {
		log.Fatal(err)
	}
	w.Kill(frontTill) // before it has sent the charge
	w.RunFor(time.Minute)
	fmt.Println(string(w.Saved(accounts).State))
	// Output: ride-17
}

func TestTheSavedQueueDeliversDespiteFaults(t *testing.T) {
	acknowledged := 0
	for seed := range uint64(100) {
		w := withTills(seed)
		w.Faults = actorstest.Faults{Delay: 40 * time.Millisecond, Drop: 0.2, Database: 0.2}
		if _, err := w.Request(frontTill, charge{ID: "ride-17"}); err != nil {
			continue
		}
		acknowledged++
		for range 5 {
			w.RunFor(time.Duration(w.Rand.IntN(1500)) * time.Millisecond)
			w.Kill(frontTill)
		}
		w.Rest(time.Minute)
		require.Equal(t, "ride-17", string(w.Saved(accounts).State), "seed %d", seed)
		require.Zero(t, w.Saved(frontTill), "seed %d", seed)
	}
	require.Greater(t, acknowledged, 20)
}
