package sqlite

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
)

// PartialSuffix is appended to the name of the target while Backup or Restore writes it.
const PartialSuffix = ".partial"

// Backup writes a verified snapshot of a database to a new file. A node may be using the
// database; the snapshot has every transaction committed before the call.
func Backup(ctx context.Context, database, to string) error {
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("%s exists; choose another name", to)
	}
	return copyVerified(ctx, database, to, func() error { return nil })
}

// copyVerified copies a database, checks and flushes the copy, calls makeRoom, and only then
// gives the copy its final name.
func copyVerified(ctx context.Context, from, to string, makeRoom func() error) error {
	if _, err := os.Stat(from); err != nil {
		return err
	}
	partial := to + PartialSuffix
	if made, err := create(partial); err != nil {
		return err
	} else if !made {
		return fmt.Errorf("%s exists; remove it unless another copy is running", partial)
	}
	defer os.Remove(partial)
	source, err := sql.Open("sqlite", fileURL(from, url.Values{"mode": {"ro"}, "_busy_timeout": {"5000"}}))
	if err != nil {
		return err
	}
	_, err = source.ExecContext(ctx, "VACUUM INTO ?", fileURL(partial, nil))
	if err = errors.Join(err, source.Close()); err != nil {
		return fmt.Errorf("copy %s: %w; check that it is a complete Kith database and that the disk has room", from, err)
	}
	if err := verifyCopy(ctx, partial); err != nil {
		return fmt.Errorf("%s: %w", from, err)
	}
	if err := syncPath(partial, os.O_RDWR); err != nil {
		return err
	}
	if err := makeRoom(); err != nil {
		return err
	}
	if err := os.Rename(partial, to); err != nil {
		return err
	}
	_ = syncPath(filepath.Dir(to), os.O_RDONLY) // not every file system can flush a directory
	return nil
}

func verifyCopy(ctx context.Context, path string) error {
	db, err := sql.Open("sqlite", fileURL(path, url.Values{"mode": {"ro"}}))
	if err != nil {
		return err
	}
	defer db.Close()
	var verdict string
	if err := db.QueryRowContext(ctx, "PRAGMA integrity_check(1)").Scan(&verdict); err != nil {
		return err
	}
	if verdict != "ok" {
		return fmt.Errorf("the database is damaged (%s); use an earlier backup", verdict)
	}
	if _, err := db.ExecContext(ctx, "SELECT 1 FROM user, friendship, goose_db_version LIMIT 0"); err != nil {
		return errors.New("not a Kith database; name a file written by kith backup")
	}
	status, err := schemaStatus(ctx, db)
	return cmp.Or(err, status.Refusal)
}

func syncPath(path string, flag int) error {
	f, err := os.OpenFile(path, flag, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
