package sqlstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// UserIDGuard is a Backend whose database can return to an earlier state while the process runs.
type UserIDGuard interface {
	// UsedUserIDs returns the highest id that is known to have been issued.
	UsedUserIDs(ctx context.Context) (presence.UserID, error)
	// SkipUserIDs makes the database issue only ids above used.
	SkipUserIDs(ctx context.Context, used presence.UserID) error
	// RecordUserIDs lets other processes know the ids that were passed to UserCreated.
	RecordUserIDs(ctx context.Context)
}

var errUsedID = fmt.Errorf("%w: it has issued a user id twice", store.ErrUnavailable)

// creatingUsers runs create, which must commit nothing and return errUsedID if it gets an id that
// is not above used. It is then repeated.
func (db *DB) creatingUsers(ctx context.Context, create func(used presence.UserID) error) error {
	guard, ok := db.backend.(UserIDGuard)
	if !ok {
		return create(0)
	}
	used, err := guard.UsedUserIDs(ctx)
	if err != nil {
		return err
	}
	if err = create(used); errors.Is(err, errUsedID) {
		if err = guard.SkipUserIDs(ctx, used); err == nil {
			err = create(used)
		}
	}
	if err == nil {
		guard.RecordUserIDs(ctx)
	}
	return err
}
