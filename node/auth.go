package node

import (
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/node/auth"
	"github.com/kith-nearby/kith/node/config"
)

// NewAuth makes the checker and signer of tokens. Its error lists all faults of the
// configuration.
func NewAuth(cfg *config.Config) (*edge.Auth, error) { return auth.New(cfg, nil) }
