package registrytest

import (
	"context"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// model is a Redis as a Subject.
type model struct {
	mu sync.Mutex
	*Redis
}

// Model returns the model as a Subject. Its time stands still but for Advance.
func Model(cfg registry.Config) Subject {
	m := &model{Redis: NewRedis(cfg)}
	m.Now = modelStart
	return m
}

// modelStart is the time at which a Model begins.
const modelStart presence.Millis = 1_760_000_000_000

func (m *model) Do(_ context.Context, c registry.Command) (registry.Reply, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.Redis.Do(c), nil
}

func (m *model) Advance(d time.Duration) { m.Now += presence.Millis(d.Milliseconds()) }

func (m *model) Evict(k Key) { m.Redis.Evict(k) }
