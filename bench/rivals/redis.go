package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// pubsub is a Redis channel per user. The users are divided among subscribers. Each
// subscriber is one connection and one goroutine, which calls its users' handlers directly.
type pubsub struct {
	*handlers
	client *redis.Client
}

// target is a handler that wants a channel: a friend's slot, or ownSlot.
type target struct{ user, slot int32 }

const ownSlot = -1

// runRedisPerNode runs one node per core.
func runRedisPerNode(ctx context.Context, p *population.Population, o actorbench.Options) (actorbench.Result, error) {
	return runRedis(ctx, p, o, runtime.GOMAXPROCS(0), 64<<10)
}

func runRedisPerHandler(ctx context.Context, p *population.Population, o actorbench.Options) (actorbench.Result, error) {
	return runRedis(ctx, p, o, p.Users, 4<<10)
}

func runRedis(ctx context.Context, p *population.Population, o actorbench.Options, subscribers, buffer int) (none actorbench.Result, _ error) {
	dir, err := os.MkdirTemp("", "kith-rivals-")
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(dir)
	server, url, err := servers.Redis(ctx, filepath.Join(dir, "redis"), servers.Options{})
	if err != nil {
		return none, err
	}
	defer server.Kill()
	options, err := redis.ParseURL(url + "?protocol=2&max_retries=-1&read_timeout=1m")
	if err != nil {
		return none, err
	}
	reading := *options
	reading.ReadBufferSize, reading.WriteBufferSize = buffer, buffer
	r, client := &pubsub{newHandlers(p), redis.NewClient(options)}, redis.NewClient(&reading)
	defer r.client.Close()
	defer client.Close()
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for i := range subscribers {
		conn, routes := client.Subscribe(ctx), routesOf(p, i, subscribers)
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		if err := subscribe(ctx, conn, routes); err != nil {
			return none, fmt.Errorf("subscriber %d: %w", i, err)
		}
		readers.Go(func() { stop(r.receive(ctx, i, conn, routes)) })
	}
	return drive(ctx, p, o, r, server.PID())
}

// routesOf returns the targets of each publisher among the users of one subscriber.
func routesOf(p *population.Population, subscriber, subscribers int) map[int32][]target {
	routes := map[int32][]target{}
	for user := int32(subscriber * p.Users / subscribers); int(user) < (subscriber+1)*p.Users/subscribers; user++ {
		routes[user] = append(routes[user], target{user, ownSlot})
		for slot, friend := range friendsOf(p, int(user)) {
			routes[friend] = append(routes[friend], target{user, int32(slot)})
		}
	}
	return routes
}

func subscribe(ctx context.Context, conn *redis.PubSub, routes map[int32][]target) error {
	var channels []string
	for user := range routes {
		channels = append(channels, population.Name(int(user)))
	}
	for some := range slices.Chunk(channels, 1000) {
		if err := conn.Subscribe(ctx, some...); err != nil {
			return err
		}
		for range some {
			if _, err := conn.Receive(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// send publishes in one pipeline. A payload is user, latitude, longitude and the shared JSON.
func (r *pubsub) send(ctx context.Context, fixes []fix) error {
	pipe, b := r.client.Pipeline(), make([]byte, 0, 192*len(fixes))
	for _, f := range fixes {
		b = b[len(b):]
		for _, n := range [...]int32{f.User, f.At.Lat, f.At.Lng} {
			b = binary.BigEndian.AppendUint32(b, uint32(n))
		}
		b = f.appendJSON(b)
		pipe.Publish(ctx, population.Name(int(f.User)), b)
	}
	_, err := pipe.Exec(ctx)
	return err
}

func (r *pubsub) receive(ctx context.Context, subscriber int, conn *redis.PubSub, routes map[int32][]target) error {
	for {
		m, err := conn.ReceiveMessage(ctx)
		if err != nil {
			return err
		}
		word := func(i int) int32 { return int32(binary.BigEndian.Uint32([]byte(m.Payload[4*i:][:4]))) }
		u := update{word(0), geo.Point{Lat: word(1), Lng: word(2)}, m.Payload[12:]}
		targets := routes[u.user]
		for _, to := range targets {
			if to.slot == ownSlot {
				r.users[to.user].onMove(u.at)
			} else {
				r.users[to.user].onFriend(int(to.slot), &u)
			}
		}
		r.count(subscriber, len(targets))
	}
}
