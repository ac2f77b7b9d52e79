package edge

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

func TestLockouts_ALoginThatRacesIsRefused(t *testing.T) {
	var l Lockouts
	now := time.Unix(1_800_000_000, 0)
	l.Apply(1, model.Access{Suspended: true, Lockouts: 1}, now, func() {})
	l.Apply(2, model.Access{Lockouts: 1}, now.Add(lockoutMemory), func() {})
	_, err := l.Admit(1, HashOf("token"), model.Access{}, nil) // it read the user before the commit
	require.ErrorIs(t, err, ports.ErrSuspended)
	_, err = l.Admit(2, HashOf("token"), model.Access{}, nil)
	require.ErrorIs(t, err, ErrUnauthorized)

	pass, err := l.Admit(1, HashOf("token"), model.Access{Lockouts: 1}, nil) // after the suspension was lifted
	require.NoError(t, err)
	l.Release(pass)
	l.Apply(3, model.Access{Lockouts: 1}, now.Add(2*lockoutMemory), func() {})
	require.Empty(t, l.passes)
	require.Zero(t, l.latest(1), "memory is bounded")
}

func TestLockouts_ALateLockoutSparesANewLogin(t *testing.T) {
	var l Lockouts
	var events []string
	admit := func(name string, lockouts uint64) {
		_, err := l.Admit(1, HashOf("token"), model.Access{Lockouts: lockouts}, func(error) { events = append(events, name) })
		require.NoError(t, err)
	}
	apply := func(lockouts uint64) []string {
		events = nil
		l.Apply(1, model.Access{Lockouts: lockouts}, time.Time{}, func() { events = append(events, "session") })
		return events
	}
	admit("old", 0)
	admit("new", 1)
	require.Equal(t, []string{"old"}, apply(1))
	require.Equal(t, []string{"old", "new", "session"}, apply(2))
	require.Empty(t, apply(2))
	require.Empty(t, apply(1))
}

func TestLockouts_TheUsersOwnSparesOneCredential(t *testing.T) {
	var l Lockouts
	var ended []string
	admit := func(token string) error {
		_, err := l.Admit(1, HashOf(token), model.Access{}, func(error) { ended = append(ended, token) })
		return err
	}
	signOff := func() { ended = append(ended, "session") }
	require.NoError(t, admit("lost"))
	require.NoError(t, admit("mine"))
	own := model.Access{Lockouts: 1, Spared: fmt.Sprintf("%x", HashOf("mine"))}
	l.Apply(1, own, time.Time{}, signOff)
	require.Equal(t, []string{"lost"}, ended)
	require.ErrorIs(t, admit("lost"), ErrUnauthorized, "it read the user before the commit")
	require.NoError(t, admit("mine"))

	ended, own.Suspended, own.Lockouts = nil, true, 2
	l.Apply(1, own, time.Time{}, signOff)
	require.Equal(t, []string{"lost", "mine", "mine", "session"}, ended)
}
