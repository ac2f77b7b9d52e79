package redisbridge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/kith-nearby/kith/internal/registry"
)

// Facts is what `kith doctor` says of a Redis. What a server may not or cannot
// tell (managed ones forbid CONFIG, and some INFO) is "" or nil: unknown.
type Facts struct {
	Version     string
	Mode        string // standalone, sentinel or cluster: how Kith speaks to it
	Role        string // master, slave
	Server      string // run id
	MaxMemory   *int64 // bytes; 0 = no limit
	Policy      string // maxmemory-policy
	UsedMemory  *int64 // bytes
	AOF, RDB    *bool  // is written
	AppendFsync string
	Unsaved     bool   // its last save failed, and it takes no writes until one succeeds
	MinReplicas *int64 // min-replicas-to-write
	Replicas    *int64 // connected
	MaxClients  *int64
	// Offset is how far Redis TIME is ahead of this machine's clock, with half of
	// the round trip taken off: known to within half of Worst.
	Offset        time.Duration
	Pings         int           // round trips that were measured, one after the other
	Median, Worst time.Duration // of those
}

// pings is how many round trips Facts measures, and pingFor how long: after it, no
// more begin.
const (
	pings   = 20
	pingFor = time.Second
)

// ErrRefused is that a server answers, and refuses this user.
var ErrRefused = errors.New("redis rejected this user")

func (b *bridge) Facts(ctx context.Context) (Facts, error) {
	f, err := b.facts(ctx)
	switch {
	case forbidden(err):
		return Facts{}, fmt.Errorf("%w: %w", ErrRefused, told(err))
	case err != nil:
		return Facts{}, fmt.Errorf("facts: %w: %w", registry.ErrUnreachable, told(err))
	}
	return f, nil
}

func (b *bridge) MayList(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*b.options.Liveness.Deadline())
	defer cancel()
	if _, err := b.attempt(ctx, registry.List{}, &Sample{}); forbidden(err) {
		return fmt.Errorf("%w: %w", ErrRefused, told(err))
	}
	return nil
}

func forbidden(err error) bool { return refusedUs(err) || redis.HasErrorPrefix(err, "NOPERM") }

func (b *bridge) facts(ctx context.Context) (Facts, error) {
	node, err := b.client.server(ctx)
	if err != nil {
		return Facts{}, err
	}
	s := &server{redis: node, scripts: b.scripts, deadline: b.options.Liveness.Deadline()}
	f := Facts{Mode: b.client.mode()}
	for _, ask := range []func(context.Context, *server, *Facts) error{b.askInfo, b.askConfig, b.askTime} {
		if err := ask(ctx, s, &f); err != nil {
			return Facts{}, err
		}
	}
	return f, nil
}

func (c *client) mode() string {
	switch {
	case c.clusterClient() != nil:
		return "cluster"
	case c.sentinel():
		return "sentinel"
	}
	return "standalone"
}

// optional sends commands in one round trip, each of which the server may refuse:
// then what it asks for is unknown.
func (s *server) optional(ctx context.Context, fill func(p redis.Pipeliner)) error {
	ctx, cancel := context.WithTimeout(ctx, s.deadline)
	defer cancel()
	p := s.redis.Pipeline()
	fill(p)
	commands, _ := execute(ctx, p)
	for _, c := range commands {
		if err := c.Err(); !answered(err) {
			return err
		}
	}
	return nil
}

func (b *bridge) askInfo(ctx context.Context, s *server, f *Facts) error {
	asked := map[string]*redis.StringCmd{}
	err := s.optional(ctx, func(p redis.Pipeliner) {
		for _, section := range []string{"server", "memory", "persistence", "replication"} {
			asked[section] = p.Info(ctx, section)
		}
	})
	if err != nil {
		return err
	}
	field := func(section, name string) string { return infoField(asked[section].Val(), name) }
	f.Version, f.Server = field("server", "redis_version"), field("server", "run_id")
	f.Role = field("replication", "role")
	f.Replicas = whole(field("replication", "connected_slaves"))
	f.UsedMemory, f.MaxMemory = whole(field("memory", "used_memory")), whole(field("memory", "maxmemory"))
	f.Policy = field("memory", "maxmemory_policy")
	f.Unsaved = field("persistence", "rdb_last_bgsave_status") == "err"
	if on := field("persistence", "aof_enabled"); on != "" {
		f.AOF = new(on == "1")
	}
	return nil
}

func (b *bridge) askConfig(ctx context.Context, s *server, f *Facts) error {
	var asked []*redis.MapStringStringCmd
	err := s.optional(ctx, func(p redis.Pipeliner) {
		for _, name := range []string{"maxmemory", "maxmemory-policy", "appendonly", "appendfsync", "save", "stop-writes-on-bgsave-error", "min-replicas-to-write", "maxclients"} {
			asked = append(asked, p.ConfigGet(ctx, name))
		}
	})
	if err != nil {
		return err
	}
	config := map[string]string{}
	for _, one := range asked {
		maps.Copy(config, one.Val())
	}
	if v, ok := config["maxmemory-policy"]; ok {
		f.Policy = v
	}
	if v := whole(config["maxmemory"]); v != nil {
		f.MaxMemory = v
	}
	if v, ok := config["appendonly"]; ok {
		f.AOF = new(v == "yes")
	}
	if v, ok := config["save"]; ok {
		f.RDB = new(strings.TrimSpace(v) != "")
	}
	f.AppendFsync = config["appendfsync"]
	f.Unsaved = f.Unsaved && config["stop-writes-on-bgsave-error"] == "yes" && config["save"] != ""
	f.MinReplicas, f.MaxClients = whole(config["min-replicas-to-write"]), whole(config["maxclients"])
	return nil
}

func (b *bridge) askTime(ctx context.Context, s *server, f *Facts) error {
	var took []time.Duration
	for began := b.options.now(); len(took) < pings; {
		var now clock
		before := b.options.now()
		if len(took) > 0 && before.Sub(began) >= pingFor {
			break
		}
		if err := s.pipe(ctx, func(p redis.Pipeliner) { now.cmd = p.Time(ctx) }); err != nil {
			return err
		}
		trip := b.options.now().Sub(before)
		if len(took) == 0 || trip < slices.Min(took) {
			f.Offset = now.cmd.Val().Sub(before.Add(trip / 2))
		}
		took = append(took, trip)
	}
	slices.Sort(took)
	f.Pings, f.Median, f.Worst = len(took), took[len(took)/2], took[len(took)-1]
	return nil
}

// whole reads a whole number; nil = unknown.
func whole(text string) *int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil
	}
	return &n
}
