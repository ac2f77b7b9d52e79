package node

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// redisServer is a redis-server of one test, with nobody else's data in it.
type redisServer struct {
	*servers.TestRedis
	t      *testing.T
	client *redis.Client
}

func startRedis(t *testing.T) *redisServer {
	server := servers.StartRedis(t)
	client := redis.NewClient(&redis.Options{Addr: server.Addr, Protocol: 2, ReadTimeout: patience})
	t.Cleanup(func() { _ = client.Close() })
	return &redisServer{server, t, client}
}

func (r *redisServer) url() string { return "redis://" + r.Addr + "/0" }

func (r *redisServer) do(args ...any) {
	r.t.Helper()
	require.NoError(r.t, r.client.Do(r.t.Context(), args...).Err())
}

func (r *redisServer) keys(pattern string) []string {
	r.t.Helper()
	keys, err := r.client.Keys(r.t.Context(), pattern).Result()
	require.NoError(r.t, err)
	return keys
}

// contents returns all keys and their values as text.
func (r *redisServer) contents() string {
	var all []any
	for _, key := range r.keys("*") {
		for _, read := range [][]any{{"GET", key}, {"HGETALL", key}, {"SMEMBERS", key}, {"ZRANGE", key, 0, -1, "WITHSCORES"}, {"XRANGE", key, "-", "+"}} {
			all = append(all, key, r.client.Do(r.t.Context(), read...).Val()) // nil if the key has another type
		}
	}
	return fmt.Sprintln(all...)
}
