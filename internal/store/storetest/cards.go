package storetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testCards(t *testing.T, s *fixture) {
	ctx := context.Background()
	ann, bob := s.user(t), s.user(t)
	name, color, none := "Ann O'Neil 🦦", "#3b62c4", ""
	for _, step := range []struct {
		change  model.CardChange
		changed bool
		want    presence.Card
	}{
		{model.CardChange{}, false, presence.Card{}},
		{model.CardChange{Name: &name}, true, presence.Card{Name: name}},
		{model.CardChange{Name: &name}, false, presence.Card{Name: name}},
		{model.CardChange{Color: &color}, true, presence.Card{Name: name, Color: color}},
		{model.CardChange{Name: &none}, true, presence.Card{Color: color}},
	} {
		shown, err := s.SetCard(ctx, ann.ID, step.change)
		require.NoError(t, err)
		require.Equal(t, step.changed, shown.Changed)
		require.Equal(t, step.want, shown.User.Card)
		stored, err := s.UserByID(ctx, ann.ID)
		require.NoError(t, err)
		require.Equal(t, shown.User, stored)
	}
	all, err := s.Cards(ctx, []presence.PublicID{"o'neil", ann.Public, bob.Public, "nobody"})
	require.NoError(t, err)
	require.Equal(t, []model.Person{{User: ann.Public, Card: presence.Card{Color: color}}}, all)
	_, err = s.SetCard(ctx, bob.ID+1, model.CardChange{Name: &name})
	require.ErrorIs(t, err, store.ErrNotFound)
}

// testViewers: whoever has somebody in a list sees the name in it.
func testViewers(t *testing.T, s *fixture) {
	ctx := context.Background()
	me := s.user(t)
	s.user(t) // a stranger to me
	name := "Me"
	var want []presence.UserID
	for _, op := range []store.Op{store.Befriend, store.Request, store.Block} {
		u := s.user(t)
		s.do(t, op, u.ID, me.ID)
		want = append(want, u.ID)
	}
	asked := s.user(t)
	s.do(t, store.Request, me.ID, asked.ID)
	want = append(want, asked.ID)
	shown, err := s.SetCard(ctx, me.ID, model.CardChange{Name: &name})
	require.NoError(t, err)
	require.ElementsMatch(t, want, shown.Viewers)
	for _, id := range want {
		p, err := s.People(ctx, id, "", 10)
		require.NoError(t, err)
		shown := append(append(p.Requests, p.Asked...), p.Blocked...)
		for _, f := range p.Friends {
			shown = append(shown, model.Person{User: f.Public, Card: f.Card})
		}
		require.Equal(t, []model.Person{{User: me.Public, Card: presence.Card{Name: name}}}, shown)
	}
}
