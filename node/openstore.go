package node

import (
	"context"
	"log/slog"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
)

// OpenDatabase opens the database that store.url names.
func OpenDatabase(ctx context.Context, cfg *config.Config, log *slog.Logger) (store.Database, error) {
	return database.Open(ctx, cfg, log)
}

// OpenStore opens the SQLite database of the configuration, makes its directory, and says
// which file it is: a wrong folder would otherwise look like an empty node.
func OpenStore(ctx context.Context, cfg *config.Config, log *slog.Logger) (*sqlite.DB, error) {
	return database.OpenSQLite(ctx, cfg, log)
}

// DatabaseFile is where the configuration has the database.
func DatabaseFile(cfg *config.Config) string { return database.File(cfg) }
