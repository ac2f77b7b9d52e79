package postgres

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// Facts describes a server and the store on it.
type Facts struct {
	Name           string // host:port/database
	Version        int    // major version
	ReadOnly       bool
	MayCreate      bool // this role may create tables in the schema
	Durable        bool // fsync is on
	LogsParameters bool // the server logs the parameters of statements, and this role cannot prevent it
	Standbys       int
	Synchronous    bool // commits wait for a standby
	StandbyMissing bool // and none confirms them
	Pooled         bool // the URL names a pooler
	MaxConnections int  // available to this role
	Connections    int  // that one node opens at most

	Schema, NewestSchema int               // 0 = no tables yet
	ID                   []byte            // the secret "database"; nil = none yet
	Leases               map[string]string // holders of unexpired leases, by name

	Store, History store.SchemaStatus // of the tables at this address
	Defects        []string           // how their objects differ from what Open needs, each with its remedy
}

const serverFacts = `SELECT current_setting('server_version_num')::integer / 10000,
	current_setting('transaction_read_only')::boolean,
	has_schema_privilege(current_schema(), 'CREATE'),
	current_setting('fsync')::boolean,
	(SELECT count(*) FROM pg_stat_replication),
	current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local'),
	` + lacksStandby + `,
	least(current_setting('max_connections')::integer - current_setting('superuser_reserved_connections')::integer,
		(SELECT least(nullif(rolconnlimit, -1), nullif(datconnlimit, -1)) FROM pg_roles, pg_database
			WHERE rolname = session_user AND NOT rolsuper AND datname = current_database()))`

// Inspect connects as Open does, but changes nothing. If no host is writable, it describes a read-only one.
func Inspect(ctx context.Context, address string) (Facts, error) {
	f, err := inspect(ctx, address, false)
	if hasCode(err, codeReadOnly) {
		return inspect(ctx, address, true)
	}
	return f, err
}

func inspect(ctx context.Context, address string, acceptReadOnly bool) (Facts, error) {
	db, err := newDB(address, Options{})
	if err != nil {
		return Facts{}, err
	}
	defer func() { _ = db.Close() }()
	db.awaitAddresses(ctx)
	db.acceptReadOnly = acceptReadOnly
	f := Facts{Connections: db.pool.size + db.control.size + db.historyPool.size + db.appendPool.size, Leases: map[string]string{}}
	if err = db.findSchema(ctx); err == nil {
		err = db.use(ctx, db.control, func(ctx context.Context, s *session) error {
			f.Name, f.Pooled = db.Name(), s.pooled
			exposed := "SELECT " + logsParameters + " AND NOT " + s.mayHideParameters()
			if err := s.conn.QueryRowContext(ctx, exposed).Scan(&f.LogsParameters); err != nil {
				return err
			}
			lacks, err := db.readShortfall(ctx, s.conn)
			if err != nil {
				return err
			}
			if err = f.read(ctx, s.conn); hasCode(mapped(err), codeDenied) {
				return cmp.Or(lacks.err(), err)
			}
			f.Defects = slices.Concat(lacks.essential, lacks.others, f.Defects)
			return err
		})
	}
	if err != nil {
		return Facts{}, fmt.Errorf("PostgreSQL database %s: %w%s", db.config.Database, err, advice(err))
	}
	return f, nil
}

// checkVacant returns the error with which the first migration would fail on another application's table.
func checkVacant(ctx context.Context, conn *sql.Conn) error {
	for _, table := range append([]string{"history"}, loadedTables...) {
		var exists bool
		if err := conn.QueryRowContext(ctx, "SELECT "+hasTable, table).Scan(&exists); err != nil {
			return err
		}
		if exists {
			return &serverError{"42P07", fmt.Sprintf("relation %q already exists", table)}
		}
	}
	return nil
}

func (f *Facts) read(ctx context.Context, conn *sql.Conn) error {
	err := conn.QueryRowContext(ctx, serverFacts).Scan(&f.Version, &f.ReadOnly, &f.MayCreate, &f.Durable, &f.Standbys, &f.Synchronous, &f.StandbyMissing, &f.MaxConnections)
	if err != nil {
		return err
	}
	f.StandbyMissing = f.StandbyMissing && f.Synchronous && !f.ReadOnly
	e, err := examine(ctx, conn)
	if err != nil {
		return err
	}
	f.Defects = e.findings()
	if f.History, err = historySchema.status(ctx, conn); err != nil {
		return err
	}
	f.Store, err = storeSchema.status(ctx, conn)
	if f.Schema, f.NewestSchema = f.Store.Version, f.Store.Newest; err != nil || f.Store.Refusal != nil {
		return err
	}
	if f.Schema == 0 {
		if err := checkVacant(ctx, conn); err != nil {
			if version, _ := storeSchema.version(ctx, conn); version <= 0 { // else a node has just migrated
				return err
			}
		}
		return nil
	}
	if err := conn.QueryRowContext(ctx, "SELECT (SELECT value FROM secret WHERE name = 'database')").Scan(&f.ID); err != nil {
		return err
	}
	return sqlstore.ScanMap(ctx, conn, f.Leases, "SELECT name, holder FROM lease WHERE expires > "+dialect.NowMillis)
}
