package sqlstore_test

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/consent"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

// upgraded has the calls that read what the migration old_rows converts.
type upgraded interface {
	cleanedStore
	ListGreetings(ctx context.Context, user presence.UserID, before int64, limit int, now presence.Millis) ([]greeting.Greeting, error)
	StrangerProfiles(context.Context, store.Encounter) (all []model.Meeting, looked, blocked presence.Millis, err error)
	PlaceEvents(ctx context.Context, viewer presence.UserID, user presence.PublicID, from, to presence.Millis, limit int, rules store.AlertRules) ([]model.Alert, error)
	Reply(ctx context.Context, user presence.UserID, id, text, key string, now presence.Millis) error
}

// acrossOldRows runs a test on both databases. Its migrate runs the migration old_rows on the rows that exist by then.
func acrossOldRows(t *testing.T, run func(t *testing.T, c *cleanup, migrate func() upgraded)) {
	for _, driver := range []string{"sqlite", "pgx"} {
		t.Run(driver, func(t *testing.T) {
			t.Parallel()
			c, address := &cleanup{t: t, postgres: driver == "pgx"}, sqlitetest.File(t)
			direct, forget := "file:"+address+"?_pragma=busy_timeout(30000)", "DELETE FROM goose_db_version WHERE version_id >= 53"
			if c.postgres {
				address = pgtest.URL(t)
				direct, forget = address, "DELETE FROM kith_version WHERE version_id >= 44"
			}
			open := func() (db upgraded) {
				var err error
				if c.postgres {
					db, err = postgres.Open(t.Context(), address, postgres.Options{})
				} else {
					db, err = sqlite.Open(t.Context(), address, sqlite.Options{Synchronous: "NORMAL"})
				}
				require.NoError(t, err)
				c.db = db
				return db
			}
			open()
			defer func() { require.NoError(t, c.db.Close()) }()
			var err error
			c.sql, err = sql.Open(driver, direct)
			require.NoError(t, err)
			defer c.sql.Close()
			run(t, c, func() upgraded {
				require.NoError(t, c.db.Close())
				c.exec("ALTER TABLE choice DROP COLUMN idle_at; DROP INDEX event_recipient; DROP INDEX erasing_public; DROP INDEX friendship_restricted;" + forget)
				return open()
			})
		})
	}
}

func TestOldRows_RequestsGetTheirGreetings(t *testing.T) {
	acrossOldRows(t, func(t *testing.T, c *cleanup, migrate func() upgraded) {
		ctx, now := t.Context(), presence.Millis(time.Now().UnixMilli())
		ann, bob, cyd, dan, eve := c.newUser("ann"), c.newUser("bob"), c.newUser("cyd"), c.newUser("dan"), c.newUser("eve")
		const text = `a "quoted" \ greeting 👋`
		greet := func(from presence.UserID, alias string) {
			opening := greeting.Opening{Own: greeting.Profile{Name: alias}, Text: text}
			c.ok(c.db.SendGreeting(ctx, store.Encounter{User: from, Other: ann, ID: "id", Now: now - 5000}, opening, store.DeliverRequest))
		}
		greet(bob, "Through 0.9")
		c.exec("DELETE FROM conversation")
		greet(cyd, "Repeated through 0.9")
		c.exec(fmt.Sprintf("UPDATE request SET recorded = 0; INSERT INTO request (asker, asked, stranger) VALUES (%d, %d, 1)", uint64(dan), uint64(ann))) // 0.5
		c.ok(c.db.Do(ctx, store.Request, eve, ann, now))

		db := migrate()
		list := func(user presence.UserID, before int64) []greeting.Greeting {
			all, err := db.ListGreetings(ctx, user, before, 10, now)
			require.NoError(t, err)
			return all
		}
		received := list(ann, math.MaxInt64)
		require.Len(t, received, 3)
		require.Equal(t, []string{"", "Through 0.9", "Repeated through 0.9"}, []string{received[0].Name, received[1].Name, received[2].Name})
		require.Equal(t, received[1:], list(ann, received[0].Ordinal), "the next page")
		require.Equal(t, []greeting.Message{{Text: text, TS: now - 5000}}, received[1].Messages)
		require.True(t, greeting.IsID(received[1].ID))
		require.Empty(t, list(bob, math.MaxInt64), "it would reveal the delivery")

		c.ok(db.Reply(ctx, ann, received[1].ID, "hello", "", now))
		sent := list(bob, math.MaxInt64)
		require.Len(t, sent, 1)
		require.Equal(t, []greeting.Message{{Mine: true, Text: text, TS: now - 5000}, {Text: "hello", TS: now}}, sent[0].Messages)

		c.ok(db.Do(ctx, store.Block, ann, dan, now))
		sender, _, err := db.Greeted(ctx, ann, "dan")
		require.NoError(t, err)
		require.Equal(t, dan, sender)
		_, _, err = db.Greeted(ctx, ann, "eve")
		require.ErrorIs(t, err, store.ErrNotFound, "a request by name is no greeting")
	})
}

func TestOldRows_AReplacedProfileIsKept(t *testing.T) {
	acrossOldRows(t, func(t *testing.T, c *cleanup, migrate func() upgraded) {
		ann, bob, now := c.newUser("ann"), c.newUser("bob"), presence.Millis(time.Now().UnixMilli())
		c.exec(fmt.Sprintf(`INSERT INTO meeting ("user", until, name, chosen, was_name) VALUES (%d, %d, 'Polite', %d, 'Rude')`, uint64(bob), now+hourMillis, now))
		all, _, _, err := migrate().StrangerProfiles(t.Context(), store.Encounter{User: ann, Other: bob})
		require.NoError(t, err)
		require.Equal(t, []model.Meeting{{Until: now, Name: "Rude"}, {Until: now + hourMillis, Name: "Polite"}}, all)
	})
}

func TestOldRows_AJoinEndsOnlyAPresetHide(t *testing.T) {
	acrossOldRows(t, func(t *testing.T, c *cleanup, migrate func() upgraded) {
		ctx, ann, now := t.Context(), c.newUser("ann"), presence.Millis(time.Now().UnixMilli())
		for _, id := range []presence.RoomID{"preset", "chosen"} {
			c.ok(c.db.CreateRoom(consent.Without(ctx), store.NewRoom{ID: id, Owner: ann, Capacity: 2, Until: now + hourMillis}, now))
		}
		c.exec(fmt.Sprintf(`INSERT INTO choice ("user", subject, key, protective, late, made) VALUES (%d, 'position 0 chosen', '', 1, 0, %d)`, uint64(ann), now*1000))
		db := migrate()
		for id, hidden := range map[presence.RoomID]bool{"preset": false, "chosen": true} {
			_, stay, err := db.Join(ctx, id, ann, nil, now)
			require.NoError(t, err)
			require.Equal(t, hidden, stay.Hidden, id)
		}
	})
}

func TestOldRows_RegionsWithTheSameNameAreRenewed(t *testing.T) {
	acrossOldRows(t, func(t *testing.T, c *cleanup, migrate func() upgraded) {
		for public, second := range map[presence.PublicID]string{"ann": "Home", "bob": "School"} {
			user := c.newUser(public)
			for id, name := range map[model.PlaceID]string{"a": "Home", "b": second} {
				c.ok(c.db.PutGeofence(t.Context(), user, model.Geofence{ID: id, Name: name, Radius: 50}, &model.Fence{}, 1))
			}
			c.exec(fmt.Sprintf(`INSERT INTO tracker_region ("user", device, state, renewed)
				VALUES (%d, '%s old', '{"slots":[]}', 7), (%[1]d, '%[2]s new', '{"slots":[],"numbered":true}', 7)`, uint64(user), string(public)))
		}
		migrate()
		require.Equal(t, []string{"ann old"}, c.list("SELECT device FROM tracker_region WHERE renewed <> 7"))
	})
}

func TestOldRows_ArrivalsWhoseHistoryMayBeDeletedAreNotShown(t *testing.T) {
	acrossOldRows(t, func(t *testing.T, c *cleanup, migrate func() upgraded) {
		const lastRun presence.Millis = 1_000_000
		ann := c.newUser("ann")
		c.ok(c.db.PutGeofence(t.Context(), ann, model.Geofence{ID: "gym", Radius: 50}, &model.Fence{}, 1))
		for _, ts := range []presence.Millis{lastRun + model.Ahead - 1, lastRun + model.Ahead} {
			c.exec(fmt.Sprintf("INSERT INTO arrival VALUES (%d, %d, 1, 'gym', 1, 0, '')", uint64(ann), ts))
		}
		listed := func(db upgraded) []model.Alert {
			all, err := db.PlaceEvents(t.Context(), ann, "ann", 0, math.MaxInt64, 10, store.AlertRules{})
			require.NoError(t, err)
			return all
		}
		all := listed(migrate())
		require.Len(t, all, 2, "release 0.6 has not run")
		c.exec(fmt.Sprintf("INSERT INTO counter (name, value) VALUES ('outdated-until', %d)", lastRun*1000))
		require.Equal(t, all[:1], listed(migrate()))
	})
}
