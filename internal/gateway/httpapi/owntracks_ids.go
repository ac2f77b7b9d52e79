package httpapi

import (
	"context"
	"hash/crc32"
	"slices"
	"strconv"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// TrackerIDs stores the tid that each friend has in a viewer's OwnTracks app. In HTTP mode
// both apps identify a friend by the tid alone, so it must never change or be shared.
type TrackerIDs interface {
	TrackerIDs(ctx context.Context, viewer presence.UserID) (map[presence.PublicID]string, error)
	// AddTrackerIDs skips friends who have a tid, and tids that are in use.
	AddTrackerIDs(ctx context.Context, viewer presence.UserID, ids map[presence.PublicID]string) error
}

// trackerCards returns the cards of the friends near. A friend whose new tid was taken by
// a concurrent request has none until the next request.
func (p *publicAPI) trackerCards(ctx context.Context, near []model.Near) (map[presence.PublicID]trackerCard, error) {
	cards := make(map[presence.PublicID]trackerCard, len(near))
	if len(near) == 0 {
		return cards, nil
	}
	users := make([]presence.PublicID, len(near))
	for i := range near {
		users[i] = near[i].Position.User
	}
	slices.Sort(users)
	ids, err := assignTrackerIDs(ctx, p.ports.TrackerIDs, callerOf(ctx).id, users)
	if err != nil {
		return nil, err
	}
	for _, user := range users {
		if tid, ok := ids[user]; ok {
			cards[user] = trackerCard{Type: "card", TID: tid, Name: string(user)}
		}
	}
	people, err := p.ports.Accounts.Cards(ctx, users)
	for _, person := range people {
		if card, ok := cards[person.User]; ok && person.Card.Name != "" {
			card.Name = person.Card.Name
			cards[person.User] = card
		}
	}
	return cards, err
}

func assignTrackerIDs(ctx context.Context, db TrackerIDs, viewer presence.UserID, users []presence.PublicID) (map[presence.PublicID]string, error) {
	if db == nil {
		return missingTrackerIDs(nil, users), nil
	}
	ids, err := db.TrackerIDs(ctx, viewer)
	if err != nil {
		return nil, err
	}
	missing := missingTrackerIDs(ids, users)
	if len(missing) == 0 {
		return ids, nil
	}
	if err := db.AddTrackerIDs(ctx, viewer, missing); err != nil {
		return nil, err
	}
	return db.TrackerIDs(ctx, viewer)
}

// missingTrackerIDs chooses a free tid for each of users who has none in ids.
func missingTrackerIDs(ids map[presence.PublicID]string, users []presence.PublicID) map[presence.PublicID]string {
	pool := tidPool{taken: make(map[string]bool, len(users))}
	for _, tid := range ids {
		pool.taken[tid] = true
	}
	missing := map[presence.PublicID]string{}
	for _, user := range users {
		if ids[user] == "" {
			missing[user] = pool.take(user)
		}
	}
	return missing
}

const tidBase, tidPairs = 36, 36 * 36

// tidPool hands out tids. It tries each at most once, so the work is linear in the number of friends.
type tidPool struct {
	taken  map[string]bool
	pairs  []string // those not tried yet; nil until one is needed
	longer uint64   // how many longer tids were tried
}

// take returns a free tid: the last two characters of the id, as the apps choose
// theirs, else another pair. Once all pairs are in use, tids get longer.
func (p *tidPool) take(user presence.PublicID) string {
	tid := string(user[max(0, len(user)-2):])
	for p.taken[tid] {
		tid = p.untried(user)
	}
	p.taken[tid] = true
	return tid
}

func (p *tidPool) untried(user presence.PublicID) string {
	if p.pairs == nil {
		for i := range uint64(tidPairs) {
			p.pairs = append(p.pairs, strconv.FormatUint(tidPairs+i, tidBase)[1:]) // zero-padded
		}
	}
	if len(p.pairs) == 0 {
		p.longer++
		return strconv.FormatUint(tidPairs+p.longer-1, tidBase)
	}
	// The hash makes it unlikely that concurrent requests choose one pair for different friends.
	i, last := crc32.ChecksumIEEE([]byte(user))%uint32(len(p.pairs)), len(p.pairs)-1
	tid := p.pairs[i]
	p.pairs[i] = p.pairs[last]
	p.pairs = p.pairs[:last]
	return tid
}
