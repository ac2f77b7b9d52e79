// Package sqlitetest gives each test an empty SQLite store. It copies a file, because the
// migrations take longer than most tests.
package sqlitetest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/sqlite"
)

var migrated = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "kith-migrated-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "kith.db")
	db, err := sqlite.Open(context.Background(), file, sqlite.Options{Synchronous: "NORMAL"})
	if err == nil {
		err = db.Close()
	}
	content, readErr := os.ReadFile(file)
	return content, errors.Join(err, readErr)
})

// In creates an empty store in dir, and returns its file.
func In(t testing.TB, dir string) string {
	t.Helper()
	content, err := migrated()
	require.NoError(t, err)
	file := filepath.Join(dir, "kith.db")
	require.NoError(t, os.WriteFile(file, content, 0o600))
	return file
}

// File is In for a temporary directory.
func File(t testing.TB) string { return In(t, t.TempDir()) }
