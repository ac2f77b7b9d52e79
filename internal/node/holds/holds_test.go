package holds

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/presence"
)

func newTable() (*Table, *time.Time) {
	now := time.UnixMilli(1_800_000_000_137)
	return &Table{Now: func() time.Time { return now }, StaleAfter: 10 * time.Minute}, &now
}

func report(table *Table, device model.DeviceID) (passes bool) {
	b := &model.Batch{User: 1, Device: device, Fixes: []model.Fix{{At: geo.Point{Lat: 1, Lng: 1}, TS: table.now()}}}
	return len(table.Screen(b).Fixes) == 1
}

func TestWhatEndsAHold(t *testing.T) {
	for name, c := range map[string]struct {
		subject   string
		stated    fence.Choice
		restricts bool
		err       error
		ends      bool
	}{
		"a later choice":           {subject: "a", ends: true},
		"a repeat that is delayed": {subject: "a", stated: fence.Choice{Key: "k", Age: time.Hour}, ends: true},
		"a final error":            {subject: "a", restricts: true, err: ports.ErrNotFound, ends: true},
		"an earlier choice":        {subject: "a", stated: fence.Choice{Key: "j", Age: time.Hour}},
		"another subject":          {subject: "b"},
		"a failed widening":        {subject: "a", err: fence.ErrReveals},
	} {
		table, now := newTable()
		ctx := fence.WithChoice(t.Context(), fence.Choice{Key: "k"})
		require.ErrorIs(t, table.begin(ctx, 1, "a").end(ctx, true, ports.ErrUnavailable), ports.ErrHeld)
		*now = now.Add(time.Minute)
		ctx = fence.WithChoice(t.Context(), c.stated)
		require.Equal(t, c.err, table.begin(ctx, 1, c.subject).end(ctx, c.restricts, c.err), name)
		require.Equal(t, c.ends, report(table, "phone"), name)
	}
}

func TestHoldsAreBounded(t *testing.T) {
	table, now := newTable()
	refuse := func(user presence.UserID, subject string) error {
		return table.begin(t.Context(), user, subject).end(t.Context(), true, ports.ErrUnavailable)
	}
	for i := range 100 {
		require.ErrorIs(t, refuse(1, fmt.Sprint(i)), ports.ErrHeld)
		require.False(t, report(table, model.DeviceID(fmt.Sprint(i))))
	}
	table.peers = new(peer.Net)
	for i := range 100 {
		require.True(t, table.AskForFix(1, model.ConnID(i+1), model.DeviceID(fmt.Sprint(i))))
	}
	table.peers = nil
	require.Len(t, table.find(1).asked, user.MaxDevices)
	require.Len(t, table.find(1).refused, maxSubjects+1)
	require.Len(t, table.find(1).newest, user.MaxDevices)

	table.size.Add(maxUsers - 1)
	require.Equal(t, ports.ErrUnavailable, refuse(2, "a"), "the error promises nothing")
	table.size.Add(1 - maxUsers)

	*now = now.Add(longestBacklog)
	table.expire(t.Context())
	require.NotNil(t, table.find(1))
	*now = now.Add(11 * time.Minute)
	table.expire(t.Context())
	require.Zero(t, table.size.Load())
}
