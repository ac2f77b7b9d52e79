package sqlstore_test

import (
	"context"
	"crypto/sha256"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type memberInvites interface {
	AddBrowserInvite(ctx context.Context, key, invite store.Secret, expires presence.Millis) error
	AddMemberInvite(ctx context.Context, key, invite store.Secret, s model.SignIn, limit int, now presence.Millis) (presence.UserID, error)
	AbandonedUser(ctx context.Context, expired presence.Millis) (presence.PublicID, error)
}

// The plain statements are those of release 0.6, which knows neither the issuers nor the unclaimed accounts.
func TestMemberInvites_FollowTheChangesOfAnEarlierRelease(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, db := t.Context(), c.db.(memberInvites)
		secret := func(s presence.PublicID) store.Secret { return sha256.Sum256([]byte(s)) }
		invite := func(inviter, user presence.PublicID) error {
			_, err := db.AddMemberInvite(ctx, secret(inviter), secret("for "+user), model.SignIn{User: user, Expires: 100}, 2, 1)
			return err
		}
		for _, user := range []presence.PublicID{"ann", "bob", "cyd"} {
			u, _, err := c.db.Ensure(ctx, user, 1)
			require.NoError(t, err)
			require.NoError(t, c.db.AddSignIn(ctx, u.ID, secret("first"), 100))
			_, err = c.db.RedeemSignIn(ctx, secret("first"), secret(user), "phone", 1)
			require.NoError(t, err)
			require.NoError(t, invite(user, user+"-child"))
		}
		require.ErrorIs(t, invite("ann", "bob"), store.ErrTaken)
		require.NoError(t, invite("ann", "ann-aunt"))
		require.ErrorIs(t, invite("ann", "ann-uncle"), store.ErrTooMany)
		require.NoError(t, db.AddBrowserInvite(ctx, secret("ann"), secret("own"), 100))
		_, err := db.AbandonedUser(ctx, 99)
		require.ErrorIs(t, err, store.ErrNotFound)

		c.exec(`INSERT INTO device_key SELECT 'a', id, 'phone', 1, 1, 1 FROM "user" WHERE public = 'ann-aunt'`)
		c.exec(`DELETE FROM device_key WHERE "user" = 1`)
		c.exec(`UPDATE "user" SET suspended = 1 WHERE public = 'bob'`)
		require.Equal(t, []string{"cyd-child"}, c.list(`SELECT public FROM sign_in s JOIN "user" u ON u.id = s."user"`))
		require.ErrorIs(t, invite("ann", "late"), store.ErrNotFound)
		cyd, err := c.db.User(ctx, "cyd")
		require.NoError(t, err)
		_, revoked, err := c.db.RevokeAll(ctx, cyd.ID, 1, nil)
		require.NoError(t, err)
		require.Equal(t, []model.DeviceID{"phone"}, revoked)

		var erased []presence.PublicID
		for user, err := db.AbandonedUser(ctx, 0); err == nil; user, err = db.AbandonedUser(ctx, 0) {
			u, err := c.db.User(ctx, user)
			require.NoError(t, err)
			_, err = c.db.Erase(ctx, u.ID)
			require.NoError(t, err)
			erased = append(erased, user)
		}
		require.ElementsMatch(t, []presence.PublicID{"ann-child", "bob-child", "cyd-child"}, erased)
	})
}
