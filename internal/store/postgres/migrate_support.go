package postgres

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/work/task"
)

// ErrOldNodes is returned by Open while nodes that are more than one release older use the database.
var ErrOldNodes = errors.New("nodes of an unsupported release use the database")

const (
	// previousVersion is the version of the store in the release before migration.Current.
	previousVersion = 46
	// leaseVersion is the first version in which nodes hold the lease "deployment".
	leaseVersion = 2
	// leaseExpiry is how long that lease outlasts its nodes, with a margin.
	leaseExpiry = 7 * time.Second
)

// refuseOldNodes fails if nodes use a store that the previous release has not migrated. Such nodes
// are older than that release, and the migrations would break them.
func (db *DB) refuseOldNodes(ctx context.Context, version int) error {
	if version < leaseVersion || version >= previousVersion {
		return nil
	}
	for giveUp := time.Now().Add(leaseExpiry); ; {
		last := time.Now().After(giveUp)
		var held bool
		err := db.onControl(ctx, scanOnly("SELECT EXISTS (SELECT FROM lease WHERE name = 'deployment' AND expires > "+dialect.NowMillis+")", nil, &held))
		switch {
		case err != nil || !held:
			return err
		case last:
			return fmt.Errorf("%w (schema %d), so it was not migrated: %s", ErrOldNodes, version, migration.UpgradeAdvice)
		case !task.Pause(ctx, 500*time.Millisecond):
			return ctx.Err()
		}
	}
}
