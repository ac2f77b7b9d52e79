package database

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
)

// Appender returns the destination of fixes.
func Appender(cfg *config.Config, db DB) store.Appender {
	if cfg.History.Stored() {
		return withoutDeleted{deleted: db, history: db}
	}
	return discard{}
}

type discard struct{}

func (discard) Append(context.Context, []*model.Batch) error { return nil }

// CacheFirst sends the queued cache writes before each commit of history. After a crash a user
// resumes at the cached position, and the client does not resend a fix that was acknowledged.
type CacheFirst struct {
	Flush   func()
	History store.Appender
}

// Append implements store.Appender.
func (c CacheFirst) Append(ctx context.Context, batches []*model.Batch) error {
	c.Flush()
	return c.History.Append(ctx, batches)
}
