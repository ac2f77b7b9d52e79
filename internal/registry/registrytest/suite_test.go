package registrytest

import (
	"context"
	"testing"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

func TestModel(t *testing.T) {
	Run(t, func(_ *testing.T, cfg registry.Config) Subject { return Model(cfg) })
}

func TestModel_agrees_with_itself(t *testing.T) {
	Differ(t, func(_ *testing.T, cfg registry.Config) Subject { return &later{Subject: Model(cfg)} })
}

// later is a model whose time goes on with every command, so that its epochs and
// terms are others than those of a model whose time stands still.
type later struct{ Subject }

func (l *later) Do(ctx context.Context, c registry.Command) (registry.Reply, error) {
	l.Advance(time.Millisecond)
	return l.Subject.Do(ctx, c)
}
