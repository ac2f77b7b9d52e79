package actorstest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
)

type inert struct{}

func (inert) Step(time.Time, actors.Message, *actors.Outbox) {}

func TestAdd_again_keeps_a_pending_restart(t *testing.T) {
	w, who := NewWorld(1, time.Unix(1_800_000_000, 0)), actors.Address{Kind: actors.FirstAppKind, ID: 1}
	spec := host.Spec{Kind: who.Kind, Name: "inert", New: func(uint64, time.Time) actors.Core { return inert{} }}
	w.Add(spec, false)
	w.Start(who, &actors.Begin{})
	w.Crash(who)
	require.False(t, w.Running(who))

	w.Add(spec, false)
	w.RunFor(time.Second)
	require.True(t, w.Running(who))
}
