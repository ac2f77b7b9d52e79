package redisbridge

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

func TestCache_writes_linger_until_something_needs_them(t *testing.T) {
	const batch = 8
	ann := model.Entry{User: "ann", Node: model.Instance{Name: "n1", Epoch: 17}, Session: 5}
	first, urgent, other := ann, ann, ann
	first.First, urgent.Urgent, other.User = true, true, "bob"
	for name, end := range map[string]func(*cacheCase){
		"a first entry": func(c *cacheCase) { c.Put(1, &first) },
		"an urgent one": func(c *cacheCase) { c.Put(1, &urgent) },
		"a drop":        func(c *cacheCase) { c.Drop(2, &other) },
		"Locate":        func(c *cacheCase) { require.Len(c.tb, c.find("ann"), 1) },
		"Flush":         (*cacheCase).Flush,
		"Close":         func(c *cacheCase) { require.NoError(c.tb, c.Close(context.Background())) },
		"a full batch": func(c *cacheCase) {
			for range batch - 3 {
				c.Put(1, &ann)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := openCache(t, realRedis(t), func(o *CacheOptions) { o.Linger, o.Lanes, o.Batch, o.TTL = time.Hour, 1, batch, time.Minute })
			for range 3 {
				c.Put(1, &ann)
			}
			held, err := c.Lookup(t.Context(), "ann")
			require.NoError(t, err)
			require.Zero(t, held.Session, "not written yet")
			end(c)
			c.settle()
			require.EqualValues(t, 1, c.Stats()[0].Batches)
		})
	}
}

func TestCache_a_lingering_write_is_sent_in_the_end(t *testing.T) {
	c := onShared(t, func(o *CacheOptions) { o.Linger = 20 * time.Millisecond })
	for session := model.Session(1); session <= 3; session++ {
		c.put(1, model.Entry{User: "ann", Node: c.Node(), Session: session})
		held, err := c.Lookup(t.Context(), "ann")
		require.NoError(t, err)
		require.Equal(t, session, held.Session)
	}
}
