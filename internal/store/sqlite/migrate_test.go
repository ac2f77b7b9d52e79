package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/migration"
)

func TestMigrationsDeclareTheirOldestRelease(t *testing.T) { require.NoError(t, series.Validate()) }

// migrateFurther leaves the database as a later release would.
func (s *site) migrateFurther(oldest migration.Release) {
	version := len(series.Files) + 1
	s.ok(s.conn.ExecContext(s.ctx, fmt.Sprintf(`CREATE TABLE future (id INTEGER PRIMARY KEY); INSERT INTO future VALUES (7);
		INSERT INTO goose_db_version (version_id, is_applied) VALUES (%d, 1); PRAGMA user_version = %d`, version, version*10_000+int(oldest))))
}

func TestNewerSchemaThatPermitsThisReleaseIsOpenedBackedUpAndRestored(t *testing.T) {
	t.Parallel()
	s := newSite(t, "ann")
	require.Equal(t, fmt.Sprint(len(series.Files)*10_000+int(series.Oldest(len(series.Files)))), s.list("SELECT user_version FROM pragma_user_version"))
	s.migrateFurther(migration.Current)
	s.ok(s.Close())
	s.reopen()
	backup := s.backup()
	s.ok(s.Suspend(s.ctx, s.id("ann")))

	report := s.restore(backup)
	require.ErrorContains(t, report.Gap, "a newer release")
	require.Equal(t, "ann 1 0", s.list(selectAccess))
	require.Equal(t, "7", s.list("SELECT id FROM future"))
}

func TestNewerSchemaNamesTheReleaseThatItNeeds(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.migrateFurther(901)
	s.ok(s.Close())
	status, err := Inspect(s.ctx, s.file)
	require.NoError(t, err)
	for _, err := range []error{status.Refusal, openErr(t, s.file), Backup(s.ctx, s.file, filepath.Join(t.TempDir(), "backup.db"))} {
		require.ErrorIs(t, err, ErrNewer)
		require.ErrorContains(t, err, "use Kith 9.1 or later")
	}
}

func TestAdmissionCanRefuseAMigration(t *testing.T) {
	t.Parallel()
	path, refusal := emptyFile(t, "kith.db"), errors.New("not admitted")
	ctx := migration.WithAdmission(t.Context(), func(context.Context) error { return refusal })
	db, err := Open(ctx, path, Options{})
	require.NoError(t, err, "nothing is pending")
	require.NoError(t, db.Close())
	file, err := sql.Open("sqlite", path)
	require.NoError(t, err)
	require.NoError(t, errors.Join(downgrade(ctx, file, 23), file.Close()))

	_, err = Open(ctx, path, Options{})
	require.ErrorIs(t, err, refusal)
	status, err := Inspect(ctx, path)
	require.NoError(t, err)
	require.Equal(t, 23, status.Version)
}
