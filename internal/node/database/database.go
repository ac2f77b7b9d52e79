// Package database opens the configured database, with all the interfaces that both databases implement.
package database

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/migration"
	"github.com/kith-nearby/kith/internal/node/actoradmin"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/app"
	"github.com/kith-nearby/kith/internal/node/durablestore"
	"github.com/kith-nearby/kith/internal/node/greetings"
	"github.com/kith-nearby/kith/internal/node/invites"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/node/links"
	"github.com/kith-nearby/kith/internal/node/listings"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// DB is store.Database with the interfaces that a node's services declare. Add a new one here,
// so that its users need no type assertion and the compiler checks both databases.
type DB interface {
	store.Database
	actoradmin.Store
	alerts.ArrivalStore
	DeletedFixes
	durablestore.Store
	greetings.Store
	greetings.ReportStore
	invites.Store
	lastknown.Store
	links.Store
	listings.Store
	push.Store
	app.RoomStore
	trackerhome.Store
	ports.TrackerRegions

	ArrivalOf(ctx context.Context, public presence.PublicID) (store.Arrival, error)
	PublicIDs(ctx context.Context, users []presence.UserID) ([]presence.PublicID, error)
	LastRestrictionEnd(ctx context.Context, user presence.UserID, now presence.Millis) (presence.Millis, error)
	RestrictionEnds(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) (map[presence.PublicID]presence.Millis, error)
	SetGreetingRules(greeting.Rules)
	SidesOf(ctx context.Context, users []presence.PublicID) ([]store.Visit, error)
	SOSSenders(ctx context.Context) ([]presence.UserID, error)
	SOSUntried(ctx context.Context, user presence.UserID) (bool, error)
}

var (
	_ DB = (*sqlite.DB)(nil)
	_ DB = (*postgres.DB)(nil)
)

// Metrics returns the collectors that only PostgreSQL has.
func Metrics(db DB) []prometheus.Collector {
	if pg, ok := db.(*postgres.DB); ok {
		return pg.Metrics()
	}
	return nil
}

// commandRows is sqlite.Options.RecentRows for commands. A node's default suits many users
// writing at once, and would take most of the memory of an import.
const commandRows = 1 << 15

// Open opens the database that store.url names.
func Open(ctx context.Context, cfg *config.Config, log *slog.Logger) (DB, error) {
	return open(ctx, cfg, postgres.Options{Logger: log}, commandRows)
}

// Await is Open for a node. It waits for a PostgreSQL server that is down or starting.
// Before it migrates existing tables, it calls admit, unless that is nil.
func Await(ctx context.Context, cfg *config.Config, log *slog.Logger, admit func(context.Context) error) (DB, error) {
	return open(migration.WithAdmission(ctx, admit), cfg, postgres.Options{Logger: log, Wait: true}, 0)
}

func open(ctx context.Context, cfg *config.Config, o postgres.Options, recentRows int) (DB, error) {
	log := o.Logger
	if cfg.Store.Postgres() {
		o.History = postgres.HistoryOptions{URL: cfg.History.URL, ArchiveURL: cfg.History.ArchiveURL, ArchiveAfter: cfg.History.ArchiveAfter}
		db, err := postgres.Open(ctx, cfg.Store.URL, o)
		if err != nil {
			return nil, err
		}
		db.SetGreetingRules(greetings.Rules(cfg))
		log.Info("database", "postgres", db.Name())
		return db, nil
	}
	db, err := openSQLite(ctx, cfg, log, recentRows)
	if err != nil {
		return nil, err
	}
	return db, nil
}

// OpenSQLite opens the SQLite database of the configuration, makes its directory, and says
// which file it is: a wrong folder would otherwise look like an empty node.
func OpenSQLite(ctx context.Context, cfg *config.Config, log *slog.Logger) (*sqlite.DB, error) {
	return openSQLite(ctx, cfg, log, 0)
}

func openSQLite(ctx context.Context, cfg *config.Config, log *slog.Logger, recentRows int) (*sqlite.DB, error) {
	if cfg.Store.Postgres() {
		return nil, errors.New("store.url names PostgreSQL, not an SQLite file")
	}
	path := File(cfg)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("create the data directory: %w; set node.data to a directory that this user can write to", err)
	}
	st, err := sqlite.Open(ctx, path, sqlite.Options{Logger: log, RecentRows: recentRows})
	if err != nil {
		return nil, err
	}
	st.SetGreetingRules(greetings.Rules(cfg))
	o := st.Opened()
	log.Info("database", "file", o.File, "users", o.Users, "new", o.New)
	return st, nil
}

// File is where the configuration has the database.
func File(cfg *config.Config) string {
	path := strings.TrimPrefix(cfg.Store.URL, "sqlite:")
	if !filepath.IsAbs(path) {
		path = filepath.Join(cfg.Node.Data, path)
	}
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}
