package listings

import (
	"context"
	"crypto/rand"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
)

// Rules makes the rules by which users meet strangers, or nil if that is off. The key is in the
// store, so all nodes of a cluster give a stranger the same id.
func Rules(ctx context.Context, c *config.Strangers, db store.Database) (*model.Strangers, error) {
	if !c.Enabled {
		return nil, nil
	}
	key := make([]byte, model.StrangerKeySize)
	_, _ = rand.Read(key) // it never fails
	key, err := db.Secret(ctx, "strangers", key)
	if err != nil {
		return nil, err
	}
	rules, err := model.NewStrangers(c.Radius(), c.Tick, c.Rotate, c.MinPeople, c.Most, key)
	if err == nil {
		rules.Wide = c.Wide()
	}
	return rules, err
}
