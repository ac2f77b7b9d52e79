package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// Choose implements store.AlertChoices.
func (db *DB) Choose(ctx context.Context, user presence.UserID, c model.AlertChoice) error {
	return db.change(ctx, ofUsers(user).searching(userNamed, string(c.Friend)), func(ctx context.Context, tx Tx) error {
		var friend presence.UserID
		if err := tx.QueryRowContext(ctx, "SELECT u.id FROM user u JOIN friendship f ON f.user = ?1 AND f.friend = u.id WHERE u.public = ?2",
			int64(user), string(c.Friend)).Scan(&friend); err != nil {
			return found(err)
		}
		if err := need(tx, ofUsers(friend)); err != nil {
			return err
		}
		nearChanged, err := db.chooseAbout(ctx, tx, user, []presence.UserID{friend}, c)
		if err == nil && nearChanged {
			_, err = changeWatchlist(ctx, tx, user)
		}
		return err
	})
}

// chooseAbout stores a choice about those of others who are the user's friends, and changes their
// watchlists. If it reports that Near has changed, the caller must change the user's.
func (db *DB) chooseAbout(ctx context.Context, tx Tx, user presence.UserID, others []presence.UserID, c model.AlertChoice) (nearChanged bool, err error) {
	type previous struct {
		friend        presence.UserID
		near, battery bool
	}
	var ids, friends batch
	for _, id := range others {
		ids.add(int64(id))
	}
	var all []previous
	err = ScanAll(ctx, tx, func(rows *sql.Rows) error {
		var p previous
		err := rows.Scan(&p.friend, &p.near, &p.battery)
		all = append(all, p)
		friends.add(int64(p.friend))
		return err
	}, db.withBatch("b")+`SELECT b, coalesce((SELECT near FROM alert_choice WHERE user = ?2 AND friend = b), 0) = 1,
			coalesce((SELECT battery FROM alert_choice WHERE user = ?2 AND friend = b), 0) = 1
		FROM batch WHERE (SELECT 1 FROM friendship WHERE user = ?2 AND friend = b) IS NOT NULL`, ids.json(), int64(user))
	if err != nil || len(all) == 0 {
		return false, err
	}
	// Turning an alert off clears its state.
	write := `INSERT INTO alert_choice (user, friend, near, places, silent, battery)
		SELECT CAST(?2 AS BIGINT), b, CAST(?3 AS BIGINT), CAST(?4 AS BIGINT), CAST(?5 AS BIGINT), CAST(?6 AS BIGINT) FROM batch WHERE true
		ON CONFLICT (user, friend) DO UPDATE SET near = ?3, places = ?4, silent = ?5, battery = ?6, is_near = alert_choice.is_near * ?3,
			is_low = alert_choice.is_low * ?6, seen = alert_choice.seen * ?5, due = alert_choice.due * ?5`
	args := []any{friends.json(), int64(user), bit(c.Near), bit(c.Places), bit(c.Silent), bit(c.Battery)}
	if c == (model.AlertChoice{Friend: c.Friend}) {
		write, args = "DELETE FROM alert_choice WHERE user = ?2 AND friend "+db.among("SELECT b FROM batch"), args[:2]
	}
	_, err = tx.ExecContext(ctx, db.withBatch("b")+write, args...)
	for _, was := range all {
		if nearChanged = nearChanged || c.Near != was.near; err == nil && c.Battery != was.battery {
			_, err = changeWatchlist(ctx, tx, was.friend)
		}
	}
	return nearChanged, err
}

// Choices implements store.AlertChoices.
func (db *DB) Choices(ctx context.Context, user presence.UserID) ([]model.AlertChoice, error) {
	return lookUp(ctx, db, func(c *model.AlertChoice) []any {
		return []any{&c.Friend, &c.Near, &c.Places, &c.Silent, &c.Battery}
	},
		`SELECT u.public, c.near = 1, c.places = 1, c.silent = 1, c.battery = 1
		FROM alert_choice c JOIN friendship f ON f.user = c.user AND f.friend = c.friend JOIN user u ON u.id = c.friend
		WHERE c.user = ? ORDER BY u.public`, int64(user))
}

// DueSilences implements store.AlertChoices. Friend.Seen is that of People.
func (db *DB) DueSilences(ctx context.Context, now presence.Millis, limit int) (all []store.Silence, err error) {
	err = db.readBatch(ctx, collect(&all, func(s *store.Silence) []any {
		v, f := &s.Viewer, &s.Friend
		return []any{
			&v.ID, &v.All.Mode, &v.All.Until, &v.All.Then, &s.Seen, &s.Alerted, &s.Due,
			&f.Friend, &f.Public, &f.Mine.Mode, &f.Mine.Until, &f.Mine.Then, &f.Theirs.Mode, &f.Theirs.Until, &f.Theirs.Then,
			&f.All.Mode, &f.All.Until, &f.All.Then, &f.Seen, &f.Since,
		}
	}, `SELECT v.id, v.mode, v.until, v.then_mode, c.seen, c.alerted, c.due,
			u.id, u.public, t.their_mode, t.their_until, t.their_then, t.mode, t.until, t.then_mode, u.mode, u.until, u.then_mode, `+seenThrough("t")+`, `+greatest("t.since", "u.shown_since")+`
		FROM alert_choice c JOIN friendship t ON t.user = c.friend AND t.friend = c.user JOIN user v ON v.id = c.user JOIN user u ON u.id = c.friend
		WHERE c.silent = 1 AND c.due <= ? ORDER BY c.due LIMIT ?`, int64(now), limit))
	return all, err
}

// SettleSilences implements store.AlertChoices. Two overlapping leaders notify only once. A check
// that notifies nobody waits for no lock: if its row is being changed, it stays due.
func (db *DB) SettleSilences(ctx context.Context, all []store.Silence, now presence.Millis) error {
	var quiet, alerts []*store.Silence
	for i := range all {
		if s := &all[i]; s.Notify {
			alerts = append(alerts, s)
		} else {
			quiet = append(quiet, s)
		}
	}
	parts := 1
	if db.dialect.Owners { // one node settles the checks of all
		parts = 4
	}
	err := task.Each(slices.Collect(slices.Chunk(quiet, max(len(quiet)/parts+1, 100))), parts, func(some []*store.Silence) error {
		return db.backend.Write(ctx, Write{Lock: Rows}, db.settleSilences(some, db.dialect.SkipLocked).run)
	})
	if err != nil || len(alerts) == 0 {
		return err
	}
	pair := func(s *store.Silence) scope { return ofUsers(s.Viewer.ID, s.Friend.Friend) }
	return inChunks(db, alerts, batchOwners, pair, func(some []*store.Silence, owners []Owner) error {
		return db.notifying(ctx, scope{owners: owners}, now, func(tx *alertTx) error {
			for _, s := range some {
				if err := tx.reportSilence(s); err != nil && !errors.Is(err, sql.ErrNoRows) {
					return err
				}
			}
			return db.settleSilences(some, "").run(tx.ctx, tx)
		})
	})
}

// settleSilences returns the statement that stores some checks. locking ends its search for each row.
func (db *DB) settleSilences(all []*store.Silence, locking string) Statement {
	var rows batch
	for _, s := range all {
		rows.add(int64(s.Viewer.ID), int64(s.Friend.Friend), int64(s.Seen), int64(s.Alerted), int64(s.Due))
	}
	return Statement{Args: []any{rows.json()}, Query: db.withBatch("a", "b", "s", "n", "d") + `, chosen AS MATERIALIZED (
			SELECT * FROM batch WHERE (SELECT true FROM alert_choice WHERE user = a AND friend = b AND silent + 0 = 1` + locking + `))
		UPDATE alert_choice SET seen = s, alerted = ` + greatest("alerted", "n") + `, due = d
		FROM chosen WHERE user = a AND friend = b AND user ` + db.among("SELECT a FROM chosen")}
}

func (tx *alertTx) reportSilence(s *store.Silence) error {
	viewer, friend := s.Viewer.ID, s.Friend.Friend
	if err := tx.QueryRowContext(tx.ctx, "SELECT 1 FROM alert_choice WHERE user = ? AND friend = ? AND silent = 1 AND alerted < ?",
		int64(viewer), int64(friend), int64(s.Alerted)).Scan(new(int)); err != nil {
		return err
	}
	return tx.notify(&model.Alert{Kind: model.SilentAlert, User: s.Friend.Public, On: true, TS: s.Seen}, friend, []presence.UserID{viewer})
}
