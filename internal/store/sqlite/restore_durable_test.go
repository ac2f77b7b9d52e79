package sqlite

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRestore_AfterALossRepeatsNoTenure(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	s.ok(s.CreateRoom(s.ctx, store.NewRoom{ID: "r", Owner: s.id("ann"), Capacity: 9, Until: restoreTime + 9, Kind: "game"}, restoreTime))
	next := func() (ofActor, ofRoom uint64) {
		outcomes, err := s.ApplyDurable(s.ctx, []durable.Op{{Row: durable.Row{Kind: "order", Key: "a"}}}, 1)
		s.ok(err)
		_, ofRoom, err = s.ServeRoom(s.ctx, 1, restoreTime)
		s.ok(err)
		return outcomes[0].Tenure, ofRoom
	}
	backup := s.backup()
	lastOfActor, lastOfRoom := next()
	s.ok(s.Close())
	s.ok(os.Remove(s.file))
	s.restore(backup)
	ofActor, ofRoom := next()
	require.Greater(t, ofActor, lastOfActor)
	require.Greater(t, ofRoom, lastOfRoom)
}

func TestRestore_TellsDurableActorsOfErasuresAndRepeatsNoTenure(t *testing.T) {
	t.Parallel()
	s, row, users := newSite(t, "ann", "bob"), durable.Row{Kind: "order", Key: "a"}, []presence.PublicID{"ann", "bob"}
	apply := func(op durable.Op) *durable.Outcome {
		op.Row = row
		outcomes, err := s.ApplyDurable(s.ctx, []durable.Op{op}, 1)
		s.ok(err)
		return outcomes[0]
	}
	apply(durable.Op{Action: durable.Write, Tenure: apply(durable.Op{}).Tenure, State: []byte("old"), Users: users})
	backup := s.backup()

	s.ok(s.Erase(s.ctx, s.id("ann")))
	s.id("ann")
	last := apply(durable.Op{}).Tenure
	apply(durable.Op{Action: durable.Write, Tenure: last, Exists: true, State: []byte("new"), Users: users[1:]})
	s.restore(backup)

	require.Equal(t, &durable.Outcome{Tenure: last + 1, Exists: true, State: []byte("old"), Users: users, Erased: users[:1]}, apply(durable.Op{}))
	due, err := s.ClaimDurable(s.ctx, "order", 1, 1, 2, 10)
	s.ok(err)
	require.Equal(t, []durable.Row{row}, due)
}
