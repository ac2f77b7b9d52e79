package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/presence"
)

// Source is a store to copy from. *sqlite.DB implements it and documents the methods.
type Source interface {
	DumpTable(ctx context.Context, table string, columns []string, each func(row []any) error) error
	DumpHistory(ctx context.Context, each func(presence.UserID, store.HistoryRow) error) (damaged int, err error)
	LastID(ctx context.Context, table string) (int64, error)
}

// Loaded is the result of Load.
type Loaded struct {
	Users, Friendships, Rooms, Fixes int
	Damaged                          int  // fixes that the source could not read
	Already                          bool // the database held exactly this data before
}

// Errors of Load.
var (
	ErrNotEmpty = errors.New("the target already holds other data: use an empty database")
	ErrInUse    = errors.New("a node is connected to the target: stop it first")
)

// loadedTables lists the tables that Load fills, in order.
var loadedTables = func() (all []string) {
	for _, t := range sqlstore.TablesIn(sqlstore.InBoth) {
		if !t.Local {
			all = append(all, t.Name)
		}
	}
	return append(all, "old_history")
}()

// loadChunk is the number of rows per COPY and per call of progress. A chunk ends early once it
// has loadChunkBytes of binary values, such as the states of actors.
const loadChunk, loadChunkBytes = 10_000, 32 << 20

// Load copies all of a source into a database without users, reads it back and compares
// checksums. It uses one transaction, so it can be repeated after any failure. progress
// is called with the step, such as "copying history", and the rows done in it.
// History is loaded into old_history, and converted before its first use.
func (db *DB) Load(ctx context.Context, from Source, progress func(step string, rows int)) (Loaded, error) {
	l := loader{from: from, progress: progress}
	if err := db.history.read(ctx, scanOnly("SELECT EXISTS (SELECT FROM history_erased)", nil, &l.erased)); err != nil {
		return l.result, err
	}
	err := db.use(ctx, db.pool, func(ctx context.Context, s *session) error {
		if err := awaitSoleUse(ctx, s); err != nil {
			return err
		}
		s.timeout.Stop()
		return s.native(func(c *pgx.Conn) error {
			// The name exempts it from eviction, and the lock makes starting nodes wait.
			opening := append(s.begin(readWrite), noTimeouts, "SET LOCAL application_name = 'kith move'", db.lockSQL(exclusive, migrationKey))
			if _, err := c.Exec(ctx, strings.Join(opening, ";")); err != nil {
				return err
			}
			l.conn = c
			return l.run(ctx)
		})
	})
	if err == nil {
		_, _, err = db.history.readPhase(ctx, 0)
	}
	return l.result, err
}

// awaitSoleUse fails if a node uses the store. A node behind a pooler shows only by the lease
// that all nodes renew. After a process has exited, its connections get two seconds to close,
// and its lease seven to expire.
func awaitSoleUse(ctx context.Context, s *session) error {
	for attempt := range 70 {
		var connected, leased bool
		err := s.QueryRowContext(ctx, `SELECT EXISTS (SELECT FROM pg_stat_activity WHERE `+sameStore+` AND application_name <> ?),
			EXISTS (SELECT FROM lease WHERE name = 'deployment' AND expires > `+dialect.NowMillis+`)`, s.db.applicationName()).Scan(&connected, &leased)
		if err != nil || !connected && !leased {
			return err
		}
		if connected && attempt >= 20 {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	return ErrInUse
}

type loader struct {
	conn     *pgx.Conn
	from     Source
	progress func(step string, rows int)
	result   Loaded
	erased   bool // the target ignores the fixes of some ids
}

func (l *loader) run(ctx context.Context) error {
	r := &l.result
	// A database that has data is only compared.
	if err := l.conn.QueryRow(ctx, `SELECT $1 OR EXISTS (SELECT FROM "user") OR EXISTS (SELECT FROM event) OR EXISTS (SELECT FROM erasing)
		OR EXISTS (SELECT FROM durable_actor)`, l.erased).Scan(&r.Already); err != nil {
		return err
	}
	if !r.Already { // a node that has only started leaves counters, secrets and webhooks
		if _, err := l.conn.Exec(ctx, "DELETE FROM counter; DELETE FROM secret; DELETE FROM webhook; DELETE FROM lease; UPDATE store_history SET phase = 1, next_user = 0"); err != nil {
			return err
		}
	}
	rows := map[string]int{}
	for _, table := range loadedTables {
		want, err := l.copyTable(ctx, table)
		if err != nil {
			return err
		}
		got, err := l.readBack(ctx, table)
		switch {
		case err != nil:
			return err
		case got != want && r.Already:
			return ErrNotEmpty
		case got != want:
			return fmt.Errorf("verification failed: table %s differs from the source (%d rows, source %d)", table, got.rows, want.rows)
		}
		rows[table] = got.rows
	}
	r.Users, r.Friendships, r.Rooms, r.Fixes = rows["user"], rows["friendship"]/2, rows["room"], rows["old_history"]
	if err := l.continueTenures(ctx); err != nil {
		return err
	}
	_, err := l.conn.Exec(ctx, strings.Join(durableCommit, ";"))
	return err
}

// continueTenures sets the sequence of tenures from the counter that SQLite uses instead.
func (l *loader) continueTenures(ctx context.Context) error {
	var last int64
	err := l.conn.QueryRow(ctx, "SELECT coalesce(max(value), 0) FROM counter WHERE name = 'tenure'").Scan(&last)
	if err == nil && last > 0 {
		_, err = l.conn.Exec(ctx, raiseSequence("durable_tenure", last))
	}
	return err
}

// copyTable returns the checksum of the source's rows, and copies them if the target was empty.
func (l *loader) copyTable(ctx context.Context, table string) (sum checksum, err error) {
	name := pgx.Identifier{table}
	var columns []string
	if err := l.conn.QueryRow(ctx, `SELECT array_agg(attname::text ORDER BY attnum) FROM pg_attribute
		WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped`, name.Sanitize()).Scan(&columns); err != nil {
		return sum, err
	}
	var chunk [][]any
	var chunkBytes int
	flush := func() (err error) {
		step := "reading "
		if !l.result.Already {
			step = "copying "
			_, err = l.conn.CopyFrom(ctx, name, columns, pgx.CopyFromRows(chunk))
		}
		chunk, chunkBytes = nil, 0
		l.progress(step+strings.TrimPrefix(table, "old_"), sum.rows)
		return err
	}
	if err := l.dump(ctx, table, columns, func(row []any) error {
		for i, v := range row {
			switch v := v.(type) {
			case string:
				row[i] = sqlstore.CleanText(v)
			case []byte:
				chunkBytes += len(v)
				if v == nil { // SQLite's driver returns an empty blob as nil, which pgx would store as NULL
					row[i] = []byte{}
				}
			}
		}
		sum.add(row)
		if chunk = append(chunk, row); len(chunk) == loadChunk || chunkBytes >= loadChunkBytes {
			return flush()
		}
		return nil
	}); err != nil {
		return sum, err
	}
	if err := flush(); err != nil || l.result.Already {
		return sum, err
	}
	last, err := l.from.LastID(ctx, table)
	if err == nil && last > 0 { // ids of deleted rows stay used (S1)
		_, err = l.conn.Exec(ctx, fmt.Sprintf("ALTER TABLE %s ALTER id RESTART WITH %d", name.Sanitize(), last+1))
	}
	return sum, err
}

func (l *loader) dump(ctx context.Context, table string, columns []string, each func([]any) error) (err error) {
	if table != "old_history" {
		return l.from.DumpTable(ctx, table, columns, each)
	}
	orNull := func(v float32) any {
		if presence.IsSet(v) {
			return v
		}
		return nil
	}
	l.result.Damaged, err = l.from.DumpHistory(ctx, func(user presence.UserID, r store.HistoryRow) error {
		f := &r.Fix
		return each([]any{
			int64(user), int64(f.TS), int64(f.Seq), int64(f.Stamp()), f.At.Lat, f.At.Lng,
			orNull(f.Accuracy), orNull(f.Altitude), orNull(f.Speed), orNull(f.Heading), orNull(f.Battery), f.Sent != 0, f.Mock, string(r.Device),
		})
	})
	return err
}

func (l *loader) readBack(ctx context.Context, table string) (sum checksum, err error) {
	rows, err := l.conn.Query(ctx, "SELECT * FROM "+pgx.Identifier{table}.Sanitize())
	if err != nil {
		return sum, err
	}
	defer rows.Close()
	for rows.Next() {
		row, err := rows.Values()
		if err != nil {
			return sum, err
		}
		if sum.add(row); sum.rows%loadChunk == 0 {
			l.progress("verifying "+strings.TrimPrefix(table, "old_"), sum.rows)
		}
	}
	return sum, rows.Err()
}

// checksum covers every value of a table and does not depend on the order of rows.
type checksum struct {
	rows int
	hash uint64
}

func (c *checksum) add(row []any) {
	c.rows++
	c.hash += xxhash.Sum64(fmt.Appendf(nil, "%#v", row))
}
