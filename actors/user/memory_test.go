package user

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// What was needed for a user without a position is given back once there is one.
func TestU13_ExtraIsGivenBack(t *testing.T) {
	cfg := Default()
	cfg.Cached = true
	now := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	s := New(&cfg, 1, 7)
	var out actors.Outbox
	step := func(after time.Duration, m actors.Message) {
		now = now.Add(after)
		s.Step(now, m, &out)
		out.Reset()
	}
	step(0, &actors.Attach{Conn: 1, Device: "phone"})
	step(time.Second, &actors.Tick{})
	step(0, &actors.FriendsLoaded{Self: "ann"})
	require.Equal(t, presence.PublicID("ann"), s.public())
	fix := presence.Fix{At: geo.Point{Lat: 1}, Seq: 1, TS: presence.Millis(now.UnixMilli())}
	step(0, &actors.Report{Batch: &presence.Batch{User: 1, Device: "phone", Conn: 1, Fixes: []presence.Fix{fix}}})
	require.Equal(t, presence.PublicID("ann"), s.public())
	step(0, &actors.FriendsLoaded{Self: "ann"})
	step(0, &actors.Located{})
	step(time.Second, &actors.Tick{})
	require.Nil(t, s.extra)
}

// The other friend may still hold the exact points, so rounding must only shrink a quiet zone.
func TestU5_PackingNeverWidensAQuietZone(t *testing.T) {
	cfg, rng := Default(), rand.New(rand.NewPCG(4, 1))
	turn := turn{State: New(&cfg, 1, 7)}
	around := func(p geo.Point, metres float64) geo.Point {
		return geo.Offset(p, rng.Float64()*metres, rng.Float64()*360)
	}
	for range 10_000 {
		f := friend{user: math.MaxUint32, bits: dormantBits, exit: turn.ownExit(), told: around(geo.Point{}, 2e7)}
		somewhere := func() geo.Point { return around(f.told, math.Pow(10, 2+5.3*rng.Float64())) }
		f.at, turn.anchor = somewhere(), somewhere()
		turn.dormant = []dormant{turn.packed(&f)}
		for range rng.IntN(4) {
			turn.at = somewhere()
			turn.dropAnchor()
		}
		rough, from := turn.unpack(&turn.dormant[0]), around(f.told, 10_000)
		require.Equal(t, f.user, rough.user)
		require.True(t, rough.at.Valid() && rough.told.Valid())
		require.LessOrEqual(t, geo.Distance(f.at, rough.at), rough.rough.at().doubt())
		require.LessOrEqual(t, geo.Distance(f.told, rough.told), rough.rough.told().doubt())
		require.Equal(t, turn.dormant[0], turn.packed(&rough), "errors do not add up")
		require.LessOrEqual(t, turn.leeway(&rough, presence.Exact, from, 0), turn.leeway(&f, presence.Exact, from, math.Inf(1)))
	}
}

func TestU13_StateFitsItsSizeClass(t *testing.T) {
	var s State
	require.Equal(t, uintptr(16), unsafe.Sizeof(dormant{}))
	require.LessOrEqual(t, unsafe.Sizeof(s), uintptr(512))
	require.LessOrEqual(t, unsafe.Offsetof(s.firstDevice)+unsafe.Sizeof(s.firstDevice[0].conn), uintptr(toldBytes))
}
