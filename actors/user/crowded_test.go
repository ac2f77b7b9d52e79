package user_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// crowdedTown has ann see bob, who has just been cut off. The servers are crowded for d.
func crowdedTown(t *testing.T, d time.Duration) *town {
	tw := newTown(t, 1000, "ann", "bob")
	tw.connect("ann", "phone")
	conn := tw.connect("bob", "phone")
	tw.world.Send(tw.at("bob"), &protocol.SetRadius{Radius: 5000})
	tw.fix("ann", point(t, 50, 10))
	tw.fix("bob", point(t, 50, 10))
	tw.told("ann", "enter bob 0 m")
	end := tw.world.Now.Add(d).UnixMilli()
	tw.cfg.Crowded = crowdedUntil(func() presence.Millis { return presence.Millis(min(end, tw.world.Now.UnixMilli())) })
	tw.world.Send(tw.at("bob"), &protocol.Detach{Conn: conn, CutOff: true})
	return tw
}

func TestU29_TheGraceCountsFromTheEndOfACrowd(t *testing.T) {
	for _, crowded := range []time.Duration{0, 4 * time.Minute} {
		tw := crowdedTown(t, crowded)
		tw.wait(crowded + time.Second)
		require.EqualValues(t, 5000, tw.inspect("bob").Radius)
		tw.fades("ann", "bob")
	}
}

func TestU29_NobodyStaysBeyondStaleAfter(t *testing.T) {
	tw := crowdedTown(t, time.Hour)
	tw.wait(tw.cfg.StaleAfter - time.Second)
	tw.told("ann")
	tw.wait(time.Second)
	require.False(t, tw.world.Running(tw.at("bob")))
	require.Empty(t, tw.inspect("ann").Near)
}

func TestU29_AHideLooksLikeACleanClose(t *testing.T) {
	for _, act := range []func(*town){
		func(tw *town) { tw.share("bob", "", presence.None, 0) },
		func(tw *town) { tw.share("bob", "ann", presence.None, 0) },
		func(tw *town) {
			tw.disconnect("bob", tw.connect("bob", "phone"))
			tw.wait(500 * time.Millisecond)
		},
	} {
		tw := crowdedTown(t, time.Hour)
		tw.wait(2 * time.Minute)
		act(tw)
		tw.fades("ann", "bob")
	}
}

type crowdedUntil func() presence.Millis

func (f crowdedUntil) UntilFor(presence.UserID) presence.Millis { return f() }
