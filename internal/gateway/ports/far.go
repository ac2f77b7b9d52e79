package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Far shows friends at any distance. It is nil unless presence.far is set.
type Far interface {
	// Watch starts or stops pushing the friends beyond the radius to conn, which is attached.
	Watch(user presence.UserID, conn model.ConnID, on bool)
	// Friends returns the friends whom the user sees, near and far.
	Friends(ctx context.Context, user presence.UserID) ([]model.Near, error)
}
