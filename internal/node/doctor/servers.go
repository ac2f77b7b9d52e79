package doctor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/standin/network"
	"github.com/kith-nearby/kith/internal/sys/resolve"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

// redisUse is what a server is for.
type redisUse uint8

const (
	forLiveness redisUse = iota // registry, lease, rooms: none of these keys may be evicted
	forCache                    // the location cache: a lost entry is written again with the next fix
	forStandby                  // the standby of a cache server: Kith uses it when that one fails
	forBoth                     // forLiveness and forCache
)

func (u redisUse) liveness() bool { return u == forLiveness || u == forBoth }
func (u redisUse) cache() bool    { return u != forLiveness }

// Server is one Redis server of the configuration.
type Server struct {
	Key   string // of the configuration
	Place string // within a list, such as "entry 2, standby"; "" = the key is no list
	url   string
	use   redisUse
	via   network.Network // may be nil
}

// String names the key and the place, not the URL, which may hold a password.
func (e *Server) String() string {
	if e.Place == "" {
		return e.Key
	}
	return e.Key + ", " + e.Place
}

// Servers lists the Redis servers of the configuration, that of redis.url first.
func Servers(cfg *config.Config) []Server {
	if cfg.Redis.URL == "" {
		return nil
	}
	all := []Server{{Key: "redis.url", url: cfg.Redis.URL, use: forLiveness}}
	for i, shard := range cfg.Redis.CacheURLs {
		shard, _, _ = strings.Cut(shard, "#")
		primary, standby, both := strings.Cut(shard, "|")
		e := Server{Key: "redis.cache_urls", Place: fmt.Sprintf("entry %d", i+1), url: primary, use: forCache}
		all = append(all, e)
		if both {
			e.Place, e.url, e.use = e.Place+", standby", standby, forStandby
			all = append(all, e)
		}
	}
	sameServer := func(e Server) bool { return slices.Equal(redisbridge.Hosts(e.url), redisbridge.Hosts(cfg.Redis.URL)) }
	if len(all) == 1 || slices.ContainsFunc(all[1:], sameServer) {
		all[0].use = forBoth
	}
	return all
}

// LookAtServers checks all servers at once, and returns the findings of each. A server
// that has not answered when ctx ends gets a finding that says so.
func LookAtServers(ctx context.Context, cfg *config.Config, entries []Server) [][]Finding {
	found := make([][]Finding, len(entries))
	var looking sync.WaitGroup
	for i := range entries {
		looking.Go(func() { found[i] = lookAtRedis(ctx, cfg, &entries[i]) })
	}
	looking.Wait()
	return found
}

// ExerciseServers is LookAtServers, and also writes and reads scratch keys on each healthy
// server with the code and the scripts that a node uses.
func ExerciseServers(ctx context.Context, cfg *config.Config, entries []Server) [][]Finding {
	found := make([][]Finding, len(entries))
	var checks sync.WaitGroup
	for i := range entries {
		checks.Go(func() {
			if found[i] = lookAtRedis(ctx, cfg, &entries[i]); hasFault(found[i]) {
				return
			}
			result := Finding{What: "writes, reads and scripts work"}
			if err := exerciseRedis(ctx, cfg, &entries[i]); err != nil {
				result = Finding{
					Faulty, "a test command failed (" + err.Error() + ")",
					"allow the user ~kith:" + cfg.Redis.Stage + ":* +@all -@dangerous +info, and check that every node of a Redis Cluster is reachable",
				}
			}
			found[i] = append(found[i], result)
		})
	}
	checks.Wait()
	return found
}

func exerciseRedis(ctx context.Context, cfg *config.Config, e *Server) error {
	if e.use.cache() {
		if err := redisbridge.ExerciseCache(ctx, e.url, cfg.Redis.Stage); err != nil || !e.use.liveness() {
			return err
		}
	}
	bridge, err := redisbridge.Open(ctx, redisbridge.Options{URL: e.url, Stage: cfg.Redis.Stage, Liveness: registry.Config(cfg.Liveness)})
	if err != nil {
		return err
	}
	defer bridge.Close()
	return bridge.Exercise(ctx)
}

func hasFault(found []Finding) bool {
	return slices.ContainsFunc(found, func(f Finding) bool { return f.Level >= Faulty })
}

// SilentRedis is the finding for a server that does not answer. A node starts all the
// same, since the server may be back soon.
const SilentRedis = "it is not responding"

// silent is the finding for a server that does not answer because of cause.
func silent(cause string) Finding {
	f := Finding{Faulty, SilentRedis + " (" + cause + ")", "start it, or check the address and the firewall"}
	switch {
	case strings.Contains(cause, "certificate"):
		f.Do = "set SSL_CERT_FILE to the file of its CA certificate, or correct the address"
	case strings.Contains(cause, "DB index"):
		f.Do = "use a database number that exists on the server"
	}
	return f
}

// lookAtRedis checks one server. No finding contains its URL.
func lookAtRedis(ctx context.Context, cfg *config.Config, e *Server) []Finding {
	const credentials = "check the address, the user, the user's permissions and the password"
	durations := registry.Config(cfg.Liveness)
	bridge, err := redisbridge.Open(ctx, redisbridge.Options{URL: e.url, Stage: cfg.Redis.Stage, Liveness: durations, Network: e.via})
	if err != nil {
		return []Finding{{Fatal, err.Error(), credentials}}
	}
	defer bridge.Close()
	facts, err := bridge.Facts(ctx)
	if err == nil && e.use.liveness() {
		err = bridge.MayList(ctx)
	}
	switch {
	case errors.Is(err, redisbridge.ErrRefused):
		return []Finding{{Fatal, err.Error(), credentials}}
	case err != nil:
		return []Finding{silent(redisbridge.Cause(err))}
	}
	found := redisFindings(&facts, durations, e.use)
	if !hasFault(found) {
		found = slices.Insert(found, 0, Finding{What: describeRedis(&facts)})
	}
	return found
}

// Fit checks all Redis servers, as kith doctor does. Fatal findings are its error.
// Others are logged as warnings.
func Fit(ctx context.Context, cfg *config.Config, via network.Network, log *slog.Logger) error {
	entries := Servers(cfg)
	for i := range entries {
		entries[i].via = via
	}
	var faults []error
	for i, found := range LookAtServers(ctx, cfg, entries) {
		for _, f := range found {
			switch f.Level {
			case Fatal:
				faults = append(faults, fmt.Errorf("%v: %v", &entries[i], f))
			case Faulty, Unwise:
				log.Warn(fmt.Sprintf("%v: %s", &entries[i], f.What), "do", f.Do)
			}
		}
	}
	return errors.Join(faults...)
}

// AwaitAddresses looks up the Redis servers before the checks of a starting node, which would take a
// slow name server for a silent Redis, and be skipped.
func AwaitAddresses(ctx context.Context, cfg *config.Config) {
	var addresses []string
	for _, s := range Servers(cfg) {
		addresses = append(addresses, redisbridge.Hosts(s.url)...)
	}
	resolve.Await(ctx, addresses...)
}
