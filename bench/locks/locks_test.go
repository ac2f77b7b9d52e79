//go:build linux

package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// TestRun keeps the population and the calls in step with the schema. It asserts nothing about speed.
func TestRun(t *testing.T) {
	servers.Need(t, "postgres")
	var out strings.Builder
	require.NoError(t, run(t.Context(), config{load: 0.02, slow: 1, nodes: 2, period: time.Second, alertBatch: alertBatch}, &out))
	require.Contains(t, out.String(), "Revisions were in order")
	require.NotContains(t, out.String(), "First failure")
}

// state is the counter of a store, and the revisions of the entries that are new in its log.
type state struct {
	store.ChangeLog
	counter uint64
	logged  []uint64
}

func (s state) Friends(context.Context, presence.UserID) (store.Reading, error) {
	return store.Reading{AsOf: s.counter}, nil
}

func (s state) Changes(context.Context, store.LogPosition) (all []store.LogEntry, more bool, err error) {
	for _, rev := range s.logged {
		all = append(all, store.LogEntry{Changes: []store.Change{{Share: &store.ShareChange{Rev: rev}}}})
	}
	return all, false, nil
}

func TestAuditFindsDisorder(t *testing.T) {
	for want, states := range map[string][]state{
		"":                                     {{counter: 1, logged: []uint64{1, 5}}, {counter: 9, logged: []uint64{9}}},
		"has revision 4, after revision 5":     {{logged: []uint64{5, 4}}},
		"has revision 6, after revision 7":     {{counter: 7}, {counter: 7, logged: []uint64{6}}},
		"the counter is 2, after revision 3":   {{counter: 3}, {counter: 2}},
		"the counter is 10, after revision 11": {{counter: 10, logged: []uint64{11}}, {counter: 10}},
	} {
		a := &audit{logged: map[mention]bool{}}
		a.position.Store(new(store.LogPosition))
		for _, a.db = range states {
			a.look(t.Context())
		}
		if want == "" {
			require.NoError(t, a.err)
		} else {
			require.ErrorContains(t, a.err, want)
		}
	}
}
