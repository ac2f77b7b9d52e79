package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"github.com/kith-nearby/kith/internal/task"
)

// startRedis runs a Redis in this process, so that several nodes can be tried with nothing
// installed.
func startRedis() (url string, stop func(), err error) {
	r, err := miniredis.Run()
	if err != nil {
		return "", nil, fmt.Errorf("start the embedded Redis (or set redis.url): %w", err)
	}
	r.Server().SetPreHook(aboutItself)
	return "redis://" + r.Addr(), task.Start(context.Background(), func(ctx context.Context) {
		defer r.Close()
		for task.Tick(ctx, time.Second) {
			r.FastForward(time.Second) // lets keys expire: this Redis has no clock of its own for that
		}
	}), nil
}

// aboutItself answers INFO with what nodes ask of a Redis before they use it.
func aboutItself(c *server.Peer, command string, _ ...string) bool {
	if command != "INFO" {
		return false
	}
	c.WriteBulk("redis_version:7.0.0\r\nrole:master\r\nmaxmemory_policy:noeviction\r\n")
	return true
}
