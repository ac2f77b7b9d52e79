package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/postgres"
	"github.com/kith-nearby/kith/store/sqlite"
)

// database is the store of a node.
type database interface{ store.Database }

// OpenDatabase opens the database that store.url names.
func OpenDatabase(ctx context.Context, cfg *config.Config, log *slog.Logger) (store.Database, error) {
	return openDatabase(ctx, cfg, postgres.Options{Logger: log})
}

// awaitStore is OpenDatabase for a node. It waits for a PostgreSQL server that is down or starting.
func awaitStore(ctx context.Context, cfg *config.Config, log *slog.Logger) (store.Database, error) {
	return openDatabase(ctx, cfg, postgres.Options{Logger: log, Wait: true})
}

func openDatabase(ctx context.Context, cfg *config.Config, o postgres.Options) (store.Database, error) {
	log := o.Logger
	if cfg.Store.Postgres() {
		o.History = postgres.HistoryOptions{URL: cfg.History.URL, ArchiveURL: cfg.History.ArchiveURL, ArchiveAfter: cfg.History.ArchiveAfter}
		db, err := postgres.Open(ctx, cfg.Store.URL, o)
		if err != nil {
			return nil, err
		}
		log.Info("database", "postgres", db.Name())
		return db, nil
	}
	db, err := OpenStore(ctx, cfg, log)
	if err != nil {
		return nil, err
	}
	return db, nil
}

// OpenStore opens the SQLite database of the configuration, makes its directory, and says
// which file it is: a wrong folder would otherwise look like an empty node.
func OpenStore(ctx context.Context, cfg *config.Config, log *slog.Logger) (*sqlite.DB, error) {
	if cfg.Store.Postgres() {
		return nil, errors.New("store.url names PostgreSQL, not an SQLite file")
	}
	path := DatabaseFile(cfg)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("create the data directory: %w; set node.data to a directory that this user can write to", err)
	}
	st, err := sqlite.Open(ctx, path, sqlite.Options{Logger: log})
	if err != nil {
		return nil, err
	}
	o := st.Opened()
	log.Info("database", "file", o.File, "users", o.Users, "new", o.New)
	return st, nil
}

// DatabaseFile is where the configuration has the database.
func DatabaseFile(cfg *config.Config) string {
	path := strings.TrimPrefix(cfg.Store.URL, "sqlite:")
	if !filepath.IsAbs(path) {
		path = filepath.Join(cfg.Node.Data, path)
	}
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}
