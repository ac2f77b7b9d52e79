package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// connState is what is known about one connection.
type connState struct {
	pooled       bool // each transaction may run in another server session (G7)
	badDefaults  bool // pooled, and the role's settings do not suit a statement outside a transaction
	unreplicated bool // the server gave up waiting for the standby during the current call
}

const stateKey = "kith"

func stateOf(c *pgconn.PgConn) *connState {
	state, ok := c.CustomData()[stateKey].(*connState)
	if !ok {
		state = &connState{}
		c.CustomData()[stateKey] = state
	}
	return state
}

const probeSession = `SELECT pg_backend_pid(), current_setting('transaction_read_only'), current_setting('search_path'),
	current_setting('default_transaction_isolation') <> 'read committed' OR current_setting('client_min_messages') = 'error'
		OR current_setting('lock_timeout') <> '0' OR current_setting('statement_timeout') <> '0'`

var errSearchPath = errors.New("the pooler does not pass search_path on: remove it from the URL, and use ALTER ROLE NAME SET search_path = SCHEMA")

// probe rejects a read-only server and detects a pooler, which announces a process id of its own making.
func (db *DB) probe(ctx context.Context, c *pgconn.PgConn) error {
	results, err := c.Exec(ctx, probeSession).ReadAll()
	if err != nil {
		return err
	}
	row, state := results[0].Rows[0], stateOf(c)
	if string(row[1]) == "on" && !db.acceptReadOnly {
		return errReadOnly
	}
	state.pooled = string(row[0]) != strconv.FormatUint(uint64(c.PID()), 10)
	state.badDefaults = state.pooled && string(row[3]) == "t"
	if path, ok := db.config.RuntimeParams["search_path"]; ok && state.pooled && path != string(row[2]) {
		return errSearchPath
	}
	return nil
}

const currentSchema = "(SELECT oid FROM pg_namespace WHERE nspname = current_schema())"

// applicationName identifies the store and this handle in pg_stat_activity.
func (db *DB) applicationName() string { return fmt.Sprintf("kith %d %s", uint32(db.schema), db.id) }

// overrides returns one statement that replaces the settings of the role and the server,
// for the session or the transaction. It skips settings that the server's version lacks.
// Warnings must reach the client for G5.
func (db *DB) overrides(local bool) string {
	return fmt.Sprintf(`SELECT count(set_config(name, value, %t)) FROM (VALUES
		('application_name', concat('kith ', `+currentSchema+`, ' %s')), ('client_min_messages', 'warning'), ('jit', 'off'),
		('statement_timeout', '%[3]d'), ('idle_in_transaction_session_timeout', '%[3]d'),
		('lock_timeout', '0'), ('transaction_timeout', '0'), ('idle_session_timeout', '0')
	) setting (name, value) WHERE current_setting(name, true) IS NOT NULL`, local, db.id, db.o.Timeout.Milliseconds())
}

// sessionSettings configures a direct connection. It turns sequential scans off because
// every frequent query has an index, and a plan cached while a table was small would be
// kept until the next ANALYZE. No plan is cached behind a pooler.
func (db *DB) sessionSettings() string {
	return `SET default_transaction_isolation = 'read committed'; SET enable_seqscan = off;
		SET tcp_keepalives_idle = 30; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3;` + db.overrides(false)
}

// noTimeouts prepares a transaction for work that takes as long as the data needs.
const noTimeouts = "SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL enable_seqscan = on"
