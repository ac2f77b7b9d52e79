// Package auth configures the checks of tokens and API keys, and monitors whether a node accepts
// the tokens that its peers accept.
package auth

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// New makes the checker and signer of tokens. log may be nil.
func New(cfg *config.Config, log *slog.Logger) (*edge.Auth, error) {
	if err := cfg.ValidateServe(); err != nil {
		return nil, err
	}
	auth, err := edge.NewAuth(edge.AuthConfig{
		HS256Secret: cfg.Auth.HS256Secret.Reveal(), OldSecrets: reveal(append([]config.Secret{cfg.Auth.NextSecret}, cfg.Auth.OldSecrets...)), APIKeys: reveal(cfg.Auth.APIKeys),
		Audience: cfg.Auth.Audience, Issuer: cfg.Auth.Issuer, JWKSURL: cfg.Auth.JWKSURL, Log: log,
	})
	if err != nil {
		return nil, err
	}
	for _, k := range cfg.Auth.ScopedKeys {
		auth = auth.WithScopedKey(k.Key.Reveal(), edge.ScopesNamed(k.Scopes...))
	}
	return auth, nil
}

// Stored is for edge.Auth.WithStoredUsers. If the database fails it reports true,
// so that the login that follows reports a temporary error instead of a bad token.
func Stored(users store.Users) func(presence.PublicID) bool {
	return func(user presence.PublicID) bool {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_, err := users.User(ctx, user)
		return !errors.Is(err, store.ErrNotFound)
	}
}

// reveal leaves out secrets that are not set.
func reveal(secrets []config.Secret) (all []string) {
	for _, s := range secrets {
		if s != "" {
			all = append(all, s.Reveal())
		}
	}
	return all
}
