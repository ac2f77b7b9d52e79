package sqlstore

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// selectFriendList completes selectSettings. It returns the friends as one text, because
// database/sql spends more time on each value than the database does. An entry is
// "public id rev", followed by both shares unless they are the default. Public ids contain
// neither spaces nor commas.
const (
	selectFriendList = `, (SELECT coalesce(string_agg(concat_ws(' ', u.public, f.friend, f.rev,
		CASE WHEN ` + hasShares + ` THEN concat_ws(' ', ` + shareColumns + `) END), ','), '')
	FROM friendship f JOIN user u ON u.id = f.friend WHERE f.user = ?1)` + whereSelf
	shareColumns = "f.mode, f.until, f.then_mode, f.their_mode, f.their_until, f.their_then"
	hasShares    = "(f.mode | f.until | f.then_mode | f.their_mode | f.their_until | f.their_then) <> 0"
)

var errFriendList = errors.New("store: a friendship or a friend's id is malformed")

// parseFriendList returns the entries in order of id.
func parseFriendList(list string) ([]presence.Friendship, error) {
	if list == "" {
		return nil, nil
	}
	all := make([]presence.Friendship, 0, strings.Count(list, ",")+1)
	for entry := range strings.SplitSeq(list, ",") {
		public, numbers, _ := strings.Cut(entry, " ")
		v := make([]int64, 0, 8)
		for number := range strings.SplitSeq(numbers, " ") {
			n, err := strconv.ParseInt(number, 10, 64)
			if err != nil {
				return nil, errFriendList
			}
			v = append(v, n)
		}
		if len(v) != 2 && len(v) != 8 {
			return nil, errFriendList
		}
		// The clone keeps an id from holding the whole list in memory.
		f := presence.Friendship{Public: presence.PublicID(strings.Clone(public)), Friend: presence.UserID(v[0]), Rev: uint64(v[1])}
		if len(v) == 8 {
			f.Mine = presence.Share{Mode: presence.Mode(v[2]), Until: presence.Millis(v[3]), Then: presence.Mode(v[4])}
			f.Theirs = presence.Share{Mode: presence.Mode(v[5]), Until: presence.Millis(v[6]), Then: presence.Mode(v[7])}
		}
		all = append(all, f)
	}
	slices.SortFunc(all, func(a, b presence.Friendship) int { return cmp.Compare(a.Friend, b.Friend) })
	return all, nil
}
