package sqltest

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Victim has a number that no other value contains. All of the user's texts contain "victim".
const Victim presence.UserID = 7654321

// everyTable gives the victim, :v, a row in each user column. Users 1 to 3 remain.
const everyTable = `INSERT INTO secret VALUES ('a', 'b'); INSERT INTO lease (name, holder, expires) VALUES ('a', 'b', 1);
	INSERT INTO friendship ("user", friend, mode, rev) VALUES (:v, 1, 0, 1), (1, :v, 1, 1), (1, 2, 0, 1), (2, 1, 0, 1);
	INSERT INTO introduction VALUES (:v, 1, 2, 0, 9999999999999), (1, :v, 2, 0, 9999999999999), (1, 2, :v, 0, 9999999999999);
	INSERT INTO request (asker, asked, via) VALUES (:v, 2, 0), (3, :v, 0), (3, 1, :v); INSERT INTO blocked ("user", other) VALUES (:v, 3), (2, :v);
	INSERT INTO kept VALUES (:v, 2, 1, 0, 0), (2, :v, 1, 0, 0); INSERT INTO barred (former, "user") VALUES ('a', :v);
	INSERT INTO greeting VALUES (:v, 2, 1, 'victim', 'victim', 0, 9999999999999), (3, :v, 1, '', 'victim', 0, 9999999999999);
	INSERT INTO conversation VALUES ('a', :v, 2, 2, 'b', '', 1, 1, 0, '', '', 'victim', 1, 9999999999999, 1, 0),
		('b', 2, :v, :v, 'a', '', 0, 1, 0, 'victim', 'victim', 'victim', 1, 9999999999999, 1, 0),
		('c', 3, :v, NULL, '', '', 1, 1, 0, 'alias', '', '[]', 1, 9999999999999, 1, 0);
	INSERT INTO match_share VALUES (:v, 1, 9999999999999, 1), (1, :v, 9999999999999, 1); INSERT INTO member_pool VALUES (:v, 'victim');
	INSERT INTO report VALUES ('a', 9999999999999); INSERT INTO report_party VALUES ('a', 0, 1, '{}'), ('a', 1, :v, 'victim');
	INSERT INTO stranger_block VALUES (:v, 'a', 3, 'a', 'victim', 1, 0, 0), (2, 'a', :v, 'a', 'alias', 1, 0, 1); INSERT INTO stranger_quota VALUES (:v, 'a', 9999999999999);
	INSERT INTO choice VALUES (:v, 'share', 'victim', 1, 0, 9999999999999999, NULL, 0), (1, 'share :v', '', 1, 0, 9999999999999999, :v, 0);
	INSERT INTO unfriending VALUES (:v, 3), (3, :v);
	INSERT INTO place VALUES (:v, 0, 0, 0, 0, 0, 0, 0); INSERT INTO lookout VALUES (:v, 0, 0, 0, 0); INSERT INTO meeting ("user", until, name) VALUES (:v, 1, 'victim');
	INSERT INTO former_profile VALUES (:v, 9999999999999, 'victim', 'victim', 'victim');
	INSERT INTO listing VALUES (:v, 0, 1, 0, 0, 0, NULL, NULL);
	INSERT INTO last_known VALUES (:v, 0, 0, 0, 0, 0, 0, 'victim'), (1, :v, 0, 0, 0, 0, 0, '');
	INSERT INTO room (id, public, name, owner, open, capacity, created, until, rev) VALUES (1, 'a', '', :v, 0, 9, 1, 9999999999999, 1), (2, 'b', '', 1, 0, 9, 1, 9999999999999, 1);
	INSERT INTO stay VALUES (1, :v, 1, 0, 1, 1, 1), (1, 1, 1, 0, 1, 1, 1), (2, :v, 1, 0, 1, 1, 1), (2, 1, 1, 0, 1, 1, 1);
	INSERT INTO invite (room, secret, role, until, creator, attributed) VALUES (2, 'a', 0, 1, :v, 1); INSERT INTO guest (room, public, name, token) VALUES (2, 'a', '', 'a');
	INSERT INTO stay_inviter VALUES (2, 1, 1, :v, 'a', 0), (2, :v, 1, 1, 'b', 0);
	INSERT INTO kicked VALUES (2, 'a'); INSERT INTO spot VALUES (2, 'a', 0, 0, '');
	INSERT INTO room_message VALUES (2, 1, :v, 'victim', '', 1, NULL, NULL, NULL);
	INSERT INTO room_message VALUES (2, 2, NULL, '#a', 'victim', 1, NULL, NULL, NULL); INSERT INTO room_mention VALUES (2, 2, :v), (2, 2, 1);
	INSERT INTO room_position VALUES (2, :v, 0, 1, 1, 'victim', ''), (2, 1, :v, 1, 0, '', '');
	INSERT INTO durable_vacancy VALUES ('a', 1, 5);
	INSERT INTO room_actor (room, wake, version, state) VALUES (2, 0, 0, 'a'); INSERT INTO room_former VALUES (:v, 2); INSERT INTO room_erased VALUES (2, 'a', 0); INSERT INTO durable_removal VALUES ('a', 1, 1);
	INSERT INTO durable_actor VALUES (1, 'a', 'a', 1, 5, 1, 'a'); INSERT INTO durable_user VALUES (1, 'victim', :v, 0); INSERT INTO durable_due VALUES (1, 'a', 0, 5, 5);
	INSERT INTO told ("user", friend, n, near, distance, at) VALUES (:v, 1, 1, 1, 0, 1), (1, :v, 1, 1, 0, 1);
	UPDATE webhook SET resync_user = :v, resync_friend = :v;
	INSERT INTO event (webhook, "user", friend, user_name, friend_name, message, n, near, distance, at, body)
		VALUES (1, :v, 1, 'victim', '', 'a', 1, 1, 0, 1, ''), (1, :v, 0, 'victim', '', 'a', 1, 1, 0, 1, 'victim');
	INSERT INTO tracker VALUES (:v, 'victim', 0, 0, 0, 0, 0, 0); INSERT INTO tracker_id VALUES (:v, 1, 'a'), (1, :v, 'victim');
	INSERT INTO tracker_region VALUES (:v, 'victim', 'victim', 0);
	INSERT INTO deleted_fixes VALUES (:v, 0, 'victim');
	INSERT INTO lead_device VALUES (:v, 0, 'victim'); INSERT INTO dropped VALUES (:v, 'victim', 0, 0, '', '');
	INSERT INTO device_key VALUES ('a', :v, 'victim', 1, 1, 1); INSERT INTO sign_in VALUES ('a', :v, 1, NULL, NULL), ('b', 1, 1, 'a', :v); INSERT INTO unclaimed VALUES (:v);
	INSERT INTO geofence ("user", id, name, lat, lng, radius, created, rev, side, ts, shares)
		VALUES (:v, 'a', 'victim', 0, 0, 0, 0, 0, 0, 0, 0), (1, 'a', '', 0, 0, 0, 0, 0, 0, 0, 0);
	INSERT INTO crossing VALUES (:v, 'a', 0, 0, 0, ',1,'), (1, 'a', 0, 0, 0, ',:v,'); INSERT INTO crossing_cursor VALUES (:v, 'victim', 0);
	INSERT INTO arrival VALUES (:v, 0, 0, 'a', 0, 0, ',1,'), (1, 0, 0, 'a', 0, 0, ',:v,'); INSERT INTO arrival_setting ("user") VALUES (:v);
	INSERT INTO sos ("user", since, fix, cell, viewers, seen_by) VALUES (:v, 0, 'victim', '', '{}', ''), (1, 0, '', '', '{":v":0}', ',:v,');
	INSERT INTO alert_choice ("user", friend, near, places, silent, battery) VALUES (:v, 1, 1, 1, 1, 1), (1, :v, 1, 1, 1, 1);
	INSERT INTO alert_default VALUES (:v, 1, 1, 1, 1); INSERT INTO place_offer VALUES (:v, 1, 'a', 'a'), (1, :v, 'a', 'a');
	INSERT INTO push_subscription (id, "user", device, endpoint, p256dh, auth, created, service) VALUES ('victim', :v, '', 'victim', '', '', 1, ''), ('a', 1, '', '', '', '', 1, '');
	INSERT INTO push_browser VALUES ('victim', 'victim'); INSERT INTO push_allowance (service) VALUES ('a');
	INSERT INTO push_message (subscription, about, body, at) VALUES ('victim', 1, '', 1), ('a', :v, 'victim', 1)`

// postgresTables continues everyTable. History is being converted, and one object is being written.
const postgresTables = `UPDATE store_history SET phase = 1; INSERT INTO old_history VALUES (:v, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, true, false, 'victim');
	INSERT INTO history_packing VALUES (0, 1); INSERT INTO history_erased VALUES (4); INSERT INTO history_garbage (key) VALUES ('a');
	INSERT INTO history_upload VALUES ('a', :v / 4096, 1); INSERT INTO history_deletion VALUES (:v, 1, 0, 0, 0, 0);
	INSERT INTO event_count (webhook, n) VALUES (1, 0)`

// RecentRows is a value of that option of SQLite with which Fill also creates packs.
const RecentRows = 16

// Store is a store with access to its database.
type Store struct {
	DB     store.Database
	Direct *sql.DB      // its statements are not recorded
	Pack   func() error // packs all history; nil = the database is SQLite
}

// Fill gives each table of an empty store some rows.
func (s Store) Fill(t *testing.T) {
	ctx, now := t.Context(), presence.Millis(time.Now().UnixMilli())
	isPostgres := s.Pack != nil
	exec := func(script string) {
		database{t, s.Direct}.exec(strings.ReplaceAll(script, ":v", fmt.Sprint(uint64(Victim))))
	}
	for _, public := range []presence.PublicID{"ann", "bob", "cyd", "victim"} {
		if public == "victim" && isPostgres {
			exec(`ALTER TABLE "user" ALTER id RESTART WITH :v`)
		} else if public == "victim" {
			exec("UPDATE sqlite_sequence SET seq = :v - 1 WHERE name = 'user'")
		}
		_, _, err := s.DB.Ensure(ctx, public, 1)
		require.NoError(t, err)
	}
	require.NoError(t, s.DB.Subscribe(ctx, []store.Webhook{{Name: "all", Near: true, Gone: true}}, 1))
	exec(everyTable)
	_, err := s.Direct.ExecContext(ctx, "INSERT INTO erased_id VALUES ($1, 1)", []byte("a"))
	require.NoError(t, err)
	appendFixes := func(first, n int) {
		b := &model.Batch{User: Victim, Device: "victim"}
		for i := first; i < first+n; i++ {
			ts := now + presence.Millis(i)
			b.Fixes = append(b.Fixes, model.Fix{Seq: uint64(i), TS: ts, Sent: ts + presence.Millis(i%2)*3_600_000})
		}
		require.NoError(t, s.DB.Append(ctx, []*model.Batch{b}))
	}
	appendFixes(0, 2*RecentRows)
	if isPostgres {
		require.NoError(t, s.Pack())
		exec(postgresTables)
	} else {
		exec("INSERT INTO deleted_range VALUES (:v, 'victim', 0, 1, 1); INSERT INTO closed_report VALUES (1, 'a')")
	}
	appendFixes(2*RecentRows, 2)
}
