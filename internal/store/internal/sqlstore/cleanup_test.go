package sqlstore_test

import (
	"database/sql"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqltest"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
)

// garbage is the number of rows to clean up: more than two batches.
const garbage = 2500

type cleanedStore interface {
	store.Database
	store.ChangeLog
	store.LastKnown
}

// cleanup is a store and a direct connection to its database.
type cleanup struct {
	t        *testing.T
	db       cleanedStore
	sql      *sql.DB
	postgres bool
}

func onBoth(t *testing.T, run func(*testing.T, *cleanup)) {
	onDrivers(t, []string{"sqlite", "pgx"}, run)
}

func onDrivers(t *testing.T, drivers []string, run func(*testing.T, *cleanup)) {
	for _, driver := range drivers {
		t.Run(driver, func(t *testing.T) {
			t.Parallel()
			c, address := &cleanup{t: t, postgres: driver != "sqlite"}, sqlitetest.File(t)
			var err error
			if driver == "pooled" {
				driver, address = "pgx", pgtest.Role(t)
				c.db, err = postgres.Open(t.Context(), pgtest.Pooled(t, address), postgres.Options{})
			} else if c.postgres {
				address = pgtest.URL(t)
				c.db, err = postgres.Open(t.Context(), address, postgres.Options{})
			} else {
				c.db, err = sqlite.Open(t.Context(), address, sqlite.Options{Synchronous: "NORMAL", RecentRows: sqltest.RecentRows})
				address = "file:" + address + "?_pragma=busy_timeout(30000)"
			}
			require.NoError(t, err)
			defer func() { require.NoError(t, c.db.Close()) }()
			if c.postgres {
				pgtest.CheckOwners(t, address)
			}
			c.sql, err = sql.Open(driver, address)
			require.NoError(t, err)
			defer c.sql.Close()
			run(t, c)
		})
	}
}

func (c *cleanup) exec(statement string) {
	c.t.Helper()
	_, err := c.sql.ExecContext(c.t.Context(), statement)
	require.NoError(c.t, err)
}

// fill inserts a row for each i from 1 to garbage.
func (c *cleanup) fill(into, values string) {
	c.t.Helper()
	c.exec(fmt.Sprintf("WITH RECURSIVE s (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < %d) INSERT INTO %s SELECT %s FROM s", garbage, into, values))
}

func (c *cleanup) count(rows string) (n int) {
	c.t.Helper()
	require.NoError(c.t, c.sql.QueryRowContext(c.t.Context(), "SELECT count(*) FROM "+rows).Scan(&n))
	return n
}

// interrupt makes clean fail at the row whose key is garbage, and expects its earlier work to last.
func (c *cleanup) interrupt(event, table, key, rows string, clean func() error) {
	c.t.Helper()
	before, action, drop := c.count(rows), "BEGIN SELECT RAISE(ABORT, 'interrupted'); END", "DROP TRIGGER interrupt"
	if c.postgres {
		c.exec("CREATE OR REPLACE FUNCTION interrupt() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'interrupted'; END $$")
		action, drop = "EXECUTE FUNCTION interrupt()", drop+" ON "+table
	}
	c.exec(fmt.Sprintf("CREATE TRIGGER interrupt BEFORE %s ON %s FOR EACH ROW WHEN (OLD.%s = %d) %s", event, table, key, garbage, action))
	require.ErrorContains(c.t, clean(), "interrupted")
	require.Less(c.t, c.count(rows), before)
	c.exec(drop)
}

func TestCleanup_Lookouts(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u, _, err := c.db.Ensure(t.Context(), "ann", 1)
		require.NoError(t, err)
		c.fill("lookout", "1 + i % 7, i, 0, 8, 0")
		c.exec("INSERT INTO lookout VALUES (2, 0, 0, 9, 1)")
		var left []int
		for i := range int32(3) {
			look := store.Look{User: u.ID, Day: 10, Most: 9, Sure: true}
			look.From.Lng = i + 1
			_, _, err := c.db.LookFrom(t.Context(), look)
			require.NoError(t, err)
			left = append(left, c.count("lookout WHERE day = 8"))
		}
		require.Equal(t, []int{1500, 500, 0}, left)
		require.Equal(t, 4, c.count("lookout"))
	})
}

func TestCleanup_LookoutsExpireWhenNobodyLooks(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		today := time.Now().Unix() / 86_400
		c.fill("lookout", fmt.Sprintf("1 + i %% 7, i, 0, %d, 0", today-2))
		c.exec(fmt.Sprintf("INSERT INTO lookout VALUES (2, 0, 0, %d, 0), (2, 0, 1, %d, 1)", today-1, today))
		require.NoError(t, c.db.TrimChanges(t.Context(), time.Hour))
		require.Zero(t, c.count(fmt.Sprint("lookout WHERE day = ", today-2)))
		if time.Now().Unix()/86_400 == today {
			require.Equal(t, 2, c.count("lookout"))
		}
	})
}

func TestCleanup_ChangeLog(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		c.fill("change_log (number, at, revoked)", "i + 1, 1, 'key'")
		trim := func() error { return c.db.TrimChanges(t.Context(), -time.Hour) }
		c.interrupt("DELETE", "change_log", "number", "change_log", trim)
		require.Zero(t, c.count("change_log WHERE revoked IS NULL"), "a reader that is behind misses nothing")
		require.NoError(t, trim())
		require.Equal(t, []int{1, 1}, []int{c.count("change_log"), c.count("change_log WHERE revoked IS NULL")})
	})
}

func TestCleanup_LastKnown(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		c.fill(`"user" (id, public, created)`, "i, 'u' || i, 1")
		c.fill("last_known", "i, 0, 1, 1, 1, CASE WHEN i <= 100 THEN 9000 ELSE i END, 0, 'fix'")
		c.exec(`INSERT INTO last_known SELECT "user", 7, 1, 1, 1, 5, 0, 'fix' FROM last_known WHERE "user" <= 100`)
		expire := func() error { return c.db.ExpireLastKnown(t.Context(), 5000) }
		c.interrupt("DELETE", "last_known", `"user"`, "last_known", expire)
		require.NoError(t, expire())
		require.Equal(t, []int{200, 100}, []int{c.count("last_known"), c.count("last_known WHERE viewer = 7 AND fix = ''")})
	})
}

func TestCleanup_Events(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, hooks := t.Context(), []store.Webhook{{Name: "kept", Near: true}, {Name: "dropped", Near: true}}
		require.NoError(t, c.db.Subscribe(ctx, hooks, 1))
		c.fill(`event (webhook, "user", friend, user_name, friend_name, message, n, near, distance, at)`,
			"CASE WHEN i % 10 = 1 THEN 1 ELSE 2 END, i, 1, '', '', '', 1, 1, 0, 1")
		c.interrupt("DELETE", "event", "id", "event", func() error { return c.db.Subscribe(ctx, hooks[:1], 2) })

		require.NoError(t, c.db.RenewWebhooks(ctx, hooks, 3))
		_, waiting, err := c.db.Waiting(ctx, 1, 1)
		require.NoError(t, err)
		require.Zero(t, waiting, "a webhook that returns does not get the rest of its queue")
		require.NoError(t, c.db.ExpireWebhooks(ctx, 3))
		require.Equal(t, []int{2, garbage / 10}, []int{c.count("webhook"), c.count("event")})
	})
}

func TestCleanup_Views(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		require.NoError(t, c.db.Subscribe(t.Context(), []store.Webhook{{Name: "last", Near: true}}, 1))
		c.fill(`told ("user", friend, n, near, distance, at)`, "i, 1, 1, 1, 0, 1")
		expire := func() error { return c.db.ExpireWebhooks(t.Context(), 2) }
		c.interrupt("UPDATE", "told", `"user"`, "told WHERE near = 1", expire)
		require.NoError(t, expire())
		require.Equal(t, []int{0, garbage}, []int{c.count("webhook"), c.count("told WHERE near = 0 AND n = 2")})
	})
}
