package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// connState is what is known about one connection.
type connState struct {
	pooled       bool // each transaction may run in another server session (G7)
	badDefaults  bool // pooled, and the role's settings do not suit a statement outside a transaction
	asyncCommit  bool // pooled, and a commit outside a transaction would not be flushed
	unreplicated bool // the server gave up waiting for the standby during the current call

	version    int       // server_version_num
	configured time.Time // when configure last ran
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

const probeSession = `SELECT pg_backend_pid(), current_setting('transaction_read_only'), current_setting('search_path'), current_setting('server_version_num')`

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
	state.version, _ = strconv.Atoi(string(row[3])) // always a number
	if path, ok := db.config.RuntimeParams["search_path"]; ok && state.pooled && path != string(row[2]) {
		return errSearchPath
	}
	return nil
}

const currentSchema = "(SELECT oid FROM pg_namespace WHERE nspname = current_schema())"

// applicationName identifies the store and this handle in pg_stat_activity.
func (db *DB) applicationName() string { return fmt.Sprintf("kith %d %s", uint32(db.schema), db.id) }

// flushedCommit is synchronous_commit without its value "off" (G18). It gives "local" instead of "on",
// or a standby that the operator chose not to wait for could stop all writes.
const flushedCommit = "coalesce(nullif(current_setting('synchronous_commit'), 'off'), 'local')"

// logsParameters is true if the server writes the parameters of some successful statements to its log.
const logsParameters = `(current_setting('log_parameter_max_length') <> '0' AND (current_setting('log_statement') IN ('mod', 'all')
	OR current_setting('log_min_duration_statement') <> '-1' OR current_setting('log_min_duration_sample') <> '-1'
	OR current_setting('log_transaction_sample_rate')::float8 > 0))`

// mayHideParameters returns the condition that the role may set log_parameter_max_length.
func (c *connState) mayHideParameters() string {
	if c.version < 150000 { // privileges on parameters came with PostgreSQL 15
		return "current_setting('is_superuser')::boolean"
	}
	return "has_parameter_privilege('log_parameter_max_length', 'SET')"
}

// overrides returns one statement that replaces the settings of the role and the server: for the
// transaction behind a pooler, and otherwise for the session. It skips settings that the server's
// version lacks, or that the role may not change. Warnings must reach the client for G5.
func (db *DB) overrides(c *connState) string {
	return fmt.Sprintf(`SELECT count(set_config(name, value, %t)) FROM (VALUES
		('application_name', concat('kith ', `+currentSchema+`, ' %s')), ('client_min_messages', 'warning'), ('jit', 'off'),
		('statement_timeout', '%[3]d'), ('idle_in_transaction_session_timeout', '%[3]d'),
		('lock_timeout', '0'), ('transaction_timeout', '0'), ('idle_session_timeout', '0'),
		('synchronous_commit', `+flushedCommit+`),
		('log_parameter_max_length_on_error', '0'), ('log_parameter_max_length', CASE WHEN %[4]s THEN '0' END)
	) setting (name, value) WHERE value IS NOT NULL AND current_setting(name, true) IS NOT NULL`,
		c.pooled, db.id, db.o.Timeout.Milliseconds(), c.mayHideParameters())
}

// sessionSettings configures a direct connection. It turns sequential scans off because
// every frequent query has an index, and a plan cached while a table was small would be
// kept until the next ANALYZE. No plan is cached behind a pooler.
// RESET uncovers the server's synchronous_commit, which an earlier call has overridden.
const sessionSettings = `SET default_transaction_isolation = 'read committed'; SET enable_seqscan = off;
	SET tcp_keepalives_idle = 30; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3; RESET synchronous_commit;`

// unsuitableDefaults is true if even a read needs the overrides.
const unsuitableDefaults = `current_setting('default_transaction_isolation') <> 'read committed' OR current_setting('client_min_messages') = 'error'
	OR current_setting('lock_timeout') <> '0' OR current_setting('statement_timeout') <> '0'
	OR current_setting('log_parameter_max_length_on_error') <> '0'`

// configure applies the settings to a direct connection. Behind a pooler, it only notes which
// statements need a transaction to carry them (G7).
func (db *DB) configure(ctx context.Context, c *pgconn.PgConn) error {
	state := stateOf(c)
	if state.pooled {
		results, err := c.Exec(ctx, "SELECT current_setting('synchronous_commit') = 'off', "+unsuitableDefaults+
			" OR "+logsParameters+" AND "+state.mayHideParameters()).ReadAll()
		if err != nil {
			return err
		}
		row := results[0].Rows[0]
		state.asyncCommit, state.badDefaults = string(row[0]) == "t", string(row[1]) == "t"
	} else if err := c.Exec(ctx, sessionSettings+db.overrides(state)).Close(); err != nil {
		return err
	}
	state.configured = time.Now()
	return nil
}

// reconfigure repeats configure now and then, because a connection outlives a reload of the server's configuration.
func (s *session) reconfigure(ctx context.Context) error {
	if time.Since(s.configured) < cmp.Or(s.db.o.settingsFor, 10*time.Second) {
		return nil
	}
	return s.native(func(c *pgx.Conn) error { return s.db.configure(ctx, c.PgConn()) })
}

// noTimeouts prepares a transaction for work that takes as long as the data needs.
const noTimeouts = "SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL enable_seqscan = on"
