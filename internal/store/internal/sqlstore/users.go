package sqlstore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const (
	userColumns = "id, public, created, mode, until, then_mode, rev, name, color, " + accessColumns
	selectUser  = "SELECT " + userColumns + " FROM user WHERE "
)

// userFields returns the destinations for userColumns.
func userFields(u *store.User) []any {
	return []any{
		&u.ID, &u.Public, &u.Created, &u.All.Mode, &u.All.Until, &u.All.Then, &u.AllRev, &u.Card.Name, &u.Card.Color,
		&u.Access.Suspended, &u.Access.NotBefore, &u.Access.Lockouts, &u.Access.Spared,
	}
}

// oneUser reads the user that where picks, or gives ErrNotFound.
func oneUser(ctx context.Context, q Queryer, where string, arg any) (u store.User, err error) {
	err = q.QueryRowContext(ctx, selectUser+where, arg).Scan(userFields(&u)...)
	return u, found(err)
}

func found(err error) error {
	if errors.Is(err, sql.ErrNoRows) {
		return store.ErrNotFound
	}
	return err
}

func byPublic(ctx context.Context, q Queryer, public presence.PublicID) (store.User, error) {
	return oneUser(ctx, q, "public = ?", string(public))
}

// userNamed finds an owner; see scope.searching.
const userNamed = "SELECT id, 0 FROM user WHERE public = ?"

func byID(ctx context.Context, q Queryer, id presence.UserID) (store.User, error) {
	return oneUser(ctx, q, "id = ?", int64(id))
}

// User implements store.Users.
func (db *DB) User(ctx context.Context, public presence.PublicID) (store.User, error) {
	return lookUpOne(ctx, db, userFields, selectUser+"public = ?", string(public))
}

// UserByID implements store.Users.
func (db *DB) UserByID(ctx context.Context, id presence.UserID) (store.User, error) {
	return lookUpOne(ctx, db, userFields, selectUser+"id = ?", int64(id))
}

// Ensure implements store.Users.
func (db *DB) Ensure(ctx context.Context, public presence.PublicID, now presence.Millis) (u store.User, created bool, err error) {
	if u, err = db.User(ctx, public); !errors.Is(err, store.ErrNotFound) {
		return u, false, err
	}
	// Checked only for new users: older releases accepted ids that are reserved now.
	if _, err := presence.ParsePublicID(string(public)); err != nil {
		return store.User{}, false, err
	}
	caller := ctx
	err = db.creatingUsers(ctx, func(used presence.UserID) error {
		return db.submit(ctx, &member{scope: ofUsers().andName(string(public)), committed: func() { db.backend.UserCreated(u.ID) }, do: func(ctx context.Context, tx *loggedTx) error {
			if u, created, err = ensure(ctx, caller, tx, public, now); created && err == nil {
				if u.ID <= used {
					return errUsedID
				}
				logChange(tx, store.Change{}) // nodes must notice if the database loses this id
			}
			return err
		}})
	})
	if err != nil {
		return store.User{}, false, err
	}
	return u, created, nil
}

// ensure runs in ctx. The context of the caller says whether an erased id may be used.
func ensure(ctx, caller context.Context, tx Tx, public presence.PublicID, now presence.Millis) (store.User, bool, error) {
	var u store.User
	exists, notBefore, err := stateOfID(ctx, tx, public)
	if err != nil {
		return u, false, err
	}
	if exists { // another call has just created the user
		u, err = byPublic(ctx, tx, public)
		return u, false, err
	}
	if notBefore != 0 && !ending.MayCreate(caller, notBefore) {
		return u, false, store.ErrErased
	}
	if err := needUnbar(ctx, tx, public); err != nil {
		return u, false, err
	}
	u = store.User{Public: public, Created: now, Access: model.Access{NotBefore: notBefore}}
	var barred bool
	err = tx.QueryRowContext(ctx, "INSERT INTO user (public, created, not_before) VALUES (?1, ?2, ?4) RETURNING id, EXISTS (SELECT 1 FROM barred WHERE former = ?3)",
		string(public), int64(now), former(public), int64(notBefore)).Scan(&u.ID, &barred)
	if err == nil && barred {
		err = unbar(ctx, tx, u)
	}
	return u, true, err
}

// SetAll implements store.Users.
func (db *DB) SetAll(ctx context.Context, id presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (store.User, error) {
	ctx, update := chooseShare(ctx, id, 0, mode, until, then)
	u, _, err := db.updateAll(ctx, id, update)
	return u, err
}

// RestrictAll implements store.Users.
func (db *DB) RestrictAll(ctx context.Context, id presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (store.User, error) {
	u, _, err := db.updateAll(ctx, id, restrictOnly(choiceTime(ctx), mode, until, then))
	return u, err
}

// ExpireAll implements store.ShareExpiry.
func (db *DB) ExpireAll(ctx context.Context, id presence.UserID, now presence.Millis) (store.User, bool, error) {
	return db.updateAll(ctx, id, expireAt(now))
}

func expireAt(now presence.Millis) shareUpdate {
	return func(_ context.Context, _ Tx, was model.Share) (newShare, error) {
		if was.Until == 0 || was.Until > now {
			return newShare{Share: was}, nil
		}
		is := newShare{Share: model.NewShare(was.Then, 0, nil, was), expired: true}
		is.ends(was, now)
		return is, nil
	}
}

func (db *DB) updateAll(ctx context.Context, id presence.UserID, update shareUpdate) (u store.User, changed bool, err error) {
	read := Statement{selectUser + "id = ?", []any{int64(id)}, userFields(&u)}
	var is newShare
	err = db.submit(ctx, &member{scope: ofUsers(id), reads: []Statement{read}, do: func(ctx context.Context, tx *loggedTx) (err error) {
		if u.ID == 0 {
			return store.ErrNotFound
		}
		is, err = update(ctx, tx, u.All)
		is.record(tx, id, 0)
		all := is.Share
		if changed = all != u.All; err != nil || !changed && !is.interrupted {
			return err
		}
		turnAll(tx, id, u.All.Mode, all.Mode)
		was := u.All
		u.All, u.AllRev = all, tx.nextRev()
		tx.later(`UPDATE user SET mode = ?, until = ?, then_mode = ?, rev = ?, area_rev = CASE WHEN mode = 1 THEN ?4 ELSE area_rev END,
			exact_rev = CASE WHEN mode <> 0 OR until <> 0 OR ?6 = 1 THEN ?4 ELSE exact_rev END WHERE id = ?5`,
			all.Mode, int64(all.Until), all.Then, int64(u.AllRev), int64(id), bit(is.interrupted))
		logChange(tx, store.Change{Share: &store.ShareChange{User: id, Share: all, Rev: u.AllRev}})
		return withdrawal{user: id, rev: u.AllRev, forGood: all.Mode == presence.None || is.lifts(was)}.apply(ctx, tx)
	}})
	if err = cmp.Or(err, is.refusal); err != nil {
		return store.User{}, false, err
	}
	return u, changed, nil
}

// UserIDs implements store.UserResolver.
func (db *DB) UserIDs(ctx context.Context, users []presence.PublicID) (ids []presence.UserID, err error) {
	var names batch
	for i, public := range users {
		names.add(i, string(public))
	}
	return readColumn[presence.UserID](ctx, db, db.withBatch("n", "public TEXT")+"SELECT coalesce((SELECT id FROM user WHERE public = batch.public), 0) FROM batch ORDER BY n", names.json())
}

// PublicIDs returns the public id of each user, in the same order; "" if there is no such user.
func (db *DB) PublicIDs(ctx context.Context, users []presence.UserID) ([]presence.PublicID, error) {
	var ids batch
	for i, id := range users {
		ids.add(i, int64(id))
	}
	return readColumn[presence.PublicID](ctx, db, db.withBatch("n", "wanted")+"SELECT coalesce((SELECT public FROM user WHERE id = wanted), '') FROM batch ORDER BY n", ids.json())
}
