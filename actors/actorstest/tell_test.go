package actorstest_test

import (
	"fmt"
	"log"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/presence"
)

type passed struct{ actors.Msg }

type turnstile struct {
	actors.Row
	Count int
}

func (*turnstile) Users() []presence.PublicID { return nil }

func (s *turnstile) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	if _, ok := m.(passed); ok {
		s.Count++
	}
}

var north = actors.Name{Kind: 32, Key: "north"}

func withTurnstiles() *actorstest.World {
	w := actorstest.NewWorld(1, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	w.Add(host.Spec{Kind: 32, Name: "turnstile", New: actors.Persist(func() *turnstile { return &turnstile{} })}, true)
	return w
}

func ExampleWorld_Tell() {
	w := withTurnstiles()
	for range 3 {
		if err := w.Tell(north, passed{}); err != nil {
			log.Fatal(err)
		}
	}
	w.RunFor(time.Second)
	fmt.Println(string(w.Saved(north).State))
	// Output: {"Count":3}
}

func TestTell_IsSubjectToFaults(t *testing.T) {
	for _, faults := range []actorstest.Faults{{Drop: 1}, {Database: 1}} {
		w := withTurnstiles()
		w.Faults = faults
		require.NoError(t, w.Tell(north, passed{}))
		w.RunFor(time.Second)
		w.Rest(time.Minute)
		require.Zero(t, w.Saved(north), "a lost message is not repeated")
		require.Empty(t, w.Crashes)
	}
}

func TestTell_RefusesWhatANodeRefuses(t *testing.T) {
	w := withTurnstiles()
	require.ErrorContains(t, w.Tell(north, nil), "is nil")
	require.ErrorContains(t, w.Tell(actors.Name{Kind: 32}, passed{}), "1 to 255 bytes")
	require.ErrorContains(t, w.Tell(actors.Name{Kind: 33, Key: "north"}, passed{}), "not durable")
}
