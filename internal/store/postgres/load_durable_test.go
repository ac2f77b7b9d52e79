package postgres

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

func TestLoadKeepsDurableActors(t *testing.T) {
	t.Parallel()
	ctx, row := t.Context(), durable.Row{Kind: "order", Key: "a"}
	from, _ := source(t)
	users := []presence.PublicID{"ann", "bob", "cyd"}
	must(from.ApplyDurable(ctx, []durable.Op{{Row: row}, {Row: durable.Row{Kind: "order", Key: "unsaved"}}}, now))
	must(from.ApplyDurable(ctx, []durable.Op{{Row: row, Action: durable.Write, Tenure: 1, State: []byte{0, 255}, Wake: now + 9, Users: users}}, now))

	db := open(t, pgtest.URL(t), patient)
	must(db.Load(ctx, from, noProgress))
	must(db.Erase(ctx, newUser(t, db, "bob")))
	require.Equal(t, []*durable.Outcome{
		{Tenure: 3, Exists: true, State: []byte{0, 255}, Wake: now + 9, Users: users, Erased: users[1:]}, {},
	}, must(db.ApplyDurable(ctx, []durable.Op{{Row: row}, {Row: durable.Row{Kind: "order", Key: "new"}, Action: durable.Write}}, now)))
	require.Equal(t, []durable.Row{row}, must(db.ClaimDurable(ctx, "order", 1, now, now+1, 10)))
}
