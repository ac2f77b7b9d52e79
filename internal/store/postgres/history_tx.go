package postgres

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store/internal/pack"
	"github.com/kith-nearby/kith/internal/work/task"
)

type args = []any

// tx is a transaction that queues its statements, so that many share a round trip.
// Destinations are set, and errors returned, by the next flush.
type tx struct {
	ctx    context.Context
	s      *session
	conn   *pgx.Conn
	batch  *pgx.Batch
	reader pack.Reader
}

func (t *tx) exec(sql string, a ...any) { t.batch.Queue(sql, a...) }

func (t *tx) scan(sql string, a args, dest ...any) {
	t.batch.Queue(sql, a...).QueryRow(func(r pgx.Row) error { return r.Scan(dest...) })
}

func (t *tx) each(sql string, a, dest args, row func() error) {
	t.batch.Queue(sql, a...).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, dest, row)
		return err
	})
}

func (t *tx) flush() error {
	batch := t.batch
	if batch.Len() == 0 {
		return nil
	}
	t.batch = &pgx.Batch{}
	t.s.timeout.Reset(t.s.db.o.Timeout)
	return t.conn.SendBatch(t.ctx, batch).Close()
}

// script flushes, and then runs statements without preparing them.
func (t *tx) script(statements ...string) error {
	if err := t.flush(); err != nil {
		return err
	}
	t.s.timeout.Reset(t.s.db.o.Timeout)
	return t.conn.PgConn().Exec(t.ctx, strings.Join(statements, ";")).Close()
}

// waitFor runs work that uses another connection. It keeps t active meanwhile, or the processes
// that wait for its locks would take this one for stalled.
func (t *tx) waitFor(work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(stalledAfter / 5):
			if err := t.script("SELECT 1"); err != nil {
				<-done
				return err
			}
		}
	}
}

// copy flushes, and then stores packs in a table. then is sent with the COPY.
func (t *tx) copy(table string, p *packs, then ...string) error {
	if err := t.flush(); err != nil {
		return err
	}
	t.s.timeout.Reset(t.s.db.o.Timeout)
	sql := strings.Join(append([]string{"COPY " + table + " FROM STDIN (FORMAT binary)"}, then...), ";")
	_, err := t.conn.PgConn().CopyFrom(t.ctx, bytes.NewReader(p.finish()), sql)
	return err
}

// transact adapts do to DB.use and DB.write. It ends the transaction with commit, unless do has ended it.
func transact(do func(*tx) error, commit ...string) func(context.Context, *session) error {
	return func(ctx context.Context, s *session) error {
		return s.native(func(c *pgx.Conn) error {
			t := &tx{ctx: ctx, s: s, conn: c, batch: &pgx.Batch{}}
			for _, statement := range s.begin(readWrite) {
				t.exec(statement)
			}
			if err := do(t); err != nil || t.batch.Len() == 0 && c.PgConn().TxStatus() == 'I' {
				return err
			}
			for _, statement := range commit {
				t.exec(statement)
			}
			return t.flush()
		})
	}
}

// scanOnly returns the body of a transaction that reads one row.
func scanOnly(sql string, a args, dest ...any) func(*tx) error {
	return func(t *tx) error {
		t.scan(sql, a, dest...)
		return nil
	}
}

// execOnly returns the body of a transaction that runs one statement.
func execOnly(sql string, a ...any) func(*tx) error {
	return func(t *tx) error {
		t.exec(sql, a...)
		return nil
	}
}

// indexPlans makes the planner use indexes although the tables have no statistics. A generic
// plan would lock every partition.
const indexPlans = `SELECT set_config('plan_cache_mode', 'force_custom_plan', true), set_config('enable_seqscan', 'off', true),
	set_config('enable_sort', 'off', true), set_config('max_parallel_workers_per_gather', '0', true)`

func planned(do func(*tx) error) func(*tx) error {
	return func(t *tx) error {
		t.exec(indexPlans)
		return do(t)
	}
}

// read runs do on the history server. Each statement has its own snapshot.
func (h *history) read(ctx context.Context, do func(*tx) error) error {
	return h.server.use(ctx, h.pool, transact(planned(do), "COMMIT"))
}

// move runs do under the lock that orders packing, archiving and deleting. Appends do not take it.
func (h *history) move(ctx context.Context, do func(*tx) error) error {
	return h.locked(ctx, exclusive, do)
}

func (h *history) locked(ctx context.Context, mode string, do func(*tx) error) error {
	return h.server.write(ctx, h.pool, transact(planned(func(t *tx) error {
		t.exec(h.server.lockSQL(mode, moveKey))
		return do(t)
	}), durableCommit...))
}

// withLockTimeout repeats an attempt that needs an exclusive table lock, which queries would
// queue behind. attempt must run the statement that it is given first.
func withLockTimeout(ctx context.Context, timeout time.Duration, attempt func(setting string) error) error {
	for wait := 100 * time.Millisecond; ; wait *= 2 {
		err := attempt(fmt.Sprintf("SET LOCAL lock_timeout = %d", timeout.Milliseconds()))
		if !hasCode(err, "55P03") {
			return err
		}
		if wait > 10*time.Second {
			return fmt.Errorf("a history table is in use, perhaps by a backup: %w", err)
		}
		if !task.Pause(ctx, wait) {
			return ctx.Err()
		}
	}
}

// moveExclusively is move for work that drops a partition.
func (h *history) moveExclusively(ctx context.Context, do func(*tx) error) error {
	return withLockTimeout(ctx, 250*time.Millisecond, func(setting string) error {
		return h.move(ctx, func(t *tx) error {
			t.exec(setting)
			return do(t)
		})
	})
}

// runningAppends lists the transactions that hold the append lock: all, or those in $3.
// It terminates those whose client has been silent for $4 milliseconds.
const runningAppends = `SELECT l.virtualtransaction, CASE WHEN a.usename = session_user AND a.wait_event_type = 'Client'
		AND a.state_change < clock_timestamp() - $4 * interval '1 millisecond' THEN pg_terminate_backend(a.pid) END
	FROM pg_locks l JOIN pg_stat_activity a USING (pid)
	WHERE l.locktype = 'advisory' AND a.datname = current_database() AND l.classid::integer = $1 AND l.objid::integer = $2
		AND ($3::text[] IS NULL OR l.virtualtransaction = ANY ($3))`

// awaitAppends returns when the appends that were running have ended, so that all others
// see what was committed before the call. It polls, because appends would wait behind a
// request for their lock.
func (h *history) awaitAppends(ctx context.Context) error {
	var waiting []string
	for wait := time.Millisecond; ; wait = min(2*wait, 250*time.Millisecond) {
		var id string
		var left []string
		if err := h.server.use(ctx, h.pool, transact(func(t *tx) error {
			t.each(runningAppends, args{h.server.schema, appendKey, waiting, h.stalled.Milliseconds()}, args{&id, nil}, func() error {
				left = append(left, id)
				return nil
			})
			return nil
		}, "COMMIT")); err != nil || len(left) == 0 {
			return err
		}
		if !task.Pause(ctx, wait) {
			return ctx.Err()
		}
		waiting = left
	}
}

func (t *tx) readExpiry(e *expiry) {
	t.scan("SELECT expiry, expiry_revision FROM history_state", nil, (*int64)(&e.before), &e.revision)
}

func (t *tx) nextRevision(revision *int64) {
	t.scan("SELECT nextval('history_revision')", nil, revision)
}
