package registrytest

import (
	"context"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// inMemory is a Redis as a Subject.
type inMemory struct {
	mu sync.Mutex
	*Redis
}

// Model returns the model as a Subject. Its time stands still but for Advance.
func Model(cfg registry.Config) Subject {
	m := &inMemory{Redis: NewRedis(cfg)}
	m.Now = modelStart
	return m
}

// modelStart is the time at which a Model begins.
const modelStart presence.Millis = 1_760_000_000_000

func (m *inMemory) Do(_ context.Context, c registry.Command) (registry.Reply, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.Redis.Do(c), nil
}

func (m *inMemory) Advance(d time.Duration) { m.Now += presence.Millis(d.Milliseconds()) }

func (m *inMemory) Evict(k Key) { m.Redis.Evict(k) }
