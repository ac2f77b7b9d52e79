package sqlstore

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// alertTx is a transaction that makes alerts.
type alertTx struct {
	*loggedTx
	store.AlertRules
	ctx      context.Context
	webhooks []subscriber
	ahead    viewersOf

	lastRev    *uint64 // of the revisions for audiences; nil until they are requested
	unusedRevs uint64
}

// alerting returns a change that runs do, which may ask once for the audience of each observation.
func alerting(s scope, rules store.AlertRules, all []*model.Observation, ahead viewersOf, do func(*alertTx) error) *member {
	var audiences uint64
	for _, o := range all {
		audiences += uint64(bit(needsAudience(o)))
	}
	// SetSOS takes one more for the watchlist.
	return &member{scope: s, revs: new(int(audiences) + 1), do: func(ctx context.Context, tx *loggedTx) error {
		webhooks, err := subscribers(ctx, tx)
		if err != nil {
			return err
		}
		return do(&alertTx{loggedTx: tx, AlertRules: rules, ctx: ctx, webhooks: webhooks, ahead: ahead, unusedRevs: audiences})
	}}
}

// Observe implements store.Alerts.
func (db *DB) Observe(ctx context.Context, all []*model.Observation, rules store.AlertRules) error {
	if err := db.makeAlerts(ctx, all, rules); err != nil {
		return err
	}
	return db.applyDefaults(ctx, all) // last, so that a new friend's SOS does not wait for it
}

func (db *DB) makeAlerts(ctx context.Context, all []*model.Observation, rules store.AlertRules) error {
	all, err := db.withoutIdleSOS(ctx, all)
	if err != nil || len(all) == 0 {
		return err
	}
	ahead, err := db.readAhead(ctx, all...)
	if err != nil {
		return err
	}
	return inChunks(db, all, maxOwners, ahead.scope, func(some []*model.Observation, owners []Owner) error {
		m := alerting(scope{owners: owners}, rules, some, ahead, func(tx *alertTx) error { return tx.observe(some) })
		if m.kind = observations; !slices.ContainsFunc(some, needsAudience) {
			m.revs = new(0)
		}
		return db.submit(ctx, m)
	})
}

func (tx *alertTx) observe(all []*model.Observation) error {
	crossings, err := tx.moveSides(all)
	if err != nil {
		return err
	}
	for i, o := range all {
		var err error
		switch o.Kind {
		case model.PlaceAlert:
			err = tx.announce(o, &crossings[i])
		case model.SOSAlert:
			err = tx.moveSOS(o)
		case model.NearAlert:
			err = tx.approach(o)
		case model.BatteryAlert:
			err = tx.battery(o)
		}
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
	}
	return nil
}

// idList is the stored form of a list of viewers, in which LIKE finds idList(id).
func idList(ids ...presence.UserID) string {
	list := []byte{','}
	for _, id := range ids {
		list = append(strconv.AppendUint(list, uint64(id), 10), ',')
	}
	return string(list)
}

// tell sends an alert to the connections of some users.
func (tx *alertTx) tell(a *model.Alert, to []presence.UserID) {
	if len(to) > 0 {
		logChange(tx.loggedTx, store.Change{Alerted: &store.Alerted{Alert: *a, To: to}})
	}
}

// publish queues an alert for the webhooks that want it. In a full queue, it replaces the
// user's waiting alerts of its kind.
func (tx *alertTx) publish(a *model.Alert, user presence.UserID, n uint64) error {
	var key int64
	if a.Kind == model.SOSAlert {
		key = int64(user)
	}
	const sameKind = " FROM event WHERE webhook = ?1 AND user = ?2 AND friend = ?3"
	for _, w := range tx.webhooks {
		if w.Alerts&store.AlertEventOf(a) == 0 {
			continue
		}
		if w.waiting >= tx.MaxWaiting {
			if _, err := tx.ExecContext(tx.ctx, "DELETE"+sameKind, w.id, int64(user), key); err != nil {
				return err
			}
		}
		if _, err := tx.ExecContext(tx.ctx, `INSERT INTO event (webhook, user, friend, user_name, friend_name, message, n, near, distance, at, due, body)
			SELECT ?1, ?2, ?3, ?4, '', `+tx.db.dialect.RandomID+`, ?5, 0, 0, ?6, CASE WHEN NOT EXISTS (SELECT 1`+sameKind+`) THEN ?6 END, ?7`,
			w.id, int64(user), key, string(a.User), int64(n), int64(tx.Now), encodeAlert(a)); err != nil {
			return err
		}
		if a.Kind == model.SOSAlert {
			if err := tx.hasten(w.id, user, []presence.UserID{user}); err != nil {
				return err
			}
		}
	}
	return nil
}

// approach records that a friend is near the user, or no longer is.
func (tx *alertTx) approach(o *model.Observation) error {
	pair := []any{int64(o.User), int64(o.Friend), bit(o.On)}
	err := tx.QueryRowContext(tx.ctx, "UPDATE alert_choice SET is_near = ?3 WHERE user = ?1 AND friend = ?2 AND near = 1 AND is_near <> ?3 RETURNING 1", pair...).Scan(new(int))
	if err != nil || !o.On {
		return found(err)
	}
	friend, err := byID(tx.ctx, tx, o.Friend)
	if err != nil {
		return err
	}
	f, err := oneFriendship(tx.ctx, tx, o.User, o.Friend)
	if err != nil || sharing(friend.All, f.Theirs).Mode(tx.Now) == presence.None {
		return err
	}
	alert := &model.Alert{Kind: model.NearAlert, User: friend.Public, On: true, TS: o.TS}
	return tx.notifyShared(alert, max(friend.AllRev, f.Rev), o.Friend, []presence.UserID{o.User})
}

// battery tells each friend who wants to know once that the battery is low, until it has recovered.
func (tx *alertTx) battery(o *model.Observation) error {
	if !o.On {
		_, err := tx.ExecContext(tx.ctx, "UPDATE alert_choice SET is_low = 0 WHERE friend = ? AND is_low = 1", int64(o.User))
		return err
	}
	a, err := tx.audience(o)
	if err != nil {
		return err
	}
	var rows batch
	for _, id := range tx.witnesses(&a, o) {
		rows.add(int64(id))
	}
	var to []presence.UserID
	if err := readAll(tx.ctx, tx.Tx, collect(&to, idField, tx.db.withBatch("id")+`UPDATE alert_choice SET is_low = 1
		WHERE friend = ?2 AND battery = 1 AND is_low = 0 AND user IN (SELECT id FROM batch) RETURNING user`, rows.json(), int64(o.User))); err != nil {
		return err
	}
	return tx.notifyShared(&model.Alert{Kind: model.BatteryAlert, User: a.public, On: true, TS: o.TS}, a.rev, o.User, to)
}
