package main

import (
	"context"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/testkit/localcluster"
	"github.com/kith-nearby/kith/sdk/go/kith"
)

const (
	people  = 200
	friends = 8 // simulated friends of alice and bob; they share a room
)

// populate starts the simulated people and returns the lines with the links to the map page.
func populate(ctx context.Context, c *localcluster.Cluster, running *sync.WaitGroup) (links string, err error) {
	city, err := sim.FindCity("47.141,9.5215")
	if err != nil {
		return "", err
	}
	cfg := sim.Default()
	cfg.People, err = sim.Make{Seed: 1, Users: people, Friends: 12, SameCity: 1, Town: &city, Scatter: 900, Prefix: "-"}.Population()
	if err != nil {
		return "", err
	}
	pairs, members := append(localcluster.Pairs(cfg.People), [2]string{"alice", "bob"}), cfg.People.People[:friends]
	for _, h := range members {
		pairs = append(pairs, [2]string{"alice", h.Name}, [2]string{"bob", h.Name})
	}
	if err := c.Import(pairs); err != nil {
		return "", err
	}
	cfg.URL, cfg.Token, cfg.Streets = c.SocketURL(), c.Token, sim.StreetsAt(city.Lat, city.Lng)
	cfg.Interval, cfg.Dropouts, cfg.Judge, cfg.Flaws = 2*time.Second, 0, false, sim.Flaws{}
	cfg.Strangers = func(user string) (string, bool) { return user, true }
	s, err := sim.New(cfg)
	if err != nil {
		return "", err
	}
	running.Go(func() { s.Run(ctx) })

	for i, user := range []string{"alice", "bob"} {
		phone, err := connect(ctx, c, user, running)
		if err != nil {
			return "", err
		}
		if _, err := phone.Fix(kith.Fix{Lat: city.Lat + 0.003*float64(i), Lng: city.Lng, Mock: true}); err != nil {
			return "", err
		}
		token, err := c.Token(user)
		if err != nil {
			return "", err
		}
		links += fmt.Sprintf("  %-8s %s/#%s\n", user, c.URL, url.Values{"user": {user}, "token": {token}}.Encode())
	}
	invite, err := openRoom(ctx, c, members, running)
	return links + fmt.Sprintf("  %-8s %s\n", "room", invite), err
}

// openRoom puts members into a room and returns a guest's link to it.
func openRoom(ctx context.Context, c *localcluster.Cluster, members []sim.Human, running *sync.WaitGroup) (link string, err error) {
	var device *kith.Client
	op, fields := "create", map[string]any{"room": "walk", "name": "Town walk", "open": true}
	for _, h := range members {
		if device, err = connect(ctx, c, h.Name, running); err != nil {
			return "", err
		}
		if _, err := device.Room(ctx, op, fields); err != nil {
			return "", fmt.Errorf("%s a room: %w", op, err)
		}
		op, fields = "join", map[string]any{"room": "walk"}
	}
	invite, err := device.Room(ctx, "invite", fields)
	return invite.URL, err
}

// connect connects one more device of a user, until ctx is canceled.
func connect(ctx context.Context, c *localcluster.Cluster, user string, running *sync.WaitGroup) (*kith.Client, error) {
	connected := make(chan struct{})
	signal := sync.OnceFunc(func() { close(connected) })
	client := kith.New(kith.Options{
		URL:         c.SocketURL(),
		Token:       func(context.Context) (string, error) { return c.Token(user) },
		OnConnected: func(kith.Connected) { signal() },
	})
	running.Go(func() { _ = client.Run(ctx) })
	select {
	case <-connected:
		return client, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(time.Minute):
		return nil, fmt.Errorf("%s could not connect within a minute", user)
	}
}
