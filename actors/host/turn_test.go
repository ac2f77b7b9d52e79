package host

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

func TestH24_ATurnRunsOrSchedulesAnIdleActor(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{Remote: &remote{}})
		h.Start(toyAddress(1), nothing())
		h.after(0)
		for _, finish := range []func(*Turn){(*Turn).Run, (*Turn).Schedule} {
			turn := h.NewTurn()
			require.False(t, turn.MayBlock())
			turn.Deliver(transit.Delivery{To: toyAddress(1), Message: &transit.Question{Ask: 1, Node: 2, Message: resync}})
			turn.Deliver(transit.Delivery{To: toyAddress(1), Message: tick})
			turn.Deliver(transit.Delivery{To: protocol.Room(1), Message: tick})
			require.Empty(t, h.after(0))
			require.True(t, turn.MayBlock())
			finish(turn)
			require.Equal(t, []actors.Message{resync, tick}, h.after(0))
			h.asks.withdraw(1)
		}
	})
}

func TestH24_ABuiltinTurnDoesNotGoOnToAnApplication(t *testing.T) {
	hosted(t, func(t *testing.T, h *Host, _ *fakePorts) {
		h.Start(user(1), nothing())
		h.Start(toyAddress(1), nothing())
		synctest.Wait()
		turn, ran := h.NewTurn(), false
		turn.Deliver(transit.Delivery{To: user(1), Message: effects(func(out *actors.Outbox) {
			ran = true
			out.Send(toyAddress(1), block(t))
		})})
		turn.Deliver(transit.Delivery{To: toyAddress(2), Message: block(t), Start: true})
		require.False(t, turn.MayBlock())
		turn.Run()
		require.True(t, ran)
	})
}

func TestH24_ATurnLetsGoBeforeItWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig()
		cfg.HighWater = 10
		h := newHost(t, cfg, &fakePorts{}, map[actors.Kind]Factory{protocol.UserKind: scripted(nil)})
		h.Start(user(1), nothing())
		synctest.Wait()
		turn, began := h.NewTurn(), time.Now()
		for range 100 {
			turn.Deliver(transit.Delivery{To: user(1), Message: nothing()})
		}
		turn.Run()
		require.Zero(t, time.Since(began))
	})
}

// lapsed is a Fencer whose process has paused at the given time.
type lapsed struct{ at time.Time }

func (l *lapsed) Lapse() time.Time                     { return l.at }
func (l *lapsed) Outdated([]uint64) []transit.Delivery { return nil }

func TestH24_ATurnMayBlockAfterAPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fencer := &lapsed{}
		h := openToys(t, Spec{Kind: protocol.UserKind, Placement: Sharded}, serving(builtin.Ports{Fencer: fencer}))
		h.after(0)
		fencer.at = time.Now()
		for _, want := range []bool{true, false} {
			turn := h.NewTurn()
			turn.Deliver(transit.Delivery{To: user(1), Message: nothing(), Start: true})
			require.Equal(t, want, turn.MayBlock())
			turn.Run()
		}
	})
}

func TestH24_ARoomsTurnMayBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t, testConfig(), &fakePorts{}, map[actors.Kind]Factory{protocol.RoomKind: scripted(nil)})
		h.Start(protocol.Room(1), nothing())
		synctest.Wait()
		turn := h.NewTurn()
		turn.Deliver(transit.Delivery{To: protocol.Room(1), Message: nothing()})
		defer turn.Run()
		require.True(t, turn.MayBlock(), "a room runs an application's actor")
	})
}
