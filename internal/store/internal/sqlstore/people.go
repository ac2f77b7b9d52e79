package sqlstore

import (
	"cmp"
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Anybody can ask or block any id, so those lists show a name only if the user has been shown it before.
const (
	wasIntroduced = "r.via <> 0"  // of the request r
	wasFriend     = "b.since = 0" // of the block b
)

// LongAgo is the time of a block that applies at once, although it has ended no friendship.
const LongAgo presence.Millis = 1

// People implements store.Circles.
func (db *DB) People(ctx context.Context, id presence.UserID, after presence.PublicID, limit int) (p store.People, err error) {
	done, err := db.admitLogin(ctx)
	if err != nil {
		return p, err
	}
	defer done()
	// If greeted is true, the user appears under the alias of a greeting. Unless named is, only the id appears.
	persons := func(to *[]model.Person, who, from, named, greeted, text, via, where string) Query {
		return Query{"SELECT " + who + ", u.name, u.color, " + named + ", " + greeted + ", coalesce(g.name, ''), coalesce(" + text + ", ''), " + via + " FROM " + from +
			" LEFT JOIN greeting g ON g.asker = u.id AND g.asked = ?1 AND g.state = 1 WHERE " + where + " LIMIT ?2", []any{int64(id), store.MaxFriends}, func(row Row) error {
			var one model.Person
			var g model.Greeting
			var card presence.Card
			var named, greeted bool
			err := row.Scan(&one.User, &card.Name, &card.Color, &named, &greeted, &g.Name, &g.Text, &one.Via)
			switch {
			case greeted:
				one.Card, one.Greeting = presence.Card{Name: g.Name}, &g
			case named:
				one.Card = card
			}
			*to = append(*to, one)
			return err
		}}
	}
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		var all []friend
		if err := readAll(ctx, tx,
			Query{selectUser + "id = ?", []any{int64(id)}, func(row Row) error { return row.Scan(userFields(&p.User)...) }},
			db.readFriendsAfter(id, after, limit, &all),
			persons(&p.Requests, requestSender, "request r JOIN user u ON u.id = r.asker", "true", "r.stranger <> 0", "g.text", requestVia, "r.asked = ?1 AND u.suspended = 0 ORDER BY r.id"),
			persons(&p.Asked, "u.public", "request r JOIN user u ON u.id = r.asked", wasIntroduced, "g.asker IS NOT NULL", "NULL", "''", "r.asker = ?1 AND r.stranger <> 1 ORDER BY r.id"),
			persons(&p.Blocked, "u.public", "blocked b JOIN user u ON u.id = b.other", wasFriend, "g.asker IS NOT NULL", "NULL", "''", "b.user = ?1 AND b.stranger = 0 ORDER BY b.other"),
		); err != nil {
			return err
		}
		if p.User.ID == 0 {
			return store.ErrNotFound
		}
		p.Friends, err = db.describe(ctx, tx, id, pageOf(all, after, limit))
		return err
	})
	if err != nil {
		return store.People{}, err
	}
	for i := range p.Requests {
		if r := &p.Requests[i]; r.Greeting != nil {
			r.User = shownRequest(r.User).id()
		}
	}
	return p, nil
}

// pageOf returns the limit friends whose public ids follow after. It keeps their order, and reuses all.
func pageOf(all []friend, after presence.PublicID, limit int) []friend {
	var names []presence.PublicID
	for i := range all {
		if all[i].Public > after {
			names = append(names, all[i].Public)
		}
	}
	if limit = min(limit, len(names)); limit <= 0 {
		return nil
	}
	slices.Sort(names)
	return slices.DeleteFunc(all, func(f friend) bool { return f.Public <= after || f.Public > names[limit-1] })
}

// describe reads the friends' own rows, and returns them in order of public id.
func (db *DB) describe(ctx context.Context, tx Tx, user presence.UserID, friends []friend) (all []store.Person, err error) {
	if len(friends) == 0 {
		return nil, nil
	}
	var p store.Person
	all = make([]store.Person, 0, len(friends))
	fields := []any{&p.Friend, &p.All.Mode, &p.All.Until, &p.All.Then, &p.Seen, &p.Since, &p.Card.Name, &p.Card.Color, &p.Match}
	among, ids := db.amongFriends(friends)
	err = readAll(ctx, tx, Query{"SELECT id, mode, until, then_mode, " + sharedSeen + ", shown_since, name, color, id IN (" + selectMatches("?1") + ") FROM user u WHERE id " + among, []any{int64(user), ids}, func(row Row) error {
		err := row.Scan(fields...)
		if i, ok := indexOf(friends, p.Friend); ok {
			f := &friends[i]
			all = append(all, store.Person{Friendship: f.Friendship, Card: p.Card, All: p.All, Seen: f.lastSeen(p.Seen), Since: max(p.Since, f.since), Match: p.Match})
		}
		return err
	}})
	slices.SortFunc(all, func(a, b store.Person) int { return cmp.Compare(a.Public, b.Public) })
	return all, err
}
