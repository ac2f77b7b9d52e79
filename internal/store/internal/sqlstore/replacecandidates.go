package sqlstore

import (
	"context"
	"database/sql"
	"slices"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// friendCounts are the numbers of some users' friends at one revision.
type friendCounts struct {
	of  map[presence.UserID]int
	rev uint64
}

// hasRoom reports whether a user is certain to be below the limit of friends at a later revision.
// Each new friendship takes a revision.
func (c friendCounts) hasRoom(id presence.UserID, rev uint64) bool {
	n, counted := c.of[id]
	return counted && uint64(n)+rev-c.rev < store.MaxFriends
}

// countFriendsAhead counts the friends of those in a list who are not yet friends of user, so that the
// writes of other users need not wait for that. With derived lists, it pays only if they may be too many to lock.
func (db *DB) countFriendsAhead(ctx context.Context, user presence.PublicID, names []presence.PublicID) (c friendCounts, err error) {
	if len(names) == 0 || db.dialect.FriendLists && len(names) < maxOwners {
		return c, nil
	}
	c.of = map[presence.UserID]int{}
	err = db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error {
		u, err := byPublic(ctx, tx, user)
		if err != nil {
			return err
		}
		current, err := db.friendsByName(ctx, tx, u.ID)
		if err != nil {
			return err
		}
		if c.rev, err = lastRev(ctx, tx); err != nil {
			return err
		}
		missing := slices.DeleteFunc(slices.Clone(names), func(name presence.PublicID) bool { return current[name] != nil })
		return ScanMap(ctx, tx, c.of, db.withBatch("wanted TEXT")+`, named (id) AS MATERIALIZED (SELECT (SELECT id FROM user WHERE public = wanted) FROM batch)
			SELECT id, `+db.friendLoad("named.id", "0")+" FROM named WHERE id IS NOT NULL", nameBatch(missing).json())
	})
	return c, err
}

func nameBatch(names []presence.PublicID) (list batch) {
	for _, name := range names {
		list.add(string(name))
	}
	return list
}

// candidates is pair.read and pair.readProspect for many users, none of whom is a friend.
// It does not count the user's own friends, which the length of the list bounds.
func (r *replacer) candidates(names []presence.PublicID) (map[presence.PublicID]*pair, error) {
	if len(names) == 0 {
		return nil, nil
	}
	rev, err := lastRev(r.ctx, r.tx)
	if err != nil {
		return nil, err
	}
	byName, byID := make(map[presence.PublicID]*pair, len(names)), make(map[presence.UserID]*pair, len(names))
	var all, uncounted idBatch
	err = ScanAll(r.ctx, r.tx, func(rows *sql.Rows) error {
		var other store.UserRef
		if err := rows.Scan(&other.Public, &other.ID); err != nil || other.ID == 0 {
			return err
		}
		p := &pair{ctx: r.ctx, tx: r.tx, now: r.now, a: r.user, b: other, prospect: new(prospect)}
		byName[other.Public], byID[other.ID], all = p, p, append(all, other.ID)
		if !r.counted.hasRoom(other.ID, rev) {
			uncounted = append(uncounted, other.ID)
		}
		return nil
	}, r.tx.db.withBatch("wanted TEXT")+"SELECT wanted, coalesce((SELECT id FROM user WHERE public = wanted), 0) FROM batch", nameBatch(names).json())
	if err != nil {
		return nil, err
	}
	loads := map[presence.UserID]int{}
	if err := ScanMap(r.ctx, r.tx, loads, r.tx.db.withIDs()+"SELECT id, "+r.tx.db.friendLoad("batch.id", "0")+" FROM batch", uncounted.json()); err != nil {
		return nil, err
	}
	for id, load := range loads {
		byID[id].prospect.friends[1] = load
	}
	return byName, r.readRelations(all, byID)
}

// selectRelated selects the users who share a row with user ?2 in a table that readRelations reads.
const selectRelated = `SELECT asked FROM request WHERE asker = ?2 UNION ALL SELECT asker FROM request WHERE asked = ?2
	UNION ALL SELECT other FROM blocked WHERE user = ?2 UNION ALL SELECT user FROM blocked WHERE other = ?2
	UNION ALL SELECT friend FROM kept WHERE user = ?2 UNION ALL SELECT user FROM kept WHERE friend = ?2
	UNION ALL SELECT asked FROM greeting WHERE asker = ?2 UNION ALL SELECT asker FROM greeting WHERE asked = ?2
	UNION ALL SELECT other FROM unfriending WHERE user = ?2 UNION ALL SELECT user FROM unfriending WHERE other = ?2`

// readRelations reads what lies between the user and each candidate. For most there is nothing, and they cost no lookup.
func (r *replacer) readRelations(ids idBatch, pairs map[presence.UserID]*pair) error {
	kept := func(where string) (columns string) {
		for _, c := range [...]string{"mode", "until", "then_mode"} {
			columns += ", coalesce((SELECT " + c + " FROM kept WHERE " + where + "), 0)"
		}
		return columns
	}
	return ScanAll(r.ctx, r.tx, func(rows *sql.Rows) error {
		var id presence.UserID
		var asked, wasAsked, blocks, blocked way
		var past prospect
		a, b := &past.kept[0], &past.kept[1]
		if err := rows.Scan(&id, &asked, &wasAsked, &blocks, &blocked,
			&a.Mode, &a.Until, &a.Then, &b.Mode, &b.Until, &b.Then, &past.greeted, &past.removed); err != nil {
			return err
		}
		p := pairs[id]
		past.friends = p.prospect.friends
		p.asked, p.wasAsked, p.blocks, p.blocked, p.prospect = asked, wasAsked, blocks, blocked, &past
		return nil
	}, r.tx.db.withIDs()+`, related (b) AS MATERIALIZED (SELECT id FROM batch INTERSECT SELECT * FROM (`+selectRelated+`) others)
		SELECT b,
		coalesce((SELECT 1 + stranger FROM request WHERE asker = ?2 AND asked = b), 0),
		coalesce((SELECT 1 + stranger FROM request WHERE asker = b AND asked = ?2), 0),
		coalesce((SELECT 1 + stranger FROM blocked WHERE user = ?2 AND other = b), 0),
		coalesce((SELECT 1 + stranger FROM blocked WHERE user = b AND other = ?2), 0)`+
		kept("user = ?2 AND friend = b")+kept("user = b AND friend = ?2")+", "+greetedEitherWay("?2", "b")+", "+removedEitherWay("?2", "b")+
		" FROM related", ids.json(), int64(r.user.ID))
}
