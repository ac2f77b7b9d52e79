package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// LastKnown keeps the last position that each user has shared with each friend.
type LastKnown interface {
	// SaveLastKnown merges updates, in order. Those of erased users are ignored.
	SaveLastKnown(ctx context.Context, updates []*model.LastKnown) error
	// LastKnown returns what the viewer's friends have last shared with the viewer during the
	// present friendship, if they were heard after since, in order of Friend. An exact position
	// is reduced to its area if the friend has shared only that at any time since. Suspended friends are omitted,
	// and so are those who hide from the viewer, once their grace period has passed.
	LastKnown(ctx context.Context, viewer presence.UserID, since, now presence.Millis) ([]model.Sighting, error)
	// ExpireLastKnown deletes the positions that were not heard after since.
	ExpireLastKnown(ctx context.Context, since presence.Millis) error
}
