package account

import (
	"cmp"
	"context"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// FriendLists implements ports.FriendLists.
type FriendLists struct {
	Accounts *Accounts
	Store    store.FriendSync
}

// directRemovals is how many removals of one list are published singly. In a cluster that
// also reaches a home that cannot read the change log, but it costs round trips for each.
const directRemovals = 16

// ReplaceFriends implements ports.FriendLists.
func (l FriendLists) ReplaceFriends(ctx context.Context, user presence.PublicID, friends []presence.PublicID) (ports.Replacement, error) {
	ctx, cancel := writing(ctx)
	defer cancel()
	r, err := l.Store.ReplaceFriends(job.WithClock(ctx, l.Accounts.Now), user, friends)
	if err != nil {
		return ports.Replacement{}, GatewayError(err)
	}
	a, direct := l.Accounts, min(r.Removed, directRemovals)
	for i := range direct {
		err = cmp.Or(err, a.publish(ctx, &r.Changes[i]))
	}
	var rest announcement
	var added store.Change
	for i := direct; i < len(r.Changes); i++ {
		c := &r.Changes[i]
		rest = append(rest, a.messages(c, &a.requests)...)
		added.Imported = append(added.Imported, c.Imported...)
		if c.Pair != nil && c.Pair.Outcome.Became {
			added.Imported = append(added.Imported, store.ImportedPair{c.Pair.A, c.Pair.B})
		}
	}
	return ports.Replacement{Added: r.Added, Removed: r.Removed, Skipped: r.Skipped}, cmp.Or(err, a.deliver(ctx, &added, rest))
}
