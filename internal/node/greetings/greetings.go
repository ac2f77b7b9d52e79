// Package greetings serves users' lists of greetings, the reports of strangers, and the pools of invited
// users. Package account sends greetings and makes reports. See docs/strangers.md.
package greetings

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// pageSize keeps a page of the longest greetings or reports below 4 MB.
const pageSize = 20

// Store is the part of the database that a Service needs.
type Store interface {
	ListGreetings(ctx context.Context, user presence.UserID, before int64, limit int, now presence.Millis) ([]greeting.Greeting, error)
	Reply(ctx context.Context, user presence.UserID, id, text, key string, now presence.Millis) error
	CloseGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) error
	User(ctx context.Context, public presence.PublicID) (store.User, error)
	SetPools(ctx context.Context, user presence.UserID, pools model.Pools) error
}

// Rules returns the rules that the store is to apply under a configuration.
func Rules(cfg *config.Config) greeting.Rules {
	return greeting.Rules{TimedMatches: cfg.Strangers.MatchShare != "lasting"}
}

// Service implements ports.Conversations and ports.Pools.
type Service struct {
	Store  Store
	Config *config.Config
	Sync   func(context.Context) error // delivers the committed changes to this node's actors
	Now    func() time.Time
}

func (s Service) millis() presence.Millis { return presence.Millis(s.Now().UnixMilli()) }

// List implements ports.Conversations. Its cursor is the ordinal of the last greeting.
func (s Service) List(ctx context.Context, user presence.UserID, cursor string) (page ports.GreetingPage, err error) {
	if !s.Config.Strangers.Enabled {
		return page, ports.ErrNoStrangers
	}
	before := int64(math.MaxInt64)
	if cursor != "" {
		if before, err = strconv.ParseInt(cursor, 10, 64); err != nil {
			return page, ports.ErrBadCursor
		}
	}
	page.Replies, page.MatchShare = s.Config.AllowsReplies(), "lasting"
	if Rules(s.Config).TimedMatches {
		page.MatchShare = "opt_in"
	}
	page.Greetings, err = s.Store.ListGreetings(ctx, user, before, pageSize+1, s.millis())
	if len(page.Greetings) > pageSize {
		page.Greetings = page.Greetings[:pageSize]
		page.Next = strconv.FormatInt(page.Greetings[pageSize-1].Ordinal, 10)
	}
	return page, account.GatewayError(err)
}

// Reply implements ports.Conversations.
func (s Service) Reply(ctx context.Context, user presence.UserID, id, text, key string) error {
	switch {
	case !s.Config.Strangers.Enabled:
		return ports.ErrNoStrangers
	case !s.Config.AllowsReplies():
		return greeting.ErrNoReplies
	}
	return s.announce(ctx, s.Store.Reply(ctx, user, id, text, key, s.millis()))
}

// Close implements ports.Conversations.
func (s Service) Close(ctx context.Context, user presence.UserID, id string) error {
	return s.announce(ctx, s.Store.CloseGreeting(ctx, user, id, s.millis()))
}

// announce takes the result of a write. A committed one succeeds even if this node reads the log
// only later, because a client that repeated a reply without a key would send it twice.
func (s Service) announce(ctx context.Context, err error) error {
	if err == nil {
		_ = s.Sync(ctx)
	}
	return account.GatewayError(err)
}

// SetPools implements ports.Pools.
func (s Service) SetPools(ctx context.Context, user presence.PublicID, pools model.Pools) error {
	if !s.Config.Strangers.Enabled && pools != "" {
		return ports.ErrNoStrangers
	}
	u, err := s.Store.User(ctx, user)
	if err != nil {
		return account.GatewayError(err)
	}
	if u.Access.Suspended {
		return account.GatewayError(store.ErrSuspended)
	}
	return s.announce(ctx, s.Store.SetPools(job.WithClock(ctx, s.Now), u.ID, pools))
}
