package storetest

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// report reports b under an id, which is also the alias.
func (s talk) report(a, b store.User, id, reason string, at presence.Millis) error {
	e := store.Encounter{User: a.ID, Other: b.ID, ID: id, Now: at}
	_, err := s.BlockStranger(s.t.Context(), e, id, &store.StrangerEvent{Kind: store.ReportEvents, Reason: reason, Name: id})
	return err
}

func testReportsMerge(t *testing.T, s talk) {
	ctx := t.Context()
	a, b, _, received := s.begin()
	s.says(b, received, "insult")
	s.says(b, received, "insult")
	require.NoError(t, s.report(a, b, "first", "rude", now))
	want := s.reportsBy(a, now)[0]
	require.Len(t, want.Messages, 3)

	// Each greeting to a blocked person is dropped, but its text is on the sender's list.
	greet := func(i int, at presence.Millis) {
		o := greeting.Opening{Text: fmt.Sprint(i)}
		succeeds(t)(s.SendGreeting(ctx, store.Encounter{User: a.ID, Other: b.ID, ID: fmt.Sprint("day", i), Now: at}, o, store.DeliverRequest))
		if len(want.Messages) < 100 {
			want.Messages = append(want.Messages, greeting.ReportedMessage{From: a.Public, Text: o.Text, TS: at})
		}
	}
	at := now
	for i := range 105 {
		at += oneDay / 16
		if greet(i, at); i%35 == 34 {
			require.NoError(t, s.report(a, b, fmt.Sprint("id", i), strings.Repeat("é", 900+i), at))
		}
	}
	for i, reason := range []string{"rude", "", "spam"} {
		require.NoError(t, s.report(a, b, fmt.Sprint("last", i), reason, at))
	}
	want.Reason = strings.Join([]string{"rude", strings.Repeat("é", 934), strings.Repeat("é", 969), "spam"}, " | ")
	require.Equal(t, []greeting.Report{want}, s.reportsBy(a, at), "the third long reason and the last messages do not fit")

	require.NoError(t, s.report(b, a, "back", "lies", at))
	require.Len(t, s.reportsBy(b, at), 1, "the other direction is a report of its own")
	returns(t, 1)(s.db.CloseReportsBy(ctx, a.ID, at))
	require.Len(t, s.reportsBy(b, at), 1)
	require.NoError(t, s.report(a, b, "after closing", "new", at))
	require.NoError(t, s.report(a, b, "after expiry", "newer", at+90*oneDay))
	all := s.reportsBy(a, at)
	require.Len(t, all, 2)
	require.Equal(t, []string{"newer", "new"}, []string{all[0].Reason, all[1].Reason})
}

func testReportsAtOnce(t *testing.T, s talk) {
	a, b := s.user(t), s.user(t)
	results := make([]error, greeting.ReportsPerDay+5)
	var devices sync.WaitGroup
	for i := range results {
		devices.Go(func() { results[i] = s.report(a, b, fmt.Sprint(i), fmt.Sprint(i), now) })
	}
	devices.Wait()
	var accepted []string
	for i, err := range results {
		if err == nil {
			accepted = append(accepted, fmt.Sprint(i))
		} else {
			require.ErrorIs(t, err, greeting.ErrReportLimit)
		}
	}
	all := s.reportsBy(a, now)
	require.Len(t, all, 1)
	require.Len(t, accepted, greeting.ReportsPerDay)
	require.ElementsMatch(t, accepted, strings.Split(all[0].Reason, " | "))
}

func testReportLimit(t *testing.T, s talk) {
	ctx, a, erased, last := t.Context(), s.user(t), s.user(t), s.user(t)
	succeeds(t)(s.Erase(ctx, erased.ID))
	for i := range greeting.ReportsPerDay { // they count, or the limit would reveal the erasure
		require.NoError(t, s.report(a, erased, fmt.Sprint(i), "", now))
	}
	require.NoError(t, s.report(a, erased, "0", "", now), "an id counts once")
	succeeds(t)(s.LiftBlock(ctx, a.ID, s.list(a)[0].ID, now))
	require.ErrorIs(t, s.report(a, last, "last", "", now+oneDay-1), greeting.ErrReportLimit)
	require.True(t, s.apart(a, last), "the block commits")
	require.Empty(t, s.reportsBy(a, now))
	require.True(t, s.greet(a, s.user(t), now), "greetings have their own limit")

	entry := store.Encounter{User: a.ID, Other: last.ID, ID: s.list(a)[0].ID, Now: now + oneDay - 1}
	report := store.StrangerEvent{Kind: store.ReportEvents}
	require.ErrorIs(t, s.db.ReportBlock(ctx, entry, report), greeting.ErrReportLimit)
	entry.Now++
	require.NoError(t, s.db.ReportBlock(ctx, entry, report))
	require.Len(t, s.reportsBy(a, now), 1)
	entry.ID = "unknown"
	require.ErrorIs(t, s.db.ReportBlock(ctx, entry, report), store.ErrNotFound)

	_, err := s.db.FindBlocked(ctx, a.ID, last.Public)
	require.ErrorIs(t, err, store.ErrNotFound, "it would confirm a guess")
	s.do(t, store.Block, a.ID, last.ID)
	returns(t, last.ID)(s.db.FindBlocked(ctx, a.ID, last.Public))
}
