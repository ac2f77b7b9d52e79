package pgtest

import (
	"bytes"
	"io"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// HoldDump starts pg_dump on a whole database, and returns once it has locked all tables.
// The dump waits until finish is called, and must then succeed.
func HoldDump(t testing.TB, address string) (finish func()) {
	t.Helper()
	Exec(t, address, "CREATE SCHEMA padding; CREATE TABLE padding.text AS SELECT repeat('x', 4 << 20)") // more than a pipe holds
	var stderr bytes.Buffer
	cmd := exec.Command(filepath.Join(Tools(t), "pg_dump"), "--dbname", address)
	cmd.Stderr = &stderr
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	finish = sync.OnceFunc(func() {
		_, _ = io.Copy(io.Discard, out)
		assert.NoError(t, cmd.Wait(), "pg_dump: %s", &stderr)
	})
	t.Cleanup(finish)
	_, err = io.ReadFull(out, make([]byte, 1)) // it writes nothing before it has its locks
	require.NoError(t, err)
	return finish
}
