package storetest

import (
	"context"
	"slices"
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

// testViewers: anybody can ask or block any id, so neither shows that user's name.
func testViewers(t *testing.T, s *fixture) {
	ctx := context.Background()
	for name, c := range map[string]struct {
		steps []step // the viewer is a, and the named user b
		sees  bool
	}{
		"a friend":                  {[]step{{store.Befriend, false}}, true},
		"is asked":                  {[]step{{store.Request, true}}, true},
		"has asked":                 {[]step{{store.Request, false}}, false},
		"is accepted":               {[]step{{store.Request, false}, {store.Accept, true}}, true},
		"has blocked an id":         {[]step{{store.Block, false}}, false},
		"has asked, and blocked":    {[]step{{store.Request, false}, {store.Block, false}}, false},
		"has blocked a friend":      {[]step{{store.Befriend, false}, {store.Block, false}}, true},
		"has asked a former friend": {[]step{{store.Befriend, false}, {store.Remove, true}, {store.Request, false}}, false},
	} {
		viewer, named := s.user(t), s.user(t)
		s.play(t, c.steps, viewer, named)
		shown, err := s.SetCard(ctx, named.ID, model.CardChange{Name: new("Lee"), Color: new("#3b62c4")})
		require.NoError(t, err)
		require.Equal(t, c.sees, slices.Contains(shown.Viewers, viewer.ID), name)

		p, err := s.People(ctx, viewer.ID, "", 10)
		require.NoError(t, err)
		listed := slices.Concat(p.Requests, p.Asked, p.Blocked)
		for _, f := range p.Friends {
			listed = append(listed, model.Person{User: f.Public, Card: f.Card})
		}
		want := model.Person{User: named.Public}
		if c.sees {
			want.Card = shown.User.Card
		}
		require.Equal(t, []model.Person{want}, listed, name)
	}

	// A block outlasts the erasure of its id, whose next user the blocker has never known.
	viewer, erased := s.user(t), s.user(t)
	s.play(t, []step{{store.Befriend, false}, {store.Block, false}}, viewer, erased)
	succeeds(t)(s.Erase(ctx, erased.ID))
	next, _, err := s.Ensure(ctx, erased.Public, now)
	require.NoError(t, err)
	succeeds(t)(s.SetCard(ctx, next.ID, model.CardChange{Name: new("Lee")}))
	p, err := s.People(ctx, viewer.ID, "", 10)
	require.NoError(t, err)
	require.Equal(t, []model.Person{{User: next.Public}}, p.Blocked)
}
