package sqlstore_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/credential"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var tokenHash = store.Secret{1}

// credentials returns a context for each kind of credential of the user.
func (u chooser) credentials() (token, browser, app context.Context) {
	ctx := u.t.Context()
	with := func(key *[32]byte) context.Context {
		return credential.With(ctx, &credential.Credential{User: u.me, Key: key, Token: tokenHash, Ended: func(bool) {}})
	}
	browserKey, appKey := sha256.Sum256([]byte("browser"+u.room)), sha256.Sum256([]byte("app"+u.room))
	u.ok(u.db.AddSignIn(ctx, u.me, browserKey, 9))
	u.ok(u.db.RedeemSignIn(ctx, browserKey, browserKey, "browser", 1))
	u.ok(u.db.AddAppKey(ctx, u.me, "app", appKey, 1))
	return with(nil), with(&browserKey), with(&appKey)
}

func TestCredential_IsCheckedByEachChange(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, admin := t.Context(), c.db
		for name, e := range map[string]struct {
			ends [3]bool // the token, the browser key and the app key
			do   func(presence.UserID)
		}{
			"sign-out":                  {[3]bool{false, true, false}, func(id presence.UserID) { c.ok(c.db.RevokeKey(ctx, id, "browser")) }},
			"revoke all with the token": {[3]bool{false, true, true}, func(id presence.UserID) { c.ok(admin.RevokeAll(ctx, id, 1, &tokenHash)) }},
			"revoke all with another":   {[3]bool{true, true, true}, func(id presence.UserID) { c.ok(admin.RevokeAll(ctx, id, 1, &store.Secret{2})) }},
			"then a disconnect, as release 0.11 has stored it": {[3]bool{true, true, true}, func(id presence.UserID) {
				c.ok(admin.RevokeAll(ctx, id, 1, &tokenHash))
				c.exec(fmt.Sprint(`UPDATE "user" SET not_before = 2, lockouts = lockouts + 1 WHERE id = `, uint64(id)))
			}},
			"disconnect": {[3]bool{true, true, true}, func(id presence.UserID) { c.ok(admin.RevokeAll(ctx, id, 1, nil)) }},
			"suspension": {[3]bool{true, true, true}, func(id presence.UserID) { c.ok(admin.Suspend(ctx, id)) }},
			"erasure":    {[3]bool{true, true, true}, func(id presence.UserID) { c.ok(c.db.Erase(ctx, id)) }},
		} {
			u := c.chooser()
			token, browser, app := u.credentials()
			e.do(u.me)
			for i, caller := range []context.Context{token, browser, app} {
				if !e.ends[i] {
					require.NoError(t, protections["hide"].set(caller, u, true), name)
					require.NoError(t, protections["sos"].set(caller, u, true), name)
					continue
				}
				for choice, p := range protections {
					require.ErrorIs(t, p.set(caller, u, false), credential.ErrEnded, "%s, %s, %d", name, choice, i)
				}
				require.ErrorIs(t, errorOf(c.db.EraseSelf(caller, u.me, 1)), credential.ErrEnded, name)
			}
		}
	})
}

func TestCredential_NothingOutlastsAConcurrentRevocation(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for round := range byte(5) {
			u := c.chooser()
			_, browser, _ := u.credentials()
			var all sync.WaitGroup
			for i := range byte(12) {
				all.Go(func() {
					if err := c.db.Invite(browser, u.room, u.me, store.Invite{Secret: store.Secret{round, i}}, 1); err != nil {
						assert.ErrorIs(t, err, credential.ErrEnded)
					}
				})
				all.Go(func() { assert.NoError(t, errorOf(c.db.SetAll(t.Context(), u.friend, presence.None, 0, nil))) })
				if i == 2*round {
					all.Go(func() {
						_, _, err := c.db.RevokeAll(t.Context(), u.me, 1, nil)
						assert.NoError(t, err)
					})
				}
			}
			all.Wait()
			require.Zero(t, c.count("invite"), "round %d", round)
		}
	})
}

func TestRevocations_AreCounted(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, ann := t.Context(), c.newUser("ann")
		c.ok(c.db.AddAppKey(ctx, ann, "phone", store.Secret{1}, 1))
		c.ok(c.db.AddAppKey(ctx, ann, "watch", store.Secret{2}, 1))
		c.ok(c.db.RevokeKey(ctx, ann, "phone"))
		require.Equal(t, 1, c.count("counter WHERE name = 'revocations' AND value = 1"))
		c.ok(c.db.Erase(ctx, ann))
		require.Equal(t, 1, c.count("counter WHERE name = 'revocations' AND value = 2"))
	})
}
