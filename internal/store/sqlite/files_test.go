package sqlite

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNewFile_IsShapedAsMeant: these settings count only before the first page is
// written.
func TestNewFile_IsShapedAsMeant(t *testing.T) {
	db := openNew(t, Options{})
	for pragma, want := range map[string]any{
		"page_size": int64(pageSize), "auto_vacuum": int64(0), "encoding": "UTF-8", "journal_mode": "wal",
	} {
		require.Equal(t, want, setting(t, db.read, pragma), pragma)
	}
}

func TestEveryConnection_HasItsSettings(t *testing.T) {
	db := openNew(t, Options{CacheBytes: 1 << 20})
	require.NoError(t, db.acquire(t.Context()))
	defer db.unlock()
	for name, conn := range map[string]queryer{"write": db.conn, "read": db.read, "checkpoints": db.checkpoints.conn} {
		queryOnly, synchronous := int64(0), int64(2)
		switch {
		case name == "read":
			queryOnly = 1
		case name == "write" && db.synchronous == "NORMAL":
			synchronous = 1 // the keeper was there
		}
		for pragma, want := range map[string]any{
			"busy_timeout": int64(5000), "synchronous": synchronous, "secure_delete": int64(1), "temp_store": int64(2),
			"cache_size": int64(-1024), "wal_autocheckpoint": int64(4 * restartPages), "query_only": queryOnly,
		} {
			require.Equal(t, want, setting(t, conn, pragma), "%s of %s", pragma, name)
		}
	}
}

func setting(t *testing.T, conn queryer, pragma string) (value any) {
	t.Helper()
	require.NoError(t, conn.QueryRowContext(t.Context(), "PRAGMA "+pragma).Scan(&value))
	return value
}

// TestFiles_OfRootAreTheFolders: an import as root must not lock the node out. Other
// users can make files of their own only.
func TestFiles_OfRootAreTheFolders(t *testing.T) {
	dir, owner := t.TempDir(), os.Geteuid()
	if owner == 0 {
		owner = 12345
		require.NoError(t, os.Chown(dir, owner, owner))
	}
	openAt(t, filepath.Join(dir, "kith.db"), Options{})
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, files, 4)
	for _, file := range files {
		info, err := file.Info()
		require.NoError(t, err)
		require.EqualValues(t, owner, info.Sys().(*syscall.Stat_t).Uid, file.Name())
	}
}

// TestFiles_AreReadByTheirOwnerAlone, whatever the umask and whatever they were.
func TestFiles_AreReadByTheirOwnerAlone(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0))
	dir := t.TempDir()
	require.NoError(t, os.Chmod(dir, 0o755))
	path := filepath.Join(dir, "kith.db")
	check := func(least int) {
		t.Helper()
		files, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.GreaterOrEqual(t, len(files), least)
		for _, file := range files {
			info, err := file.Info()
			require.NoError(t, err)
			require.Equal(t, fs.FileMode(0o600), info.Mode(), file.Name())
		}
	}
	db := openAt(t, path, Options{})
	check(4) // kith.db, -wal, -shm, -owner
	require.NoError(t, db.Close())
	check(2)
	for _, name := range []string{path, path + "-owner"} {
		require.NoError(t, os.Chmod(name, 0o664))
	}
	openAt(t, path, Options{})
	check(4)
}
