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

func FuzzParseFriendList(f *testing.F) {
	for _, list := range []string{"bob 7 3,al 2 9 1 1800000000000 2 0 0 0", "bob 7", "bob 7 3 1", "bob 7 3,", "a b 1 2"} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		all, err := parseFriendList(list)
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

func FuzzParseFriendColumns(f *testing.F) {
	const two, seven = "\x00\x00\x00\x00\x00\x00\x00\x02", "\x00\x00\x00\x00\x00\x00\x00\x07"
	f.Add([]byte(seven+two), "bob al", []byte(two+seven), []byte(seven+two), " 2 7 1 0 0 0 0 0")
	f.Add([]byte(seven), "bob al", []byte(two), []byte{1}, "")
	f.Fuzz(func(t *testing.T, ids []byte, names string, friends, revs []byte, shares string) {
		all, err := (&friendColumns{ids, names, friends, revs, shares}).parse()
		if err != nil {
			require.Empty(t, all)
			return
		}
		require.Len(t, all, len(ids)/8)
		for i := 1; i < len(all); i++ {
			require.LessOrEqual(t, all[i-1].Friend, all[i].Friend)
		}
	})
}
