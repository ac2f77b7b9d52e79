package sqlstore

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// isLink is the condition that the room r is a follow link, and notLink its opposite.
const (
	isLink  = "r.public LIKE '" + followlink.RoomPrefix + "%'"
	notLink = "NOT " + isLink
)

// CreateLink stores a follow link. ErrTooMany.
func (db *DB) CreateLink(ctx context.Context, user presence.UserID, l followlink.Link, now presence.Millis) error {
	return db.change(ctx, ofUsers(user).andName(string(followlink.Room(l.ID))), func(ctx context.Context, tx Tx) error {
		r := roomTx{ctx: ctx, tx: tx}
		active, err := r.count("SELECT count(*) FROM room r WHERE owner = ? AND until > ? AND "+isLink, int64(user), int64(now))
		if err != nil {
			return err
		}
		if active >= followlink.MaxLinks {
			return store.ErrTooMany
		}
		n := store.NewRoom{ID: followlink.Room(l.ID), Name: l.Name, Owner: user, Capacity: followlink.MaxViewers + 1, Until: l.Until, Keep: true}
		if err := r.insert(n, now); err != nil {
			return err
		}
		stay, err := r.stay(user)
		logChange(tx, store.Change{Linked: &stay})
		return err
	})
}

// Links returns the follow links of a user, oldest first.
func (db *DB) Links(ctx context.Context, user presence.UserID, now presence.Millis) ([]followlink.Link, error) {
	all, err := lookUp(ctx, db, func(l *followlink.Link) []any { return []any{&l.ID, &l.Name, &l.Until, &l.Watching} },
		`SELECT public, name, until, (SELECT count(*) FROM stay WHERE room = r.id AND here = 1 AND user <> ?1)
		FROM room r WHERE owner = ?1 AND until > ?2 AND `+isLink+" ORDER BY id", int64(user), int64(now))
	for i := range all {
		all[i].ID = followlink.ID(presence.RoomID(all[i].ID))
	}
	return all, err
}

// EndLink ends a user's follow link, as a protective choice. ErrNotFound, fence.ErrRepeated.
func (db *DB) EndLink(ctx context.Context, user presence.UserID, id string, now presence.Millis) error {
	room := followlink.Room(id)
	c := choice{caller: ctx, user: user, topic: linkTopic, room: room, protective: true}
	owners := ofUsers(user).searching("SELECT 0, id FROM room WHERE public = ?1", string(room))
	return db.change(c.context(), owners, func(ctx context.Context, tx Tx) error {
		// This comes first, because a repeat no longer finds the room.
		if err := c.decide(ctx, tx); err != nil {
			return err
		}
		r := roomTx{ctx: ctx, tx: tx}
		if err := r.lock("public = ?1", string(room), now); err != nil {
			return err
		}
		if r.room.Owner != user {
			return store.ErrNotFound
		}
		logChange(tx, store.Change{RoomClosed: r.room.Key})
		return r.remove(r.key())
	})
}

// WatchLink admits a viewer, and returns the viewer's stay and the sharer's. With a room, g is a new
// viewer. Without one, it is the viewer who has g.Token. ErrInvite, ErrNoSeat.
func (db *DB) WatchLink(ctx context.Context, room presence.RoomID, g store.NewGuest, now presence.Millis) (viewer, sharer model.Stay, err error) {
	where, arg := "public = ?1", any(string(room))
	if room == "" {
		where, arg = visitedBy, g.Token[:]
	}
	err = db.inRoom(ctx, ofUsers(), where, arg, now, func(r *roomTx) error {
		// A link can be created just after a suspension has ended the others.
		if _, err := activeUser(r.ctx, r.tx, r.room.Owner); err != nil {
			return err
		}
		if sharer, err = r.stay(r.room.Owner); err != nil {
			return err
		}
		if room == "" {
			viewer, err = r.readmitGuest(g.Token)
		} else {
			viewer, err = r.addGuest(g)
		}
		return err
	})
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrSuspended) {
		err = store.ErrInvite
	}
	return viewer, sharer, err
}

// endLinks deletes all follow links of a user.
func endLinks(ctx context.Context, tx Tx, user presence.UserID) error {
	var keys []model.RoomKey
	if err := readAll(ctx, tx, collect(&keys, func(key *model.RoomKey) []any { return []any{key} },
		"SELECT id FROM room r WHERE owner = ? AND "+isLink, int64(user))); err != nil {
		return err
	}
	r := roomTx{ctx: ctx, tx: tx}
	for _, key := range keys {
		logChange(tx, store.Change{RoomClosed: key})
		if err := r.remove(int64(key)); err != nil {
			return err
		}
	}
	return nil
}
