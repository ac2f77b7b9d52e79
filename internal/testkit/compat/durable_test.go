package compat

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
)

// scooter stands for the durable actors that testdata/program has saved, and notes what they receive.
type scooter struct{ received *sync.Map }

func (s scooter) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	switch m := m.(type) {
	case *actors.Began:
		s.received.Store(fmt.Sprintf("began %s: %s", m.Key, m.State), true)
	case *actors.Due:
		s.received.Store("due", true)
	case *actors.UserErased:
		s.received.Store(fmt.Sprint("erased ", m.User), true)
	}
}

func TestDurableActorsKeepTheirStateDeadlineAndUsers(t *testing.T) {
	for format, pendingErasure := range map[string]bool{
		"sqlite-44": false, "postgres-35": false, "sqlite-48": true, "postgres-39": true, "sqlite-55": true, "postgres-46": true,
	} {
		t.Run(format, func(t *testing.T) {
			recorded := load(t, format)
			s := restore(t, format, recorded.Browser)
			age := time.Since(time.UnixMilli(recorded.Now).Add(25 * time.Hour)) // an hour after the deadline
			s.now = func() time.Time { return time.Now().Add(-age) }
			if strings.HasPrefix(format, "postgres") { // its own clock decides what is due, and cannot be set
				require.NotEmpty(t, s.db.rows(t, "UPDATE durable_due SET due = due + $1 RETURNING actor", age.Milliseconds()))
			}
			core := scooter{new(sync.Map)}
			spec := host.Spec{Kind: actors.FirstAppKind, Name: "scooter", New: func(uint64, time.Time) actors.Core { return core }}
			n, err := node.Open(t.Context(), s.cfg, node.Options{
				Log: slog.New(slog.DiscardHandler), Now: s.now, Kinds: []node.Kind{{Spec: spec, Scope: node.Durable}},
			})
			require.NoError(t, err)
			defer func() { require.NoError(t, n.Close(t.Context())) }()
			has := func(text string) bool {
				_, ok := core.received.Load(text)
				return ok
			}
			await := func(text string) {
				require.Eventually(t, func() bool { return has(text) }, time.Minute, 20*time.Millisecond, text)
			}

			await("began s-17 Ä.: reserved\x00\xff")
			await("due")
			if pendingErasure {
				await("erased zeno")
			}
			require.False(t, has("erased nora"))
			s.do(t, call{Method: "DELETE", Path: "/v1/users/nora"})
			await("erased nora")
		})
	}
}
