package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

func TestH20_ARaisedLimitKeepsTheOtherDefaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openToys(t, Spec{Kind: toyKind, Policy: Policy{MaxRestarts: 7}}, Ports{})
		for range 7 {
			h.Start(toyAddress(1), crash())
			require.Len(t, h.after(time.Second), 1)
		}
		h.Send(toyAddress(1), crash())
		require.Empty(t, h.after(time.Second))
		_, err := Ask(t.Context(), h.Host, toyAddress(1), failing{})
		require.ErrorIs(t, err, ErrCrashLoop)
		require.Len(t, h.after(time.Minute), 1, "it returns after the cooldown")
	})
}

func TestH20_BeginDuringTheBackoffArrivesOnce(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Policy = Policy{}
		h := openToys(t, spec, Ports{})
		h.Start(toyAddress(1), crash())
		h.Start(toyAddress(1), &actors.Begin{})
		require.Len(t, h.after(time.Minute), 1)
	})
}

func TestServices_AHandlerAfterOpenIsRefused(t *testing.T) {
	services := new(Services)
	openToys(t, Spec{Kind: toyKind}, Ports{Services: services})
	require.PanicsWithValue(t, "host: register the handler of int before Open", func() {
		HandleCall(services, func(context.Context, int) (int, error) { return 0, nil })
	})
}

func TestH7_TheLogExplainsAndCountsPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openCounters(t, Spec{}, Spec{}, Ports{})
		var missing map[int]int
		for id := range uint64(100) {
			h.Start(toyAddress(id), effects(func(*actors.Outbox) { missing[1] = 1 }))
		}
		secret := 525200123
		h.Start(peer(1), effects(func(out *actors.Outbox) { out.Send(out.Effects[secret].To, tick) }))
		closeHost(t, h.Host)
		require.Contains(t, h.log.String(), `cause="assignment to entry in nil map"`)
		require.Contains(t, h.log.String(), `during=step kind=toy count=99`)
		require.NotContains(t, h.log.String(), "525200123")
	})
}

func TestH8_AnAnswerWithoutAnAskerIsLogged(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openCounters(t, spec, Spec{}, Ports{})
		late := effects(func(out *actors.Outbox) { failing{}.Reply(out, 1, nil) })
		h.Start(toyAddress(1), late)
		synctest.Wait()
		require.Empty(t, h.log.String(), "a request may be sent without waiting for its answer")

		go func() { _, _ = Ask(t.Context(), h.Host, toyAddress(1), failing{}) }()
		synctest.Wait()
		h.Send(toyAddress(1), late)
		synctest.Wait()
		require.Regexp(t, `keep out.Asker.* actor=toy:1`, h.log.String())
	})
}
