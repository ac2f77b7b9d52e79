package changes

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestAReadThatAChangeOvertakesIsNotRemembered(t *testing.T) {
	var r remembered
	remembers := func(meanwhile func()) bool {
		asOf := r.changes
		meanwhile()
		r.add(&login{user: 1, public: "ann"}, asOf)
		return r.byName["ann"] != nil
	}
	require.False(t, remembers(func() { r.forget(1) }))
	require.True(t, remembers(func() { r.forget(2) }))
	require.False(t, remembers(r.forgetAll))
	require.True(t, remembers(func() {}))
}

func TestLoginsOfPastSessionsAreSwept(t *testing.T) {
	var r remembered
	online := []presence.UserID{3, 1, 2}
	for user := range presence.UserID(5 * spareLogins) {
		if r.add(&login{user: user, public: presence.PublicID(fmt.Sprint(user))}, 0) {
			r.sweep(online)
		}
		require.LessOrEqual(t, max(len(r.byID), len(r.byName)), 2*len(online)+spareLogins)
	}
	for _, user := range online {
		require.NotNil(t, r.byID[user])
	}
}

func TestCardsAreExactAndBounded(t *testing.T) {
	people := []model.Person{{User: "anna", Card: presence.Card{Name: "A\tB", Color: "#112233"}}, {User: "eve", Card: presence.Card{Name: "\nann\t\tEve"}}}
	list := addCards("", []presence.PublicID{"anna", "eve", "nameless"}, people)
	found, ok := findCards(list, []presence.PublicID{"nameless", "anna"})
	require.True(t, ok)
	require.Equal(t, people[:1], found)
	for _, user := range []presence.PublicID{"ann", "nna", "eve"} {
		_, ok = findCards(list, []presence.PublicID{"anna", user})
		require.False(t, ok, user)
	}
	for i := range maxCardBytes {
		list = addCards(list, []presence.PublicID{presence.PublicID(fmt.Sprint(i))}, nil)
	}
	require.InDelta(t, maxCardBytes, len(list), 10)
}
