package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
)

// reapplyErasures erases the users who have returned because the store was restored without its history server.
func reapplyErasures(ctx context.Context, c *console, cfg *config.Config) error {
	if cfg.History.URL == "" {
		return nil
	}
	// The store is opened only if needed, because that would upgrade its tables.
	returned, err := postgres.ReturnedUsers(ctx, cfg.Store.URL, cfg.History.URL)
	if err != nil {
		return fmt.Errorf("look for erased users: %w", err)
	}
	if len(returned) == 0 {
		return nil
	}
	db, err := openDatabase(ctx, cfg, toWrite)
	if err != nil {
		return fmt.Errorf("erase users again: %w; then repeat this command", err)
	}
	defer db.Close()
	for _, id := range returned {
		if _, err = db.Erase(ctx, id); err == nil {
			err = db.EraseHistory(ctx, id)
		}
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return fmt.Errorf("erase users again: %w; repeat this command", err)
		}
	}
	fmt.Fprintf(c.out, "erased %s again, whom the restore had brought back\n", plural(len(returned), "user"))
	return nil
}
