package postgres

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// ReturnedUsers lists the users of a store whom its separate history database records as erased.
// Ids are not issued twice (G16), so only a restore of the store can have brought them back.
// It changes nothing, and fails if the store does not own the history.
func ReturnedUsers(ctx context.Context, storeURL, historyURL string) (returned []presence.UserID, err error) {
	err = withHistory(ctx, storeURL, historyURL, func(h *history) error {
		if paired, err := h.paired(ctx); !paired {
			return err
		}
		if err := h.checkStore(ctx); err != nil {
			return err
		}
		// History is read first: it records an erasure only after the store has deleted the user.
		for after := int64(0); ; {
			var erased, present []int64
			if err := h.server.onControl(ctx, scanOnly(`SELECT ARRAY(SELECT "user" FROM history_erased WHERE "user" > $1 ORDER BY 1 LIMIT $2)`,
				args{after, deleteStep}, &erased)); err != nil || len(erased) == 0 {
				return err
			}
			if err := h.main.onControl(ctx, scanOnly(`SELECT ARRAY(SELECT id FROM "user" WHERE id = ANY ($1) ORDER BY 1)`, args{erased}, &present)); err != nil {
				return err
			}
			for _, id := range present {
				returned = append(returned, presence.UserID(id))
			}
			after = erased[len(erased)-1]
		}
	})
	return returned, err
}
