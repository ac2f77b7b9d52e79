package cli

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/node"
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

		require.NoError(t, os.Remove(database.File(&cfg)+".moved"))
		running, err := database.OpenSQLite(t.Context(), &cfg, quietLogger())
		require.NoError(t, err)
		kith(exitFailed, "stop the node first", "move", "--to", target)
		require.NoError(t, running.Close())
	}
}

func TestMove_TheOldFileIsRefusedUntilItsMarkerIsDeleted(t *testing.T) {
	for _, format := range []string{"current", "sqlite-12"} {
		t.Run(format, func(t *testing.T) {
			cfg := nodetest.Config(t)
			file, backup := database.File(&cfg), filepath.Join(t.TempDir(), "backup.db")
			kith := commandWith(t, "KITH_NODE_DATA="+cfg.Node.Data, "KITH_AUTH_HS256_SECRET="+nodetest.Secret, "KITH_NODE_ADMIN=127.0.0.1:0")
			if format == "current" {
				kith(exitOK, "2 users created", "import", "friends", "-")
			} else {
				require.NoError(t, os.WriteFile(file, releasedData(t, format+".db"), 0o600))
			}
			occupied := nodetest.Postgres(t)
			kith(exitOK, "2 users created", "import", "friends", "-", "--set", "store.url="+occupied)
			kith(exitFailed, "use an empty database", "move", "--to", occupied)
			require.NoFileExists(t, file+".moved")

			target, password := withPassword(t, nodetest.Postgres(t))
			kith(exitOK, "copied and verified", "move", "--to", target.String())

			refusal := "moved to PostgreSQL at " + regexp.QuoteMeta(target.Host+target.Path) + ".*set store.url.*delete " + regexp.QuoteMeta(file+".moved")
			opened, err := node.Open(t.Context(), cfg, node.Options{Log: quietLogger()})
			if err == nil {
				require.NoError(t, opened.Close(t.Context()))
			}
			require.Regexp(t, refusal, err)
			require.NotContains(t, err.Error(), password)
			kith(exitOK, "verified", "backup", backup)
			for _, command := range [][]string{{"import", "friends", "-"}, {"migrate"}, {"restore", backup}, {"restore", "--in-place"}, {"doctor"}} {
				kith(exitFailed, refusal, command...)
			}
			kith(exitOK, "already moved", "move", "--to", target.String())
			kith(exitFailed, refusal, "import", "friends", "-")

			// An empty database would be no better than the old one.
			require.NoError(t, os.Rename(file, file+".aside"))
			kith(exitFailed, refusal, "import", "friends", "-")
			require.NoFileExists(t, file)
			require.NoError(t, os.Rename(file+".aside", file))

			require.NoError(t, os.Remove(file+".moved"))
			kith(exitOK, "1 pairs", "import", "friends", "-")
		})
	}
}

// withPassword adds a password to a URL that has none; a server that asks for none ignores it.
func withPassword(t *testing.T, address string) (_ *url.URL, password string) {
	u, err := url.Parse(address)
	require.NoError(t, err)
	password, ok := u.User.Password()
	if !ok {
		password = "correct-horse"
		u.User = url.UserPassword(u.User.Username(), password)
	}
	return u, password
}
