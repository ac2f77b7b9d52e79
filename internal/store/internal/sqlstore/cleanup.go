package sqlstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/work/job"
)

// cleanupBatch is the number of rows that a cleanup changes in one transaction.
const cleanupBatch = 1000

// inBatches runs a statement on successive ranges of an indexed key, each in a transaction of its
// own. rows is a table with a WHERE clause, over which the ranges are counted. The statement must
// end in a WHERE clause. Both can use args, from ?3 on.
func (db *DB) inBatches(ctx context.Context, w Write, rows, key, statement string, args ...any) error {
	limit := fmt.Sprintf("SELECT coalesce((SELECT %s FROM %s AND %[1]s > ?1 ORDER BY %[1]s LIMIT 1 OFFSET %[3]d), ?2)", key, rows, cleanupBatch-1)
	inRange := fmt.Sprintf(" AND %s > ?1 AND %[1]s <= ?2", key)
	if statement += inRange; w.Lock == Rows {
		statement += db.skippingLocked(rows + inRange)
	}
	for after, last := int64(-1), int64(0); after != end; after = last {
		if err := db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
			err := tx.QueryRowContext(ctx, limit, append([]any{after, end}, args...)...).Scan(&last)
			if err == nil {
				_, err = tx.ExecContext(ctx, statement, append([]any{after, last}, args...)...)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// expiry describes the rows of a table whose key is below a limit.
type expiry struct {
	table, key string
	before     int64
	also       string // a further condition, starting with AND
	set        string // clears the rows; "" deletes them
}

// unusedGreeting keeps a greeting while a request or a block shows its alias.
const unusedGreeting = ` AND (state <> 1
	OR NOT EXISTS (SELECT 1 FROM request r WHERE r.asker = greeting.asker AND r.asked = greeting.asked)
	AND NOT EXISTS (SELECT 1 FROM request r WHERE r.asker = greeting.asked AND r.asked = greeting.asker)
	AND NOT EXISTS (SELECT 1 FROM blocked b WHERE b.user = greeting.asked AND b.other = greeting.asker AND b.stranger = 0))`

// trimTables removes the expired rows that have no job of their own.
func (db *DB) trimTables(ctx context.Context) error {
	now := job.Clock(ctx)()
	// Commands are dated by the real clock, and the other rows of choice by the node's.
	choicesNow := min(now.UnixMicro(), time.Now().UnixMicro())
	return db.trimExpired(ctx,
		expiry{table: "choice", key: "made", before: choicesNow - choiceRetention.Microseconds()},
		expiry{table: "stranger_quota", key: "expires", before: now.UnixMilli()},
		expiry{table: "greeting", key: "expires", before: now.UnixMilli(), also: unusedGreeting},
		expiry{table: "conversation", key: "expires", before: now.UnixMilli()},
		expiry{table: "match_share", key: "until", before: now.UnixMilli(), also: unusedMatchShare},
		expiry{table: "report", key: "created", before: now.Add(-greeting.ReportRetention).UnixMilli()},
		expiry{table: "introduction", key: "expires", before: now.UnixMilli()},
		expiry{table: "meeting", key: "last_end", before: now.UnixMilli() - int64(poolKept), also: " AND last_end <> 0", set: "last_pool = '', last_end = 0"},
		expiry{table: "former_profile", key: "last", before: now.Add(-model.StrangerIDLife).UnixMilli()})
}

// trimExpired makes one query unless a row has expired. It leaves rows that are being changed to its next call.
func (db *DB) trimExpired(ctx context.Context, all ...expiry) error {
	var probes []string
	var limits []any
	for i, e := range all {
		probes = append(probes, fmt.Sprintf("SELECT %d WHERE (SELECT min(%s) FROM %s WHERE %[2]s < ?%[4]d%s) IS NOT NULL", i, e.key, e.table, i+1, e.also))
		limits = append(limits, e.before)
	}
	found, err := lookUp(ctx, db, func(i *int) []any { return []any{i} }, strings.Join(probes, " UNION ALL "), limits...)
	for _, i := range found {
		e := all[i]
		where, statement := " WHERE "+e.key+" < ?3"+e.also, "DELETE FROM "+e.table
		if e.set != "" {
			statement = "UPDATE " + e.table + " SET " + e.set
		}
		err = errors.Join(err, db.inBatches(ctx, Write{Lock: Rows, Background: true, Unsynced: true}, e.table+where, e.key, statement+where, e.before))
	}
	return err
}
