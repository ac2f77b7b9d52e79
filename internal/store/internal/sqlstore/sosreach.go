package sqlstore

import (
	"context"
	"database/sql"
	"errors"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// withoutPosition is the sosMode of a friend while the sender hides from everyone. It is stored in sos.viewers.
const withoutPosition = presence.None + 1

// getsSOS reports whether an SOS reaches a friend. one is the sender's share with that friend.
// A user who hides from everyone still wants help.
func getsSOS(one model.Share, now presence.Millis) bool {
	return sharing(model.Share{}, one).Mode(now) != presence.None
}

// sosMode is what a friend gets of an SOS, to which neither mutuality nor past restrictions apply.
// all and one are the sender's shares with everyone and with this friend.
func sosMode(all, one model.Share, now presence.Millis) presence.Mode {
	mode := sharing(all, one).Mode(now)
	if mode == presence.None && getsSOS(one, now) {
		return withoutPosition
	}
	return mode
}

// unlocatedAlert returns the SOS with nothing that depends on the sender's positions.
func (s *sosRow) unlocatedAlert(user presence.PublicID) *model.Alert {
	timesOnly := sosRow{since: s.since, pressed: s.pressed}
	return timesOnly.alert(user, presence.Exact)
}

// SOSRecipients implements store.SOSCalls. It does not count failing subscriptions, nor those that
// earlier releases store under .invalid, which last until their first message.
func (db *DB) SOSRecipients(ctx context.Context, user presence.UserID, now presence.Millis) (all []store.SOSRecipient, err error) {
	type row struct {
		store.SOSRecipient
		mine, withAll, theirs model.Share
	}
	rows, err := lookUp(ctx, db, func(r *row) []any {
		return []any{
			&r.User, &r.Subscribed, &r.Ntfy, &r.mine.Mode, &r.mine.Until, &r.mine.Then,
			&r.withAll.Mode, &r.withAll.Until, &r.withAll.Then, &r.theirs.Mode, &r.theirs.Until, &r.theirs.Then,
		}
	}, `SELECT u.id, EXISTS (SELECT 1 FROM push_subscription WHERE user = u.id AND failing_since = 0 AND service || ':' NOT LIKE '%.invalid:%'),
			EXISTS (SELECT 1 FROM push_subscription WHERE user = u.id AND failing_since = 0 AND `+isNtfyTopic+`),
			f.mode, f.until, f.then_mode,
			u.mode, u.until, u.then_mode, f.their_mode, f.their_until, f.their_then
		FROM friendship f JOIN user u ON u.id = f.friend WHERE f.user = ? AND u.suspended = 0`, int64(user))
	for _, r := range rows {
		if getsSOS(r.mine, now) {
			r.Hides = sharing(r.withAll, r.theirs).Mode(now) == presence.None
			all = append(all, r.SOSRecipient)
		}
	}
	return all, err
}

// SOSUntried reports whether a message about the user's SOS is in a queue that has not failed yet.
func (db *DB) SOSUntried(ctx context.Context, user presence.UserID) (bool, error) {
	return db.polled(ctx, `SELECT 1 FROM push_message m WHERE about = ? AND sos + 0 = 1
		AND (SELECT q.tries FROM push_queue q WHERE q.subscription = m.subscription AND q.sos + 0 = 1) = 0`, int64(user))
}

// MarkSOSSeen implements store.SOSCalls.
func (db *DB) MarkSOSSeen(ctx context.Context, viewer presence.UserID, sender presence.PublicID, rules store.AlertRules) (untold int, err error) {
	err = db.withSOS(ctx, sender, rules.Now, func(tx *alertTx, u store.UserRef, s *sosRow) error {
		untold = 0 // the transaction may be repeated
		if !s.wasTold(viewer) {
			return store.ErrNotFound
		}
		// Former friends stay among those who were told.
		err := found(tx.QueryRowContext(tx.ctx, "SELECT 1 FROM friendship WHERE user = ? AND friend = ?", int64(u.ID), int64(viewer)).Scan(new(int)))
		if err != nil || strings.Contains(s.seenBy, idList(viewer)) {
			return err
		}
		s.seenBy = strings.TrimSuffix(s.seenBy, ",") + idList(viewer)
		if _, err := tx.ExecContext(tx.ctx, "UPDATE sos SET seen_by = ?2 WHERE user = ?1", int64(u.ID), s.seenBy); err != nil {
			return err
		}
		if seen := strings.Count(s.seenBy, ",") - 1; seen > store.SOSSeenAtOnce {
			untold = seen
			return nil
		}
		return tx.tellSender(u, s)
	})
	return untold, err
}

// TellSOSSeen implements store.SOSCalls.
func (db *DB) TellSOSSeen(ctx context.Context, sender presence.PublicID, rules store.AlertRules) error {
	err := db.withSOS(ctx, sender, rules.Now, (*alertTx).tellSender)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}

// withSOS calls do in a transaction that has locked the sender. Without an SOS it returns store.ErrNotFound.
func (db *DB) withSOS(ctx context.Context, sender presence.PublicID, now presence.Millis, do func(*alertTx, store.UserRef, *sosRow) error) error {
	return db.notifying(ctx, ofUsers().searching(userNamed, string(sender)), now, func(tx *alertTx) error {
		u, err := byPublic(tx.ctx, tx, sender)
		if err != nil {
			return err
		}
		if err := need(tx, ofUsers(u.ID)); err != nil {
			return err
		}
		s, err := tx.readSOS(u.ID)
		if err != nil {
			return err
		}
		return do(tx, u.Ref(), &s)
	})
}

// tellSender sends an SOS to the sender's own devices, which also learn who has seen it.
func (tx *alertTx) tellSender(user store.UserRef, s *sosRow) (err error) {
	a := s.alert(user.Public, presence.Exact)
	a.SeenBy, err = tx.db.seenNames(tx.ctx, tx.Tx, user.ID, s.seenBy)
	tx.tell(a, []presence.UserID{user.ID})
	return err
}

// seenNames returns model.Alert.SeenBy.
func (db *DB) seenNames(ctx context.Context, tx Tx, user presence.UserID, seenBy string) (string, error) {
	if seenBy == "" {
		return "", nil
	}
	var names []string
	err := readAll(ctx, tx, collect(&names, func(name *string) []any { return []any{name} },
		"SELECT u.public FROM friendship f JOIN user u ON u.id = f.friend WHERE f.user = ?2 AND f.friend "+
			db.among("SELECT CAST(value AS BIGINT) FROM "+db.dialect.JSONArray)+" ORDER BY u.public", "["+strings.Trim(seenBy, ",")+"]", int64(user)))
	return strings.Join(names, " "), err
}

// RemindOfSOS implements store.SOSCalls.
func (db *DB) RemindOfSOS(ctx context.Context, now presence.Millis) error {
	type row struct {
		id    presence.UserID
		alert model.Alert
	}
	const overdue = "since <= ?1 AND pressed <= ?1 AND reminded <= ?1"
	before := int64(now - model.SOSReminder)
	due, err := lookUp(ctx, db, func(r *row) []any { return []any{&r.id, &r.alert.User, &r.alert.TS} },
		"SELECT u.id, u.public, s.since FROM sos s JOIN user u ON u.id = s.user WHERE "+overdue+" LIMIT 100", before)
	if err != nil || len(due) == 0 {
		return err
	}
	users := make([]presence.UserID, len(due))
	for i, r := range due {
		users[i] = r.id
	}
	return db.notifying(ctx, ofUsers(users...), now, func(tx *alertTx) error {
		for _, r := range due {
			r.alert.Kind, r.alert.On = model.ReminderAlert, true
			err := tx.QueryRowContext(tx.ctx, "UPDATE sos SET reminded = ?2 WHERE user = ?3 AND "+overdue+" RETURNING 1", before, int64(now), int64(r.id)).Scan(new(int))
			if err == nil {
				err = tx.notify(&r.alert, r.id, []presence.UserID{r.id})
			}
			if err != nil && !errors.Is(err, sql.ErrNoRows) {
				return err
			}
		}
		return nil
	})
}
