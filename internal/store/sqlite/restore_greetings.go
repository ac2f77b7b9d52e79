package sqlite

// greetingSteps keep closed what has been closed since the backup. They follow the steps that end friendships.
func (r *reapplier) greetingSteps() []step {
	const closed = "greetings withdrawn or declined"
	closeGreeting := func(d difference) error { return r.db.CloseGreeting(r.ctx, d.user(0), d.text(1), r.now) }
	return []step{{
		// A closed row is deleted when its user greets the same id again. Its other side then remains.
		closed, `SELECT c.user, c.id FROM main.conversation c LEFT JOIN old_conversation o USING (id)
			WHERE c.listed <> 0 AND c.expires > :now
			AND (o.listed = 0 AND o.twin = '' OR o.id IS NULL AND c.twin IN (SELECT id FROM old_conversation))`,
		closeGreeting,
	}, {
		// The sender's side of a greeting through release 0.9 is not listed before an answer.
		closed, "SELECT c.id FROM main.conversation c JOIN old_conversation o USING (id) WHERE o.listed = 0 AND o.twin = '' AND c.twin <> ''",
		r.exec("UPDATE conversation SET twin = '' WHERE id = ?"),
	}, {
		// A migration has made these rows from a request, so their ids differ in each database.
		"", `SELECT c.user, c.id FROM main.conversation c JOIN main.conversation t ON t.id = c.twin
			WHERE t.sent = 1 AND t.handle = '' AND c.listed <> 0 AND c.accepted = 0 AND c.expires > :now
			AND c.id NOT IN (SELECT id FROM old_conversation) AND NOT EXISTS (SELECT 1 FROM main.request WHERE asker = c.other AND asked = c.user)`,
		closeGreeting,
	}, {
		// The greeting still waits in the backup, but the friendship that followed it has ended since.
		closed, `SELECT c.user, c.id FROM main.conversation c JOIN old_conversation o USING (id)
			JOIN same_user a ON a.id = c.user JOIN same_user b ON b.id = c.other
			WHERE c.accepted = 0 AND o.accepted = 1 AND c.listed <> 0 AND c.expires > :now
			AND NOT EXISTS (SELECT 1 FROM old_friendship WHERE user = a.old_id AND friend = b.old_id)`,
		closeGreeting,
	}, {
		"", "SELECT c.id FROM main.conversation c JOIN old_conversation o USING (id) WHERE o.muted > c.muted",
		r.exec("UPDATE conversation SET muted = 1 WHERE id = ?"),
	}}
}
