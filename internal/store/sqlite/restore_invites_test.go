package sqlite

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func TestRestore_RevivesNoInviteAndAbandonsNoClaimedAccount(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	for _, browser := range []string{"lost", "laptop"} {
		s.ok(s.AddSignIn(s.ctx, s.id("ann"), secretOf("first"), restoreTime+1))
		s.ok(s.RedeemSignIn(s.ctx, secretOf("first"), secretOf(browser), model.DeviceID(browser), s.clock))
	}
	for user, browser := range map[string]string{"claimed": "laptop", "waiting": "laptop", "cancelled": "lost"} {
		s.ok(s.AddMemberInvite(s.ctx, secretOf(browser), secretOf(user), model.SignIn{User: presence.PublicID(user), Expires: restoreTime + 1}, 10, s.clock))
	}
	s.ok(s.AddBrowserInvite(s.ctx, secretOf("lost"), secretOf("own"), restoreTime+1))
	backup := s.backup()
	s.ok(s.RedeemSignIn(s.ctx, secretOf("claimed"), secretOf("phone"), "phone", s.clock))
	s.ok(s.RevokeKey(s.ctx, s.id("ann"), "lost"))

	s.restore(backup)
	require.Equal(t, "waiting", s.list("SELECT public FROM sign_in JOIN user ON id = user"))
	abandoned, err := s.AbandonedUser(s.ctx, restoreTime)
	require.NoError(t, err)
	require.EqualValues(t, "cancelled", abandoned)
	s.ok(s.Erase(s.ctx, s.id(abandoned)))
	_, err = s.AbandonedUser(s.ctx, restoreTime)
	require.ErrorIs(t, err, store.ErrNotFound)
}
