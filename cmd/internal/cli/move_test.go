package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestMoveOfReleasedDatabases(t *testing.T) {
	for _, format := range []string{"sqlite-2", "sqlite-12"} {
		cfg, target := nodetest.Config(t), nodetest.Postgres(t)
		kith := commandWith(t, "KITH_NODE_DATA="+cfg.Node.Data)
		kith(exitFailed, "no database to move", "move", "--to", target)

		require.NoError(t, os.WriteFile(database.File(&cfg), releasedData(t, format+".db"), 0o600))

		kith(exitUsage, "invalid PostgreSQL URL", "move", "--to", "kith.db")
		kith(exitUsage, "must name the SQLite database", "move", "--to", target, "--set", "store.url="+target)
		kith(exitOK, "copied and verified: users 5,", "move", "--to", target)
		kith(exitOK, "already moved", "move", "--to", target)
		kith(exitOK, "migrations pending", "migrate", "--dry-run")
		require.NoDirExists(t, database.File(&cfg)+".moving")
		kith(exitOK, "2 users created", "import", "friends", "-", "--set", "store.url="+target)
		kith(exitFailed, "use an empty database", "move", "--to", target)

		running, err := database.OpenSQLite(t.Context(), &cfg, quietLogger())
		require.NoError(t, err)
		kith(exitFailed, "stop the node first", "move", "--to", target)
		require.NoError(t, running.Close())
	}
}
