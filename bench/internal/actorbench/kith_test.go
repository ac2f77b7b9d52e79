package actorbench

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestViewsEqualBruteForce(t *testing.T) {
	p, err := population.New(400, 4)
	require.NoError(t, err)
	r, err := Kith(t.Context(), p, Options{Progress: io.Discard})
	require.NoError(t, err)
	require.Equal(t, 400, r.Views)
	require.InDelta(t, 4, r.InView, 0.2)
}

func TestCheckFindsWrongViews(t *testing.T) {
	p, err := population.New(400, 4)
	require.NoError(t, err)
	var near []model.Near
	for _, friend := range p.Friends(0) {
		if d := Haversine(p.At(0, 0), p.At(friend, 0)); d <= population.Radius {
			shown := &presence.Position{User: presence.PublicID(population.Name(friend)), At: p.At(friend, 0)}
			near = append(near, model.Near{Position: shown, Distance: float32(d)})
		}
	}
	check := func(near []model.Near, step int) error {
		_, err := (&clients{views: []view{view{}.apply(&model.Change{Near: near})}}).check(p, step)
		return err
	}
	require.NoError(t, check(near, 0))
	require.ErrorContains(t, check(near, 1), "wrong entry")
	require.ErrorContains(t, check(near[1:], 0), "does not see")
	require.ErrorContains(t, check(append(near, model.Near{Position: &presence.Position{User: "other"}}), 0), "not a friend")
}
