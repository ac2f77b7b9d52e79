package actoradmin

import (
	"context"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/domain/storedactor"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/store/sqlite"
)

func TestRemove_WaitsForTheLastNodeOfAnEarlierRelease(t *testing.T) {
	for name, remove := range map[string]func(context.Context, *Service) (storedactor.Removal, error){
		"key": func(ctx context.Context, s *Service) (storedactor.Removal, error) { return s.Remove(ctx, "order", "a") },
		"kind": func(ctx context.Context, s *Service) (storedactor.Removal, error) {
			return s.RemoveKind(ctx, "order", storedactor.Cursor{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			db, err := sqlite.Open(ctx, sqlitetest.File(t), sqlite.Options{})
			require.NoError(t, err)
			defer func() { require.NoError(t, db.Close()) }()
			_, err = db.ApplyDurable(ctx, []durable.Op{{Row: durable.Row{Kind: "order", Key: "a"}, Action: durable.Write, State: []byte("s")}}, 1)
			require.NoError(t, err)
			view := &cluster.View{Others: []cluster.Member{{State: registry.Alive}, {State: registry.Alive, Outdated: true}}}
			s := &Service{Store: db, Log: slog.New(slog.DiscardHandler), view: func() *cluster.View { return view }}

			_, err = remove(ctx, s)
			require.ErrorIs(t, err, ports.ErrUpgrading)
			_, err = s.Find(ctx, "order", "a")
			require.NoError(t, err)

			view.Others[1].State = registry.Goodbye
			removal, err := remove(ctx, s)
			require.NoError(t, err)
			require.Equal(t, 1, removal.Count)
		})
	}
}
