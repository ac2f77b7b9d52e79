package trackers

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func members(n int) (all []cluster.Member) {
	for i := range n {
		name := fmt.Sprintf("n%02d", i)
		all = append(all, cluster.Member{Life: registry.Life{Instance: model.Instance{Name: name}, Boot: registry.Boot(name)}, State: registry.Alive})
	}
	return all
}

func rosterAt(self int, all []cluster.Member) roster {
	view := &cluster.View{Self: all[self]}
	view.Others = append(append(view.Others, all[:self]...), all[self+1:]...)
	return rosterOf(view)
}

func TestRoster_EachSlotFallsToOneNodeThatReadsIt(t *testing.T) {
	all := members(40)
	all[3].Draining, all[5].State = true, registry.Dead
	next := 0
	for i := range all {
		r := rosterAt(i, all)
		switch i {
		case 3:
			require.Equal(t, r.from, r.to)
		case 5: // it does not run this code
		default:
			require.Equal(t, next, r.from)
			require.InDelta(t, trackerhome.Slots/38, r.to-r.from, 1)
			require.True(t, r.runs(homeOf(&all[3])))
			require.False(t, r.runs(homeOf(&all[5])))
			next = r.to
		}
	}
	require.Equal(t, trackerhome.Slots, next)
}

func TestSchedule_SweepsAtOnceAfterADeathAndRepeatsAFailedSweep(t *testing.T) {
	all, now := members(4), time.Now()
	var s schedule
	s.follow(now, rosterAt(0, all))
	s.swept(now, false, nil)
	require.Equal(t, now.Add(recheckEvery), s.due)

	now, all[3].State = now.Add(time.Second), registry.Dead
	s.follow(now, rosterAt(0, all))
	require.Equal(t, now, s.due)
	s.swept(now, false, errors.New("the database is down"))
	require.Equal(t, now.Add(firstRestorePause), s.due)
}
