package sqlstore

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/presence"
)

func TestFriendList_SeparatorsAreInNoID(t *testing.T) {
	for _, id := range []string{"a b", "a,b"} {
		_, err := presence.ParseExistingID(id)
		require.Error(t, err)
	}
}

func FuzzParseFriends(f *testing.F) {
	for _, list := range []string{
		"bob 7 3,al 2 9 1 1800000000000 2 0 0 0", "bob 7 3 -5,al 2 9 1 0 0 2 0 0 4 5 6 7 8 100 200", "bob 7", "bob 7 3 1 1", "bob 7 3,", "a b 1 2",
	} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		all, err := parseFriends(list, nil)
		short, shortErr := parseFriendships(list, func(*friend) {})
		require.Equal(t, err, shortErr)
		require.Len(t, short, len(all))
		if err != nil || list == "" {
			require.Empty(t, all)
			return
		}
		require.Len(t, all, strings.Count(list, ",")+1)
		for i := 1; i < len(all); i++ {
			require.LessOrEqual(t, all[i-1].Friend, all[i].Friend)
		}
	})
}
