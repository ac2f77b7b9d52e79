package database

import (
	"context"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Appender returns the destination of fixes.
func Appender(cfg *config.Config, db DB) store.Appender {
	if cfg.History.Stored() {
		return db
	}
	return discard{}
}

type discard struct{}

func (discard) Append(context.Context, []*presence.Batch) error { return nil }
