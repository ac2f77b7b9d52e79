package sqlite

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestStrip_PacksOnlyABodyThatLosesRows(t *testing.T) {
	users := []presence.UserID{1, 2, 3, 2, 4}
	var p packer
	for i, user := range users {
		p.add(&row{user: user, device: "phone", fix: model.Fix{Seq: uint64(i + 1), TS: presence.Millis(i + 1)}})
	}
	b := body{packed: p.finish()}
	for erased := range presence.UserID(5) {
		asked := 0 // a picker may record the rows that it sees
		kept, lost, err := b.strip(func(r *row) bool { asked++; return r.user == erased })
		require.NoError(t, err)
		require.Equal(t, len(users), asked)
		want := slices.DeleteFunc(slices.Clone(users), func(id presence.UserID) bool { return id == erased })
		require.Len(t, lost, len(users)-len(want))
		if len(lost) == 0 {
			require.Nil(t, kept)
			continue
		}
		rows, err := unpackAll(kept.finish())
		require.NoError(t, err)
		var left []presence.UserID
		for _, r := range rows {
			left = append(left, r.user)
		}
		require.Equal(t, want, left)
	}
}
