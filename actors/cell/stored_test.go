package cell_test

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// storedCell is a cell with a store, and the test's answers to its reads.
type storedCell struct {
	*cell.State
	rules *model.Strangers
	at    geo.Point
	read  actors.Result
	feed  int
}

func newStoredCell(t *testing.T) *storedCell {
	rules, err := model.NewStrangers(2000, time.Minute, time.Hour, 1, 50, make([]byte, model.StrangerKeySize))
	require.NoError(t, err)
	rules.Stored, rules.Feed = true, true
	at := presence.AreaGrid.Snap(geo.Point{Lat: 375e6, Lng: 127e7})
	return &storedCell{State: cell.New(rules, rules.Cells.At(at), time.UnixMilli(int64(rules.TickTime(100)))), rules: rules, at: at}
}

// step handles a message at a tick, and returns the users that a mirror is then sent.
func (c *storedCell) step(tick int64, m actors.Message) (users []presence.UserID) {
	var out actors.Outbox
	now := time.UnixMilli(int64(c.rules.TickTime(tick)))
	c.Step(now, m, &out)
	for i := 0; i < len(out.Effects); i++ {
		switch request := out.Effects[i].Value.(type) {
		case *protocol.ReadListed:
			c.Step(now, &actors.Result{Request: request, Value: c.read.Value, Err: c.read.Err}, &out)
		case *model.FeedPosition:
			c.feed++
		}
		if shown, ok := out.Effects[i].Message.(*protocol.CrowdShown); ok {
			for _, crowd := range shown.Crowds {
				for _, p := range crowd.People {
					users = append(users, p.User)
				}
			}
		}
	}
	return users
}

func (c *storedCell) show(tick int64, side int) []presence.UserID {
	return c.step(tick, &protocol.ShowCrowd{Asked: tick, Side: side})
}

func TestC9_StoredPeopleAreConfirmedAtEachTick(t *testing.T) {
	c := newStoredCell(t)
	c.read.Value = &protocol.Listed{People: []protocol.Attendee{{User: 1, At: c.at}, {User: 2, At: c.at}}}
	c.step(100, protocol.NewAppear(1, model.FineSide, protocol.Attendee{User: 2, At: c.at}))
	require.ElementsMatch(t, []presence.UserID{1, 2}, c.show(101, model.FineSide))
	c.read.Err = errors.New("the database is down")
	require.Equal(t, []presence.UserID{2}, c.show(102, model.FineSide))
	c.step(102, protocol.NewAppear(1, model.FineSide, protocol.Attendee{User: 2, At: c.at}))
	c.read = actors.Result{Value: &protocol.Listed{Mixed: true}}
	require.Empty(t, c.show(103, model.FineSide))
}

// A cell can move while users announce themselves, so that some of them reach the old one.
func TestC9_ACellThatBeginsAmongTheAnnouncementsReadsWhoWasOnline(t *testing.T) {
	readsOnline := func(before presence.Millis, tick int64) (online bool) {
		c, out := newStoredCell(t), new(actors.Outbox)
		began := time.UnixMilli(int64(c.rules.TickTime(101) - before))
		c.State = cell.New(c.rules, c.rules.Cells.At(c.at), began)
		c.Step(began, protocol.NewAppear(1, model.FineSide, protocol.Attendee{User: 2, At: c.at}), out)
		c.Step(time.UnixMilli(int64(c.rules.TickTime(tick))), &protocol.ShowCrowd{Asked: tick, Side: model.FineSide}, out)
		for _, effect := range out.Effects {
			if read, ok := effect.Value.(*protocol.ReadListed); ok {
				return read.Online
			}
		}
		require.Fail(t, "the cell has read nothing")
		return false
	}
	collecting := newStoredCell(t).rules.Collecting()
	require.True(t, readsOnline(collecting/2, 101))
	require.True(t, readsOnline(collecting+1000, 101), "another node may learn of the move a second later")
	require.False(t, readsOnline(collecting/2, 102), "it has had all announcements of this tick")
	require.False(t, readsOnline(30_000, 101), "likewise")
}

func TestC10_PoolsReachNoOtherViewerAndNoFeed(t *testing.T) {
	c := newStoredCell(t)
	c.read.Value = &protocol.Listed{}
	member := protocol.NewAppear(1, model.FineSide, protocol.Attendee{User: 1, At: c.at, Name: "Kim", Pool: "fair"})
	require.Equal(t, &protocol.Appear{Session: 1, Guarded: member.Guarded, Side: model.FineSide}, member, "release 0.5 reads the other fields")
	c.step(100, member)
	c.step(100, protocol.NewAppear(1, model.FineSide, protocol.Attendee{User: 2, At: c.at}))
	c.step(100, protocol.NewAppear(1, model.WideSide, protocol.Attendee{User: 3, At: c.at}))
	require.Equal(t, []presence.UserID{2}, c.show(101, model.FineSide))
	require.Equal(t, []presence.UserID{1}, c.step(101, &protocol.ShowCrowd{Asked: 101, Side: model.FineSide, Pool: new("fair")}))
	require.Equal(t, []presence.UserID{2}, c.step(101, &protocol.ShowCrowd{Asked: 101, Side: model.FineSide, Pool: new("")}))
	require.Empty(t, c.show(101, model.WideSide))
	require.Equal(t, 1, c.feed)
}

func TestCell_APersonWhoLingersTakesLessThanAKilobyte(t *testing.T) {
	const people = 20_000
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	c, before := newStoredCell(t), heap()
	listed := &protocol.Listed{}
	for i := range people {
		listed.People = append(listed.People, protocol.Attendee{User: presence.UserID(i + 1), At: c.at, Name: strings.Repeat("é", 64)})
	}
	c.read.Value = listed
	require.Len(t, c.show(100, model.FineSide), people)
	c.read.Value = nil
	require.Less(t, (heap()-before)/people, int64(1000))
	runtime.KeepAlive(c)
}
