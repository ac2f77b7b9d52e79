package webhook

import (
	"context"
	"slices"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// plainViews implements store.StoredViews for a store that does not. No view has a known home.
type plainViews struct{ store.Events }

func (p plainViews) PublishFrom(ctx context.Context, _ store.Home, all []*presence.Transition, most int) (int, error) {
	return p.Publish(ctx, all, most)
}

func (p plainViews) Views(ctx context.Context, users []presence.UserID) (all []store.View, err error) {
	for _, user := range slices.Sorted(slices.Values(users)) {
		told, err := p.Told(ctx, user-1, 1)
		if err != nil {
			return nil, err
		}
		if len(told) > 0 && told[0].User == user {
			all = append(all, store.View{Near: told[0], Homes: []store.Home{0}})
		}
	}
	return all, nil
}

func (plainViews) MoveViews(context.Context, store.Home, []presence.UserID) error { return nil }

func (plainViews) ViewHomes(context.Context) ([]store.Home, error) { return []store.Home{0}, nil }

func (p plainViews) Viewers(ctx context.Context, home store.Home, after presence.UserID, limit int) (users []presence.UserID, err error) {
	if home != 0 {
		return nil, nil
	}
	told, err := p.Told(ctx, after, limit)
	for i := range told {
		users = append(users, told[i].User)
	}
	return users, err
}
