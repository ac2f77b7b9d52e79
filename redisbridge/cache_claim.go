package redisbridge

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

var claimScript = redis.NewScript(cacheSource("cache_claim"))

// ErrContended says that others wrote a user's entry each time between reading
// and writing it. The client should come again.
var ErrContended = errors.New("several nodes are claiming this user at once; try again")

// claimTries is how often Claim compares anew; each costs a round trip, and fails
// only if somebody wrote within the last.
const claimTries = 8

func (c *cache) Claim(ctx context.Context, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error) {
	return c.Replace(ctx, model.Entry{}, e, dead)
}

func (c *cache) Replace(ctx context.Context, old, e model.Entry, dead func(model.Instance) bool) (held model.Entry, ours bool, err error) {
	s := c.shard(e.User)
	var seen string
	e.Node = c.Node()
	// In the other cases, what is written depends on the entry that Redis has now.
	supersedes := old.Session != 0 && old.Session < e.Session && old.Node != e.Node
	if supersedes && dead(old.Node) {
		value, _ := appendEntry(nil, &old)
		seen = string(value)
	}
	want := e
	for range claimTries {
		there, ours, err := s.claim(ctx, &want, seen)
		if err != nil {
			return model.Entry{}, false, s.unreachable(err)
		}
		if ours {
			return want, true, nil
		}
		held := model.Entry{User: e.User}
		seen, want = there, e
		if !decodeEntry(there, &held) || held.Session > e.Session && !held.Session.Believable(c.options.Now()) {
			s.counts.malformed.Add(1)
			continue
		}
		if held.Located {
			if err := s.stripOutdated(ctx, s.server(), []*model.Entry{&held}); err != nil {
				return model.Entry{}, false, s.unreachable(err)
			}
		}
		switch {
		case held.Node == e.Node:
			want.Session = max(e.Session, held.Session)
			if !e.Located {
				want.At, want.TS, want.Accuracy, want.Rested, want.Located = held.At, held.TS, held.Accuracy, held.Rested, held.Located
			}
		case held.Node.Name == e.Node.Name && held.Node.Epoch < e.Node.Epoch, dead(held.Node):
			want.Session = max(e.Session, held.Session+1)
		default:
			return held, false, nil
		}
	}
	return model.Entry{}, false, fmt.Errorf("location cache, shard %s: %w", s.name, ErrContended)
}

func (c *cache) Lookup(ctx context.Context, user presence.PublicID) (model.Entry, error) {
	s := c.shard(user)
	found, err := s.lookups.Do(ctx, user, s.lookUpAll)
	if err != nil {
		return model.Entry{User: user}, s.unreachable(err)
	}
	if found.entry == nil || !found.entry.Session.Believable(c.options.Now()) {
		return model.Entry{User: user}, found.err
	}
	return *found.entry, nil
}

// claim writes want if there is nothing, or exactly seen; else it returns what is
// there.
func (s *cacheShard) claim(ctx context.Context, want *model.Entry, seen string) (there string, ours bool, err error) {
	if s.out.Load() {
		return "", false, errOut
	}
	value, _ := appendEntry(nil, want)
	request := claimRequest{keys: []string{s.cache.keys.user(want.User)}, args: []any{value, s.cache.stands(want), seen}}
	cmd, err := s.claims.Do(ctx, request, s.claimAll)
	if err == nil {
		there, err = cmd.Text()
	}
	if errors.Is(err, redis.Nil) {
		return "", true, nil
	}
	return there, false, err
}
