package host

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

type (
	longCall time.Duration
	tiedCall time.Duration
)

func waiting[R ~int64](running *atomic.Int32) func(context.Context, R) (bool, error) {
	return func(ctx context.Context, d R) (bool, error) {
		running.Add(1)
		defer running.Add(-1)
		select {
		case <-time.After(time.Duration(d)):
			return true, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

func calling(request any, n int) actors.Message {
	return effects(func(out *actors.Outbox) {
		for range n {
			out.Call(request)
		}
	})
}

func TestH9_AHandlerHasItsOwnLimits(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		var long, plain atomic.Int32
		services := new(Services)
		HandleCall(services, waiting[longCall](&long), CallOptions{Timeout: time.Hour, Workers: 50})
		HandleCall(services, waiting[time.Duration](&plain))
		h := openToys(t, spec, Ports{Services: services})
		h.Start(toyAddress(1), calling(longCall(time.Minute), 60))
		h.Start(toyAddress(1), calling(time.Minute, 20))
		require.Empty(t, h.after(time.Second))
		require.Equal(t, [...]int32{50, 16}, [...]int32{long.Load(), plain.Load()})

		results := h.after(time.Hour)
		require.Len(t, results, 80)
		for _, m := range results {
			result := m.(*actors.Result)
			_, isLong := result.Request.(longCall)
			require.Equal(t, isLong, result.Err == nil)
		}
		require.Panics(t, func() { HandleCall(services, waiting[tiedCall](&long), CallOptions{Workers: -1}) })
	})
}

func TestH9_ACallCanEndWithItsActor(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		var tied, plain atomic.Int32
		services := new(Services)
		HandleCall(services, waiting[tiedCall](&tied), CallOptions{Timeout: time.Hour, EndsWithActor: true})
		HandleCall(services, waiting[time.Duration](&plain))
		h := openToys(t, spec, Ports{Services: services})
		for id := range uint64(3) {
			h.Start(toyAddress(id), calling(tiedCall(time.Hour), 2))
			h.Start(toyAddress(id), calling(time.Minute, 1))
		}
		h.Start(toyAddress(1), calling(tiedCall(time.Hour), 100))
		h.after(time.Second)
		h.Send(toyAddress(0), stop())
		h.Send(toyAddress(1), crash())
		h.after(time.Second)
		require.Equal(t, [...]int32{2, 3}, [...]int32{tied.Load(), plain.Load()})

		began := time.Now()
		closeHost(t, h.Host)
		require.Less(t, time.Since(began), 10*time.Second)
	})
}
