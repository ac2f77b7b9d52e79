package demo

import (
	"fmt"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
)

// devRedis is a Redis in this process, so that several nodes can be tried with nothing
// installed.
type devRedis struct {
	server *miniredis.Miniredis
	over   chan struct{}
	ended  chan struct{}
}

func startRedis() (*devRedis, error) {
	r := &devRedis{server: miniredis.NewMiniRedis(), over: make(chan struct{}), ended: make(chan struct{})}
	if err := r.server.Start(); err != nil {
		return nil, fmt.Errorf("start the embedded Redis (or set redis.url): %w", err)
	}
	r.server.Server().SetPreHook(aboutItself)
	go r.age()
	return r, nil
}

// aboutItself answers INFO with what nodes ask of a Redis before they use it.
func aboutItself(c *server.Peer, command string, _ ...string) bool {
	if command != "INFO" {
		return false
	}
	c.WriteBulk("redis_version:7.0.0\r\nrole:master\r\nmaxmemory_policy:noeviction\r\n")
	return true
}

func (r *devRedis) url() string { return "redis://" + r.server.Addr() }

// age lets keys expire: this Redis has no clock of its own for that.
func (r *devRedis) age() {
	defer close(r.ended)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			r.server.FastForward(time.Second)
		case <-r.over:
			return
		}
	}
}

func (r *devRedis) close() {
	close(r.over)
	<-r.ended
	r.server.Close()
}
