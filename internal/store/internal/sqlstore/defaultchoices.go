package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// DefaultChoice implements store.AlertDefaults.
func (db *DB) DefaultChoice(ctx context.Context, user presence.UserID) (model.AlertChoice, error) {
	return lookUpOne(ctx, db, func(c *model.AlertChoice) []any { return []any{&c.Near, &c.Places, &c.Silent, &c.Battery} },
		"SELECT near = 1, places = 1, silent = 1, battery = 1 FROM alert_default WHERE user = ?", int64(user))
}

// ChooseForAll implements store.AlertDefaults. It changes the friends in parts, so that many do
// not hold up other accounts.
func (db *DB) ChooseForAll(ctx context.Context, user presence.UserID, c model.AlertChoice) error {
	if err := db.update(ctx, ofUsers(user), execOnly(
		`INSERT INTO alert_default (user, near, places, silent, battery) SELECT id, ?2, ?3, ?4, ?5 FROM user WHERE id = ?1
		ON CONFLICT (user) DO UPDATE SET near = ?2, places = ?3, silent = ?4, battery = ?5`,
		int64(user), bit(c.Near), bit(c.Places), bit(c.Silent), bit(c.Battery))); err != nil {
		return err
	}
	friends, err := lookUp(ctx, db, idField,
		`SELECT f.friend FROM friendship f LEFT JOIN alert_choice c ON c.user = f.user AND c.friend = f.friend
		WHERE f.user = ?1 AND (coalesce(c.near, 0), coalesce(c.places, 0), coalesce(c.silent, 0), coalesce(c.battery, 0)) <> (?2, ?3, ?4, ?5)`,
		int64(user), bit(c.Near), bit(c.Places), bit(c.Silent), bit(c.Battery))
	for some := range slices.Chunk(friends, batchOwners) {
		if err != nil {
			break
		}
		err = db.change(ctx, ofUsers(append(some, user)...), func(ctx context.Context, tx Tx) error {
			_, err := db.chooseAbout(ctx, tx, user, some, c)
			return err
		})
	}
	// The user's actor reads all choices after each change of its list, so it gets only one. That
	// must follow a failure too, and a repetition that finds nothing left to do.
	return cmp.Or(err, db.change(context.WithoutCancel(ctx), ofUsers(user), func(ctx context.Context, tx Tx) error {
		_, err := changeWatchlist(ctx, tx, user)
		return err
	}))
}

func unlessNotFound(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}

// applyDefaults gives the new friendships among observations their users' default choices.
func (db *DB) applyDefaults(ctx context.Context, all []*model.Observation) error {
	began := slices.DeleteFunc(slices.Clone(all), func(o *model.Observation) bool { return o.Kind != model.SOSAlert || o.Friend == 0 })
	if len(began) == 0 {
		return nil
	}
	// Few users have defaults, so most friendships of an import need no query of their own.
	var ids batch
	for _, o := range began {
		ids.add(int64(o.User))
	}
	var choosers []presence.UserID
	query := db.withBatch("id") + "SELECT user FROM alert_default WHERE user " + db.among("SELECT id FROM batch")
	if err := db.readBatch(ctx, collect(&choosers, idField, query, ids.json())); err != nil {
		return err
	}
	began = slices.DeleteFunc(began, func(o *model.Observation) bool { return !slices.Contains(choosers, o.User) })
	return task.Each(began, fanOut, func(o *model.Observation) error {
		c, err := lookUpOne(ctx, db, func(c *model.AlertChoice) []any {
			return []any{&c.Friend, &c.Near, &c.Places, &c.Silent, &c.Battery}
		}, `SELECT u.public, d.near = 1, d.places = 1, d.silent = 1, d.battery = 1 FROM alert_default d JOIN user u ON u.id = ?2
			WHERE d.user = ?1 AND NOT EXISTS (SELECT 1 FROM alert_choice WHERE user = ?1 AND friend = ?2)`, int64(o.User), int64(o.Friend))
		if err == nil {
			err = db.Choose(ctx, o.User, c)
		}
		return unlessNotFound(err)
	})
}
