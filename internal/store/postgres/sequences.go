package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/store/internal/catalog"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// holder is an expression for values that a sequence has issued. key leads an index of the table.
type holder struct{ table, value, key string }

// holders lists where the values of a sequence are stored. Without an entry, that is the column
// whose default it is. history_pack has no revision that history_bucket lacks.
var holders = map[string][]holder{
	"user_id_seq":                {{`"user"`, "id", "id"}, {"erasing", `"user"`, `"user"`}, {"history_erased", `"user"`, `"user"`}},
	"friend_pending_version_seq": {{"friend_pending", "version", `"user"`}, {"friend_list", "version", `"user"`}},
	"durable_tenure":             {{"durable_actor", "tenure", "id"}},
	"rev_reserved":               {}, // it catches up by itself
	"rev_pages":                  {}, // any value is valid
	"history_revision": {
		{"history_state", "greatest(closed, expiry_revision)", "id"},
		{"history_fresh", "revision", `"user"`},
		{"history_packing", "next_revision", "bucket"},
		{"history_bucket", "greatest(packed, archived, failed)", "day"},
		{"history_deletion", "revision", `"user"`},
		{"history_garbage", "failed", "key"},
	},
}

// sampleRows is how many rows of a table are compared with a sequence that no index follows.
const sampleRows = 2000

// highest returns an expression for the highest stored value of a sequence.
func (e *examination) highest(sequence catalog.Object, exact bool) string {
	all, listed := holders[sequence.Name]
	if !listed {
		all = []holder{{sequence.Table, sequence.Shape, sequence.Shape}}
	}
	values := []string{"0"}
	for _, h := range all {
		switch {
		case strings.HasPrefix(h.table, "history_") && !e.hasHistory: // history.link covers a separate server
		case exact || h.value == h.key:
			values = append(values, fmt.Sprintf("(SELECT max(%s) FROM %s)", h.value, h.table))
		default:
			values = append(values, fmt.Sprintf("(SELECT max(v) FROM (SELECT %s FROM %s ORDER BY %s DESC LIMIT %d) sample (v))", h.value, h.table, h.key, sampleRows))
		}
	}
	return "greatest(" + strings.Join(values, ", ") + ")"
}

// lastIssued is right also after RESTART, unlike pg_sequence_last_value.
func lastIssued(sequence string) string {
	return "(SELECT last_value - (NOT is_called)::integer FROM " + sequence + ")"
}

// lagging returns the highest stored value of each sequence that is below it. Sequences
// are read after the statement's snapshot is taken, so running nodes cannot cause a false alarm.
func (e *examination) lagging(ctx context.Context, conn *sql.Conn, exact bool) (map[string]int64, error) {
	var rows []string
	for _, s := range e.sequences {
		rows = append(rows, fmt.Sprintf("('%s', %s, %s)", s.Name, e.highest(s, exact), lastIssued(s.Name)))
	}
	found := map[string]int64{}
	if len(rows) == 0 {
		return found, nil
	}
	return found, sqlstore.ScanMap(ctx, conn, found, "SELECT name, stored FROM (VALUES "+strings.Join(rows, ", ")+") s (name, stored, issued) WHERE stored > issued")
}

// checkSequences skips those that this role may not read. Inserting rows does not need that right.
func (e *examination) checkSequences(ctx context.Context, conn *sql.Conn) error {
	var readable string
	if err := conn.QueryRowContext(ctx, `SELECT coalesce(string_agg(relname, ' '), '') FROM pg_sequence JOIN pg_class ON oid = seqrelid
		WHERE relnamespace = `+currentSchema+` AND has_sequence_privilege(seqrelid, 'SELECT')`).Scan(&readable); err != nil {
		return err
	}
	e.sequences = slices.DeleteFunc(e.sequences, func(s catalog.Object) bool { return !slices.Contains(strings.Fields(readable), s.Name) })
	found, err := e.lagging(ctx, conn, false)
	e.noteLagging(found)
	return err
}

func (e *examination) noteLagging(found map[string]int64) {
	for _, s := range e.sequences {
		if s.State = behind; found[s.Name] > 0 && !slices.Contains(e.defects, s) {
			e.defects = append(e.defects, s)
		}
	}
}

// raiseSequence returns the statements that make a sequence continue in order after stored. ALTER
// SEQUENCE blocks nextval until the commit, so setval cannot undo what a running node has just issued.
func raiseSequence(name string, stored int64) string {
	return fmt.Sprintf("ALTER SEQUENCE %s INCREMENT 1 CACHE 1; SELECT setval('%[1]s', %d) WHERE %[2]d > %s", name, stored, lastIssued(name))
}

// raiseVersionIDs lets a migration be recorded in a copy without sequences, which is checked only
// afterwards. The caller holds the migration lock.
func (s schema) raiseVersionIDs(ctx context.Context, conn *sql.Conn, version int) (err error) {
	if version > 0 { // else there is no table yet
		_, err = conn.ExecContext(ctx, "SELECT setval(pg_get_serial_sequence($1, 'id'), max(id)) FROM "+s.versionTable, s.versionTable)
	}
	return err
}
