package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// OwnRules reads what a user has chosen about who gets their position.
type OwnRules interface {
	// Rules may include rooms whose time is over. A guest or an unknown user has the default share with everyone.
	Rules(ctx context.Context, user presence.UserID) (*model.Rules, error)
}
