package user_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// TestU6_OfABacklogTheFewFixesDo tells one actor each backlog whole, and another one only
// what the edge tells. Both must take the same fixes, though acknowledgements get lost
// and the phone's clock is set, at most once in a backlog.
func TestU6_OfABacklogTheFewFixesDo(t *testing.T) {
	cfg := user.Default()
	cfg.Cached = true // so that each position that counts is an effect
	clocks := []time.Duration{0, 50 * time.Second, 90 * time.Second, time.Hour, -20 * time.Second, -time.Hour}
	first, count := worlds(t)
	for seed := first; seed < first+count; seed++ {
		rng := rand.New(rand.NewPCG(seed, 0))
		now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
		whole, few := user.New(&cfg, 1, 7), user.New(&cfg, 1, 7)
		var a, b actors.Outbox
		tell := func(m, n actors.Message) {
			whole.Step(now, m, &a)
			few.Step(now, n, &b)
			require.Equal(t, a.Effects, b.Effects, "seed %d", seed)
			a.Reset()
			b.Reset()
		}
		var kept []model.Fix // not acknowledged
		var ahead time.Duration
		set := false // the clock, since kept was empty
		for seq := range uint64(100) {
			now = now.Add(time.Duration(rng.IntN(60_000)) * time.Millisecond)
			if !set && rng.IntN(20) == 0 {
				ahead, set = clocks[rng.IntN(len(clocks))], true
			}
			kept = append(kept, model.Fix{At: geo.Point{Lat: int32(seq + 1)}, Seq: seq, Sent: presence.Millis(now.Add(ahead).UnixMilli())})
			kept[len(kept)-1].Accuracy = []float32{0, 20, 800, 2000}[rng.IntN(4)]
			if rng.IntN(3) != 0 {
				continue
			}
			batch := &model.Batch{Device: "phone", Conn: 1, Received: presence.Micros(now.UnixMicro())}
			for _, fix := range kept {
				if fix.TS = fix.Sent; fix.Sent > presence.Millis(now.UnixMilli())+model.Ahead {
					fix.TS = presence.Millis(now.UnixMilli())
				}
				batch.Fixes = append(batch.Fixes, fix)
			}
			tell(&protocol.Report{Batch: batch}, user.NewReport(batch))
			if seq < 20 {
				tell(&protocol.FriendsLoaded{Self: "ann"}, &protocol.FriendsLoaded{Self: "ann"})
			}
			if rng.IntN(3) != 0 {
				kept, set = nil, false
			}
		}
		for _, c := range []protocol.Counter{protocol.FixLive, protocol.FixHeld} {
			require.Equal(t, a.Counts[c], b.Counts[c])
		}
		require.Equal(t, a.Counts[protocol.FixLate]+a.Counts[protocol.FixDuplicate], b.Counts[protocol.FixLate]+b.Counts[protocol.FixDuplicate])
	}
}

func TestU6_WhatIsLeftOutIsCounted(t *testing.T) {
	at := geo.Point{Lat: 1}
	m := user.NewReport(&model.Batch{Received: 100_000_000, Fixes: []model.Fix{
		{At: at, Seq: 1, TS: 99_000, Sent: 99_000},
		{At: at, Seq: 2, TS: 99_900, Sent: 99_900},
		{At: at, Seq: 3, TS: 100_000, Sent: 900_000},
		{At: at, Seq: 4, TS: 98_000, Sent: 98_000},
		{Seq: 5, TS: 99_500, Sent: 99_500},
	}})
	require.Equal(t, []uint64{2, 4}, []uint64{m.Batch.Fixes[0].Seq, m.Batch.LastSeq()}, "a clock was set back, and the last fix says no place")
	require.EqualValues(t, 3, m.Late)
	require.EqualValues(t, 1, m.Future)
}

// A phone that reconnects indoors often ends its backlog with a cell fix.
func TestU7_ABacklogThatEndsWithACoarseFixLocatesTheUser(t *testing.T) {
	tw := newTown(t, 8047, "ann", "bob")
	home := point(t, 52.5, 13.4)
	tw.connect("ann", "phone")
	tw.connect("bob", "phone")
	tw.fix("ann", home)
	now := presence.Millis(tw.world.Now.UnixMilli())
	tw.batch("bob",
		model.Fix{At: geo.Offset(home, 300, 0), Seq: 1, TS: now - 60_000, Accuracy: 10},
		model.Fix{At: geo.Offset(home, 900, 0), Seq: 2, TS: now - 30_000, Accuracy: 2000},
		model.Fix{At: geo.Offset(home, 4800, 0), Seq: 3, TS: now, Accuracy: 2000})
	require.Len(t, tw.inspect("bob").Near, 1)
	near := tw.inspect("ann").Near
	require.Len(t, near, 1)
	require.Equal(t, now, near[0].Position.TS)
}

// Both fixes are taken in one step.
func TestU7_AFriendWhoIsNearSeesTheCoarseEndOfABacklog(t *testing.T) {
	tw := newTown(t, 8047, "ann", "bob")
	home := point(t, 52.5, 13.4)
	for _, name := range []presence.PublicID{"ann", "bob"} {
		tw.connect(name, "phone")
		tw.fix(name, home)
	}
	tw.wait(time.Minute)
	now := presence.Millis(tw.world.Now.UnixMilli())
	last := model.Fix{At: geo.Offset(home, 4800, 0), Seq: 11, TS: now, Accuracy: 2000}
	tw.batch("bob", model.Fix{At: geo.Offset(home, 300, 0), Seq: 10, TS: now - 30_000, Accuracy: 10}, last)
	near := tw.inspect("ann").Near
	require.Len(t, near, 1)
	require.Equal(t, last.TS, near[0].Position.TS)
	require.Equal(t, last.At, near[0].Position.At)
}
