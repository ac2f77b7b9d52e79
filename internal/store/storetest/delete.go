package storetest

import (
	"context"
	"maps"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var deleteTests = []test{
	{"OnlyTheRangeOfOneUser", testDeleteRange},
	{"EmptyRangesAndUnknownUsers", testDeleteNothing},
	{"TheWidestRange", testDeleteAll},
	{"S4_AClockThatIsAhead", testDeleteClockAhead},
	{"WhileOtherRowsAreAppended", testDeleteWhileAppending},
	{"Cancelled", testDeleteCancelled},
	{"S4_EqualsTheTwin", testDeleteTwin},
}

func testDeleteRange(t *testing.T, s *fixture) {
	d := s.Database
	before, u, after := s.user(t).ID, s.user(t).ID, s.user(t).ID
	want := map[presence.UserID][]store.HistoryRow{}
	for _, id := range []presence.UserID{before, u, after} {
		want[id] = s.fill(t, id, "d", 40)
	}
	for range 2 {
		require.NoError(t, d.DeleteHistory(t.Context(), u, want[u][10].Fix.TS, want[u][30].Fix.TS))
		requireRows(t, slices.Concat(want[u][:10], want[u][30:]), s.all(t, store.HistoryQuery{User: u, Limit: 7}))
	}
	s.fill(t, u, "d", 40)
	for id, rows := range want {
		requireRows(t, rows, s.all(t, store.HistoryQuery{User: id}))
	}
}

func testDeleteNothing(t *testing.T, s *fixture) {
	d, u := s.Database, s.user(t).ID
	rows := s.fill(t, u, "d", 10)
	for _, r := range [][2]presence.Millis{{0, 0}, {now, 0}, {now, now}, {now + 5000, now}, {0, now}, {math.MinInt64, math.MinInt64}} {
		require.NoError(t, d.DeleteHistory(t.Context(), u, r[0], r[1]))
	}
	for _, nobody := range []presence.UserID{0, u + 1, math.MaxUint64} {
		require.NoError(t, d.DeleteHistory(t.Context(), nobody, 0, math.MaxInt64))
	}
	requireRows(t, rows, s.all(t, store.HistoryQuery{User: u}))
}

func testDeleteAll(t *testing.T, s *fixture) {
	d, u := s.Database, s.user(t).ID
	s.fill(t, u, "d", 300)
	s.append(t, batch(u, "old", plain(1, now-4000*86_400_000)))
	require.NoError(t, d.DeleteHistory(t.Context(), u, math.MinInt64, math.MaxInt64))
	require.Empty(t, s.all(t, store.HistoryQuery{User: u}))
}

func testDeleteClockAhead(t *testing.T, s *fixture) {
	d, u := s.Database, s.user(t).ID
	first, resent := plain(1, now), plain(1, now+500)
	first.Sent, resent.Sent = now+3_600_000, now+3_600_000
	s.append(t, batch(u, "d", first))

	require.NoError(t, d.DeleteHistory(t.Context(), u, now+1, first.Sent+1))
	s.append(t, batch(u, "d", resent))
	requireRows(t, []store.HistoryRow{{Device: "d", Fix: first}}, s.all(t, store.HistoryQuery{User: u}))

	require.NoError(t, d.DeleteHistory(t.Context(), u, now, now+1))
	s.append(t, batch(u, "d", resent))
	s.append(t, batch(u, "d", first))
	requireRows(t, []store.HistoryRow{{Device: "d", Fix: resent}}, s.all(t, store.HistoryQuery{User: u}))
}

func testDeleteWhileAppending(t *testing.T, s *fixture) {
	d, u := s.Database, s.user(t).ID
	old := s.fill(t, u, "d", repetitions(60))
	var later []store.HistoryRow
	for i := range repetitions(30) {
		later = append(later, store.HistoryRow{Device: "d", Fix: plain(uint64(1000+i), now+1_000_000+presence.Millis(i))})
	}
	appended := make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < len(later) && err == nil; i += 2 {
			err = s.Append(t.Context(), []*model.Batch{batch(u, "d", later[i].Fix, later[i+1].Fix)})
		}
		appended <- err
	}()
	for some := range slices.Chunk(old, 20) {
		end := some[19].Fix.TS + 1
		require.NoError(t, d.DeleteHistory(t.Context(), u, some[0].Fix.TS, end))
		require.Empty(t, s.all(t, store.HistoryQuery{User: u, To: end}))
	}
	require.NoError(t, <-appended)
	requireRows(t, later, s.all(t, store.HistoryQuery{User: u}))
}

func testDeleteCancelled(t *testing.T, s *fixture) {
	d, u := s.Database, s.user(t).ID
	s.fill(t, u, "d", 10)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, d.DeleteHistory(ctx, u, 0, math.MaxInt64), context.Canceled)
}

func testDeleteTwin(t *testing.T, s *fixture) {
	d := s.Database
	rapid.Check(t, func(t *rapid.T) {
		users := []presence.UserID{s.user(t).ID, s.user(t).ID}
		w := twin{}
		var sent []*model.Batch
		for range rapid.IntRange(1, 4).Draw(t, "rounds") {
			batches := drawBatches(t, users)
			if len(sent) > 0 {
				batches = append(batches, rapid.SliceOfN(rapid.SampledFrom(sent), 0, 4).Draw(t, "resent")...)
			}
			s.append(t, batches...)
			w.append(batches)
			sent = append(sent, batches...)

			user := rapid.SampledFrom(users).Draw(t, "deleting user")
			from := now + presence.Millis(rapid.IntRange(-21, 20).Draw(t, "from"))
			to := from + presence.Millis(rapid.IntRange(0, 42).Draw(t, "length"))
			device, all := rapid.SampledFrom(sent).Draw(t, "batch of the device").Device, true
			if rapid.Bool().Draw(t, "one device") {
				all = false
				require.NoError(t, s.DeleteDeviceHistory(context.Background(), user, device, from, to))
			} else {
				require.NoError(t, d.DeleteHistory(context.Background(), user, from, to))
			}
			maps.DeleteFunc(w, func(id identity, f model.Fix) bool {
				return id.user == user && (all || id.device == device) && from <= f.TS && f.TS < to
			})
			requireRows(t, w.query(user, math.MinInt64, 0), s.all(t, store.HistoryQuery{User: user}))
		}
		s.append(t, sent...)
		w.append(sent)
		for _, u := range users {
			requireRows(t, w.query(u, math.MinInt64, 0), s.all(t, store.HistoryQuery{User: u}))
		}
	})
}
