package user

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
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
	step(0, &protocol.Attach{Conn: 1, Device: "phone"})
	step(time.Second, &actors.Tick{})
	step(0, &protocol.FriendsLoaded{Self: "ann"})
	require.Equal(t, presence.PublicID("ann"), s.public())
	fix := model.Fix{At: geo.Point{Lat: 1}, Seq: 1, TS: presence.Millis(now.UnixMilli())}
	step(0, &protocol.Report{Batch: &model.Batch{User: 1, Device: "phone", Conn: 1, Fixes: []model.Fix{fix}}})
	require.Equal(t, presence.PublicID("ann"), s.public())
	step(0, &protocol.FriendsLoaded{Self: "ann"})
	step(0, &protocol.Located{})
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
		turn.dormant.clear()
		turn.dormant.insert(nil, 0, turn.packed(&f), 1)
		for range rng.IntN(4) {
			turn.at = somewhere()
			turn.dropAnchor()
		}
		rough, from := turn.unpack(&turn.dormant.all()[0]), around(f.told, 10_000)
		require.Equal(t, f.user, rough.user)
		require.True(t, rough.at.Valid() && rough.told.Valid())
		require.LessOrEqual(t, geo.Distance(f.at, rough.at), rough.rough.at().doubt())
		require.LessOrEqual(t, geo.Distance(f.told, rough.told), rough.rough.told().doubt())
		require.Equal(t, turn.dormant.all()[0], turn.packed(&rough), "errors do not add up")
		require.LessOrEqual(t, turn.leeway(&rough, presence.Exact, from, 0), turn.leeway(&f, presence.Exact, from, math.Inf(1)))
	}
}

func TestU13_StateFitsItsSizeClass(t *testing.T) {
	var s State
	require.Equal(t, uintptr(16), unsafe.Sizeof(dormant{}))
	require.LessOrEqual(t, unsafe.Sizeof(s), uintptr(512))
	require.LessOrEqual(t, unsafe.Sizeof(extra{}), uintptr(320))
	require.LessOrEqual(t, unsafe.Offsetof(s.set)+16, uintptr(toldBytes), "up to the connection of the first device")
}

func TestActivePlaceEqualsBinarySearch(t *testing.T) {
	var s State
	for n := range presence.UserID(70) {
		for id := range 2*n + 2 {
			want, found := slices.BinarySearchFunc(s.active, id, func(f friend, id presence.UserID) int { return cmp.Compare(f.user, id) })
			got, ok := s.activePlace(id)
			require.Equal(t, want, got)
			require.Equal(t, found, ok)
			for stage := range 4 {
				s.Warm(stage, &protocol.Told{From: id})
			}
		}
		s.active = append(s.active, newFriend(2*n+1))
	}
}

// A dormant friend has the Rev of the last read. Earlier changes are ignored, and later ones apply.
func TestU10_DormantFriendsKeepTheOrderOfChanges(t *testing.T) {
	cfg, now := Default(), time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	s := New(&cfg, 1, 7)
	step := func(m actors.Message) { s.Step(now, m, new(actors.Outbox)) }
	far := func(from presence.UserID) *protocol.Told {
		at := geo.Point{Lat: 5 * geo.Units}
		return &protocol.Told{From: from, Version: 1, At: at, Position: &presence.Position{At: at}, Radius: model.ExitRadius(cfg.Radius)}
	}
	fix := model.Fix{At: geo.Point{Lat: 1}, Seq: 1, TS: presence.Millis(now.UnixMilli())}
	step(&protocol.Report{Batch: &model.Batch{User: 1, Fixes: []model.Fix{fix}}})
	step(&protocol.FriendsLoaded{Self: "ann", AsOf: 10, Friends: []model.Friendship{{Friend: 2, Rev: 4}}})
	step(&protocol.Located{Online: []presence.UserID{2}})
	step(far(2))
	step(&protocol.Hello{Told: far(3), Rev: 6, AsOf: 11})
	step(&protocol.Hello{Told: far(4), Rev: 11, AsOf: 11})
	require.Len(t, s.dormant.all(), 2, "friendship 4 has changed since the read")
	for _, c := range []struct {
		friend    presence.UserID
		old, next uint64
	}{{2, 3, 12}, {3, 5, 13}, {4, 10, 14}} {
		find := func() *friend { return (&turn{State: s}).find(c.friend) }
		step(&protocol.ShareChanged{Friend: c.friend, Rev: c.old, Share: model.Share{Mode: presence.None}})
		require.Equal(t, presence.Exact, find().mode())
		step(&protocol.ShareChanged{Friend: c.friend, Rev: c.next, Share: model.Share{Mode: presence.None}})
		require.Equal(t, presence.None, find().mode())
	}
}
