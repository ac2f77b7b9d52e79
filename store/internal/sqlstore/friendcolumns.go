package sqlstore

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// selectFriendColumns is selectFriendList for PostgreSQL, at half its cost. One index scan
// with an array replaces the join, and numbers are not formatted as text. The aggregates of
// one SELECT see the rows in the same order. (SELECT ?1) hides the user from the planner, which
// would otherwise plan each call anew.
const selectFriendColumns = `, ids, coalesce(names, ''), friends, revs, coalesce(shares, '')` + fromSelf + `,
	(SELECT array_agg(friend) AS wanted, string_agg(int8send(friend), '') AS friends, string_agg(int8send(rev), '') AS revs,
		string_agg(concat_ws(' ', '', friend, rev, ` + shareColumns + `), ',') FILTER (WHERE ` + hasShares + `) AS shares
	FROM friendship f WHERE user = (SELECT ?1)) f,
	LATERAL (SELECT string_agg(int8send(id), '') AS ids, string_agg(public, ' ') AS names FROM user WHERE id = ANY (wanted)) u
	WHERE id = ?1`

// friendColumns holds the columns of selectFriendColumns. Numbers take 8 bytes, big-endian.
type friendColumns struct {
	ids           []byte // of the friends' rows in the table user
	names         string // their public ids, separated by spaces
	friends, revs []byte // of the friendships
	shares        string // a friend list, without public ids, of those whose shares are not the default
}

func (c *friendColumns) fields() []any {
	return []any{&c.ids, &c.names, &c.friends, &c.revs, &c.shares}
}

// parse returns the friendships in order of id. Their public ids share the memory of c.names.
func (c *friendColumns) parse() ([]presence.Friendship, error) {
	if len(c.ids) == 0 {
		return nil, nil
	}
	shared, err := parseFriendList(c.shares)
	n := strings.Count(c.names, " ") + 1
	if err != nil || len(c.ids) != 8*n || len(c.friends)%8 != 0 || len(c.revs) != len(c.friends) {
		return nil, errFriendList
	}
	number := func(b []byte, i int) uint64 { return binary.BigEndian.Uint64(b[8*i:]) }
	all := make([]presence.Friendship, 0, n)
	for public := range strings.SplitSeq(c.names, " ") {
		all = append(all, presence.Friendship{Friend: presence.UserID(number(c.ids, len(all))), Public: presence.PublicID(public)})
	}
	slices.SortFunc(all, func(a, b presence.Friendship) int { return cmp.Compare(a.Friend, b.Friend) })
	ids := make([]presence.UserID, n)
	for i := range all {
		ids[i] = all[i].Friend
	}
	for i := range len(c.friends) / 8 {
		if at, ok := slices.BinarySearch(ids, presence.UserID(number(c.friends, i))); ok {
			all[at].Rev = number(c.revs, i)
		}
	}
	for _, f := range shared {
		if at, ok := slices.BinarySearch(ids, f.Friend); ok {
			all[at].Mine, all[at].Theirs = f.Mine, f.Theirs
		}
	}
	return all, nil
}
