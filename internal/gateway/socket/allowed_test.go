package socket

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

func TestConnStaysInItsSizeClass(t *testing.T) {
	const allocatorsHeader = 8
	require.LessOrEqual(t, unsafe.Sizeof(Conn{})+allocatorsHeader, uintptr(640))
}

func TestGW23_ARoomThatChangesDuringAReadIsReadAgain(t *testing.T) {
	var all RuleWatchers
	w := &ruleWatch{conn: &Conn{user: 1}, reading: reading{running: true}} // the test is its goroutine
	all.add(w)
	rules := &model.Rules{Rooms: []model.RoomRule{{Key: 7, Until: 100}}}
	read := func(rules *model.Rules, meanwhile func()) bool {
		changes, needed := all.beginRead(w)
		if w.reading.running = true; needed {
			meanwhile()
			all.endRead(w, rules, changes)
		}
		return needed
	}
	quietly := func() {}

	require.True(t, read(nil, quietly))
	require.True(t, read(rules, func() { all.RoomEnds(7, 0) }), "after a failure")
	require.True(t, read(rules, quietly), "the room was not known when it changed")
	all.RoomEnds(7, 100)
	all.RoomEnds(8, 0)
	all.UsersChanged(2)
	require.False(t, read(rules, quietly))
	all.AllChanged()
	require.True(t, read(rules, func() { all.remove(w) }))
	require.Empty(t, all.byUser)
	require.Empty(t, all.byRoom)
}
