package postgres

// pg_dump takes its snapshot first and locks the tables afterwards. A table that is truncated
// in between, or dropped and created again, is empty in a dump that succeeds. Rows are therefore
// deleted, no table's name is reused, and the one TRUNCATE makes such a dump fail (G9).

// errBackup has the code of a lock timeout, so that withLockTimeout repeats the attempt.
var errBackup = &serverError{"55P03", "pg_dump or a transaction on a standby is running"}

// backupRunning finds a dump that may not have its locks yet, and standbys that report a
// snapshot from before transaction $1. Locks on a standby are not visible here.
const backupRunning = `SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'pg_dump')
	OR EXISTS (SELECT FROM (SELECT backend_xmin FROM pg_stat_replication UNION ALL SELECT xmin FROM pg_replication_slots WHERE active) s (oldest)
		WHERE age(oldest) >= age(nullif($1::text, '')::xid))`

// yieldToBackups flushes t, and fails if removing a table would make a running dump fail.
// It waits for standbys only if since, a transaction id, is not empty.
func (t *tx) yieldToBackups(since string) error {
	var running bool
	t.scan(backupRunning, args{since}, &running)
	if err := t.flush(); err != nil || !running {
		return err
	}
	return errBackup
}
