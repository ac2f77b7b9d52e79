package account

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/presence"
)

// Another node stores "hide" after this one has read the expired share.
func TestShareExpiry_NeverOverwritesANewerShare(t *testing.T) {
	r := newRig(t, "alice", "bob")
	db, exact, start := r.store.Database, presence.Exact, r.Now()
	for _, id := range r.ids {
		require.NoError(t, r.Share(t.Context(), id, "", presence.Area, r.millis()+1000, &exact))
	}
	r.Now = func() time.Time { return start.Add(time.Minute) }
	r.Inspect = func(ctx context.Context, id presence.UserID, _ bool) (s user.Snapshot, here bool, err error) {
		if id == r.ids["alice"] {
			_, err = db.SetAll(context.WithoutCancel(ctx), id, presence.None, 0, nil)
		}
		return s, false, err
	}
	require.NoError(t, r.endShares(t.Context()))
	for name, want := range map[presence.PublicID]presence.Mode{"alice": presence.None, "bob": presence.Exact} {
		u, err := db.User(t.Context(), name)
		require.NoError(t, err)
		require.Equal(t, want, u.All.Mode, name)
	}
}
