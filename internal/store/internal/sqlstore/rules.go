package sqlstore

import (
	"cmp"
	"context"
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The kinds of row that selectRules returns.
const (
	ruleForAll = iota
	ruleForFriend
	ruleForRoom
)

// selectRules is one statement, so that all rules are of one state. The index friendship_restricted keeps
// its cost independent of the number of friends.
func (db *DB) selectRules() string {
	restricted := "friendship"
	if db.dialect.IndexedBy { // SQLite would walk the primary key
		restricted += " INDEXED BY friendship_restricted"
	}
	special := "SELECT friend FROM " + restricted + ` WHERE user = ?1 AND (mode <> 0 OR until <> 0)
		UNION SELECT other FROM choice WHERE user = ?1 AND ` + IsLift + " UNION " + selectMatches("?1")
	return `SELECT 0, id, '', mode, until, then_mode, false FROM user WHERE id = ?1
		UNION ALL SELECT 1, f.friend, coalesce((SELECT public FROM user WHERE id = f.friend), ''), f.mode, f.until, f.then_mode, f.friend IN (` + selectMatches("?1") + `)
			FROM friendship f WHERE f.user = ?1 AND f.friend ` + db.among(special) + `
		UNION ALL SELECT 2, r.id, r.public, 0, r.until, 0, s.hidden <> 0 FROM stay s JOIN room r ON r.id = s.room WHERE s.user = ?1`
}

// Rules implements store.OwnRules.
func (db *DB) Rules(ctx context.Context, user presence.UserID) (*model.Rules, error) {
	type row struct {
		kind   int
		id     int64
		public string
		share  model.Share
		flag   bool // a match, or a hide in a room
	}
	var rows []row
	query := collect(&rows, func(r *row) []any {
		return []any{&r.kind, &r.id, &r.public, &r.share.Mode, &r.share.Until, &r.share.Then, &r.flag}
	}, db.selectRules(), int64(user))
	// In the queue of lookUp, it would delay the other reads of the same login.
	if err := db.readBatch(ctx, query); err != nil {
		return nil, err
	}
	rules := new(model.Rules)
	for _, r := range rows {
		switch r.kind {
		case ruleForAll:
			rules.All = r.share
		case ruleForFriend:
			rules.Friends = append(rules.Friends, model.FriendRule{Friend: presence.UserID(r.id), Public: presence.PublicID(r.public), Share: r.share, Match: r.flag})
		case ruleForRoom:
			rules.Rooms = append(rules.Rooms, model.RoomRule{Key: model.RoomKey(r.id), ID: presence.RoomID(r.public), Until: r.share.Until, Hidden: r.flag})
		}
	}
	slices.SortFunc(rules.Friends, func(a, b model.FriendRule) int { return cmp.Compare(a.Public, b.Public) })
	slices.SortFunc(rules.Rooms, func(a, b model.RoomRule) int { return cmp.Compare(a.ID, b.ID) })
	return rules, nil
}
