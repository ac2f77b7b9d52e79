package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// seenByFriend is the last report of user u that the friend of u's friendship t may know of.
const seenByFriend = "CASE WHEN u.seen > t.since AND u.mode <> 2 AND t.mode <> 2 THEN u.seen ELSE t.seen END"

const selectPeople = `SELECT f.friend, u.public, f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then, f.rev,
		u.mode, u.until, u.then_mode,
		` + seenByFriend + `, t.since, u.name, u.color
	FROM friendship f JOIN user u ON u.id = f.friend JOIN friendship t ON t.user = f.friend AND t.friend = f.user
	WHERE f.user = ?1 AND u.public > ?2 ORDER BY u.public LIMIT ?3`

// People implements store.Circles.
func (db *DB) People(ctx context.Context, id presence.UserID, after presence.PublicID, limit int) (p store.People, err error) {
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		if p.User, err = byID(ctx, tx, id); err != nil {
			return err
		}
		if err := ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var f store.Person
			err := rows.Scan(&f.Friend, &f.Public, &f.Mine.Mode, &f.Mine.Until, &f.Mine.Then, &f.Theirs.Mode, &f.Theirs.Until, &f.Theirs.Then, &f.Rev,
				&f.All.Mode, &f.All.Until, &f.All.Then, &f.Seen, &f.Since, &f.Card.Name, &f.Card.Color)
			p.Friends = append(p.Friends, f)
			return err
		}, selectPeople, int64(id), string(after), max(limit, 0)); err != nil {
			return err
		}
		for _, list := range [...]struct {
			to    *[]presence.Person
			query string
		}{
			{&p.Requests, "SELECT u.public, u.name, u.color FROM request r JOIN user u ON u.id = r.asker WHERE r.asked = ? ORDER BY r.id LIMIT ?"},
			{&p.Asked, "SELECT u.public, u.name, u.color FROM request r JOIN user u ON u.id = r.asked WHERE r.asker = ? AND r.stranger <> 1 ORDER BY r.id LIMIT ?"},
			{&p.Blocked, "SELECT u.public, u.name, u.color FROM blocked b JOIN user u ON u.id = b.other WHERE b.user = ? AND b.stranger = 0 ORDER BY b.other LIMIT ?"},
		} {
			if *list.to, err = persons(ctx, tx, list.query, int64(id), store.MaxFriends); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return store.People{}, err
	}
	return p, nil
}

// persons returns what a query for public ids, names and colours finds.
func persons(ctx context.Context, q Queryer, query string, args ...any) (all []presence.Person, err error) {
	err = ScanAll(ctx, q, func(rows *sql.Rows) error {
		var p presence.Person
		err := rows.Scan(&p.User, &p.Card.Name, &p.Card.Color)
		all = append(all, p)
		return err
	}, query, args...)
	return all, err
}
