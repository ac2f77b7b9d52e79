package sqlstore_test

import (
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/store/internal/sqltest"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/presence"
)

// list returns the first column of a query's rows.
func (c *cleanup) list(query string, args ...any) (all []string) {
	c.t.Helper()
	require.NoError(c.t, sqlstore.ScanAll(c.t.Context(), c.sql, func(rows *sql.Rows) error {
		all = append(all, "")
		return rows.Scan(&all[len(all)-1])
	}, query, args...))
	return all
}

// fromCatalog returns the result of the query for this database. In PostgreSQL's, c is each table.
func (c *cleanup) fromCatalog(ofSQLite, ofPostgres string) []string {
	if c.postgres {
		return c.list(`WITH c AS (SELECT oid, relname FROM pg_class WHERE relnamespace = current_schema()::regnamespace
			AND relkind IN ('r', 'p') AND NOT relispartition) ` + ofPostgres)
	}
	return c.list("WITH c AS (SELECT name FROM sqlite_schema WHERE type = 'table' AND name <> 'sqlite_sequence') " + ofSQLite)
}

func (c *cleanup) tables() []string {
	return c.fromCatalog("SELECT name FROM c", "SELECT relname FROM c")
}

func (c *cleanup) declared() []sqlstore.Table {
	if c.postgres {
		return sqlstore.TablesIn(sqlstore.InBoth, sqlstore.InPostgres, sqlstore.InHistory)
	}
	return sqlstore.TablesIn(sqlstore.InBoth, sqlstore.InSQLite)
}

func qualified(table, columns string) (all []string) {
	for _, column := range strings.Fields(columns) {
		all = append(all, table+"."+column)
	}
	return all
}

// erasedBy06 lists the user columns that release 0.6 knows. Never add to it: that release can run
// on a later schema, and reaches other columns only through the catalog.
const erasedBy06 = `user.id erasing.user friendship.user friendship.friend request.asker request.asked blocked.user blocked.other
	kept.user kept.friend barred.user choice.user choice.other place.user lookout.user meeting.user listing.user last_known.user room.owner stay.user told.user told.friend
	tracker.user tracker_id.user tracker_id.friend lead_device.user dropped.user device_key.user sign_in.user geofence.user crossing.user
	crossing_cursor.user sos.user alert_choice.user alert_choice.friend alert_default.user place_offer.user place_offer.sender
	push_subscription.user push_message.about displaced.user old_history.user friend_pending.user friend_pending.friend
	sos_friend.user sos_friend.caller history_fresh.user history_pack.user history_displaced.user`

func TestTables_AreDeclared(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		columns := c.fromCatalog("SELECT c.name || '.' || p.name FROM c, pragma_table_info(c.name) p",
			"SELECT relname || '.' || attname FROM c JOIN pg_attribute ON attrelid = c.oid")
		cascading := c.fromCatalog(`SELECT c.name || '.' || k."from" FROM c, pragma_foreign_key_list(c.name) k WHERE k."table" = 'user' AND on_delete IN ('CASCADE', 'SET NULL')`,
			`SELECT relname || '.' || attname FROM c JOIN pg_attribute ON attrelid = c.oid WHERE CASE WHEN relname LIKE 'history\_%'
				THEN col_description(c.oid, attnum) = 'kith: erased user' ELSE EXISTS (SELECT FROM pg_constraint
				WHERE conrelid = c.oid AND conkey = ARRAY[attnum] AND confrelid = '"user"'::regclass AND confdeltype IN ('c', 'n')) END`)
		var names, naming []string
		for _, table := range c.declared() {
			names, naming = append(names, table.Name), append(naming, qualified(table.Name, table.Users+" "+table.Mentions)...)
			assert.Subset(t, columns, qualified(table.Name, table.Users+" "+table.Mentions+" "+table.Compared))
			assert.Subset(t, append(strings.Fields(erasedBy06), cascading...), qualified(table.Name, table.Users),
				`a new user column needs REFERENCES "user" (id) ON DELETE CASCADE, or in history the comment 'kith: erased user'`)
			if table.Mirrored {
				assert.Len(t, strings.Fields(table.Users), 2, table.Name)
			} else if table.Unfriend {
				assert.GreaterOrEqual(t, len(strings.Fields(table.Users)), 2, table.Name)
			}
		}
		assert.ElementsMatch(t, c.tables(), names, "declare each table in sqlstore.Tables")
		assert.Subset(t, naming, cascading)
		for _, column := range columns {
			_, name, _ := strings.Cut(column, ".")
			if slices.ContainsFunc(naming, func(n string) bool { return strings.HasSuffix(n, "."+name) }) &&
				name != "id" && name != "body" && column != "push_queue.sender" {
				assert.True(t, slices.Contains(naming, column), "%s is not declared, but elsewhere a column of this name has users", column)
			}
		}
	})
}

func TestTables_ErasureUsesIndexes(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		if c.postgres { // its plans for empty tables say nothing
			leading := c.fromCatalog("", `SELECT relname || '.' || attname FROM c JOIN pg_index ON indrelid = c.oid
				JOIN pg_attribute ON attrelid = c.oid AND attnum = indkey[0] WHERE indpred IS NULL
				OR pg_get_expr(indpred, c.oid) = '(' || attname || ' IS NOT NULL)'`)
			for _, table := range sqlstore.TablesIn(sqlstore.InBoth) {
				if columns := qualified(table.Name, table.Users); table.Mirrored {
					assert.Contains(t, leading, columns[0])
				} else {
					assert.Subset(t, leading, columns)
				}
			}
			return
		}
		for _, statement := range sqlstore.Erasures() {
			require.NoError(t, sqlstore.ScanAll(t.Context(), c.sql, func(rows *sql.Rows) error {
				var step string
				err := rows.Scan(new(int), new(int), new(int), &step)
				assert.NotContains(t, step, "SCAN", statement)
				return err
			}, "EXPLAIN QUERY PLAN "+statement, 1))
		}
	})
}

const victim = sqltest.Victim

// populate fills every table.
func (c *cleanup) populate() {
	t, s := c.t, sqltest.Store{DB: c.db, Direct: c.sql}
	if db, ok := c.db.(*postgres.DB); ok {
		s.Pack = func() error { return db.PackHistory(t.Context(), true, func(string, int) {}) }
	}
	s.Fill(t)
	// The store soon empties these two by itself.
	for _, table := range slices.DeleteFunc(c.tables(), func(name string) bool { return name == "erasing" || name == "friend_pending" }) {
		require.Eventually(t, func() bool { return c.count(`"`+table+`"`) > 0 }, time.Minute, 10*time.Millisecond, "this test must fill %s", table)
	}
}

// search returns the columns of all tables in which the victim's number or texts occur.
func (c *cleanup) search() (number, text []string) {
	found := map[string]map[string]bool{fmt.Sprint(uint64(victim)): {}, "victim": {}}
	for _, table := range c.tables() {
		require.NoError(c.t, sqlstore.ScanAll(c.t.Context(), c.sql, func(rows *sql.Rows) error {
			columns, _ := rows.Columns()
			values := make([]any, len(columns))
			for i := range values {
				values[i] = new(sql.NullString)
			}
			err := rows.Scan(values...)
			for i, v := range values {
				for trace, in := range found {
					if s := v.(*sql.NullString).String; containsWord(s, trace) {
						in[table+"."+columns[i]] = true
					}
				}
			}
			return err
		}, `SELECT * FROM "`+table+`"`))
	}
	return slices.Sorted(maps.Keys(found[fmt.Sprint(uint64(victim))])), slices.Sorted(maps.Keys(found["victim"]))
}

// containsWord does not find a number among the digits of a time.
func containsWord(s, word string) bool {
	digit := func(r rune) bool { return r >= '0' && r <= '9' }
	if !digit(rune(word[0])) {
		return strings.Contains(s, word)
	}
	return slices.Contains(strings.FieldsFunc(s, func(r rune) bool { return !digit(r) }), word)
}

func TestTables_ErasureLeavesOnlyWhatThePrivacyPageLists(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		c.populate()
		var users, mentions []string
		for _, table := range c.declared() {
			if mentions = append(mentions, qualified(table.Name, table.Mentions)...); table.Name != "erasing" && table.Name != "friend_pending" {
				users = append(users, qualified(table.Name, table.Users)...)
			}
		}
		number, _ := c.search()
		require.Subset(t, number, users, "this test must put the victim into each user column")

		_, err := c.db.Erase(t.Context(), victim)
		require.NoError(t, err)
		require.NoError(t, c.db.EraseHistory(t.Context(), victim))
		named := []string{"event.friend_name", "event.user_name"} // the final friend.gone
		named = append(named, "room_erased.public")               // until the room's actor has been told
		named = append(named, "durable_user.public")              // until the actor's save omits the user
		if c.postgres {
			named = append(named, "change_log.body")
			require.Eventually(t, func() bool { return c.count("friend_pending") == 0 }, time.Minute, 10*time.Millisecond)
		}
		number, text := c.search()
		require.Subset(t, mentions, number)
		require.ElementsMatch(t, named, text)
		require.Equal(t, 2, c.count("friendship"))
	})
}

// The tables are added while the store is open, as by the first node of a rolling upgrade.
func TestTables_ErasureReachesThoseOfANewerRelease(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		for _, public := range []presence.PublicID{"ann", "bob"} {
			_, _, err := c.db.Ensure(t.Context(), public, 1)
			require.NoError(t, err)
		}
		added := []string{"pet"}
		c.exec(`CREATE TABLE pet (keeper bigint NOT NULL REFERENCES "user" (id) ON DELETE CASCADE); INSERT INTO pet VALUES (1), (2)`)
		if c.postgres {
			added = append(added, "history_trip")
			c.exec("CREATE TABLE history_trip AS TABLE pet; COMMENT ON COLUMN history_trip.keeper IS 'kith: erased user'")
		}
		_, err := c.db.Erase(t.Context(), 1)
		require.NoError(t, err)
		require.NoError(t, c.db.EraseHistory(t.Context(), 1))
		for _, table := range added {
			require.Equal(t, []string{"2"}, c.list("SELECT keeper FROM "+table), table)
		}
	})
}
