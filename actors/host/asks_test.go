package host

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
)

func TestH8_AskAnotherNode(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		a, b := twoHosts(t, spec)
		there := actors.Address{Kind: toyKind, ID: 2, Node: 1}
		ask := func(f func(ask actors.Ask, out *actors.Outbox)) (any, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			answer, err := a.Ask(ctx, there, func(ask actors.Ask) actors.Message {
				return effects(func(out *actors.Outbox) { f(ask, out) })
			})
			a.after(0)
			require.Zero(t, a.openAsks()+b.openAsks())
			return answer, err
		}
		a.Start(there, nothing())
		answer, err := ask(func(ask actors.Ask, out *actors.Outbox) { out.Reply(ask, 42) })
		require.NoError(t, err)
		require.Equal(t, 42, answer)

		for _, c := range []struct {
			then func(actors.Ask, *actors.Outbox)
			want error
		}{
			{func(actors.Ask, *actors.Outbox) {}, context.DeadlineExceeded},
			{func(actors.Ask, *actors.Outbox) { b.LinkLost(1) }, ErrNoConnection},
			{func(actors.Ask, *actors.Outbox) { a.LinkLost(1) }, ErrNoConnection},
			{func(actors.Ask, *actors.Outbox) { panic("secret") }, ErrStopped},
			{nil, ErrNoActor},
		} {
			_, err = ask(c.then)
			require.ErrorIs(t, err, c.want)
		}
		a.Start(there, nothing())
		for range 2 { // the node dies during the first question, and is dead before the second
			_, err = ask(func(actors.Ask, *actors.Outbox) {
				a.SetLiveNodes(mesh.Nodes{})
				b.SetLiveNodes(mesh.Nodes{})
			})
			require.ErrorIs(t, err, ErrNoConnection)
		}
	})
}

func TestH22_AsksAreBoundedPerActorAndPerKind(t *testing.T) {
	a := newAsks(&Host{cfg: Config{AppAsks: 4}})
	ask := func(id uint64) error { return a.add(a.newQuestion(actors.Address{Kind: toyKind, ID: id})) }
	for range 2 { // the counts of the first round leave nothing behind
		for id := range uint64(fullActors) {
			for range 4 {
				require.NoError(t, ask(id))
			}
			require.ErrorIs(t, ask(id), ErrBusy)
		}
		require.ErrorIs(t, ask(fullActors), ErrBusy)
		for open := range a.open {
			a.withdraw(open)
		}
		require.Nil(t, a.crowds[toyKind])
	}
}
