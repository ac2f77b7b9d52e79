package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

// withHistory calls do with a store and its separate history database, which it neither opens nor upgrades.
func withHistory(ctx context.Context, storeURL, historyURL string, do func(*history) error) error {
	if historyURL == "" {
		return errors.New("history.url is not set")
	}
	db, err := newDB(storeURL, Options{History: HistoryOptions{URL: historyURL}})
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	if db.history, err = newHistory(db); err != nil {
		return err
	}
	if err := db.history.server.findSchema(ctx); err != nil {
		return err
	}
	return do(db.history)
}

// InspectHistory returns the error with which Open would refuse a store the use of a separate
// history database. It changes nothing.
func InspectHistory(ctx context.Context, storeURL, historyURL string) error {
	return withHistory(ctx, storeURL, historyURL, func(h *history) error { return h.checkStore(ctx) })
}

// AdoptHistory makes a store the owner of a separate history database that belongs to an earlier
// state or location of it. It returns the previous owner's addresses, or "" if those are unknown
// or the owner does not change. It waits up to 30 s to see whether that owner is in use, and fails if so.
func AdoptHistory(ctx context.Context, storeURL, historyURL string) (previous string, err error) {
	err = withHistory(ctx, storeURL, historyURL, func(h *history) error {
		if paired, err := h.paired(ctx); !paired {
			return err
		}
		o, err := h.readTenure(ctx)
		switch {
		case err != nil:
			return err
		case o.record != nil && o.check("") == nil:
			return nil
		case o.record != nil:
			previous = strings.Join(o.record.Addresses, ", ")
			if err := h.awaitSilence(ctx, o); err != nil {
				return err
			}
		default:
			if err := h.awaitNoAppends(ctx); err != nil {
				return err
			}
		}
		var id string
		var lastUser int64
		if err := h.server.onControl(ctx, scanOnly("SELECT id::text, coalesce("+lastHistoryUser+", 0) FROM history_state", nil, &id, &lastUser)); err != nil {
			return err
		}
		if err := h.link(ctx, id, false, lastUser); err != nil { // running nodes will not open the store again
			return err
		}
		return h.writeStore(ctx, o, nil)
	})
	return previous, err
}

// appendsSilence is how long a history database without a recorded owner must be idle to be adopted.
const appendsSilence = 3 * time.Second

// awaitNoAppends fails if nodes are storing fixes. Unlike their connections, that shows behind a pooler too.
func (h *history) awaitNoAppends(ctx context.Context) error {
	var revisions [2]int64
	for i := range revisions {
		if i > 0 && !task.Pause(ctx, appendsSilence) {
			return ctx.Err()
		}
		if err := h.server.onControl(ctx, scanOnly("SELECT coalesce(pg_sequence_last_value('history_revision'), 0)", nil, &revisions[i])); err != nil {
			return err
		}
	}
	if revisions[0] != revisions[1] {
		return errors.New("nodes are storing fixes in this history: stop them first, or leave it to their store if this one is a copy")
	}
	return nil
}

// awaitSilence returns when the record of o is old, and updates o.now. It fails as soon as the record changes.
func (h *history) awaitSilence(ctx context.Context, o *tenure) error {
	for deadline := min(o.record.Renewed, o.now) + storeTakeover.Milliseconds(); o.now < deadline; {
		if !task.Pause(ctx, 200*time.Millisecond) {
			return ctx.Err()
		}
		again, err := h.readTenure(ctx)
		if err != nil {
			return err
		}
		if again.text != o.text {
			return fmt.Errorf("the store at %s is using this history: stop its nodes first, or leave it to that store if this one is a copy",
				strings.Join(o.record.Addresses, ", "))
		}
		o.now = again.now
	}
	return nil
}
