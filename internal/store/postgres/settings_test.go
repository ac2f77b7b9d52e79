package postgres

import (
	"context"
	"net/url"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

var routes = map[string]func(testing.TB, string) string{
	"direct": func(_ testing.TB, address string) string { return address },
	"pooled": pgtest.Pooled,
}

// settingIn returns the value that a setting has in a write.
func settingIn(t *testing.T, db *DB, w sqlstore.Write, name string) (value string) {
	t.Helper()
	require.NoError(t, backend{db}.Write(t.Context(), w, func(ctx context.Context, tx sqlstore.Tx) error {
		return tx.QueryRowContext(ctx, "SELECT current_setting(?)", name).Scan(&value)
	}))
	return value
}

func TestG18_CommitsAreFlushed(t *testing.T) {
	t.Parallel()
	for name, route := range routes {
		for configured, want := range map[string]string{"off": "local", "remote_apply": "remote_apply"} {
			t.Run(name+"/"+configured, func(t *testing.T) {
				t.Parallel()
				address := func() string { return route(t, pgtest.Role(t, "SET synchronous_commit = "+configured)) }
				db := open(t, address(), apart(address()))
				for _, lock := range []sqlstore.Lock{sqlstore.Accounts, sqlstore.OneRow, sqlstore.LeaseRow} {
					assert.Equal(t, want, settingIn(t, db, sqlstore.Write{Lock: lock}, "synchronous_commit"), "lock %v", lock)
				}
				assert.Equal(t, "off", settingIn(t, db, sqlstore.Write{Lock: sqlstore.Rows, Unsynced: true}, "synchronous_commit"))
				var inAppend string
				history := db.history.server
				require.NoError(t, history.write(t.Context(), history.appendPool, transact(scanOnly("SHOW synchronous_commit", nil, &inAppend), "COMMIT")))
				assert.Equal(t, want, inAppend)
			})
		}
	}
}

func TestG18_OpenConnectionsFollowAReload(t *testing.T) {
	t.Parallel()
	servers.Need(t, "postgres")
	server, address, err := servers.Postgres(t.Context(), filepath.Join(servers.Dir(t), "store"), servers.Options{})
	require.NoError(t, err)
	t.Cleanup(server.KillAll)
	var stores []*DB
	for _, route := range routes {
		stores = append(stores, open(t, route(t, address), Options{settingsFor: 1}))
	}
	for _, step := range [][2]string{{"off", "local"}, {"remote_apply", "remote_apply"}} {
		pgtest.Exec(t, address, "ALTER SYSTEM SET synchronous_commit = "+step[0])
		pgtest.Exec(t, address, "SELECT pg_reload_conf()")
		for _, db := range stores {
			eventually(t, func() bool {
				return settingIn(t, db, sqlstore.Write{Lock: sqlstore.OneRow}, "synchronous_commit") == step[1]
			})
		}
	}
}

func TestG19_ParametersAreNotLogged(t *testing.T) {
	t.Parallel()
	for name, route := range routes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			direct := pgtest.Role(t, "SET log_min_duration_statement = '1h'", "SET log_parameter_max_length_on_error = -1")
			address, single := route(t, direct), sqlstore.Write{Lock: sqlstore.OneRow, Unsynced: true}
			db := open(t, address, Options{})
			assert.Equal(t, "0", settingIn(t, db, single, "log_parameter_max_length_on_error"))
			assert.Equal(t, "-1", settingIn(t, db, single, "log_parameter_max_length"), "the role may not change it")
			assert.True(t, must(Inspect(t.Context(), address)).LogsParameters)
		})
	}
}

// The server is the test's own, because grants on a parameter are shared by all its databases.
func TestG19_PermittedRoleTurnsParametersOff(t *testing.T) {
	t.Parallel()
	servers.Need(t, "postgres")
	server, admin, err := servers.Postgres(t.Context(), filepath.Join(servers.Dir(t), "store"), servers.Options{})
	require.NoError(t, err)
	t.Cleanup(server.KillAll)
	pgtest.Exec(t, admin, `CREATE ROLE granted LOGIN PASSWORD 'granted'; CREATE SCHEMA AUTHORIZATION granted;
		ALTER ROLE granted SET log_statement = 'all'; GRANT SET ON PARAMETER log_parameter_max_length TO granted`)
	u := must(url.Parse(admin))
	u.User = url.UserPassword("granted", "granted")
	for name, route := range routes {
		address := route(t, u.String())
		db := open(t, address, Options{})
		for _, lock := range []sqlstore.Lock{sqlstore.Accounts, sqlstore.OneRow} {
			assert.Equal(t, "0", settingIn(t, db, sqlstore.Write{Lock: lock}, "log_parameter_max_length"), name)
		}
		assert.False(t, must(Inspect(t.Context(), address)).LogsParameters, name)
	}
}
