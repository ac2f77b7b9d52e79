package redisbridge

import (
	"fmt"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestCache_concurrent_replacements_overwrite_only_what_was_seen(t *testing.T) {
	leaving, rival := model.Instance{Name: "n2", Epoch: 3}, model.Instance{Name: "n3", Epoch: 4}
	eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
		write := func(e model.Entry) {
			text, _ := appendEntry(nil, &e)
			assert.NoError(t, raw.Set(t.Context(), c.keys.user(e.User), text, 0).Err())
		}
		var users sync.WaitGroup
		for i := range 40 {
			users.Go(func() {
				e := entryAt(1, 2, model.Session(1+i))
				e.User, e.Node = presence.PublicID(fmt.Sprint("user", i)), leaving
				write(e)
				old, err := c.Lookup(t.Context(), e.User)
				assert.NoError(t, err)
				assert.Equal(t, e.Session, old.Session)

				overtaken := i%2 == 0
				if overtaken {
					e.Node = rival
					write(e)
				}
				held, ours, err := c.Replace(t.Context(), old, model.Entry{User: e.User, Session: 100}, func(i model.Instance) bool { return i == leaving })
				assert.NoError(t, err)
				assert.Equal(t, !overtaken, ours)
				assert.Equal(t, overtaken, held.Node == rival)
			})
		}
		users.Wait()
		require.Equal(t, rival, c.find("user0")[0].Node)
		require.Equal(t, c.Node(), c.find("user1")[0].Node)
	})
}
