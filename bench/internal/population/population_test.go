package population

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
)

func TestFriendsAreMutualDistinctAndMostlyInRange(t *testing.T) {
	for _, size := range [][2]int{{400, 4}, {2000, 40}, {maxUsers, 4}} {
		p, err := New(size[0], size[1])
		require.NoError(t, err)
		inRange := 0
		for user := range 400 {
			friends := p.Friends(user)
			require.Len(t, slices.Compact(friends[:]), Degree)
			require.True(t, p.At(user, 3).Valid())
			for _, f := range friends {
				theirs := p.Friends(f)
				require.True(t, f != user && slices.Contains(theirs[:], user))
				if geo.Distance(p.At(user, 3), p.At(f, 3)) <= Radius {
					inRange++
				}
			}
		}
		require.InEpsilon(t, p.Near, float64(inRange)/400, 0.05)
	}
}

func TestEveryUserSendsOnceARound(t *testing.T) {
	p, err := New(1400, 4)
	require.NoError(t, err)
	steps := make([]int, p.Users)
	for n := range 2 * p.Users {
		user, step := p.Sender(n)
		steps[user]++
		require.Equal(t, steps[user], step)
	}
}
