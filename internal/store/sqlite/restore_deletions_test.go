package sqlite

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func (s *site) appendRows(user presence.PublicID, device model.DeviceID, rows ...int) {
	for _, n := range rows {
		b := testBatch(s.id(user), n)
		b.Device = device
		s.ok(s.Append(s.ctx, []*model.Batch{b}))
	}
}

// track returns the numbers of a user's rows.
func (s *site) track(user presence.PublicID) (rows []int) {
	page, err := s.Query(s.ctx, store.HistoryQuery{User: s.id(user), Limit: store.MaxPage})
	s.ok(err)
	for _, row := range page.Rows {
		rows = append(rows, int(row.Fix.Seq))
	}
	return rows
}

func TestRestore_ReappliesDeletionsOfHistory(t *testing.T) {
	t.Parallel()
	between := func(s *site, from, to int) { s.ok(s.DeleteHistory(s.ctx, s.id("ann"), timeOfRow(from), timeOfRow(to))) }
	for name, c := range map[string]struct {
		remove func(*site)
		want   []int
	}{
		"everything":         {func(s *site) { s.ok(s.DeleteHistory(s.ctx, s.id("ann"), math.MinInt64, math.MaxInt64)) }, nil},
		"a range":            {func(s *site) { between(s, 2, 4) }, []int{1, 4, 5}},
		"ranges in a range":  {func(s *site) { between(s, 2, 3); between(s, 1, 5); between(s, 3, 4) }, []int{5}},
		"overlapping ranges": {func(s *site) { between(s, 1, 3); between(s, 2, 4) }, []int{4, 5}},
		"a range, and a device around it": {func(s *site) {
			between(s, 1, 2)
			s.ok(s.DeleteDeviceHistory(s.ctx, s.id("ann"), "watch", math.MinInt64, math.MaxInt64))
		}, []int{2, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, "ann", "bob")
			s.appendRows("ann", "phone", 1, 2, 3)
			s.appendRows("ann", "watch", 4, 5)
			s.appendRows("bob", "watch", 2)
			backup := s.backup()
			c.remove(s)
			for range 2 { // the second time, the replaced database is a restored one
				applied := s.restore(backup).Applied
				require.Equal(t, c.want, s.track("ann"))
				require.Equal(t, []int{2}, s.track("bob"))
				require.Equal(t, len(c.want), countOf(t, s.DB, s.id("ann")))
				require.Len(t, applied, 1)
				require.Equal(t, "deletions of history", applied[0].Kind)
			}
		})
	}
}

func TestRestore_KeepsFixesThatWereStoredAfterADeletion(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	deleteAll := func() { s.ok(s.DeleteHistory(s.ctx, s.id("ann"), math.MinInt64, math.MaxInt64)) }
	s.appendRows("ann", "phone", 1)
	monday := s.backup()
	deleteAll()
	s.appendRows("ann", "phone", 2)
	tuesday := s.backup()

	require.Empty(t, s.restore(tuesday).Applied)
	require.Equal(t, []int{2}, s.track("ann"))
	s.restore(monday)
	require.Empty(t, s.track("ann"))
	s.restore(tuesday)
	require.Equal(t, []int{2}, s.track("ann"), "a reapplied deletion is no new one")

	deleteAll()
	s.restore(tuesday)
	require.Empty(t, s.track("ann"), "a repeated deletion is a new one")
}

// A backup is the remedy for a retention that was too short.
func TestRestore_ReturnsFixesThatNobodyDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	s.appendRows("ann", "phone", 1, 2)
	backup := s.backup()
	s.ok(s.Prune(s.ctx, timeOfRow(3), 100))
	require.Empty(t, s.track("ann"))
	require.Empty(t, s.restore(backup).Applied)
	require.Equal(t, []int{1, 2}, s.track("ann"))
}

func TestRestore_KeepsReportsClosed(t *testing.T) {
	t.Parallel()
	const now = restoreTime - 1000
	s := newSite(t, "ann", "bob", "cat", "dan")
	report := func(by presence.PublicID) {
		e := store.Encounter{User: s.id(by), Other: s.id("dan"), ID: "id", Now: now}
		s.ok(s.BlockStranger(s.ctx, e, "", &store.StrangerEvent{Kind: store.ReportEvents}))
	}
	const reporters = "SELECT public FROM report_party JOIN user ON id = user WHERE reported = 0"
	report("ann")
	report("bob")
	monday := s.backup()
	report("cat")
	tuesday := s.backup()
	s.ok(s.CloseReport(s.ctx, s.list("SELECT report FROM report_party WHERE user = 1")))
	s.ok(s.CloseReportsBy(s.ctx, s.id("bob"), now))
	for range 2 {
		require.Contains(t, s.restore(monday).Applied, Restriction{"reports closed", 2})
		require.Empty(t, s.list(reporters))
	}
	s.restore(tuesday)
	require.Equal(t, "cat", s.list(reporters), "a report that a restore has lost was not closed")
}

func TestDeleteHistory_ItsRecordsAreBounded(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	const records = "SELECT concat_ws(' ', count(*), min(from_ts)) FROM deleted_range"
	s.ok(s.exec(fmt.Sprintf(`WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
		INSERT INTO deleted_range SELECT 1, NULL, i, i + 1, i FROM n`, maxDeletedRanges)))
	s.ok(s.DeleteHistory(s.ctx, s.id("ann"), 5000, 5001))
	require.Equal(t, fmt.Sprint(maxDeletedRanges, " 2"), s.list(records), "the oldest is forgotten")
	s.ok(s.DeleteHistory(s.ctx, s.id("ann"), 0, 6000))
	require.Equal(t, "1 0", s.list(records), "a range replaces those within it")
}

func TestRestore_KeepsTheDigestsOfDeletedFixes(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	s.ok(s.NoteDeletedFixes(s.ctx, s.id("ann"), []string{"earlier"}, 1000))
	backup := s.backup()
	s.ok(s.NoteDeletedFixes(s.ctx, s.id("ann"), []string{"later"}, 2000))
	for range 2 {
		s.restore(backup)
		found, err := s.DeletedFixes(s.ctx, map[presence.UserID]presence.Millis{s.id("ann"): 2000})
		s.ok(err)
		require.Equal(t, []string{"later", "earlier"}, found[s.id("ann")])
	}
}
