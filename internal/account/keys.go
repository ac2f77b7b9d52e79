package account

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	inviteLifetime = 7 * 24 * time.Hour
	touchInterval  = presence.Millis(60_000) // between writes of a key's LastSeen
	touchTimeout   = time.Second
	// maxLookups bounds concurrent lookups of secrets. Anyone can cause one, so they must not
	// occupy all database connections.
	maxLookups = 4
)

// Keys implements ports.Keys and ports.SignIns. Secrets have 130 random bits, so an unsalted
// hash protects them. Nothing is cached: a revocation applies to the next request on any node.
type Keys struct {
	db      store.Database
	now     func() time.Time
	lookups chan struct{}
	watched watchedKeys
}

// NewKeys returns the keys in a database. Watch requires that Revoked is called for each revocation.
func NewKeys(db store.Database, now func() time.Time) *Keys {
	return &Keys{db: db, now: now, lookups: make(chan struct{}, maxLookups)}
}

func (k *Keys) millis() presence.Millis { return presence.Millis(k.now().UnixMilli()) }

// lookUp runs a query for a caller who is not yet authenticated.
func (k *Keys) lookUp(ctx context.Context, query func() error) error {
	select {
	case k.lookups <- struct{}{}:
		defer func() { <-k.lookups }()
		return GatewayError(query())
	case <-ctx.Done():
		return ports.ErrUnavailable
	}
}

// Check implements ports.Keys.
func (k *Keys) Check(ctx context.Context, key string) (found model.DeviceKey, err error) {
	hash, now := *hashed(key), k.millis()
	err = k.lookUp(ctx, func() (err error) {
		found, err = k.db.DeviceKey(ctx, hash)
		return err
	})
	if err == nil && now-found.LastSeen >= touchInterval {
		ctx, cancel := context.WithTimeout(ctx, touchTimeout)
		defer cancel()
		_ = k.db.TouchKey(ctx, hash, now) // informational; the next use tries again
	}
	return found, err
}

// Add implements ports.Keys.
func (k *Keys) Add(ctx context.Context, user presence.PublicID, device model.DeviceID) (string, error) {
	key := model.AppKeyPrefix + rand.Text()
	u, err := k.db.User(ctx, user)
	if err == nil {
		err = k.db.AddAppKey(ctx, u.ID, device, *hashed(key), k.millis())
	}
	if errors.Is(err, store.ErrTaken) {
		return "", ports.ErrConflict
	}
	return key, GatewayError(err)
}

// List implements ports.Keys.
func (k *Keys) List(ctx context.Context, user presence.PublicID) (keys []model.DeviceKey, err error) {
	u, err := k.db.User(ctx, user)
	if err == nil {
		keys, err = k.db.DeviceKeys(ctx, u.ID)
	}
	return keys, GatewayError(err)
}

// Revoke implements ports.Keys. It completes even if the caller disconnects.
func (k *Keys) Revoke(ctx context.Context, user presence.PublicID, device model.DeviceID) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	u, err := k.db.User(ctx, user)
	if err == nil {
		err = k.db.RevokeKey(ctx, u.ID, device)
	}
	return GatewayError(err)
}

// Invite implements ports.SignIns.
func (k *Keys) Invite(ctx context.Context, user presence.PublicID, o ports.InviteOptions) (ports.SignInInvite, error) {
	u, err := k.db.User(ctx, user)
	if err != nil {
		return ports.SignInInvite{}, GatewayError(err)
	}
	now := k.millis()
	invite := ports.SignInInvite{Secret: model.SignInPrefix + rand.Text(), Expires: now + presence.Millis(inviteLifetime.Milliseconds())}
	if o.KeepEarlier {
		err = k.db.AddSignIn(ctx, u.ID, *hashed(invite.Secret), invite.Expires)
	} else {
		invite.Replaced, err = k.db.ReplaceSignIns(ctx, u.ID, *hashed(invite.Secret), invite.Expires, now)
	}
	return invite, GatewayError(err)
}

// CancelInvites implements ports.SignIns.
func (k *Keys) CancelInvites(ctx context.Context, user presence.PublicID) error {
	u, err := k.db.User(ctx, user)
	if err == nil {
		err = k.db.CancelSignIns(ctx, u.ID)
	}
	return GatewayError(err)
}

// Preview implements ports.SignIns.
func (k *Keys) Preview(ctx context.Context, invite string) (found model.SignIn, err error) {
	if invite == "" {
		return found, ports.ErrNotFound
	}
	err = k.lookUp(ctx, func() (err error) {
		found, err = k.db.SignIn(ctx, *hashed(invite), k.millis())
		return err
	})
	return found, err
}

// Redeem implements ports.SignIns.
func (k *Keys) Redeem(ctx context.Context, invite string, device model.DeviceID) (string, model.DeviceKey, error) {
	if _, err := k.Preview(ctx, invite); err != nil { // a guess must not take the write lock
		return "", model.DeviceKey{}, err
	}
	key := model.BrowserKeyPrefix + rand.Text()
	added, err := k.db.RedeemSignIn(ctx, *hashed(invite), *hashed(key), device, k.millis())
	return key, added, GatewayError(err)
}
