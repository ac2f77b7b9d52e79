package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/domain/privilege"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
)

// privilegesEvery is how often a node looks for revoked privileges.
const privilegesEvery = 5 * time.Second

// missingPrivileges follows withObjects, and returns one row for each remedy. Rows that are not
// essential concern only the daily partitions of history, or the skipping of lost user ids. An identity's
// sequence and a trigger's function are used without a privilege, but Kith also reads and sets that
// of user ids (G16), rev_reserved and rev_pages. $1 says that history has its own server, so that every start reads it.
const missingPrivileges = `, missing (kind, name, identifier, privileges, essential, owner, stray) AS (
		SELECT kind, name, identifier, CASE
			WHEN name IN ('user_id_seq', 'rev_reserved', 'rev_pages') THEN CASE WHEN NOT has_sequence_privilege(oid, 'USAGE, SELECT') THEN 'USAGE, UPDATE'
				WHEN NOT has_sequence_privilege(oid, 'UPDATE') THEN 'UPDATE' END
			WHEN daily OR variant IN ('view', 'identity', 'trigger') THEN NULL
			WHEN kind = 'FUNCTION' THEN CASE WHEN NOT has_function_privilege(oid, 'EXECUTE') THEN 'EXECUTE' END
			WHEN kind = 'SEQUENCE' THEN CASE WHEN NOT has_sequence_privilege(oid, 'USAGE, UPDATE') THEN 'USAGE' END
			ELSE (SELECT string_agg(p, ', ') FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p
				WHERE (p = 'SELECT' OR name NOT IN ('kith_version', 'history_version')) AND NOT has_table_privilege(oid, p))
			END, CASE name WHEN 'user_id_seq' THEN $1::boolean AND NOT has_sequence_privilege(oid, 'USAGE, SELECT') ELSE true END,
			NULL::oid, ` + isStray + ` FROM objects, heir WHERE own
		UNION ALL SELECT kind, name, identifier, 'ownership', false, owner, ` + isStray + ` FROM objects, heir
			WHERE own AND (daily OR name = 'history_pack') AND NOT pg_has_role(owner, 'USAGE')
		UNION ALL SELECT 'SCHEMA', nspname, quote_ident(nspname), p, p = 'USAGE', NULL, false FROM namespace, unnest('{USAGE,CREATE}'::text[]) p
			WHERE NOT has_schema_privilege(oid, p) AND (p = 'USAGE' OR EXISTS (SELECT FROM objects WHERE own AND name = 'history_pack'))
		UNION ALL SELECT 'DATABASE', current_database(), quote_ident(current_database()), 'CONNECT', true, NULL, false
			WHERE NOT has_database_privilege(current_database(), 'CONNECT')
		UNION ALL SELECT 'FUNCTION', proname, oid::regprocedure::text, 'EXECUTE', true, NULL, false FROM pg_proc
			WHERE proname = 'pg_logical_emit_message' AND proargtypes[2] = 'text'::regtype AND NOT has_function_privilege(oid, 'EXECUTE'))
	SELECT essential, format('role %s lacks %s %s %s %s: %s', current_user, privileges, CASE WHEN owner IS NULL THEN 'on' ELSE 'of' END,
		lower(kind), string_agg(name, ', ' ORDER BY name), CASE
			WHEN stray THEN format('run kith migrate as the administrator, which makes %s the owner', (TABLE heir)::regrole)
			WHEN owner IS NOT NULL THEN format('make it the owner, or a member of %s', owner::regrole)
			ELSE format('run GRANT %s ON %s %s TO %I', privileges, kind, string_agg(identifier, ', ' ORDER BY name), current_user) END) || CASE
			WHEN essential THEN ''
			WHEN kind = 'SEQUENCE' THEN '; until then, creating users can fail after a restore or a failover'
			ELSE '; until then, packing or retention of history fails' END
	FROM missing WHERE privileges IS NOT NULL GROUP BY essential, kind, privileges, owner, stray ORDER BY 1 DESC, 2`

// shortfall describes the privileges that a role lacks, each with its remedy.
type shortfall struct {
	essential []string // calls fail without them
	others    []string // a node runs without them; each text says what fails
}

func (db *DB) readShortfall(ctx context.Context, conn *sql.Conn) (s shortfall, err error) {
	// Without USAGE, the schema is no longer the current one.
	query := withObjects(fmt.Sprint(uint32(db.schema)), "false") + missingPrivileges
	err = sqlstore.ScanAll(ctx, conn, func(rows *sql.Rows) error {
		var essential bool
		var text string
		err := rows.Scan(&essential, &text)
		if essential {
			s.essential = append(s.essential, text)
		} else {
			s.others = append(s.others, text)
		}
		return err
	}, query, db.history != nil && db.history.server != db)
	return s, err
}

// denial is an error that lists missing privileges.
type denial string

func (d denial) Error() string      { return string(d) }
func (denial) Is(target error) bool { return target == privilege.ErrMissing }

// err returns a denial, or nil if no essential privilege is missing.
func (s shortfall) err() error {
	if len(s.essential) == 0 {
		return nil
	}
	return denial(strings.Join(s.essential, "; "))
}

// privilegeLoop keeps db.denied current, and logs each change. prefix names the database.
func (db *DB) privilegeLoop(prefix string) {
	var known []string
	j := job.Job{Name: "privileges", Failure: "store: cannot check the role's privileges", Every: privilegesEvery}
	j.Run(db.life, db.o.Logger, job.Periodic(func(ctx context.Context) error {
		found, err := readConn(ctx, db, db.control, db.readShortfall)
		all := slices.Concat(found.essential, found.others)
		if err != nil || slices.Equal(all, known) {
			return err
		}
		var denied *error
		if err := found.err(); err != nil {
			denied = new(fmt.Errorf("%s%w", prefix, err))
		}
		db.denied.Store(denied)
		if known = all; len(all) == 0 {
			db.o.Logger.Info("store: " + prefix + "the role has all privileges again")
		}
		for _, text := range all {
			db.o.Logger.Error("store: a database privilege is missing", "err", prefix+text)
		}
		return nil
	}))
}

// knownDenial returns what privilegeLoop has last found in the store and in history.
func (db *DB) knownDenial() error {
	for _, server := range [...]*DB{db, db.history.server} {
		if err := server.denied.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// noteDenial logs a call that has failed for a missing privilege. In a schema that the role may not
// use, PostgreSQL reports tables and functions as undefined, so that error is replaced.
func (db *DB) noteDenial(err error) error {
	if denied := db.denied.Load(); denied != nil && hasCode(err, "42P01", "42883") {
		return *denied
	}
	if hasCode(err, codeDenied) {
		if skipped, ok := db.denials.Allow(struct{}{}, time.Now()); ok {
			db.o.Logger.Error("store: PostgreSQL has denied a call; run kith doctor", "err", err, "skipped", skipped)
		}
	}
	return err
}
