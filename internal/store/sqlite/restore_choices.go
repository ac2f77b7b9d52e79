package sqlite

import "github.com/kith-nearby/kith/internal/store/internal/sqlstore"

// choiceSteps withdraws what users have replaced or turned off since the backup. A replaced name or
// point may have been too revealing, so the later one applies. The steps follow those that delete rows.
func (r *reapplier) choiceSteps() []step {
	const (
		reduced = "near = near * ?1, places = places * ?2, silent = silent * ?3, battery = battery * ?4"
		flags   = "coalesce(o.near, 0), coalesce(o.places, 0), coalesce(o.silent, 0), coalesce(o.battery, 0)"
		fewer   = "(c.near > coalesce(o.near, 0) OR c.places > coalesce(o.places, 0) OR c.silent > coalesce(o.silent, 0) OR c.battery > coalesce(o.battery, 0))"
	)
	return []step{{
		"", `SELECT u.id, c.key, c.made, v.id, r.id FROM old_choice c JOIN same_user u ON u.old_id = c.user
			LEFT JOIN same_user v ON v.old_id = c.other LEFT JOIN same_room r ON c.subject = 'lift 0 ' || r.old_id
			WHERE ` + sqlstore.IsLift + " AND (c.subject = 'lift 0 0' OR v.id IS NOT NULL OR r.id IS NOT NULL)",
		// A restriction that has ended since still applies to the positions of its time, which phones may yet send.
		r.exec(`INSERT INTO choice (user, subject, key, protective, late, made, other)
			VALUES (?1, concat_ws(' ', 'lift', coalesce(?4, 0), coalesce(?5, 0)), ?2, 0, 0, ?3, ?4) ON CONFLICT DO UPDATE SET made = max(made, ?3)`),
	}, {
		"", "SELECT a.id, b.id, i.expires FROM old_introduction i JOIN same_user a ON a.old_id = i.user JOIN same_user b ON b.old_id = i.other WHERE i.via = i.user",
		r.exec("REPLACE INTO introduction (user, other, via, invited, expires) VALUES (?1, ?2, ?1, 0, ?3)"), // refusals
	}, {
		"names changed", `SELECT u.id, iif(u.name = '', '', o.name), iif(u.color = '', '', o.color) FROM main.user u JOIN old_user o USING (public, created)
			WHERE u.id <= :user AND (u.name NOT IN ('', o.name) OR u.color NOT IN ('', o.color)) AND o.name || o.color IS NOT NULL`,
		r.exec("UPDATE user SET name = ?2, color = ?3 WHERE id = ?1"),
	}, {
		"aliases, cards or lingering withdrawn", `SELECT m.user, iif(m.name = '', '', o.name), iif(m.card = '', '', coalesce(o.card, '')), min(m.linger, coalesce(o.linger, 0))
			FROM main.meeting m JOIN same_user u ON u.id = m.user JOIN old_meeting o ON o.user = u.old_id
			WHERE m.name NOT IN ('', o.name) OR m.card NOT IN ('', o.card) OR m.linger > o.linger`,
		r.exec("UPDATE meeting SET name = ?2, card = ?3, linger = ?4, was_name = ?2, was_card = ?3 WHERE user = ?1"),
	}, {
		"places changed", `SELECT g.user, g.id, o.name, o.lat, o.lng, CAST(o.radius AS REAL) FROM main.geofence g JOIN same_user u ON u.id = g.user
			JOIN old_geofence o ON (o.user, o.id) = (u.old_id, g.id)
			WHERE g.user <= :user AND g.rev <= :rev AND (g.name, g.lat, g.lng, g.radius) <> (o.name, o.lat, o.lng, o.radius)`,
		r.exec("UPDATE geofence SET name = ?3, lat = ?4, lng = ?5, radius = ?6 WHERE user = ?1 AND id = ?2"),
	}, {
		// A choice without any alert has no row.
		"alerts turned off", "SELECT " + flags + `, c.user, c.friend FROM main.alert_choice c JOIN same_user a ON a.id = c.user JOIN same_user b ON b.id = c.friend
			JOIN old_friendship f ON (f.user, f.friend) = (a.old_id, b.old_id) LEFT JOIN old_alert_choice o ON (o.user, o.friend) = (f.user, f.friend)
			WHERE max(c.user, c.friend) <= :user AND EXISTS (SELECT 1 FROM pragma_table_info('alert_choice', 'old')) AND ` + fewer,
		r.exec("UPDATE alert_choice SET " + reduced + ", is_near = is_near * ?1, seen = seen * ?3, due = due * ?3, is_low = is_low * ?4 WHERE user = ?5 AND friend = ?6"),
	}, {
		"", "SELECT user, friend FROM main.alert_choice WHERE near + places + silent + battery = 0",
		r.exec("DELETE FROM alert_choice WHERE user = ? AND friend = ?"),
	}, {
		"alerts turned off", "SELECT " + flags + `, c.user FROM main.alert_default c JOIN same_user u ON u.id = c.user
			JOIN old_alert_default o ON o.user = u.old_id WHERE ` + fewer,
		r.exec("UPDATE alert_default SET " + reduced + " WHERE user = ?5"),
	}, {
		"lists of arrivals turned off", `SELECT s.user FROM main.arrival_setting s JOIN same_user u ON u.id = s.user
			JOIN old_arrival_setting o ON o.user = u.old_id WHERE s.shared > o.shared`,
		r.exec("UPDATE arrival_setting SET shared = 0 WHERE user = ?"),
	}, {
		// A phone may yet send a backlog from a time when the list was off, or whose history was deleted.
		"", "SELECT u.id, o.since, o.cleared FROM old_arrival_setting o JOIN same_user u ON u.old_id = o.user",
		r.exec(`INSERT INTO arrival_setting (user, since, cleared) VALUES (?1, ?2, ?3)
			ON CONFLICT (user) DO UPDATE SET since = max(since, ?2), cleared = max(cleared, ?3)`),
	}, {
		// A block by name also hides the blocked user from the blocker.
		"blocks", `SELECT b.user, b.other FROM main.blocked b JOIN same_user u ON u.id = b.user JOIN same_user v ON v.id = b.other
			JOIN old_blocked o ON (o.user, o.other) = (u.old_id, v.old_id) WHERE b.stranger > o.stranger`,
		r.exec("UPDATE blocked SET stranger = 0 WHERE user = ? AND other = ?"),
	}, {
		"rooms renamed or made smaller", `SELECT r.id, iif(r.name = '', '', o.name), min(r.capacity, o.capacity) FROM main.room r JOIN old_room o USING (public, created)
			WHERE r.name NOT IN ('', o.name) OR o.capacity < r.capacity`,
		r.exec("UPDATE room SET name = ?2, capacity = ?3 WHERE id = ?1"),
	}, {
		"room pins changed", `SELECT p.room, p.key, o.lat, o.lng, o.name FROM main.spot p JOIN same_room r ON r.id = p.room
			JOIN old_spot o ON (o.room, o.key) = (r.old_id, p.key) WHERE (p.lat, p.lng, p.name) <> (o.lat, o.lng, o.name)`,
		r.exec("UPDATE spot SET lat = ?3, lng = ?4, name = ?5 WHERE room = ?1 AND key = ?2"),
	}, {
		// The messages of members are missing only because newer ones have replaced them.
		"room messages removed", `SELECT m.room, m.n FROM main.room_message m JOIN same_room r ON r.id = m.room
			WHERE r.rev <= :rev AND m.public NOT LIKE '#%' AND EXISTS (SELECT 1 FROM pragma_table_info('room_message', 'old'))
			AND NOT EXISTS (SELECT 1 FROM old_room_message WHERE room = r.old_id AND n = m.n)
			AND NOT EXISTS (SELECT 1 FROM same_stay s WHERE s.room = m.room
				AND s.user IN (m.user, (SELECT id + ` + firstGuest + ` FROM main.guest WHERE public = m.public)))`,
		r.exec("DELETE FROM room_message WHERE room = ? AND n = ?"),
	}}
}
