package holds

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// refuseOnce has the store refuse a client's restriction. again answers the retries.
func refuseOnce(t *testing.T, table *Table, user presence.UserID, subject string, again func(context.Context) error) {
	ctx := fence.New(time.Second, table.Now).Command(t.Context(), 0, func() bool { return false })
	ctx = fence.WithChoice(ctx, fence.Choice{Key: subject, Age: time.Second, Awaited: true})
	c := table.begin(ctx, user, subject)
	c.again = again
	require.ErrorIs(t, c.end(ctx, true, ports.ErrUnavailable), ports.ErrUnavailable)
}

func TestARetryIsALateChoiceWithItsOriginalTime(t *testing.T) {
	table, now := newTable()
	made, calls := now.Add(-time.Second), 0
	refuseOnce(t, table, 1, "a", func(ctx context.Context) error {
		calls++
		times, _ := fence.TimesOf(ctx)
		require.Equal(t, fence.Choice{Key: "a", Age: now.Sub(made), Read: *now}, fence.ChoiceOf(ctx))
		require.Equal(t, [2]time.Time{*now, *now}, [2]time.Time{times.Made, times.Read})
		return ports.ErrUnavailable
	})
	for range 2 {
		*now = now.Add(time.Hour)
		table.retryAll(t.Context())
	}
	require.Equal(t, 2, calls)
}

func TestWhatEndsARetry(t *testing.T) {
	nothing := func(*Table) {}
	sos := func(table *Table) { table.publish(t.Context(), outcome{User: 1, Made: table.now(), All: true}) }
	stored := func(subject string, age time.Duration) func(*Table) {
		return func(table *Table) {
			ctx := fence.WithChoice(t.Context(), fence.Choice{Age: age})
			require.NoError(t, table.begin(ctx, 1, subject).end(ctx, false, nil))
		}
	}
	for name, c := range map[string]struct {
		subject   string
		meanwhile func(*Table)
		answer    error
		calls     int
		held      bool // after a quarter of an hour
	}{
		"nothing":               {"a", nothing, ports.ErrUnavailable, 15, true},
		"success":               {"a", nothing, nil, 1, false},
		"a final error":         {"a", nothing, fence.ErrReplaced, 1, false},
		"a revocation":          {"a", nothing, credential.ErrEnded, 1, false},
		"a later choice":        {"a", stored("a", 0), nil, 0, false},
		"not an earlier choice": {"a", stored("a", time.Hour), ports.ErrUnavailable, 15, true},
		"not another subject":   {"a", stored("b", 0), ports.ErrUnavailable, 15, true},
		"an SOS, for a hide":    {shareWithAll, sos, nil, 0, false},
		"no SOS, for a block":   {"block bob", sos, ports.ErrUnavailable, 15, false},
	} {
		table, now := newTable()
		calls := 0
		refuseOnce(t, table, 1, c.subject, func(context.Context) error { calls++; return c.answer })
		c.meanwhile(table)
		for range 15 {
			*now = now.Add(time.Minute)
			table.retryAll(t.Context())
			table.renewHolds(t.Context())
		}
		require.Equal(t, c.calls, calls, name)
		require.Equal(t, c.held, !report(table, "phone"), name)
	}
}

func TestRetriesAreBounded(t *testing.T) {
	table, now := newTable()
	down := func(context.Context) error { return ports.ErrUnavailable }
	for range 3 {
		refuseOnce(t, table, 1, "repeated", down)
	}
	require.Equal(t, 1, table.retrying)
	for i := range 100 {
		refuseOnce(t, table, 1, fmt.Sprint(i), down)
	}
	require.Equal(t, maxSubjects, table.retrying)
	for user := range presence.UserID(maxRetries) {
		refuseOnce(t, table, user+2, "a", down)
	}
	require.Equal(t, maxRetries, table.retrying)

	*now = now.Add(24 * time.Hour)
	table.retryAll(t.Context())
	require.Zero(t, table.retrying)
	require.Empty(t, table.retries)
}
