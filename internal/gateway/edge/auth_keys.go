package edge

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
)

// CheckKey is Auth.User for an app or browser key. Any failure of the database is
// temporary, because clients discard their key or their queue when they are refused.
// A disconnect deletes the keys that it ends, so the claims of any other pass Access.NotBefore.
func CheckKey(ctx context.Context, keys ports.Keys, key string) (Claims, *model.DeviceKey, error) {
	found, err := keys.Check(ctx, key)
	switch {
	case errors.Is(err, ports.ErrNotFound):
		return Claims{}, nil, ErrRevoked
	case err != nil:
		return Claims{}, nil, &tokenError{sentence: "the key cannot be checked now; try again", temporary: true}
	}
	return Claims{User: found.Public, Expires: latestExpiry, Issued: latestExpiry, Pools: found.Pools, Hash: HashOf(key)}, &found, nil
}
