package cli

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestMoveOfReleasedDatabases(t *testing.T) {
	for _, format := range []string{"sqlite-2", "sqlite-12"} {
		cfg, target := nodetest.Config(t), nodetest.Postgres(t)
		kith := func(code int, want string, args ...string) {
			t.Helper()
			var out nodetest.Buffer
			got := run(append(args, "--set", "node.data="+cfg.Node.Data), &console{in: strings.NewReader("new1,new2\n"), out: &out, err: &out, now: time.Now})
			require.Contains(t, out.String(), want)
			require.Equal(t, code, got)
		}
		kith(exitFailed, "no database to move", "move", "--to", target)

		packed, err := os.ReadFile("../../../internal/testkit/compat/testdata/" + format + ".db.gz")
		require.NoError(t, err)
		r, err := gzip.NewReader(bytes.NewReader(packed))
		require.NoError(t, err)
		content, err := io.ReadAll(r)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(node.DatabaseFile(&cfg), content, 0o600))

		kith(exitUsage, "invalid PostgreSQL URL", "move", "--to", "kith.db")
		kith(exitUsage, "must name the SQLite database", "move", "--to", target, "--set", "store.url="+target)
		kith(exitOK, "copied and verified: users 5,", "move", "--to", target)
		kith(exitOK, "already moved", "move", "--to", target)
		kith(exitOK, "2 users created", "import", "friends", "-", "--set", "store.url="+target)
		kith(exitFailed, "use an empty database", "move", "--to", target)

		running, err := node.OpenStore(t.Context(), &cfg, quietLogger())
		require.NoError(t, err)
		kith(exitFailed, "stop the node first", "move", "--to", target)
		require.NoError(t, running.Close())
	}
}
