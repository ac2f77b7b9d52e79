package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// inPlace does to a database that other tools have restored what a restore does after the loss of a disk.
func (cmd *restoreCommand) inPlace(c *console) error {
	cfg, err := cmd.forDatabase(c)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(context.Background())
	defer stop()
	found, err := inspectDatabase(ctx, &cfg)
	switch {
	case err != nil:
		return err
	case found.schemas[0].Version == 0:
		return fmt.Errorf("%s has no data: restore it first, and check --config and store.url", found.name)
	case found.inUse:
		return fmt.Errorf("nodes use %s: check store.url, or stop them and wait ten seconds", found.name)
	}
	db, err := openRestored(ctx, &cfg)
	if err != nil {
		return err
	}
	defer db.Close()
	fmt.Fprintln(c.out, "database", found.name)
	ended, err := db.FinishRestore(ctx, presence.Millis(c.now().UnixMilli()))
	if err != nil {
		return fmt.Errorf("finish the restore: %w; run the command again", err)
	}
	printEnded(c, ended)
	warnOfGap(c, errors.New("there was no later database to compare with"), ended, "If you can recover to a later point, do that instead.")
	return reapplyErasures(ctx, c, &cfg)
}

type restoredStore interface {
	io.Closer
	FinishRestore(ctx context.Context, now presence.Millis) (ending.Report, error)
}

func openRestored(ctx context.Context, cfg *config.Config) (restoredStore, error) {
	if !cfg.Store.Postgres() {
		return database.OpenSQLite(ctx, cfg, quietLogger())
	}
	// The statements change whole tables, which takes longer than a node's calls may.
	return postgres.Open(ctx, cfg.Store.URL, postgres.Options{Timeout: time.Hour, History: postgres.HistoryOptions{URL: cfg.History.URL}})
}
