package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

func TestM11_APresumedDeathIsTakenBackOnlyWhileGossipShowsTheMember(t *testing.T) {
	m, a := &Members{roster: roster{forget: time.Hour}}, member("a", 1)
	m.roster.show(time.Now(), "a~1", a)
	presume := func(dead, shown bool, want registry.Witness) {
		t.Helper()
		require.Equal(t, shown, m.Presume(a.Life, dead))
		require.Equal(t, want, m.View().Of(a.Instance).State)
	}
	presume(true, true, registry.Dead)
	require.Equal(t, []registry.Seen{{Life: a.Life, Witness: registry.Dead}}, m.roster.seen())
	presume(true, true, registry.Dead)
	require.Empty(t, m.roster.seen(), "a death is told once")
	presume(false, true, registry.Alive)
	presume(true, true, registry.Dead)
	m.roster.lose(time.Now(), "a~1", registry.Dead)
	presume(false, false, registry.Dead)
}
