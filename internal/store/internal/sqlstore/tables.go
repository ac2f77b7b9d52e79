package sqlstore

import (
	"slices"
	"strings"
)

// Place says which databases have a table.
type Place int

// The places.
const (
	InBoth Place = iota
	InSQLite
	InPostgres
	InHistory // of PostgreSQL, which may be on a server of its own
)

// Table declares a table, and what erasing, unfriending, restoring and moving do to it.
// Lists of columns are separated by spaces.
type Table struct {
	Name string
	In   Place

	// Users are the columns with a user's number. Erasure deletes the rows that have the user in
	// any of them, so each must lead an index.
	Users string
	// Mirrored means that each row has a twin with the two Users swapped. The second needs no index.
	Mirrored bool
	// ErasedBy names what deletes those rows, if a plain DELETE does not.
	ErasedBy string
	// Mentions are the columns in which a user's number outlasts erasure; see docs/privacy.md.
	Mentions string
	// Unfriend deletes a row when the friendship of its first two Users ends.
	Unfriend bool

	// Compared are the columns that kith restore reads from the database that it replaces.
	Compared string
	// Restored is the statement that kith restore runs on the copy of a backup.
	Restored string
	// Local means that kith move does not copy the table, although both databases have it.
	Local bool
	// Derive recomputes what triggers maintain in the table. It must quote "user".
	Derive string
}

// Tables declares all tables. kith move copies them in this order, and erasure takes the
// reverse, so a table follows those that it refers to.
var Tables = []Table{
	{Name: "user", Users: "id", Compared: "id public created mode until then_mode name color suspended not_before lockouts spared spared_for"},
	{Name: "counter", Compared: "name value"},
	{Name: "secret"},
	{Name: "lease", Local: true},
	{Name: "erasing", Users: "user", ErasedBy: "EraseHistory", Local: true},
	{Name: "change_log", Mentions: "body erased", Local: true},

	{Name: "friendship", Users: "user friend", Mirrored: true, Unfriend: true, Compared: "user friend mode until then_mode"},
	{Name: "request", Users: "asker asked", Mentions: "via", Compared: "asker asked"},
	{Name: "introduction", Users: "user other via", Unfriend: true, Compared: "user other via expires", Restored: "DELETE FROM introduction WHERE via <> user"},
	{Name: "blocked", Users: "user other", Compared: "user other stranger"},
	{Name: "kept", Users: "user friend", Compared: "user friend mode until then_mode"},
	{Name: "barred", Users: "user", Compared: "former user mode until then_mode stranger"},
	{Name: "erased_id", Compared: "former not_before"},
	{Name: "greeting", Users: "asker asked", Compared: "asker asked quiet"},
	{Name: "conversation", Users: "user partner", Mentions: "other", Compared: "id twin listed accepted muted"},
	{Name: "match_share", Users: "user friend", Compared: "user friend"},
	{Name: "member_pool", Users: "user", Compared: "user pools"},
	{Name: "report"},
	{Name: "report_party", Users: "user"},
	{Name: "stranger_block", Users: "user", Mentions: "other", Compared: "user id former name created named"},
	{Name: "stranger_quota", Users: "user"},
	// unfriending precedes choice, whose trigger would otherwise create the moved rows first.
	{Name: "unfriending", Users: "user other", Compared: "user other"},
	{
		Name: "choice", Users: "user other", Compared: "user subject key protective made other",
		// A restore ends each SOS, so a retry must start it again. This precedes the statement of the table sos.
		Restored: "DELETE FROM choice WHERE subject = '" + string(sosTopic) + ` 0 ' AND protective = 1 AND "user" IN (SELECT "user" FROM sos)`,
	},
	{Name: "place", Users: "user"},
	{Name: "lookout", Users: "user"},
	{
		Name: "meeting", Users: "user", Compared: "user until name card linger pool last_pool last_end opt_in",
		Derive: `UPDATE meeting SET last_pool = pool, last_end = CASE WHEN until < 0 THEN -until ELSE 0 END
			WHERE until <> 0 AND (last_pool <> pool OR until < 0 AND last_end <> -until)`,
	},
	{Name: "former_profile", Users: "user"},
	{Name: "listing", Users: "user", Restored: "DELETE FROM listing", Derive: "UPDATE listing SET pool = NULL, review = NULL"},
	{Name: "last_known", Users: "user", Mentions: "viewer"},

	{Name: "room", Users: "owner", ErasedBy: "leaveRooms", Compared: "id public created open until name capacity"},
	{Name: "stay", Users: "user", ErasedBy: "leaveRooms", Compared: "room user role hidden here"},
	{Name: "stay_inviter", Mentions: "peer inviter"},
	{Name: "room_actor", Restored: skipRoomTenures},
	{Name: "room_former", Users: "user"},
	{Name: "room_erased"},
	{Name: "invite", Users: "creator", ErasedBy: "endRoomInvites", Compared: "secret uses"},
	{Name: "guest", Compared: "id public"},
	{Name: "kicked", Compared: "room former"},
	{Name: "spot", Compared: "room key lat lng name"},
	{Name: "room_message", Users: "user", Compared: "room n"},
	{Name: "room_mention", Users: "user"},
	{Name: "room_position", Users: "user", Mentions: "viewer", Restored: "DELETE FROM room_position"},

	{Name: "durable_removal"},
	{Name: "durable_actor"},
	{Name: "durable_vacancy"},
	{
		Name: "durable_user", Users: "user", ErasedBy: "a foreign key, which keeps the row until the actor omits the user",
		Derive: `UPDATE durable_user SET "user" = NULL WHERE "user" IS NOT NULL AND NOT EXISTS (SELECT 1 FROM "user" u WHERE u.id = durable_user."user")`,
	},
	{
		Name: "durable_due",
		Derive: `INSERT INTO durable_due (actor, kind, queue, due, wake) SELECT id, kind, 1, 0, wake FROM durable_actor
			WHERE id IN (SELECT actor FROM durable_user WHERE "user" IS NULL) ON CONFLICT (actor) DO UPDATE SET queue = 1, due = 0`,
	},

	{Name: "told", Users: "user friend", ErasedBy: "partForever"},
	// event precedes webhook, or its trigger would count the moved events a second time.
	{Name: "event", Mentions: "user friend", Restored: "DELETE FROM event WHERE webhook IN (" + notificationQueues + ")"},
	{
		Name: "webhook", Mentions: "resync_user resync_friend",
		Derive: "UPDATE webhook SET waiting = (SELECT count(*) FROM event WHERE event.webhook = webhook.id)",
	},

	{Name: "tracker", Users: "user", Restored: "UPDATE tracker SET device = ''"},
	{Name: "tracker_id", Users: "user friend"},
	{Name: "tracker_region", Users: "user", Restored: "UPDATE tracker_region SET renewed = 0"},
	{Name: "lead_device", Users: "user"},
	{Name: "dropped", Users: "user"},
	{Name: "deleted_fixes", Users: "user", Compared: "user newest digests"},
	{Name: "device_key", Users: "user", ErasedBy: "revokeKeys", Compared: "hash user"},
	{Name: "sign_in", Users: "user inviter", ErasedBy: "revokeKeys", Unfriend: true, Compared: "hash"},
	{Name: "unclaimed", Users: "user", Compared: "user"},

	// The alerts of a backup are out of date.
	{Name: "geofence", Users: "user", Compared: "user id name lat lng radius", Restored: "UPDATE geofence SET side = 0"},
	{Name: "crossing", Users: "user", Mentions: "viewers", Restored: "DELETE FROM crossing"},
	{Name: "arrival", Users: "user", Mentions: "viewers", Restored: "DELETE FROM arrival"},
	{Name: "arrival_setting", Users: "user", Compared: "user shared since cleared"},
	{Name: "crossing_cursor", Users: "user", Restored: "DELETE FROM crossing_cursor"},
	{Name: "sos", Users: "user", Mentions: "viewers seen_by", Compared: "user", Restored: "DELETE FROM sos"},
	{Name: "alert_choice", Users: "user friend", Unfriend: true, Compared: "user friend near places silent battery"},
	{Name: "alert_default", Users: "user", Compared: "user near places silent battery"},
	{Name: "place_offer", Users: "user sender", Unfriend: true, Restored: "DELETE FROM place_offer"},
	{
		Name: "push_subscription", Users: "user", Compared: "id user endpoint p256dh auth created",
		Derive: `DELETE FROM push_subscription WHERE device <> '' AND NOT EXISTS
			(SELECT 1 FROM device_key k WHERE k."user" = push_subscription."user" AND k.device = push_subscription.device)`,
	},
	{
		Name: "push_browser",
		Derive: `DELETE FROM push_browser WHERE NOT EXISTS (SELECT 1 FROM push_subscription s JOIN device_key k ON k."user" = s."user"
			WHERE s.id = push_browser.subscription AND k.device = push_browser.device)`,
	},
	{Name: "push_allowance"},
	{
		Name: "push_message", Users: "about", Restored: "DELETE FROM push_message",
		Derive: "DELETE FROM push_message WHERE NOT EXISTS (SELECT 1 FROM push_subscription s WHERE s.id = push_message.subscription)",
	},
	{
		Name: "push_queue", Local: true,
		Derive: `DELETE FROM push_queue; INSERT INTO push_queue (subscription, sos, service, head, tries, due)
			SELECT m.subscription, m.sos, s.service, m.id, m.tries, m.due FROM push_message m JOIN push_subscription s ON s.id = m.subscription
			WHERE m.id IN (SELECT min(id) FROM push_message GROUP BY subscription, sos)`,
	},

	{Name: "goose_db_version", In: InSQLite},
	{Name: "log", In: InSQLite, ErasedBy: "EraseHistory"},
	{Name: "run", In: InSQLite},
	{Name: "pack", In: InSQLite, ErasedBy: "EraseHistory", Mentions: "first_user last_user"},
	{Name: "mark", In: InSQLite},
	{Name: "displaced", In: InSQLite, Users: "user", ErasedBy: "EraseHistory"},
	{Name: "deleted_range", In: InSQLite, Users: "user", Compared: "user device from_ts to_ts made"},
	{Name: "closed_report", In: InSQLite, Compared: "created id"},

	{Name: "kith_version", In: InPostgres},
	{Name: "event_count", In: InPostgres, Derive: "DELETE FROM event_count"},
	{Name: "store_history", In: InPostgres, Mentions: "next_user"},
	{Name: "old_history", In: InPostgres, Users: "user", ErasedBy: "EraseHistory"},
	{
		// The stale lists are deleted first, in batches.
		Name: "friend_list", In: InPostgres, Users: "user", ErasedBy: "a foreign key",
		Derive: `INSERT INTO counter (name, value) SELECT 'unlisted', max(id) FROM "user" HAVING max(id) IS NOT NULL
			ON CONFLICT (name) DO UPDATE SET value = excluded.value`,
	},
	{Name: "friend_pending", In: InPostgres, Users: "user friend", ErasedBy: "listLoop"},
	{
		Name: "sos_friend", In: InPostgres, Users: "user caller", ErasedBy: "a trigger and a foreign key",
		Derive: `DELETE FROM sos_friend; INSERT INTO sos_friend SELECT f.friend, s."user" FROM sos s JOIN friendship f ON f."user" = s."user"`,
	},

	{Name: "history_version", In: InHistory},
	{Name: "history_state", In: InHistory, Mentions: "last_user"},
	{Name: "history_fresh", In: InHistory, Users: "user", ErasedBy: "EraseHistory"},
	{Name: "history_packing", In: InHistory, Mentions: "next_user"},
	{Name: "history_pack", In: InHistory, Users: "user", ErasedBy: "EraseHistory"},
	{Name: "history_day", In: InHistory},
	{Name: "history_displaced", In: InHistory, Users: "user", ErasedBy: "EraseHistory"},
	{Name: "history_erased", In: InHistory, Mentions: "user"},
	{Name: "history_bucket", In: InHistory, Mentions: "users"},
	{Name: "history_deletion", In: InHistory, Mentions: "user"},
	{Name: "history_upload", In: InHistory},
	{Name: "history_garbage", In: InHistory},
}

// TablesIn returns the tables of some places, in order.
func TablesIn(places ...Place) []Table {
	return slices.DeleteFunc(slices.Clone(Tables), func(t Table) bool { return !slices.Contains(places, t.In) })
}

// erasures are the statements that delete the rows of user ?1.
var erasures = func() (all []string) {
	for _, t := range slices.Backward(TablesIn(InBoth)) {
		if t.ErasedBy != "" {
			continue
		}
		from, columns := "DELETE FROM "+t.Name+" WHERE ", strings.Fields(t.Users)
		if t.Mirrored {
			a, b := columns[0], columns[1]
			all = append(all, from+"("+a+", "+b+") IN (SELECT "+b+", "+a+" FROM "+t.Name+" WHERE "+a+" = ?1)")
			columns = columns[:1]
		}
		for _, column := range columns {
			all = append(all, from+column+" = ?1")
		}
	}
	return all
}()

// pairTable is a table whose rows end with the friendship of the users in the columns a and b.
type pairTable struct{ name, a, b string }

var unfriended = func() (all []pairTable) {
	for _, t := range Tables {
		if users := strings.Fields(t.Users); t.Unfriend {
			all = append(all, pairTable{t.Name, users[0], users[1]})
		}
	}
	return all
}()
