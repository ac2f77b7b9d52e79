package sqlstore

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// friend is an entry of a user's friend list: both rows of one friendship.
type friend struct {
	model.Friendship
	began        uint64
	mine, theirs shareRevs
	seen, since  presence.Millis // of the friend's row; see turn
}

// shareRevs are the revisions that last ended a share that was area, and one that was not exact.
type shareRevs struct{ area, exact uint64 }

// exactSince is the revision since which the friendship exists, and the user's share is unchanged or exact.
func (f *friend) exactSince() uint64 { return max(f.mine.exact, f.began) }

// These expressions give the friends of user ?1 as one text, because database/sql spends more
// time on each value than the database does. PostgreSQL's function friend_entry has the same format.
const (
	// storedFriends reads PostgreSQL's derived list. The function is needed only while changes are pending.
	storedFriends = `coalesce((SELECT entries FROM friend_list WHERE user = ?1 AND NOT EXISTS (SELECT 1 FROM friend_pending WHERE user = ?1)),
		friend_entries(?1))`
	// storedVersion changes with each change of that list, and not when it is merely rewritten.
	storedVersion = `greatest((SELECT max(version) FROM friend_pending WHERE user = ?1), (SELECT version FROM friend_list WHERE user = ?1), 0)`

	joinedFriends = someJoinedFriends + `)`
	// someJoinedFriends can take further conditions, and needs a closing parenthesis.
	someJoinedFriends = `(SELECT coalesce(string_agg(concat_ws(' ', u.public, f.friend, f.rev,
			CASE WHEN f.began IS NOT NULL OR t.seen <> 0 OR ` + hasShares + ` THEN concat_ws(' ', ` + shareColumns + `,
				coalesce(f.began, f.rev), f.area_rev, f.exact_rev, t.area_rev, t.exact_rev, t.seen) END, t.since), ','), '')
		FROM friendship f JOIN friendship t ON t.user = f.friend AND t.friend = ?1 JOIN user u ON u.id = f.friend WHERE f.user = ?1`
	// joinedFriendships has only the fields of model.Friendship.
	joinedFriendships = `(SELECT coalesce(string_agg(concat_ws(' ', u.public, f.friend, f.rev,
			CASE WHEN ` + hasShares + ` THEN concat_ws(' ', ` + shareColumns + `) END), ','), '')
		FROM friendship f JOIN user u ON u.id = f.friend WHERE f.user = ?1)`

	shareColumns = "f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then"
	hasShares    = "(f.mode | f.until | f.then_mode | f.their_mode | f.their_until | f.their_then) <> 0"
)

// friendList returns the expression for the list of user ?1, and for its version. A database
// without derived lists has no versions.
func (db *DB) friendList() (list, version string) {
	if db.dialect.FriendLists {
		return storedFriends, storedVersion
	}
	return joinedFriends, "0"
}

// friendLoad returns an expression for the number of a user's friends plus more, which is only good
// for comparing with store.MaxFriends: below that limit it may be too high. Each pending change adds
// at most one friend, so only a user near the limit needs a count of the table's rows.
func (db *DB) friendLoad(user, more string) string {
	count := "(SELECT count(*) FROM friendship WHERE user = " + user + ") + " + more
	if !db.dialect.FriendLists {
		return count
	}
	return "coalesce(nullif(least((SELECT friends FROM friend_list WHERE user = " + user + ") + (SELECT count(*) FROM friend_pending WHERE user = " + user + ") + " +
		more + ", " + maxFriends + "), " + maxFriends + "), " + count + ")"
}

var maxFriends = strconv.Itoa(store.MaxFriends)

// readFriends returns a query that stores a user's friends in order of id.
func (db *DB) readFriends(id presence.UserID, all *[]friend) Query {
	list, _ := db.friendList()
	return friendsQuery(all, list, int64(id))
}

// readFriendsAfter is readFriends, but may omit all except the limit friends whose public ids follow after.
// A derived list is read whole, which costs less than a search of the users.
func (db *DB) readFriendsAfter(id presence.UserID, after presence.PublicID, limit int, all *[]friend) Query {
	if limit <= 0 {
		return friendsQuery(all, "''")
	}
	if db.dialect.FriendLists {
		return db.readFriends(id, all)
	}
	const onPage = ` AND f.friend IN (SELECT p.friend FROM friendship p CROSS JOIN user named
		WHERE p.user = ?1 AND named.id = p.friend AND named.public > ?2 ORDER BY named.public LIMIT ?3))`
	return friendsQuery(all, someJoinedFriends+onPage, int64(id), string(after), limit)
}

func friendsQuery(all *[]friend, list string, args ...any) Query {
	return Query{"SELECT " + list, args, func(row Row) (err error) {
		var text string
		if err = row.Scan(&text); err == nil {
			*all, err = parseFriends(text, nil)
		}
		return err
	}}
}

var errFriendList = errors.New("store: a friendship or a friend's id is malformed")

// parseFriends returns the entries of a list in order of id; with keep, only those that it accepts.
func parseFriends(list string, keep func(presence.UserID) bool) (all []friend, err error) {
	if keep == nil && list != "" {
		all = make([]friend, 0, strings.Count(list, ",")+1)
	}
	if err := scanFriends(list, func(f *friend) {
		if keep == nil || keep(f.Friend) {
			all = append(all, *f)
		}
	}); err != nil {
		return nil, err
	}
	if !ascending(len(all), func(i int) presence.UserID { return all[i].Friend }) {
		slices.SortFunc(all, func(a, b friend) int { return cmp.Compare(a.Friend, b.Friend) })
	}
	return all, nil
}

// parseFriendships is parseFriends for a login. It also passes the whole entries to each.
func parseFriendships(list string, each func(*friend)) ([]model.Friendship, error) {
	if list == "" {
		return nil, nil
	}
	all := make([]model.Friendship, 0, strings.Count(list, ",")+1)
	if err := scanFriends(list, func(f *friend) {
		all = append(all, f.Friendship)
		each(f)
	}); err != nil {
		return nil, err
	}
	if !ascending(len(all), func(i int) presence.UserID { return all[i].Friend }) {
		slices.SortFunc(all, func(a, b model.Friendship) int { return cmp.Compare(a.Friend, b.Friend) })
	}
	return all, nil
}

// ascending saves a sort, which would copy each entry to compare it.
func ascending(n int, id func(int) presence.UserID) bool {
	for i := 1; i < n; i++ {
		if id(i) < id(i-1) {
			return false
		}
	}
	return true
}

// scanFriends calls each for the entries of a list, which commas separate. An entry is the public id,
// which contains neither spaces nor commas, and numbers:
//
//	id rev [shares [began, the revisions of both shares, seen]] [since]
//
// Omitted values are the default. Public ids share the memory of list.
func scanFriends(list string, each func(*friend)) error {
	var f friend
	for more := list != ""; more; {
		var v [15]int64
		public, rest, _ := strings.Cut(list, " ")
		n, rest := scanNumbers(rest, &v)
		if list, more = strings.CutPrefix(rest, ","); !more && rest != "" || strings.Contains(public, ",") {
			return errFriendList
		}
		if n == 1 && public == "" { // see ownFriendships
			n, v[0], v[1] = 2, v[0]&(1<<27-1), v[0]>>27
		}
		f = friend{Friendship: model.Friendship{Public: presence.PublicID(public), Friend: presence.UserID(v[0]), Rev: uint64(v[1])}, began: uint64(v[1])}
		switch n {
		case 2, 3:
			f.since = presence.Millis(v[2])
		case 15:
			f.began, f.seen, f.since = uint64(v[8]), presence.Millis(v[13]), presence.Millis(v[14])
			f.mine, f.theirs = shareRevs{uint64(v[9]), uint64(v[10])}, shareRevs{uint64(v[11]), uint64(v[12])}
			fallthrough
		case 8:
			f.Mine = model.Share{Mode: presence.Mode(v[2]), Until: presence.Millis(v[3]), Then: presence.Mode(v[4])}
			f.Theirs = model.Share{Mode: presence.Mode(v[5]), Until: presence.Millis(v[6]), Then: presence.Mode(v[7])}
		default:
			return errFriendList
		}
		each(&f)
	}
	return nil
}

// scanNumbers reads integers that spaces separate, and returns their count and the remaining text.
// It is the inner loop of a login, where strconv.ParseInt takes twice as long.
func scanNumbers(text string, v *[15]int64) (n int, rest string) {
	for i := 0; n < len(v); i++ {
		sign := int64(1)
		if i < len(text) && text[i] == '-' {
			sign, i = -1, i+1
		}
		start, value := i, int64(0)
		for ; i < len(text) && text[i]-'0' <= 9; i++ {
			value = 10*value + int64(text[i]-'0')
		}
		if i == start {
			break
		}
		if v[n], n = sign*value, n+1; i == len(text) || text[i] != ' ' {
			return n, text[i:]
		}
	}
	return 0, ""
}

// amongFriends returns the condition "is one of the ids in ?2", and that argument.
func (db *DB) amongFriends(all []friend) (condition, arg string) {
	// The subquery hides the array from PostgreSQL's planner, which would otherwise plan each call anew.
	condition, brackets := "IN (SELECT value FROM json_each(?2))", "[]"
	if db.dialect.Arrays {
		condition, brackets = "= ANY (CAST((SELECT CAST(?2 AS bigint[])) AS bigint[]))", "{}"
	}
	text := append(make([]byte, 0, 2+10*len(all)), brackets[0])
	for i := range all {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendUint(text, uint64(all[i].Friend), 10)
	}
	return condition, string(append(text, brackets[1]))
}

// indexOf finds a friend in a list that is in order of id.
func indexOf(all []friend, id presence.UserID) (int, bool) {
	return sort.Find(len(all), func(i int) int { return cmp.Compare(id, all[i].Friend) })
}

// deleteTogether returns the statements for two deletions from a table that follow the WITH clause with.
// Where lists are derived they are one, because each statement on friendship notes its pairs in both users' lists.
func (db *DB) deleteTogether(with, first, second string) []string {
	if db.dialect.FriendLists {
		return []string{with + ", deleted AS (" + first + ") " + second}
	}
	return []string{with + first, with + second}
}
