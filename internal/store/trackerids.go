package store

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// TrackerIDs keeps the short ids under which a user's OwnTracks app shows their friends.
// An id outlives the friendship, and is deleted when either user is erased.
type TrackerIDs interface {
	// TrackerIDs returns the viewer's ids, by friend.
	TrackerIDs(ctx context.Context, viewer presence.UserID) (map[presence.PublicID]string, error)
	// AddTrackerIDs skips friends who have an id, ids that are taken and users who do not exist.
	AddTrackerIDs(ctx context.Context, viewer presence.UserID, ids map[presence.PublicID]string) error
}
